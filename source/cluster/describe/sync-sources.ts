import { memoize } from '../../base/memoize.ts';
import { consoleCommand, hostRef, type Message, msg, type Part, partsOf } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { currentHost } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import type { ClusterView } from '../cluster-view.ts';
import { findUpToDateHosts } from '../members/logged-changes.ts';
import { fixedPeers } from '../members/queries.ts';
import { stageOf, staysOut } from '../members/stages.ts';
import { settingsRule, startAtBootRule, unitRule } from '../rules/consistency-rules.ts';
import { passwordRule } from '../rules/password-rules.ts';
import { peerListRule } from '../rules/peer-list-rules.ts';
import { createRuleContext, hostsInState, type Rule, type RuleResult } from '../rules/rule.ts';
import { hostDisplayName } from './peer-status.ts';

// A sync copies weave's configuration from one peer, the source, to the others. This file ranks the possible sources.

const checkPeers = (rules: readonly Rule[], view: ClusterView) => {
  const { identities } = view;
  const peers = fixedPeers(view);
  const cluster = createRuleContext(
    peers.map(({ host }) => host),
    identities.hostOf,
  );
  const ids = peers.map(({ id }) => id);
  return rules.map((rule) => ({ rule, results: rule.check(cluster, ids) }));
};

/** A peer whose files can be copied to the others, and what differs there. */
type SyncSource = {
  readonly id: HostAddress;
  readonly differences: readonly string[];
  readonly hasMissedChange: boolean;
};

/** The rules whose differences a sync removes. */
const syncedRules = [peerListRule, passwordRule, settingsRule, unitRule, startAtBootRule];

/**
 * Whether syncing the config may change something: on some peer, a setting that a sync copies differs or is not known.
 */
export const needsSync = (view: ClusterView): boolean =>
  syncSources(view).some((one) => one.differences.length > 0);

/** Returns all peers as possible sources of a sync, the best first: one that has missed no change, and differs least. */
export const syncSources = memoize((view: ClusterView): readonly SyncSource[] => {
  const checked = checkPeers(syncedRules, view);
  const names = { host: (id: HostAddress) => hostDisplayName(view, id) };
  const describe = ({ subject }: Rule, { state, reason }: RuleResult): string =>
    state === 'unknown' ? `${subject} not known` : `${subject} ${render(reason, names)}`;
  const differencesOn = (id: HostAddress) =>
    checked.flatMap(({ rule, results }) => {
      const differing = results.filter(({ host, state }) => host === id && state !== 'ok');
      return differing.map((result) => describe(rule, result));
    });
  const withLog = fixedPeers(view).flatMap(({ id, host }) => {
    const { facts } = currentHost(host);
    return facts?.reclaimed.known === true && facts.changes.known ? id : [];
  });
  const upToDate = findUpToDateHosts(view.roster.decisions.logs, withLog);
  const withWrongList = hostsInState(checked.find(({ rule }) => rule === peerListRule)?.results, 'problem');
  const sources = fixedPeers(view).map(({ id, host }) => {
    const differences = differencesOn(id);
    const { facts } = currentHost(host);
    const lacksLastChange = upToDate.size > 0 && !upToDate.has(id) && withLog.includes(id);
    const hasMissedChange = lacksLastChange && stageOf(view, id).stage !== 'joining';
    const isUnfit = facts === null || staysOut(view, id) || withWrongList.includes(id);
    const rank = 2 * Number(isUnfit) + Number(hasMissedChange);
    return { id, differences, hasMissedChange, rank };
  });
  return sources.sort((a, b) => a.rank - b.rank || a.differences.length - b.differences.length);
});

export function advisedSyncSource(view: ClusterView): HostAddress | undefined {
  const [best] = syncSources(view);
  return best && !best.hasMissedChange && !staysOut(view, best.id) ? best.id : undefined;
}

/** Names the source in each advice to sync. */
export function withSyncSource(view: ClusterView, advice: Message, { withCommand = false } = {}): Message {
  const isSync = (part: Part) => partsOf(SYNC_ADVICE).includes(part);
  if (!partsOf(advice).some(isSync)) return advice;
  const source = advisedSyncSource(view);
  if (source === undefined)
    return msg`${advice} Compare the files first: no peer with the right PEERS took part in the last change.`;
  const from = hostRef(source);
  const parts = partsOf(advice).flatMap((part) =>
    isSync(part) ? partsOf(msg`${SYNC_ADVICE} from ${from}`) : part,
  );
  return withCommand ? msg`${{ parts }} Run: ${consoleCommand('sync', from)}` : { parts };
}
