import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import { isLockedOut } from '../../cluster/members/locked-out.ts';
import {
  describeRangeChange,
  findRangeChange,
  restoreRangeAdvice,
  usualRange,
} from '../../cluster/range-change.ts';
import { passwordInUseRule } from '../../cluster/rules/password-rules.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type PendingSetting, pendingSettings, pendingVersion } from '../../host/startup/pending-settings.ts';
import { type FindingContext, findingAbout, type Member, ruleFailsOn, suggestRestart } from '../finding.ts';

// Findings about files that say something else than what weave runs with.

/** Groups the peers for which `find` returns the same, so that one edit on many hosts gives one finding. */
const groupPeers = <T>(peers: readonly Member[], find: (peer: Member) => T | null) =>
  groupsBy(peers, (peer) => JSON.stringify(find(peer))).flatMap((same) => {
    const found = find(same[0]);
    return found === null ? [] : { found, ids: same.map(({ id }) => id) };
  });

/** Reports peers whose files have another IP range than the one in use. It offers no change: a start does the harm. */
export const reportPendingRange = ({ peers }: FindingContext) => {
  const inUse = usualRange(peers);
  return groupPeers(peers, (peer) => findRangeChange(peer, inUse)).flatMap(({ found, ids }) =>
    findingAbout(ids, {
      id: 'range-pending',
      title: msg`Another IP range is set on ${listHosts(ids)}`,
      because: msg`${describeRangeChange(found, listHosts(ids))} That takes effect at the next start, also after a reboot: weave then loses its addresses.`,
      remedy: restoreRangeAdvice(found),
    }),
  );
};

/** The settings that a restart of one peer must not apply, with the advice for each. The first that fits counts. */
const CAUTIONS: readonly { readonly keys: readonly string[]; readonly remedy: Message }[] = [
  { keys: ['name'], remedy: 'Undo the edit: under another name, the peer loses its addresses.' },
  {
    keys: ['port'],
    remedy: msg`Undo the edit: the others dial the old port. To move all peers to another: ${consoleCommand('set', 'WEAVE_PORT=PORT')}.`,
  },
  {
    keys: ['no-fastdp', 'no-bridged-fastdp'],
    remedy:
      "Undo the edit, or reboot the host to apply it: weave can't change the type of an existing bridge.",
  },
  {
    keys: ['mtu'],
    remedy: msg`Undo the edit, or give all hosts the default now: ${consoleCommand('set', '--unset', 'WEAVE_MTU')}.`,
  },
  {
    keys: ['WEAVE_VERSION'],
    remedy: msg`Undo the edit, and change the version with ${consoleCommand('upgrade')}.`,
  },
];

const settingsOf = ({ facts, report }: Member): readonly PendingSetting[] | null => {
  const all = facts && report ? [...pendingSettings(facts), ...pendingVersion(facts, report.version)] : [];
  return all.length === 0 ? null : all;
};

/** Whether a start would give one of these peers another IP range or password. */
const wouldBeCutOff = (context: FindingContext, ids: readonly HostAddress[]): boolean =>
  ruleFailsOn(context, passwordInUseRule, ids) ||
  reportPendingRange(context).some(({ peers }) => peers.some((id) => ids.includes(id)));

/** Returns the advice for settings that a restart of these peers must not apply; null if a restart is fine. */
const whyNotToRestart = (
  context: FindingContext,
  found: readonly PendingSetting[],
  ids: readonly HostAddress[],
): Message | null => {
  const others = context.reports.flatMap(({ id, report }) => (ids.includes(id) ? [] : report));
  const isOnlyPort = found.every(({ key }) => key === 'port');
  const hasMissedChange = context.peers.some((peer) => ids.includes(peer.id) && isLockedOut(peer, others));
  if (isOnlyPort && hasMissedChange) return null;
  const caution = CAUTIONS.find(({ keys }) => found.some(({ key }) => keys.includes(key)));
  if (caution) return caution.remedy;
  if (wouldBeCutOff(context, ids))
    return 'First correct the IP range or the password there: a start would apply that, too.';
  return null;
};

/** Reports running peers whose launch options or variables are different in their files. */
export const reportPendingSettings = (context: FindingContext) =>
  groupPeers(context.peers, settingsOf).flatMap(({ found, ids }) => {
    const caution = whyNotToRestart(context, found, ids);
    const values = found.map(
      ({ name, running, next }) => `${name} is ${running} in the running weave, and will be ${next}.`,
    );
    return findingAbout(ids, {
      id: 'settings-pending',
      title: msg`Settings are not in use yet on ${listHosts(ids)}`,
      because: `${values.join(' ')} The edit takes effect at the next start.`,
      remedy: caution ?? 'Restart weave there to apply the files, or undo the edit.',
      suggestedChange: caution ? undefined : suggestRestart(ids[0]),
    });
  });
