import { listNames } from '../../base/text/formatting.ts';
import { hasRmpeerNeverStarted } from '../../cluster/members/removed-peers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Tombstone } from '../../host/tombstone.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import { removalState } from '../saved-state.ts';
import {
  type Check,
  type CheckContext,
  check,
  type Issue,
  mandatoryCheck,
  reading,
  unknown,
  unread,
} from './check.ts';
import { nameToRemove } from './dead-name.ts';
import { hostIn, onHost } from './host-lookup.ts';
import { reportsOf } from './reports.ts';

// Each peer keeps marks of the peers that rmpeer removed. So nobody removes one twice, and all notice if it comes back.

/** Null if they are unknown. */
const marksOn = (context: CheckContext, on: HostAddress): readonly Tombstone[] | null => {
  const marks = hostIn(context, on).facts?.reclaimed;
  return marks?.known ? marks.value : null;
};

/** The names under which a host has this address marked. */
export const markedNames = (
  context: CheckContext,
  on: HostAddress,
  address: HostAddress,
): readonly PeerName[] => [
  ...new Set((marksOn(context, on) ?? []).flatMap((mark) => (mark.address === address ? mark.name : []))),
];

const byMarks = (
  context: CheckContext,
  on: HostAddress,
  run: (marks: readonly Tombstone[]) => Issue,
): Issue =>
  onHost(context, on, ({ reclaimed }) =>
    reclaimed.known ? run(reclaimed.value) : unknown(`The marks on ${on} can't be read.`),
  );

export const unmarked = (on: HostAddress, address: HostAddress): Check =>
  reading(
    [on],
    check(`unmarked:${on}`, `${on} has no mark of ${address}`, (context) =>
      byMarks(context, on, (marks) =>
        marks.some((mark) => mark.address === address) ? `${on} still marks ${address} as removed.` : null,
      ),
    ),
  );

/** By this change (`run`), and with the same executor. */
export const marked = (on: HostAddress, run: string): Check =>
  reading(
    [on],
    check(`marked:${on}`, `The peer is marked as removed on ${on}`, (context) => {
      const { peerName: name, executor = null } = removalState.read(context.notes);
      if (name === undefined) return unknown('The peer name is not known.');
      if (name === null) return null;
      return byMarks(context, on, (marks) => {
        const mine = marks.find((mark) => mark.name === name && mark.run === run);
        if (mine === undefined) return `The peer is not marked as removed on ${on} yet.`;
        return mine.executor === executor
          ? null
          : `By the mark on ${on}, ${mine.executor ?? 'nobody'} runs rmpeer. It must not run on ${executor ?? 'another host'}.`;
      });
    }),
  );

/** The marks that other changes made of this peer, by host. */
const earlierMarks = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
  run: string,
) => {
  const name = nameToRemove(context, id, others);
  const marks = new Map(others.map((on) => [on, marksOn(context, on) ?? []]));
  const earlier = [...marks].flatMap(([on, all]) =>
    all
      .filter((mark) => mark.run !== run && (mark.name === name || mark.address === id))
      .map((mark) => ({ on, mark })),
  );
  return { name, marks, earlier };
};

/** A second rmpeer gives the same addresses to two peers. A mark is fine if its rmpeer certainly never began. */
export const notRemovedBefore = (id: HostAddress, others: readonly HostAddress[], run: string): Check =>
  reading(
    others,
    mandatoryCheck('not-before', `${id} was not removed before`, (context) => {
      const { marks, earlier } = earlierMarks(context, id, others, run);
      const begun = earlier.filter(({ mark }) => !hasRmpeerNeverStarted(marks, mark));
      const [first] = begun;
      if (first) {
        const same = begun.filter(({ mark }) => mark.run === first.mark.run);
        return `${listNames(same.map(({ on }) => on))} already marked ${id} as removed. rmpeer must never run twice: see weave-console history show ${first.mark.run}.`;
      }
      const open = reportsOf(context, others).filter((one) => marksOn(context, one.id) === null);
      const level = open.some((one) => context.readings.has(one.id)) ? unknown : unread;
      return open.length === 0
        ? null
        : level(`Whether ${id} was removed before is not known on ${listNames(open)}.`);
    }),
  );

/**
 * An earlier rmpeer may still be on its way to its executor. Our mark there proves that it is not: the command that adds
 * marks runs under our lock, and refuses if rmpeer began.
 */
export const earlierEnded = (id: HostAddress, others: readonly HostAddress[], run: string): Check =>
  reading(
    others,
    mandatoryCheck('earlier-ended', 'No earlier rmpeer can still run', (context) => {
      const { name, earlier } = earlierMarks(context, id, others, run);
      const open = earlier
        .flatMap(({ mark }) => (mark.name === name ? (mark.executor ?? '') : []))
        .filter((on) => !marksOn(context, on)?.some((mark) => mark.name === name && mark.run === run));
      return open.length === 0
        ? null
        : `An earlier rmpeer may still run on ${listNames([...new Set(open)])}. Mark the peer there first.`;
    }),
  );

/** With its old data a removed peer would take back what belongs to others now. */
export const notRemoved = (id: HostAddress): Check =>
  reading(
    [id],
    check('not-reclaimed', `${id} was not removed`, (context) => {
      const mark = context.view.removed.find(({ address }) => address === id);
      return mark === undefined || hostIn(context, id).facts?.leftovers.volume === false
        ? null
        : `${id} was removed (${mark.run}), and its addresses belong to others now. Reset it first: weave-console reset ${id}.`;
    }),
  );
