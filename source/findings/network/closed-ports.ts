import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { predictedDrop } from '../../cluster/traffic/drop.ts';
import { type TrafficPath, trafficPaths } from '../../cluster/traffic/path-faults.ts';
import { repairFor } from '../../cluster/traffic/repair.ts';
import { findWeavePort, firewallPorts } from '../../cluster/weave-port.ts';
import { type FindingContext, findingAbout, repairOn } from '../finding.ts';

/** Whether two peers refuse new connections of the same protocol. Weave dials from both ends, so one may be closed. */
const areBothClosed = (a: TrafficPath, b: TrafficPath): boolean =>
  a.droppedLinks.some(({ protocol }) => b.droppedLinks.some((drop) => drop.protocol === protocol));

/** Reports links that only live on because they are older than the firewalls at both of their ends. */
export function reportClosedPorts(context: FindingContext) {
  const closed = trafficPaths(context).filter(({ droppedLinks }) => droppedLinks.length > 0);
  const linksOf = new Map(context.peers.map(({ id, reported }) => [id, reported?.states]));
  const partnersOf = (path: TrafficPath) =>
    closed.filter(
      (other) => linksOf.get(path.id)?.get(other.id) === 'established' && areBothClosed(path, other),
    );
  const atRisk = closed.filter((path) => partnersOf(path).length > 0);
  // One open end is enough for a link, so the hosts are repaired one by one.
  const [first] = atRisk;
  if (first === undefined) return [];
  const repairs = first.droppedLinks.map(({ verdict }) =>
    repairFor(context, first.id, predictedDrop('link', verdict, first)),
  );
  const commands = [...new Set(repairs.flatMap((repair) => repair.commands))];
  const advice =
    commands.length === 0
      ? {
          remedy: `Open ${firewallPorts(findWeavePort(context, first.id))} for the peers in these firewalls.`,
        }
      : repairOn([first], {
          advice: msg`Let the peers in on ${hostRef(first.id)}:`,
          commands,
          afterwards: repairs[0]?.lasting,
        });
  return findingAbout(atRisk, {
    id: 'ports-closed',
    title: msg`A reboot would end the links between ${listHosts(atRisk)}`,
    because: `Their chains INPUT refuse new connections to weave's ports. The links work only because they are older than those rules.`,
    ...advice,
  });
}
