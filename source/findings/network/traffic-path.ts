import { groupsBy } from '../../base/majority.ts';
import { formatCount, listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, joinMessages, msg } from '../../base/text/message.ts';
import type { Diagnosis } from '../../cluster/traffic/diagnosis.ts';
import { diagnoseBridge, diagnoseFirewall, diagnoseLookups } from '../../cluster/traffic/diagnosis.ts';
import { cutOffTitle, dnsFailureTitle } from '../../cluster/traffic/failures.ts';
import {
  bridgeMtu,
  groupByMtu,
  hostsWithFault,
  type TrafficPath,
  trafficPaths,
} from '../../cluster/traffic/path-faults.ts';
import { configuredMtu } from '../../host/startup/next-launch.ts';
import { type FindingContext, findingAbout, repairOn, suggestRestart } from '../finding.ts';

// A `TrafficPath` is what the packets of containers pass on one host: weave's bridge, the firewall, and the kernel's
// table of tracked connections (conntrack). These findings come from reading it, without sending any packet.

/** Returns one critical finding for each diagnosis, about all hosts that share it. */
const reportDiagnoses = <Id extends string>(
  id: Id,
  symptom: 'cut-off' | 'no-dns',
  paths: readonly TrafficPath[],
  diagnose: (path: TrafficPath) => Diagnosis,
) =>
  groupsBy(paths, (path) => JSON.stringify(diagnose(path))).flatMap((group) => {
    const diagnosis = diagnose(group[0]);
    return findingAbout(group, {
      id,
      severity: 'critical',
      symptom,
      title: (symptom === 'cut-off' ? cutOffTitle : dnsFailureTitle)(group),
      because: diagnosis.because,
      ...repairOn(group, diagnosis),
      suggestedChange: diagnosis.needsRestart ? suggestRestart(group[0].id) : undefined,
    });
  });

const reportFullConntrack = (paths: readonly TrafficPath[]) => {
  const tables = paths.flatMap(({ conntrack }) => (conntrack.known ? conntrack.value : []));
  const [fullest] = tables.toSorted((a, b) => b.count / b.max - a.count / a.max);
  if (fullest === undefined) return [];
  const isFull = fullest.count >= fullest.max * 0.99;
  return findingAbout(paths, {
    id: 'conntrack-full',
    severity: isFull ? 'critical' : 'warning',
    title: msg`The conntrack table on ${listHosts(paths)} is ${isFull ? '' : 'nearly '}full`,
    because: `${formatCount(fullest.count)} of ${formatCount(fullest.max)} entries are in use. A full table drops new connections and lookups.`,
    ...repairOn(paths, {
      advice: 'Raise the limit there, and then look for what opens so many connections:',
      commands: [`sysctl -w net.netfilter.nf_conntrack_max=${Math.max(...tables.map(({ max }) => max)) * 2}`],
    }),
  });
};

const wantedMtu = ({ facts }: TrafficPath): number | null => configuredMtu(facts);

const setMtuCommand = (mtu: number | null) => consoleCommand('set', `WEAVE_MTU=${mtu}`);

const NEEDS_NEW_BRIDGE = 'Weave sets the MTU only when it makes the bridge, so a restart does not apply it.';

/** Reports bridges whose MTU differs from that of the other hosts. */
const reportDifferentMtus = (context: FindingContext) => {
  const differing = hostsWithFault(context, 'mtu');
  const groups = groupByMtu(context);
  const paths = groups.flat();
  const wanted = new Set(paths.map(wantedMtu));
  const agreedMtu = wanted.size === 1 ? [...wanted][0] : null;
  const smallest = Math.min(...paths.flatMap((path) => bridgeMtu(path) ?? []));
  const mtus = groups.map((group) => msg`${bridgeMtu(group[0])} on ${listHosts(group)}`);
  return findingAbout(differing, {
    id: 'mtu-differs',
    title: msg`The bridge on ${listHosts(differing)} has another MTU`,
    because: msg`The MTU is ${joinMessages(mtus, ', and ')}. Large packets between these hosts can get lost.`,
    remedy: msg`Give all hosts the same MTU: ${setMtuCommand(agreedMtu ?? smallest)}.`,
  });
};

/** Reports that the files ask for another MTU than the bridges have, unless the bridges differ already. */
export const reportPendingMtu = (context: FindingContext) => {
  if (groupByMtu(context).length !== 1) return [];
  const pending = trafficPaths(context).filter((path) => {
    const current = bridgeMtu(path);
    const wanted = wantedMtu(path);
    return current !== null && Boolean(wanted) && wanted !== current;
  });
  return groupsBy(pending, wantedMtu).flatMap((group) =>
    findingAbout(group, {
      id: 'mtu-pending',
      title: msg`A new MTU takes effect at the next boot of ${listHosts(group)}`,
      because: `The files ask for ${wantedMtu(group[0])}, and the bridge has ${bridgeMtu(group[0])}. ${NEEDS_NEW_BRIDGE}`,
      remedy: msg`Undo the edit, or apply it on all hosts now: ${setMtuCommand(wantedMtu(group[0]))}.`,
    }),
  );
};

/** Reports what cuts containers off on a host itself: its bridge, its firewall, its connection tracking or its MTU. */
export const reportPathFaults = (context: FindingContext) => [
  ...reportDiagnoses('bridge-broken', 'cut-off', hostsWithFault(context, 'bridge'), diagnoseBridge),
  ...reportDiagnoses('forward-blocked', 'cut-off', hostsWithFault(context, 'firewall'), (path) =>
    diagnoseFirewall(context, path),
  ),
  ...reportDiagnoses('dns-blocked', 'no-dns', hostsWithFault(context, 'lookups'), (path) =>
    diagnoseLookups(context, path),
  ),
  ...reportFullConntrack(hostsWithFault(context, 'conntrack')),
  ...reportDifferentMtus(context),
];
