import type { PeerId } from '../../cluster/inventory.ts';
import { majorityOf } from '../../cluster/majority.ts';
import type { Reported } from '../../cluster/owners.ts';
import { hasFault, type PeerReport } from '../../cluster/peer-report.ts';
import { encryption, ranges, versions } from '../../cluster/rules/same.ts';
import { cloneRemedy } from '../../cluster/startup-settings.ts';
import { names, say } from '../../text/words.ts';
import { type Check, check, mandatoryCheck, pass, type World, warn, worst } from './check.ts';
import { away, hostIn, isDown, present } from './known-hosts.ts';
import { holds, notAnswering, reportsCheck, reportsOf } from './reports.ts';

/** One check for each peer, so that a person accepts each absence by itself. */
export const everyoneAnswers = (
  ids: readonly PeerId[],
  consequence = (_: World) => 'Its PEERS must be updated before weave starts there again.',
): readonly Check[] =>
  ids.map((id) =>
    check(`seen:${id}`, `${id} answers`, (world) =>
      away(world).includes(id) ? null : notAnswering(world, id, warn, ` ${consequence(world)}`),
    ),
  );

export const answers = (id: PeerId): Check =>
  check(`answers:${id}`, `Weave on ${id} answers`, (world) => notAnswering(world, id));

/** `strictly`: also those that were accepted as absent. */
export const allAnswer = (ids: readonly PeerId[], { strictly = false } = {}): Check =>
  check(strictly ? 'all-there' : 'all-report', 'Weave answers on every host', (world) =>
    worst((strictly ? ids : present(world, ids)).map((id) => notAnswering(world, id))),
  );

export const sameSettings = (ids: readonly PeerId[], { version = true } = {}): readonly Check[] => [
  ...(version ? [holds(versions, ids, { level: warn })] : []),
  holds(ranges, ids),
  holds(encryption, ids),
];

/** Two peers with one peer name break the mesh. Two with one host name only confuse people. */
export const namesUnique = (ids: readonly PeerId[]): Check =>
  check('names-unique', 'Every peer has a name of its own', (world) => {
    const reports = reportsOf(world, ids);
    const twins = (field: 'name' | 'nickname'): readonly Reported[] => {
      const values = reports.map(({ report }) => report[field]);
      const twice = values.find((value, at) => value !== '' && values.indexOf(value) < at);
      return reports.filter(({ report }) => report[field] === twice);
    };
    const clones = twins('name');
    if (clones[1])
      return `${names(clones)} have the same peer name: one is a clone. ${cloneRemedy(hostIn(world, clones[1].id).lastFacts)}`;
    const refusing = reports.filter(({ report }) => hasFault(report, 'name-collision'));
    if (refusing.length > 0)
      return `${say(refusing, 'refuses', 'refuse')} a peer whose name is taken: some host is a clone. Fix it first.`;
    const [first, ...more] = twins('nickname');
    return first
      ? warn(`${names([first, ...more])} have the same host name, ${first.report.nickname}.`)
      : null;
  });

const waitsForQuorum = ({ ipam }: PeerReport): boolean => ipam?.paxos != null && ipam.entries.length === 0;

export const nothingPending = (ids: readonly PeerId[]): Check =>
  reportsCheck(ids, 'nothing-pending', 'Nobody waits for a quorum or for addresses', (reports) => {
    const voting = reports.filter(({ report }) => waitsForQuorum(report));
    if (voting.length > 0)
      return `Prime on ${names(voting)} waits for a quorum. Start the missing peers first.`;
    const waiting = reports.filter(
      ({ report: { ipam } }) => (ipam?.pendingAllocates ?? 0) + (ipam?.pendingClaims ?? 0) > 0,
    );
    return waiting.length === 0 ? null : warn(`Containers on ${names(waiting)} wait for an address.`);
  });

/** The same for a restart. It may end a prime, unless the peer is down: then prime may wait just for it. */
export const nothingCutShort = (id: PeerId, ids: readonly PeerId[]): Check => {
  const strict = nothingPending(ids);
  return check(strict.id, strict.title, (world) => {
    if (!reportsOf(world, ids).some(({ report }) => waitsForQuorum(report))) return strict.run(world);
    return isDown(world, id)
      ? null
      : warn(`A prime waits for peers. Restarting ${id} may end it: prime again then.`);
  });
};

/** One of two peers is never a majority. That is only a warning. */
export const majorityWithout = (id: PeerId, others: readonly PeerId[]): Check =>
  check('majority', `The others are a majority without ${id}`, (world) => {
    const [there, all] = [reportsOf(world, others).length, others.length + 1];
    if (isDown(world, id) || there >= majorityOf(all)) return null;
    return all <= 2 && there === others.length
      ? warn(`Without ${id} no majority is left: nothing can be changed until it is back.`)
      : `${there} of ${all} peers would be left, ${majorityOf(all)} are needed. Bring back the missing ones first.`;
  });

/** A check of what the others say. It passes if no other peer was there when the change began. */
export const whereOthers = (others: readonly PeerId[], one: Check): Check => ({
  ...one,
  run: (world) => (present(world, others).length === 0 ? pass(one.title) : one.run(world)),
});

export const notLast = (id: PeerId, others: readonly PeerId[]): Check =>
  mandatoryCheck('not-last', `${id} is not the last peer`, () =>
    others.length > 0 ? null : `${id} is the last peer. To end the cluster, run weave reset there by hand.`,
  );
