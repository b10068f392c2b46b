import { NO_HOST } from '../../cluster/members/removed.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { addMark, marksUnchanged, rmpeerNotRun, weaveRmpeer } from '../../remote/tombstones.ts';
import { isPeerName, isWeaveAddress } from '../../remote/weave.ts';
import type { CheckContext, SavedState } from '../checks/check.ts';
import { confirmedLately, notTurnedOn } from '../checks/dead.ts';
import { deadName } from '../checks/dead-name.ts';
import { sameLists } from '../checks/files.ts';
import { awayNow, hostIn, typedName } from '../checks/host-lookup.ts';
import { asRoot } from '../checks/hosts.ts';
import {
  chosenExecutor,
  didNothing,
  inRing,
  notedSize,
  safeToRemove,
  takenOver,
  tokensOf,
} from '../checks/rmpeer.ts';
import { unitDisabled } from '../checks/service.ts';
import { earlierEnded, marked } from '../checks/tombstones.ts';
import { idsOf, onEachPeer, type Step, sends, step } from '../procedures/procedure.ts';

/** `id`: the dead host, or an old peer name that no host has. */
type Removal = {
  readonly run: string;
  readonly id: HostAddress;
  readonly others: readonly HostConfig[];
};

export const removalNotes = (
  context: CheckContext,
  ids: readonly HostAddress[],
  id: HostAddress,
): SavedState => {
  const found = deadName(context, id, ids);
  const { name, nickname } = found.kind === 'known' ? found.ref : { name: null, nickname: '' };
  const executor = chosenExecutor(context, ids);
  const report = executor === null ? null : hostIn(context, executor).report;
  return {
    away: awayNow(context, ids),
    name: name === null ? [] : [name],
    nickname: nickname === '' ? [] : [nickname],
    word: [isPeerName(id) ? id : typedName(context, id, nickname)],
    executor: executor === null ? [] : [executor],
    owned: name === null || report === null ? [] : tokensOf(report, name),
  };
};

export const markStep = ({ run, id }: Removal, peer: HostConfig, notes: SavedState): Step => {
  const on = peer.address;
  const { away = [] } = notes;
  // The peer that runs rmpeer can't be skipped: no other one does it instead.
  const hasDied = (context: CheckContext) =>
    hostIn(context, on).problem !== null && on !== notes.executor?.[0] && !away.includes(on);
  return step({
    ...onEachPeer('mark', on, (who) => `Mark ${id} as removed on ${who}`),
    why: 'So that nobody removes it twice, and all see it if it comes back.',
    optional: away.includes(on)
      ? `${on} is away`
      : (context) => (hasDied(context) ? `only if weave on ${on} is dead, too: check its console` : null),
    saveState: (context): SavedState => (hasDied(context) ? { away: [...away, on] } : {}),
    preconditions: asRoot(on),
    action: sends((context) => {
      const { name: [name] = [], executor: [executor] = [], nickname: [nickname = ''] = [] } = context.notes;
      return name === undefined || !isPeerName(name) || executor === undefined || !isWeaveAddress(executor)
        ? null
        : addMark(peer, { name, address: isPeerName(id) ? NO_HOST : id, nickname, run, executor });
    }, marksUnchanged),
    postconditions: [marked(on, run)],
    undo: `Delete its line in ${peer.stateDir}/reclaimed on ${on}, but only if rmpeer did not run.`,
  });
};

export const rmpeerStep = ({ run, id, others }: Removal, notes: SavedState): Step => {
  const deadHost = isPeerName(id) ? [] : [id];
  const ids = idsOf(others);
  const on = notes.executor?.[0] ?? ids[0] ?? id;
  const executor = others.find(({ address }) => address === on);
  return step({
    id: 'rmpeer',
    title: `Reclaim ${id}'s addresses`,
    why: `${on} gets them. rmpeer runs once, and on no other host.`,
    on,
    needsReadingOf: [...deadHost, ...ids],
    preconditions: [
      ...safeToRemove(id, ids, run),
      ...deadHost.map(notTurnedOn),
      confirmedLately('evidence', id),
      // Whoever resumed this may know fewer peers, and would not ask the others.
      sameLists(ids, { leaving: id }),
      inRing(id, ids),
      ...deadHost.map((host) => unitDisabled(host, { orAway: true })),
      ...asRoot(on),
      ...ids.filter((one) => !notes.away?.includes(one)).map((one) => marked(one, run)),
      earlierEnded(id, ids, run),
    ],
    retryChecks: [didNothing(ids)],
    action: {
      kind: 'command',
      command: (context) => {
        const [name] = context.notes.name ?? [];
        return executor === undefined || !isWeaveAddress(on) || name === undefined || !isPeerName(name)
          ? null
          : weaveRmpeer(executor, { name, run });
      },
      unchanged: rmpeerNotRun,
      // The weave script prints this with exit code 0.
      didNothing: (stdout) =>
        /(?<!\d)0+ IPs taken over from /m.test(stdout) && notedSize({ notes }) > 0
          ? `${on} took over no addresses, and ${id} owned ${notedSize({ notes })}. Check again.`
          : null,
    },
    postconditions: [takenOver(id, ids)],
    timeout: 60_000,
    stableFor: 15_000,
    confirm: { kind: 'type', word: notes.word?.[0] ?? id },
    undo: `Not possible. If ${id} ever comes back, reset it before weave starts there.`,
  });
};
