import { namesWithVerb } from '../../base/text/formatting.ts';
import { currentReport } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { iptablesBackend, isVersion } from '../../host/release.ts';
import { type Drop, describeDrops, predictedDrop } from './drop.ts';
import type { Flow } from './exceptions.ts';
import type { Tested } from './path-faults.ts';
import { blockingVerdict, type TrafficPath, testOfRules } from './path-faults.ts';
import { repairFor } from './repair.ts';
import { routersOf } from './weave-network.ts';

// Explains why containers on a host can't talk, and what to do. Their packets cross the bridge "weave", the host's
// firewall, and the link vethwe-bridge to weave's router. A `TrafficPath` is what a host shows of these, and a `Drop`
// is a firewall rule or chain policy that stops packets.

/**
 * The cause of a fault and its cure.
 * `needsRestart` offers the restart of weave; `commands` are to be run on the host.
 */
export type Diagnosis = {
  readonly because: string;
  readonly advice: string;
  readonly commands?: readonly string[];
  /** What follows the commands, such as how to make them last. */
  readonly afterwards?: string;
  readonly needsRestart?: true;
};

/** Diagnoses a host whose bridge, or whose link from there to the router, is broken. */
export const diagnoseBridge = ({ bridge, routerLinkFaults }: TrafficPath): Diagnosis => {
  const state = bridge.known ? bridge.value.state : null;
  if (state === 'missing')
    return {
      because: 'The bridge "weave" is gone, although weave runs.',
      advice:
        'Restart weave there, which makes a new bridge. Its containers must then be linked to it again.',
      needsRestart: true,
    };
  if (state === 'down' && routerLinkFaults.length === 0)
    return {
      because: 'The bridge "weave" is down.',
      advice: 'Bring it up there:',
      commands: ['ip link set weave up'],
    };
  if (routerLinkFaults.some(({ fault }) => fault === 'missing'))
    return {
      because: 'The link vethwe-bridge, which joins the bridge to the router, is gone.',
      advice: 'Restart weave there, which recreates the link.',
      needsRestart: true,
    };

  const down: string[] = routerLinkFaults.filter(({ fault }) => fault === 'down').map(({ link }) => link);
  if (state === 'down') down.unshift('weave');
  const commands = down.map((link) => `ip link set ${link} up`);
  const isOffBridge = routerLinkFaults.some(({ fault }) => fault === 'off-bridge');
  if (isOffBridge) commands.unshift('ip link set vethwe-bridge master weave');
  return {
    because: isOffBridge
      ? 'The link vethwe-bridge, which leads to the router, is not on the bridge "weave".'
      : `The path from the bridge to the router is broken: ${namesWithVerb(down, 'is', 'are')} down.`,
    advice: 'Run there:',
    commands,
  };
};

/** Diagnoses the rules that drop packets on a host. A `flow` limits the repair to one container's packets. */
export const diagnoseDrops = (
  view: Tested,
  id: HostAddress,
  drops: readonly Drop[],
  flow?: Flow,
): Diagnosis => {
  const repairs = drops.map((drop) => repairFor(view, id, drop, routersOf(view, id), flow));
  const commands = [...new Set(repairs.flatMap((repair) => repair.commands))];
  // `lasting` says how to keep a repair over a reboot or, if it has no commands, what to do by hand.
  const lasting = [...new Set(repairs.map((repair) => repair.lasting))].join(' ');
  const because = describeDrops(
    drops,
    flow?.kind === 'connection' ? `the packets to or from ${flow.target}` : undefined,
  );
  if (commands.length === 0) return { because, advice: lasting, afterwards: '' };
  const opensAllPorts = !flow && drops.some(({ packets }) => packets === 'ping' || packets === 'tcp');
  return {
    because,
    advice: opensAllPorts
      ? "Open all ports between containers there, as weave's own rule does:"
      : "Let weave's packets pass there. The rule stays in force for all others:",
    commands,
    afterwards: lasting,
  };
};

/**
 * Returns the backend of iptables (legacy or nft) to which weave writes its rules, if the host and its Docker use the
 * other one; otherwise undefined. `otherIptables` describes the backend that the host doesn't use.
 */
const foreignBackend = ({ peers }: Tested, { id, otherIptables }: TrafficPath) => {
  if (!otherIptables) return undefined;
  const host = peers.find((peer) => peer.id === id)?.host;
  const version = (host && currentReport(host))?.version ?? '';
  // RHEL 8 can't list the legacy tables to find weave's rules, so the backend is also inferred from weave's version.
  const versionUsesOther = isVersion(version) && iptablesBackend(version) === otherIptables.backend;
  return versionUsesOther || otherIptables.hasWeaveRules ? otherIptables.backend : undefined;
};

/** What to say if weave's rules are in this kind of iptables, and Docker's in the other. */
const MIXED_BACKENDS = {
  legacy: {
    cause:
      "Weave writes its own rules to the legacy tables, where they can't overrule a policy in nf_tables.",
    cure:
      'To end the mix for good, switch the host to iptables-legacy and reboot it, ' +
      'or upgrade to weave 2.9.0 or later.',
  },
  nft: {
    cause:
      "Weave writes its own rules to nf_tables, where they can't overrule a policy in the legacy tables.",
    cure: 'To end the mix for good, switch the host to iptables-nft and reboot it.',
  },
};

/** Returns the rules that the last test saw drop these packets on a host, if they are still there. */
const seenDrops = (view: Tested, path: TrafficPath, ...kinds: readonly Drop['packets'][]) =>
  testOfRules(view, path)?.search?.drops.filter(({ packets }) => kinds.includes(packets)) ?? [];

/**
 * Diagnoses a host whose firewall drops all packets between containers.
 * It uses the drops that a test saw, or else those that the listed rules predict.
 */
export const diagnoseFirewall = (view: Tested, path: TrafficPath): Diagnosis => {
  const seen = seenDrops(view, path, 'ping', 'tcp');
  const verdict = blockingVerdict(path) ?? ({ kind: 'policy' } as const);
  const drops =
    seen.length > 0 ? seen : [predictedDrop('ping', verdict, path), predictedDrop('tcp', verdict, path)];
  const diagnosis = diagnoseDrops(view, path.id, drops);
  const isOnlyPolicy = drops.every(
    ({ rule, tool, table }) => rule === null && tool === 'iptables' && table === 'filter',
  );
  if (!isOnlyPolicy) return diagnosis;
  // Weave's own rules accept these packets before the policy applies. So they are in the other backend, or gone.
  const backend = foreignBackend(view, path);
  if (backend) {
    const { cause, cure } = MIXED_BACKENDS[backend];
    return {
      ...diagnosis,
      because: `${diagnosis.because} ${cause}`,
      afterwards: `${diagnosis.afterwards} ${cure}`,
    };
  }
  return {
    ...diagnosis,
    because: `${diagnosis.because} Weave's own rules are missing there, as happens when a firewall is reloaded.`,
    advice: 'Restart weave there, which adds all its rules again. Or, without a restart:',
    afterwards: "Docker's own rules come back only when Docker restarts.",
    needsRestart: true,
  };
};

/** Diagnoses a host whose firewall drops the DNS lookups of containers. */
export const diagnoseLookups = (view: Tested, path: TrafficPath): Diagnosis => {
  const seen = seenDrops(view, path, 'lookup');
  const verdict = path.droppedLookups?.verdict;
  const drops = seen.length === 0 && verdict ? [predictedDrop('lookup', verdict, path)] : seen;
  return diagnoseDrops(view, path.id, drops);
};
