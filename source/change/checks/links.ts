import { listNames, namesWithVerb } from '../../base/text/formatting.ts';
import { reportsSeeingPeer } from '../../cluster/ipam/owners.ts';
import { detectPartition } from '../../cluster/link-states.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { areLinked, hasFault, isLinked } from '../../weave/peer-report.ts';
import { removalState } from '../saved-state.ts';
import { block, type Check, check, mandatoryCheck, reading, unknown, warn } from './check.ts';
import { hostIn, present, removedName, whyNotRead } from './host-lookup.ts';
import { whereOthers } from './peers.ts';
import { byOthers, byReports, notAnswering, peerCheck, reportsCheck, reportsOf } from './reports.ts';

export const noPartition = (ids: readonly HostAddress[]): Check =>
  reportsCheck(ids, 'no-partition', 'All peers see each other', (reports) => {
    const { state, parts } = detectPartition(reports);
    if (state === 'whole') return null;
    const isByPassword =
      reports.some(({ report }) => hasFault(report, 'password')) ||
      new Set(reports.flatMap(({ report }) => report.encryption ?? [])).size > 1;
    const advice = isByPassword ? 'They run with different passwords.' : 'Fix the network between them.';
    return `The cluster is partitioned: ${parts.map(listNames).join(' | ')}. ${advice}`;
  });

export const fullMesh = (ids: readonly HostAddress[], level = warn): Check =>
  check('full-mesh', 'Every pair of peers is linked', (context) =>
    byReports(context, present(context, ids), (reports) => {
      const missing = reports.flatMap((one) =>
        reports
          .filter((other) => other !== one && !isLinked(one.report, other.report.name))
          .map((other) => [one.id, other.id].sort().join('–')),
      );
      return missing.length === 0
        ? null
        : level(`No direct link: ${listNames([...new Set(missing)])}. Traffic takes a detour or none.`);
    }),
  );

export const gone = (id: HostAddress, others: readonly HostAddress[], as = 'gone'): Check =>
  check(as, `No other peer sees ${id}`, (context) =>
    byOthers(context, others, (reports) => {
      const name = removedName(context, id);
      const seeing =
        name !== null
          ? reportsSeeingPeer(reports, name)
          : reports.filter(({ report }) =>
              report.connections.some(
                ({ state, address }) => state === 'established' && address.startsWith(`${id}:`),
              ),
            );
      return seeing.length === 0 ? null : `${namesWithVerb(seeing, 'still sees', 'still see')} ${id}.`;
    }),
  );

/** For a peer that is only stopped. It may be the only one. */
export const outOfSight = (id: HostAddress, others: readonly HostAddress[]): Check =>
  whereOthers(others, gone(id, others, 'out-of-sight'));

export const joined = (id: HostAddress, others: readonly HostAddress[]): Check =>
  peerCheck(block)(id, 'joined', `${id} and the other peers are linked both ways`, (report, context) =>
    byOthers(context, others, (reports) => {
      const open = reports.filter((other) => !areLinked(report, other.report));
      return open.length === 0 ? null : `${id} is not linked with ${listNames(open)} yet.`;
    }),
  );

/** Reset of a stopped peer refuses, and of a dead one loses its addresses. */
export const runsThere = (id: HostAddress): Check =>
  reading(
    [id],
    check('runs', `Weave runs on ${id}`, (context) => {
      const { problem, lastFacts, name } = hostIn(context, id);
      if (problem !== null) {
        const members = context.view.peers.filter((peer) => peer.id !== id).map((peer) => peer.id);
        const seeing = name === null ? [] : reportsSeeingPeer(reportsOf(context, members), name);
        const advice =
          seeing.length === 0
            ? `If the host is dead for good: weave-console remove-dead ${id}.`
            : `${namesWithVerb(seeing, 'still sees', 'still see')} it, so it lives: fix SSH first.`;
        return `${id} can't be reached: ${whyNotRead(hostIn(context, id))} ${advice}`;
      }
      const container = lastFacts?.container;
      return container?.known && container.value.status !== 'running'
        ? `Weave is stopped on ${id}. Start it first (systemctl start), so that it can hand its addresses over.`
        : notAnswering(context, id, block, ' Fix or restart it first (systemctl restart).');
    }),
  );

/** Else its addresses are lost with it. */
export const hasHeir = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('heir', `Another peer can take over the addresses of ${id}`, (context) => {
    const { report } = hostIn(context, id);
    if (report === null) return unknown(`Weave on ${id} doesn't answer now.`);
    return reportsOf(context, others).some((other) => areLinked(report, other.report))
      ? null
      : `${id} is linked with no other peer: its addresses would be lost. Fix its links first.`;
  });

/** A peer connects by itself to what is in its targets. */
export const inTargets = (on: HostAddress, address: string): Check =>
  peerCheck(unknown)(on, `target:${on}`, `${on} connects to ${address}`, (report) =>
    report.targets.includes(address) ? null : `${on} doesn't connect to ${address} by itself yet.`,
  );

/** `strings`: how the targets of `on` may name the removed peer. */
export const forgotten = (on: HostAddress, id: HostAddress, strings: readonly string[]): Check =>
  peerCheck(unknown)(on, `forgotten:${on}`, `${on} doesn't connect to ${id}`, (report, context) => {
    const left = report.targets.filter((target) => strings.includes(target));
    if (left.length > 0) return `${on} still connects to ${listNames(left)}.`;
    const name = removedName(context, id);
    const row = report.connections.find(
      ({ outbound, address, peer }) =>
        peer?.name === name ||
        (outbound && (removalState.read(context.notes).endpoints ?? []).includes(address)),
    );
    return row === undefined ? null : `${on} still has a connection to ${id} (${row.state}).`;
  });
