import { groupsBy } from '../../base/majority.ts';
import { hostsWithVerb, listHosts, listNames } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, joinMessages, msg } from '../../base/text/message.ts';
import {
  describeFallbacks,
  diagnoseFallback,
  groupFallbacks,
  groupStaleLinks,
} from '../../cluster/describe/fallbacks.ts';
import { ipsecFaults } from '../../cluster/encryption.ts';
import { trafficPaths } from '../../cluster/traffic/path-faults.ts';
import { hasFastdp, lastingFallbacks, loggedFallback, staleFlows } from '../../cluster/transport.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseLaunchArguments } from '../../weave/launch-arguments.ts';
import { type FindingContext, findingAbout, inConfigOrder, repairOn } from '../finding.ts';

// Weave carries packets between two peers by one of two transports. Fast datapath (fastdp) runs in the kernel, sends
// VXLAN, and caches its forwarding decisions as flows. If it fails, the link falls back to the slower sleeve.

const COST = 'Sleeve carries each packet through user space, which is slower and needs more CPU.';

/** Reports hosts whose network device for VXLAN is down. Their links to other peers fall back within a minute. */
const reportDownVxlan = (context: FindingContext) =>
  groupsBy(
    trafficPaths(context).filter(({ downVxlan }) => downVxlan !== undefined),
    ({ downVxlan }) => downVxlan,
  ).flatMap((group) =>
    findingAbout(group, {
      id: 'vxlan-down',
      title: msg`The link ${group[0].downVxlan} on ${listHosts(group)} is down`,
      because: `Fast datapath needs it, so weave's links there fall back to sleeve after a minute. ${COST}`,
      ...repairOn(group, {
        advice: 'Bring it up there:',
        commands: [`ip link set ${group[0].downVxlan} up`],
      }),
    }),
  );

/**
 * Reports links that use sleeve although both peers have fast datapath.
 * It skips hosts that a running change works on, and what `reportDownVxlan` and `reportIpsecFaults` cover.
 */
const reportFallbacks = (context: FindingContext) => {
  const skippedHosts = [
    ...context.changing,
    ...trafficPaths(context).flatMap(({ id, downVxlan }) => (downVxlan ? id : [])),
  ];
  const explained = new Set(
    ipsecFaults(context)
      .filter(({ state }) => state !== 'unset' && state !== 'unguarded')
      .flatMap(({ from, to }) => [`${from} ${to}`, `${to} ${from}`]),
  );
  // Each end of a link chooses its transport by itself. These are the ends (`from`) that have fallen back.
  const sleeveEnds = lastingFallbacks(context).filter(
    ({ from, to }) =>
      !skippedHosts.includes(from) && !skippedHosts.includes(to) && !explained.has(`${from} ${to}`),
  );
  return groupFallbacks(sleeveEnds).flatMap(({ host, partners, ends }) => {
    const { because, remedy } = diagnoseFallback(context, ends);
    const [since] = ends.flatMap((end) => loggedFallback(context, end)?.time ?? []).sort();
    const stillSending = ends.filter(({ isOneSided }) => isOneSided).map(({ to }) => to);
    const isCut = stillSending.length > 0;
    const whoSends = hostsWithVerb(inConfigOrder(context, stillSending), 'still sends', 'still send');
    const cost = isCut
      ? msg`The two ends disagree: ${whoSends} by fast datapath, so containers can't reach each other over these links.`
      : COST;
    const onset = since && `Since ${since.slice(0, 19).replace('T', ' ')} UTC. `;
    return findingAbout(inConfigOrder(context, [host, ...partners]), {
      id: 'link-fallback',
      severity: isCut ? 'critical' : 'warning',
      title: describeFallbacks(host, inConfigOrder(context, partners)),
      because: msg`${onset}${because} ${cost}`,
      remedy,
    });
  });
};

/**
 * Returns a command that deletes all flows of a host. Weave does that when its datapath gets a new port, so the command
 * adds a dummy device and removes it again. The flows come back with the next packets.
 */
const clearFlows = (datapath: string): string =>
  `docker exec weave sh -c 'ip link add vethwcflows type veth && weaveutil add-datapath-interface ${datapath} vethwcflows; ip link del vethwcflows'`;

/** Returns the name of a host's datapath. On a host without a bridge, it has the bridge's name. */
const datapathName = (context: FindingContext, host: HostAddress): string => {
  const isBridgeless = trafficPaths(context).some(({ id, kind }) => id === host && kind === 'fastdp');
  return isBridgeless ? 'weave' : 'datapath';
};

const adviseClearingFlows = (context: FindingContext, hosts: readonly HostAddress[]) => {
  const repairs = groupsBy(hosts, (host) => datapathName(context, host)).map((group) =>
    repairOn(group, {
      advice: msg`Until fast datapath works again, clear the flows on ${listHosts(group)}, which interrupts nothing:`,
      commands: [clearFlows(datapathName(context, group[0]))],
    }),
  );
  const remedies = joinMessages(
    repairs.map(({ remedy }) => remedy),
    '',
  );
  return {
    remedy: msg`${remedies}To check one connection: ${consoleCommand('traffic', 'FROM', 'TO')}`,
    repair: repairs.flatMap(({ repair = [] }) => repair),
  };
};

/** The most entries in the list of affected containers, which has one for each host that was read. */
const MAX_AFFECTED = 6;

/** Reports containers whose cached flows still send by VXLAN, although their link has fallen back to sleeve. */
const reportStaleFlows = (context: FindingContext) => {
  const stale = staleFlows(context);
  const affected = stale.flatMap(({ id, containers }) =>
    containers ? msg`${listNames(containers)} on ${hostRef(id)}` : [],
  );
  const unread = stale.filter(({ containers }) => containers === null);
  if (unread.length > 0) affected.push(msg`containers on ${listHosts(unread)}`);
  const [first, ...more] = groupStaleLinks(context);
  const between =
    first && more.length === 0
      ? msg`between ${hostRef(first.host)} and ${listHosts(inConfigOrder(context, first.partners))}`
      : msg`between some of ${listHosts(stale)}`;
  return findingAbout(stale, {
    id: 'flows-stale',
    severity: 'critical',
    subject: [],
    title: msg`Running containers are cut off ${between}`,
    because: msg`These links fell back to sleeve. New containers work, but running ones keep flows that send through VXLAN: ${joinMessages(affected.slice(0, MAX_AFFECTED), '; ')}${affected.length > MAX_AFFECTED ? ', and more' : ''}.`,
    ...adviseClearingFlows(
      context,
      stale.map(({ id }) => id),
    ),
  });
};

/** Reports peers without fast datapath whose settings don't turn it off. It is only a note if no peer has it. */
const reportMissingFastdp = (context: FindingContext) => {
  const lacking = context.peers.filter(({ report, facts }) => {
    if (report?.hasFastdp !== false) return false;
    const runningArguments = facts?.setup?.containerArguments;
    if (!runningArguments) return false;
    const isTurnedOff = parseLaunchArguments(runningArguments).some(
      ({ option }) => option === 'no-fastdp' || option === 'awsvpc',
    );
    return !isTurnedOff;
  });
  return findingAbout(lacking, {
    id: 'fastdp-missing',
    severity: context.peers.some(hasFastdp) ? 'warning' : 'info',
    title: msg`Weave on ${listHosts(lacking)} has no fast datapath`,
    because: `No setting turns it off. Either the kernel lacks the module openvswitch, or the bridge was made without it. ${COST}`,
    remedy: msg`Check there that modprobe openvswitch works, and reboot the host, so that weave makes a new bridge. If sleeve is meant: ${consoleCommand('set', 'WEAVE_NO_FASTDP=1')}`,
  });
};

/** Reports links that don't use fast datapath although they should, and what that does to running containers. */
export const reportTransports = (context: FindingContext) => [
  ...reportStaleFlows(context),
  ...reportDownVxlan(context),
  ...reportFallbacks(context),
  ...reportMissingFastdp(context),
];
