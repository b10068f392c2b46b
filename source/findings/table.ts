import type { Need } from '../change/describe/obstacles.ts';
import type { PeerState } from '../host/peer-state.ts';
import { reportAddressConflicts } from './addresses/address-conflicts.ts';
import { reportAddressShortage } from './addresses/address-shortage.ts';
import { reportNotPrimed } from './addresses/not-primed.ts';
import { reportSeededApart } from './addresses/split.ts';
import { reportUnreachableOwners } from './addresses/unreachable-owners.ts';
import { reportDrift } from './config/drift.ts';
import {
  reportLaunchOutsideUnit,
  reportUneditableLists,
  reportUnsupportedPlatforms,
} from './config/launch-setup.ts';
import { reportOpenPasswords } from './config/open-password.ts';
import { reportPasswordOutside } from './config/password-outside.ts';
import { reportPendingRange, reportPendingSettings } from './config/pending-settings.ts';
import { reportStartObstacles } from './config/start-failures.ts';
import type { FindingContext, RawFinding } from './finding.ts';
import { reportDisputedPeers, reportJoinsAtBoot } from './membership/both-ways.ts';
import { reportDebts } from './membership/debts.ts';
import { reportUnusableDocker } from './membership/docker-outages.ts';
import { reportMovedPeers } from './membership/moved-peers.ts';
import { reportDuplicateHosts, reportNameCollisions } from './membership/name-collisions.ts';
import {
  reportFailedJoin,
  reportOtherClusters,
  reportUnknownPeers,
  reportUnlistedHosts,
} from './membership/non-members.ts';
import { reportStalePeers } from './membership/removed-hosts.ts';
import { reportSlowHosts, reportTimedOutReadings } from './membership/slow-hosts.ts';
import { reportUnfinishedChanges } from './membership/unfinished-changes.ts';
import {
  reportHungPeers,
  reportNoCluster,
  reportSilentLinkedSpares,
  reportSilentPeers,
  reportStoppedPeers,
} from './membership/unresponsive-peers.ts';
import { reportBlockedUdp } from './network/blocked-udp.ts';
import { reportRefusedLinks, reportTcpFailures } from './network/broken-links.ts';
import { reportClosedPorts } from './network/closed-ports.ts';
import { reportDuplicateAddresses, reportMissingNameServers } from './network/container-addresses.ts';
import { reportContainerFaults, reportDeadNames } from './network/containers.ts';
import { reportDockerFaults } from './network/docker.ts';
import { reportIpsecFaults } from './network/encryption.ts';
import { reportLostExposures, reportNarrowExposures } from './network/exposures.ts';
import { reportTrafficFailures } from './network/traffic.ts';
import { reportPathFaults, reportPendingMtu } from './network/traffic-path.ts';
import { reportTransports } from './network/transport.ts';
import type { Absence } from './timeline/view-change.ts';

/** A reason to hide a finding (a reported problem), because it only follows from something else. */
export type Suppressor =
  /** An earlier critical finding is about the same peers. */
  | 'critical'
  /** Its peers are unreachable. */
  | 'down'
  /** A running change works on its peers. */
  | 'change'
  /** A running change adds, removes or resets its peers. */
  | 'member-change'
  /** The cluster has not been created yet. */
  | 'no-cluster';

/** How the findings of one id relate to other findings, to changes and to the timeline. Most need no trait. */
type Traits = {
  readonly suppressedBy?: readonly Suppressor[];
  /** If it is critical, addresses may be used twice. That can't wait, so it is shown even during a change. */
  readonly isDanger?: true;
  /** It says that files differ between hosts or from the running weave, as they do half-way through an edit of all. */
  readonly isAboutSettings?: true;
  /** It gives the cause of missing links, and its peers are those at fault. */
  readonly isLinkFault?: true;
  /** False if it explains no missing link of its peers, as a critical finding otherwise does. */
  readonly explainsLinks?: false;
  /** It may keep containers from talking, so it is listed with the result of a traffic test. */
  readonly isAboutTraffic?: true;
  /** What it denies its peers, if that doesn't follow from the two traits above. A change that waits for that shows it. */
  readonly denies?: Need;
  /** It explains why peers are idle or wait for a quorum. */
  readonly isElection?: true;
  /** Its peers can't be reached. The logs of the other peers tell when the links were lost. */
  readonly isUnreachable?: true;
  /** Its peers' weave may be stopped. The journals of their hosts tell since when. */
  readonly isStop?: true;
  /** It only repeats the state of a peer or a link, and so makes no event. */
  readonly isSymptom?: true;
  /** A group name. The timeline of events treats all ids of a group as the same problem. */
  readonly family?: string;
  /** What its event says about its peers, which their hosts may tell, too. */
  readonly absence?: Absence['kind'];
  /** The states of its peers in which it makes no event, because one such as "h5: down" has said the same. */
  readonly noEventWhile?: readonly (PeerState | 'down')[];
  /** It makes no event if its family has named all its peers already. */
  readonly hasOneEventPerPeer?: true;
  /** The state of a peer in which it may vanish although the problem remains, so that it doesn't count as solved. */
  readonly maskedWhile?: PeerState;
};

const unreachable = { isUnreachable: true, maskedWhile: 'silent' } as const;
const linkFault = { isLinkFault: true, suppressedBy: ['critical', 'down', 'change'] } as const;
/** The traits of the TCP errors. They are a family, since one broken link may time out first and be refused later. */
const tcpFault = {
  ...linkFault,
  family: 'tcp',
  absence: 'stopped',
  noEventWhile: ['stopped', 'down'],
  hasOneEventPerPeer: true,
  maskedWhile: 'stopped',
} as const;

/**
 * All findings, with their traits. Scripts match on the ids, so they never change. `npm run docs` makes a row of
 * docs/findings.md from each comment and the ids below it.
 */
export const findingTable = {
  // [Containers can't reach other hosts](traffic.md), because of the bridge or the firewall. Remedy: Run the command
  // in the finding, or restart weave.
  'bridge-broken': { isAboutTraffic: true },
  'forward-blocked': { isAboutTraffic: true },
  // The firewall drops the DNS lookups of containers. Remedy: Run the commands in the finding.
  'dns-blocked': { isAboutTraffic: true },
  // At least 90% of the connection tracking table is in use. Remedy: Raise its limit.
  'conntrack-full': { isAboutTraffic: true },
  // The bridges have different MTUs, or the files ask for another MTU. Remedy: [Set `WEAVE_MTU`](changes/set.md).
  'mtu-differs': { isAboutTraffic: true, isAboutSettings: true },
  'mtu-pending': { isAboutSettings: true },
  // Weave's [rules for IPsec](fast-datapath.md#encryption) are gone or bypassed. Remedy: Follow the advice in the finding.
  'ipsec-rules-lost': { isAboutTraffic: true },
  'ipsec-bypassed': { isAboutTraffic: true },
  'ipsec-unguarded': {},
  // Links use the slower sleeve although [fast datapath](fast-datapath.md) is wanted. Remedy: Follow the advice in the finding.
  'link-fallback': { isAboutTraffic: true },
  'vxlan-down': { isAboutTraffic: true },
  'fastdp-missing': {},
  // After such a fallback, running containers still send through VXLAN. Remedy: Run the command in the finding.
  'flows-stale': { isAboutTraffic: true },
  // A running container has lost the bridge, or its link. Remedy: Run the commands in the finding.
  'container-off-bridge': { isAboutTraffic: true },
  'container-detached': { isAboutTraffic: true },
  // Several containers have the same address. Remedy: Create all but one again, with another address.
  'container-address-duplicate': { isAboutTraffic: true },
  // A container asks a name server that is not there. Remedy: Create the container again.
  'name-server-missing': { isAboutTraffic: true, suppressedBy: ['change'] },
  // Docker could not connect a container that has a restart policy to the network. Remedy: Start or remove it.
  'container-start-failed': { denies: 'applications', suppressedBy: ['change'] },
  // Weave runs, but Docker hangs or doesn't run. Remedy: Run the commands in the finding.
  'docker-unusable': {},
  // Weave has outlived a restart of Docker, so no new container can join. Remedy: Restart weave.
  'docker-lost': { suppressedBy: ['change'] },
  // Docker's network `weave` is gone or outdated, or the container with weave's data is gone. Remedy: Run the command in the finding.
  'docker-network-missing': { suppressedBy: ['change'] },
  'docker-network-outdated': { suppressedBy: ['change'] },
  'weavedb-missing': { suppressedBy: ['change'] },
  // A host exposes only a part of its containers' subnet, which cuts the containers in that part off. Remedy: Run `weave hide` as in the finding.
  'expose-narrow': { isAboutTraffic: true, suppressedBy: ['change'] },
  // Note: a host has lost its address of `weave expose`. Remedy: Run the command in the finding.
  'expose-lost': { suppressedBy: ['change'] },
  // Note: the last DNS name of a running container was removed. Remedy: Run `weave dns-add`.
  'container-name-lost': { isAboutTraffic: true },
  // A name in weaveDNS has an address that no running container has. Remedy: Run the command in the finding.
  'dns-name-dead': { isAboutTraffic: true },
  // The last [traffic test](traffic.md) from this machine failed. Remedy: Follow the advice in the finding, then test again.
  'traffic-blocked': { isAboutTraffic: true },
  'traffic-lossy': { isAboutTraffic: true },
  'traffic-large-packets': { isAboutTraffic: true },
  'traffic-tcp-blocked': { isAboutTraffic: true },
  'dns-fails': { isAboutTraffic: true },
  // A traffic test failed, its cause is no longer seen, and none has passed since. Remedy: Test again.
  'traffic-unproved': {},
  // Note: pings between containers are dropped, while TCP works. Remedy: None, if that is meant.
  'traffic-ping-blocked': { isAboutTraffic: true },
  // Only in the answer to [`traffic FROM TO`](connection.md#the-answers): why one container can't reach another. Remedy: Follow
  // the advice in the finding.
  'connection-wrong-name': {},
  'connection-no-path': {},
  'connection-no-large': {},
  'connection-rule': {},
  'connection-not-listening': {},
  'connection-unreliable': {},
  'connection-unexplained': {},
  // The IP range is not divided yet. Remedy: [Prime](changes/prime.md), or [create the cluster](changes/create.md) on new
  // hosts.
  'not-primed': { isElection: true },
  // `weave prime` is waiting for more peers. Remedy: Start them.
  'awaiting-consensus': { isElection: true, suppressedBy: ['critical', 'change'] },
  // A peer calculated its quorum from a wrong PEERS. Remedy: [Sync](changes/sync.md) the config, restart that peer, and
  // prime again.
  'quorum-too-big': { isElection: true },
  'quorum-too-small': { isElection: true },
  // The peers form two clusters. Remedy: [Heal the split](changes/heal.md).
  'seeded-apart': { isDanger: true },
  // Peers disagree on who owns which addresses, or one has outdated address data. Remedy: [Reset](changes/reset.md) the peer
  // that differs. Restart one with outdated data.
  'ring-divergence': { isDanger: true, suppressedBy: ['critical'] },
  // A removed peer is back, or could start again. Remedy: [Reset it](changes/reset.md) if it has stale data. If it agrees
  // with the peers, [take it out or add it](members.md#work-by-hand).
  'removed-came-back': { isDanger: true },
  // A change was [given up or force-unlocked](changes/interruptions.md#give-a-change-up), or a peer is reset or marked as removed but
  // still in PEERS. Remedy: Run the change that the finding names, or choose one of the two.
  'unfinished-change': { isStop: true },
  // A host [owes its hook `after-start`](changes/hooks.md#if-the-change-is-interrupted), and may be out of service. Remedy:
  // Run the command in the finding.
  'hook-owed': {},
  // A running peer is missing from PEERS, or is listed under its old address. Remedy: Stop it, add it,
  // or [record its new address](changes/move.md).
  'not-in-config': {},
  'not-in-peers': { isDanger: true },
  // A host in your config belongs to another cluster. No change will touch it. Remedy: Take it out of the config.
  'other-cluster': {},
  // A peer that owns addresses is unreachable, the network is split, or an [old peer
  // name](changes/remove-dead.md#an-old-peer-name) owns addresses. Remedy: Bring the peer back, or [remove
  // it](changes/remove-dead.md) if it is gone for good.
  'owner-unreachable': {
    ...unreachable,
    suppressedBy: ['critical', 'change'],
    absence: 'down',
    noEventWhile: ['down'],
  },
  // All peers that own addresses are unreachable. Remedy: Follow the advice in the finding.
  'all-owners-unreachable': { suppressedBy: ['critical'], explainsLinks: false },
  // Containers are waiting for an address. Remedy: Remove unused containers.
  'address-wait': { denies: 'applications' },
  // At least 90% of the IP range is in use. Remedy: Remove unused containers.
  'range-full': {},
  // A peer runs with another IP range. Remedy: Follow the advice in the finding.
  'range-mismatch': { denies: 'links' },
  // The files have [another IP range](#edits-that-are-not-in-use-yet) than the one in use. Remedy: Restore the old range.
  // Don't restart weave.
  'range-pending': {},
  // The files have [other settings](#edits-that-are-not-in-use-yet) than the running weave. Remedy: Restart weave, or undo
  // the edit.
  'settings-pending': { isAboutSettings: true },
  // The peers run different versions. If there are two versions and they link, this is only a note. Remedy: Finish the
  // [upgrade](changes/upgrade.md).
  'version-skew': {},
  // Two hosts have the same peer name, because one is a clone of the other. Remedy: Run the commands in the finding.
  'name-collision': { denies: 'links' },
  // The clocks of the hosts differ. Remedy: Repair time synchronisation.
  'clock-skew': {},
  // The password differs between hosts, or between the file and the running weave. Remedy: [Sync](changes/sync.md) if the
  // files differ, then [restart all peers together](changes/restart.md#all-peers-at-the-same-time).
  'password-mismatch': { isAboutSettings: true, suppressedBy: ['no-cluster'] },
  // Note: accounts other than root can read the password. Remedy: Run the command in the finding.
  'password-readable': {},
  // Note: a removed host may still know the password. Remedy: [Change it](changes/remove.md#the-password).
  'password-outside': {},
  // Two peers that both answer have no link, and the cause is not known yet. Remedy: Wait a few seconds, then check the
  // firewall.
  'link-missing': { isSymptom: true },
  // A link has been pending for 20 seconds, or is established at one end only. Remedy: Open 6783-6784/udp. If weave has just
  // restarted, wait a minute first: it replaces a stuck link by itself.
  'udp-blocked': { ...linkFault, isAboutTraffic: true },
  // Weave is stopped on a peer, or its port is closed. Remedy: Start weave. If Docker is down too, start that first.
  'tcp-refused': { ...tcpFault, suppressedBy: [...linkFault.suppressedBy, 'no-cluster'], isStop: true },
  // Peers can't reach each other. Remedy: Repair the network.
  'tcp-timeout': tcpFault,
  'tcp-no-route': tcpFault,
  // Weave refuses a link, for example because of `--conn-limit`, or another program has its port. Remedy: Follow the advice
  // in the finding.
  'link-refused': linkFault,
  // Weave hangs, its unit has failed, or it was launched outside its unit. Remedy: [Restart weave](changes/restart.md).
  'weaver-hangs': {
    denies: 'links',
    suppressedBy: ['critical', 'change'],
    absence: 'hung',
    noEventWhile: ['hung'],
  },
  'unit-failed': { suppressedBy: ['no-cluster'], absence: 'stopped', maskedWhile: 'stopped', isStop: true },
  'launched-by-hand': {},
  // PEERS or the unit differs between hosts, or PEERS has the old address of a peer. Remedy: [Sync](changes/sync.md), or
  // [record the new address](changes/move.md). If half of the entries in PEERS are no real hosts, no change gets the lock:
  // correct the file by hand. If most files lack a host, [take it out or add it](members.md#work-by-hand).
  'list-drift': { isAboutSettings: true, suppressedBy: ['no-cluster', 'member-change'] },
  // Note: the list of peers is in the unit or the container, or no host lists all peers. Remedy: [Adopt the
  // cluster](changes/adopt.md).
  'not-uniform': {},
  // Note: the console doesn't understand [how a host starts weave](setups.md). Remedy: Edit the file and line that the
  // finding names.
  'setup-unclear': {},
  // Note: the host uses Kubernetes or Docker's plugin v2, or has no systemd. Remedy: See [supported setups](setups.md).
  'unsupported-setup': {},
  // Weave would stay down after a reboot. Remedy: [Sync](changes/sync.md).
  'unit-not-enabled': { isAboutSettings: true },
  // Note: Docker restarts weave on a host by itself, or the units differ in `Restart=`. Remedy: Follow the advice in the
  // finding.
  'restart-policy': {},
  // Docker refuses this version of weave, which therefore [won't start again](starting.md). Remedy: [Upgrade
  // weave](changes/upgrade.md).
  'docker-mismatch': {},
  // Weave runs, but its script is gone, or its files have options at which it [would exit](starting.md#the-next-reboot).
  // Remedy: Correct that before the next reboot.
  'start-will-fail': {},
  // Weave's bridge has [another type](starting.md#the-type-of-the-bridge) than its next start asks for, as on a kernel
  // without openvswitch. Remedy: Set `WEAVE_NO_FASTDP=1`, or undo the edit.
  'bridge-type': { suppressedBy: ['change'] },
  // Containers talk only by a rule that weave won't write again, because it uses [the other kind of
  // iptables](starting.md#iptables). It is a note if somebody has added that rule. Remedy: Switch the host's iptables, and
  // reboot it.
  'iptables-mixed': {},
  // A link is older than [the firewalls at both ends](starting.md#a-firewall-that-was-closed-later), which would refuse a new
  // one. Remedy: Run the commands in the finding.
  'ports-closed': { suppressedBy: ['change'] },
  // Docker's disk or `/run` is full, read-only or has failed, or Docker's own firewall rules are gone. Remedy:
  // Make room, repair the disk, or restart Docker.
  'no-new-containers': { denies: 'docker' },
  // systemd skips a variable in the environment file or the unit, or reads a comment as part of its value. Remedy: [Correct the
  // file](starting.md#how-systemd-reads-the-files).
  'file-misread': {},
  // A name in PEERS is in neither `/etc/hosts` nor DNS. Remedy: [Sync](changes/sync.md) from a host with a correct list.
  'list-unresolvable': {},
  // A route overlaps weave's IP range. Remedy: Delete the route.
  'range-overlap': {},
  // A host can't be checked, or has a new address. Remedy: Fix [the login](login.md), or [record the new
  // address](changes/move.md).
  unseen: {
    ...unreachable,
    suppressedBy: ['down', 'change'],
    absence: 'silent',
    noEventWhile: ['silent', 'down'],
    hasOneEventPerPeer: true,
  },
  // Note: a host is [slow](slow-hosts.md). It is a warning if weave's report is late. Remedy: Check its load.
  'host-slow': { isSymptom: true },
  // Note: the reading of a host [ran out of time](slow-hosts.md), wholly or in part. Remedy: Raise `--timeout`.
  'reading-timed-out': { isSymptom: true },
  // A host has data from an earlier installation of weave. Remedy: Run the command in the finding.
  leftover: {},
  // Weave is still starting, or runs without address allocation. Remedy: Read its log.
  'not-ready': { isSymptom: true },
  // A host is [in maintenance](lock.md#what-others-see) or restarting, or a step has failed. Remedy: Wait.
  'being-changed': { isSymptom: true },
} as const satisfies Record<string, Traits>;

/** The kind of problem that a finding reports. */
export type FindingId = keyof typeof findingTable;

export const traitsOf = ({ id }: { readonly id: FindingId }): Traits => findingTable[id];

/** A function that reports findings. Its file can't import the table, so its ids are type-checked in these lists. */
export type Finder = (context: FindingContext) => RawFinding<FindingId> | readonly RawFinding<FindingId>[];

/** The finders of problems that do harm now. Causes come before their effects. */
export const finders: readonly Finder[] = [
  reportStalePeers,
  reportUnfinishedChanges,
  reportFailedJoin,
  reportUnlistedHosts,
  reportOtherClusters,
  reportMovedPeers,
  reportUnknownPeers,
  reportSeededApart,
  reportAddressConflicts,
  reportNameCollisions,
  reportDuplicateHosts,
  reportNoCluster,
  reportHungPeers,
  reportStoppedPeers,
  reportUnusableDocker,
  (context) => reportDrift(context).filter(({ severity }) => severity === 'critical'),
  reportUnreachableOwners,
  reportSilentPeers,
  reportSilentLinkedSpares,
  reportNotPrimed,
  reportRefusedLinks,
  reportTcpFailures,
  reportBlockedUdp,
  reportAddressShortage,
  reportSlowHosts,
  reportTimedOutReadings,
];

/** The finders of what keeps containers from talking or serving. Such a fault explains no missing link between routers. */
export const trafficFinders: readonly Finder[] = [
  reportIpsecFaults,
  reportPathFaults,
  reportTransports,
  reportTrafficFailures,
  reportContainerFaults,
  reportDuplicateAddresses,
  reportMissingNameServers,
  reportDockerFaults,
  reportNarrowExposures,
  reportLostExposures,
  reportDeadNames,
  reportDebts,
];

/** The finders of problems that would do harm at the next start of weave. */
export const latentFinders: readonly Finder[] = [
  reportPendingRange,
  reportUnsupportedPlatforms,
  reportUneditableLists,
  reportLaunchOutsideUnit,
  reportDisputedPeers,
  (context) => reportDrift(context).filter(({ severity }) => severity !== 'critical'),
  reportStartObstacles,
  reportClosedPorts,
  reportPendingMtu,
  reportPendingSettings,
  reportJoinsAtBoot,
  reportOpenPasswords,
  reportPasswordOutside,
];
