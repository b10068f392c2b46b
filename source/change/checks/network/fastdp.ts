import { groupsBy } from '../../../base/majority.ts';
import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../../base/text/message.ts';
import { bridgeMtu } from '../../../cluster/traffic/path-faults.ts';
import { linkEnds } from '../../../cluster/transport.ts';
import { isIpv4Range, rangesOverlap } from '../../../host/address.ts';
import { gapIn } from '../../../host/facts/fact-gaps.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { NO_FASTDP } from '../../../host/startup/bridge-obstacles.ts';
import { launchOption } from '../../../host/startup/startup.ts';
import { DEFAULT_FASTDP_MTU, fastdpOverhead, fittingMtu } from '../../../weave/fastdp-mtu.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../check.ts';
import { factsOfHosts, hostsWhere, lookUpHost, readableHosts } from '../host-lookup.ts';
import { mergeIssues, uncheckedFor } from '../merge-results.ts';
import { answeringPeerReports } from '../reports.ts';
import { type CheckIssue, warn } from '../result.ts';
import type { PeerEntries } from './network.ts';

// What fast datapath needs of hosts: room in their packets, and with a password the kernel's IPsec. Where one is
// missing, weave uses sleeve and says nothing.

/** Fast datapath as a change will leave it. */
export type FastdpPlan = {
  /** The hosts to judge. */
  readonly hosts: readonly HostAddress[];
  /** All peers after the change, and how PEERS will name those that are not linked yet. */
  readonly peers: readonly HostAddress[];
  readonly entries?: PeerEntries;
  readonly hasPassword: boolean;
  readonly trustedSubnets: readonly string[];
};

/** Returns the subnets of `--trusted-subnets`, within which weave doesn't encrypt. */
export const trustedSubnets = (facts: HostFacts | null): readonly string[] =>
  launchOption(facts, 'trusted-subnets')?.match(/[^,]+/g) ?? [];

/** Returns the addresses from which a host sends to the other peers, as far as they are known. */
function addressesInUse(context: CheckContext, { peers, entries }: FastdpPlan, id: HostAddress) {
  const sources = lookUpHost(context, id).facts?.routeSources;
  const routed = peers.flatMap((other) =>
    entries && other !== id ? (sources?.get(entries.chosen(context, other)) ?? []) : [],
  );
  if (routed.length > 0) return routed;
  return linkEnds(context.view).flatMap(({ to, address }) => (to === id ? address : []));
}

/** Whether any link is encrypted. Then each host has one that is. */
function hasEncryptedLinks(context: CheckContext, plan: FastdpPlan): boolean {
  const subnets = plan.trustedSubnets.filter(isIpv4Range);
  if (!plan.hasPassword || subnets.length === 0) return plan.hasPassword;
  return plan.peers.some((id) => {
    const addresses = addressesInUse(context, plan, id);
    return addresses.length === 0 || addresses.some((ip) => !subnets.some((net) => rangesOverlap(ip, net)));
  });
}

/** Returns the MTU of a host towards the others. If its device for that is not known, its largest MTU is the limit. */
function networkMtu(context: CheckContext, plan: FastdpPlan, id: HostAddress): number | null {
  const mtus = knownValue(lookUpHost(context, id).facts?.linkMtus);
  if (!mtus?.size) return null;
  const inUse = addressesInUse(context, plan, id).flatMap((ip) => mtus.get(ip) ?? []);
  return inUse.length > 0 ? Math.min(...inUse) : Math.max(...mtus.values());
}

/** A network that is too narrow for an MTU of fast datapath: a sentence about that, and the MTU that fits. */
export type NarrowNetwork = { readonly because: Message; readonly fitting: number };

export function narrowNetwork(context: CheckContext, plan: FastdpPlan, mtu: number): NarrowNetwork | null {
  const isEncrypted = hasEncryptedLinks(context, plan);
  const needed = mtu + fastdpOverhead(isEncrypted);
  const narrow = plan.hosts
    .map((id) => ({ id, carries: networkMtu(context, plan, id) ?? needed }))
    .filter(({ carries }) => carries < needed);
  if (narrow.length === 0) return null;
  const [narrowest] = groupsBy(narrow, ({ carries }) => carries).sort((a, b) => a[0].carries - b[0].carries);
  const carries = narrowest?.[0].carries ?? needed;
  return {
    because: msg`The network of ${listHosts(narrowest ?? [])} has an MTU of ${carries}, and ${isEncrypted ? 'encrypted ' : ''}fast datapath needs ${needed} for weave's MTU of ${mtu}.`,
    fitting: fittingMtu(carries, isEncrypted),
  };
}

const gapsOf = (
  context: CheckContext,
  hosts: readonly HostAddress[],
  fact: 'linkMtus' | 'missingIpsecModules',
) =>
  uncheckedFor(
    hosts.flatMap((host) => {
      const { facts } = lookUpHost(context, host);
      const gap = facts && gapIn(facts, fact);
      return gap ? { ...gap, host } : [];
    }),
  );

function modulesIssue(context: CheckContext, plan: FastdpPlan, useSleeve: Message): CheckIssue {
  if (!plan.hasPassword) return null;
  const lacking = (name: 'esp4' | 'xfrm_user') =>
    hostsWhere(context, plan.hosts, (facts) => knownValue(facts.missingIpsecModules)?.includes(name));
  const [noXfrm, noEsp] = [lacking('xfrm_user'), hasEncryptedLinks(context, plan) ? lacking('esp4') : []];
  const advice = msg`Install that module, or allow it in /etc/modprobe.d. Or let all peers use sleeve: ${useSleeve}.`;
  return mergeIssues([
    noXfrm.length === 0
      ? null
      : msg`The kernel of ${listHosts(noXfrm)} can't load the module xfrm_user. With a password and fast datapath, weave would exit at its start. ${advice}`,
    noEsp.length === 0
      ? null
      : warn(
          msg`The kernel of ${listHosts(noEsp)} can't load the module esp4, by which fast datapath encrypts. Its links will be encrypted by sleeve, which is slower and needs more CPU. ${advice}`,
        ),
    gapsOf(context, plan.hosts, 'missingIpsecModules'),
  ]);
}

/** How a change differs in `fastdpWorks`. `mtu` is that of weave afterwards; null if the change chooses one that fits. */
type Planned = FastdpPlan & { readonly mtu: number | null; readonly isNewCluster?: true };

/** Checks that these hosts will have fast datapath. `planOf` returns null for a cluster that doesn't use it. */
export const fastdpWorks = (
  ids: readonly HostAddress[],
  planOf: (context: CheckContext) => Planned | null,
): Check => ({
  ...checkOn(readsOn(ids, 'starts'), 'fastdp-works', 'The links can use fast datapath', (context) => {
    const planned = planOf(context);
    if (planned === null) return null;
    const plan = { ...planned, hosts: readableHosts(context, planned.hosts) };
    const set = (setting: string) =>
      plan.isNewCluster
        ? `put ${setting} into the environment file of each host`
        : consoleCommand('set', setting);
    const narrow = plan.mtu === null ? null : narrowNetwork(context, plan, plan.mtu);
    return mergeIssues([
      modulesIssue(context, plan, set(`${NO_FASTDP}=1`)),
      narrow &&
        warn(
          msg`${narrow.because} Its links will use the slower sleeve. To avoid that, first lower weave's MTU: ${set(`WEAVE_MTU=${narrow.fitting}`)}.`,
        ),
      gapsOf(context, plan.hosts, 'linkMtus'),
    ]);
  }),
  isQuiet: true,
  onlyInPlan: true,
});

/** Returns how the running `members` use fast datapath; null if none does. */
function runningFastdp(context: CheckContext, members: readonly HostAddress[]) {
  const users = answeringPeerReports(context, members).filter(({ report }) => report.hasFastdp);
  const hosts = users.map(({ id }) => id);
  if (hosts.length === 0) return null;
  const all = factsOfHosts(context, hosts);
  const mtus = all.flatMap((facts) => bridgeMtu(facts) ?? []);
  return {
    hosts,
    peers: hosts,
    hasPassword: users.some(({ report }) => report.encryption),
    // A link is trusted only if both of its ends say so.
    trustedSubnets: trustedSubnets(all[0] ?? null).filter((net) =>
      all.every((facts) => trustedSubnets(facts).includes(net)),
    ),
    mtu: mtus.length > 0 ? Math.max(...mtus) : DEFAULT_FASTDP_MTU,
  };
}

/** Checks that the peers keep fast datapath once they have a password. */
export const fastdpWorksWithPassword = (ids: readonly HostAddress[]): Check =>
  fastdpWorks(ids, (context) => {
    const running = runningFastdp(context, ids);
    return running && { ...running, hasPassword: true };
  });

/** Checks that new hosts will have the fast datapath that the members use. */
export const fastdpWorksOnNewHosts = (
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
  entries: PeerEntries,
): Check =>
  fastdpWorks(hosts, (context) => {
    const running = runningFastdp(context, members);
    return running && { ...running, hosts, peers: [...running.peers, ...hosts], entries };
  });
