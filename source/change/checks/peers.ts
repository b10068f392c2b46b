import { majorityOf } from '../../base/majority.ts';
import { listNames, namesWithVerb } from '../../base/text/formatting.ts';
import type { HostReport } from '../../cluster/ipam/owners.ts';
import { encryptionRule, rangeRule, versionRule } from '../../cluster/rules/consistency-rules.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { cloneAdvice } from '../../host/startup/startup-settings.ts';
import { hasFault, type PeerReport } from '../../weave/peer-report.ts';
import { type Check, type CheckContext, check, mandatoryCheck, pass, reading, warn, worst } from './check.ts';
import { away, hostIn, isDown, present } from './host-lookup.ts';
import { holds, notAnswering, reportsCheck, reportsOf } from './reports.ts';

/**
 * Checks that each peer answers, unless it was accepted as absent. There is one check for each peer, so that a person
 * accepts each absence separately. `consequence` returns the sentence that ends the warning.
 */
export const everyoneAnswers = (
  ids: readonly HostAddress[],
  consequence = (_: CheckContext) => 'Its PEERS must be updated before weave starts there again.',
): readonly Check[] =>
  ids.map((id) =>
    check(`seen:${id}`, `${id} answers`, (context) =>
      away(context).includes(id) ? null : notAnswering(context, id, warn, ` ${consequence(context)}`),
    ),
  );

/** Checks that weave answers on the host. */
export const answers = (id: HostAddress): Check =>
  check(`answers:${id}`, `Weave on ${id} answers`, (context) => notAnswering(context, id));

/** Checks that weave answers on every host. Peers that were accepted as absent count only if `strictly` is set. */
export const allAnswer = (ids: readonly HostAddress[], { strictly = false } = {}): Check =>
  check(strictly ? 'all-there' : 'all-report', 'Weave answers on every host', (context) =>
    worst((strictly ? ids : present(context, ids)).map((id) => notAnswering(context, id))),
  );

/** Checks that the peers agree on the IP range, on encryption and, unless `version` is false, on the weave version. */
export const sameSettings = (ids: readonly HostAddress[], { version = true } = {}): readonly Check[] => [
  ...(version ? [holds(versionRule, ids, { level: warn })] : []),
  holds(rangeRule, ids),
  holds(encryptionRule, ids),
];

/** Checks that no two peers share a peer name, which breaks the mesh. A shared host name is only a warning. */
export const namesUnique = (ids: readonly HostAddress[]): Check =>
  check('names-unique', 'Every peer has a name of its own', (context) => {
    const reports = reportsOf(context, ids);
    const twins = (field: 'name' | 'nickname'): readonly HostReport[] => {
      const values = reports.map(({ report }) => report[field]);
      const twice = values.find((value, at) => value !== '' && values.indexOf(value) < at);
      return reports.filter(({ report }) => report[field] === twice);
    };
    const clones = twins('name');
    if (clones[1])
      return `${listNames(clones)} have the same peer name: one is a clone. ${cloneAdvice(hostIn(context, clones[1].id).lastFacts)}`;
    const refusing = reports.filter(({ report }) => hasFault(report, 'name-collision'));
    if (refusing.length > 0)
      return `${namesWithVerb(refusing, 'refuses', 'refuse')} a peer whose name is taken: some host is a clone. Fix it first.`;
    const [first, ...more] = twins('nickname');
    return first
      ? warn(`${listNames([first, ...more])} have the same host name, ${first.report.nickname}.`)
      : null;
  });

/** Whether a prime on this peer still waits for a quorum. */
const waitsForQuorum = ({ ipam }: PeerReport): boolean => ipam?.paxos != null && ipam.entries.length === 0;

/** Checks that no prime waits for a quorum, and warns if containers wait for an address. */
export const nothingPending = (ids: readonly HostAddress[]): Check =>
  reportsCheck(ids, 'nothing-pending', 'Nobody waits for a quorum or for addresses', (reports) => {
    const voting = reports.filter(({ report }) => waitsForQuorum(report));
    if (voting.length > 0)
      return `Prime on ${listNames(voting)} waits for a quorum. Start the missing peers first.`;
    const waiting = reports.filter(
      ({ report: { ipam } }) => (ipam?.pendingAllocates ?? 0) + (ipam?.pendingClaims ?? 0) > 0,
    );
    return waiting.length === 0 ? null : warn(`Containers on ${listNames(waiting)} wait for an address.`);
  });

/**
 * Checks that restarting the host interrupts no prime that waits for a quorum. It passes if weave is stopped there,
 * because the prime may wait for just this peer. If no prime waits, it is the same as `noPendingAllocations`.
 */
export const nothingCutShort = (id: HostAddress, ids: readonly HostAddress[]): Check => {
  const strict = nothingPending(ids);
  return reading(
    [id],
    check(strict.id, strict.title, (context) => {
      if (!reportsOf(context, ids).some(({ report }) => waitsForQuorum(report))) return strict.run(context);
      return isDown(context, id)
        ? null
        : warn(`A prime waits for peers. Restarting ${id} may end it: prime again then.`);
    }),
  );
};

/**
 * Checks that a majority of the peers still answers without this one. In a cluster of two, where that is impossible,
 * it only warns.
 */
export const majorityWithout = (id: HostAddress, others: readonly HostAddress[]): Check =>
  reading(
    [id],
    check('majority', `The others are a majority without ${id}`, (context) => {
      const [there, all] = [reportsOf(context, others).length, others.length + 1];
      if (isDown(context, id) || there >= majorityOf(all)) return null;
      return all <= 2 && there === others.length
        ? warn(`Without ${id} no majority is left: nothing can be changed until it is back.`)
        : `${there} of ${all} peers would be left, ${majorityOf(all)} are needed. Bring back the missing ones first.`;
    }),
  );

/** Returns the check, changed so that it passes if none of the other peers is present to report anything. */
export const whereOthers = (others: readonly HostAddress[], one: Check): Check => ({
  ...one,
  run: (context) => (present(context, others).length === 0 ? pass(one.title) : one.run(context)),
});

/** Checks that the host is not the last peer of the cluster. */
export const notLast = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('not-last', `${id} is not the last peer`, () =>
    others.length > 0 ? null : `${id} is the last peer. To end the cluster, run weave reset there by hand.`,
  );
