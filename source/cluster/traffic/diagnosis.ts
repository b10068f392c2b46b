import { namesWithVerb } from '../../base/text/formatting.ts';
import type { TrafficPath } from './path-faults.ts';

/** The cause of a fault and its cure. `needsRestart` offers the restart of weave; `commands` are to be run on the host. */
export type Diagnosis = {
  readonly because: string;
  readonly advice: string;
  readonly commands?: readonly string[];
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
  const down = [
    ...(state === 'down' ? ['weave'] : []),
    ...routerLinkFaults.flatMap(({ link, fault }) => (fault === 'down' ? link : [])),
  ];
  const isOffBridge = routerLinkFaults.some(({ fault }) => fault === 'off-bridge');
  if (state === 'down' && down.length === 1 && routerLinkFaults.length === 0)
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
  return {
    because: isOffBridge
      ? 'The link vethwe-bridge, which leads to the router, is not on the bridge "weave".'
      : `The path from the bridge to the router is broken: ${namesWithVerb(down, 'is', 'are')} down.`,
    advice: 'Run there:',
    commands: [
      ...(isOffBridge ? ['ip link set vethwe-bridge master weave'] : []),
      ...down.map((link) => `ip link set ${link} up`),
    ],
  };
};

/** Diagnoses a host whose firewall drops the packets between containers. */
export const diagnoseFirewall = ({ firewall }: TrafficPath): Diagnosis => {
  const verdict = firewall?.known ? firewall.value : null;
  if (verdict?.kind !== 'rule')
    return {
      because:
        "Weave's rules are missing in the iptables chain FORWARD, whose policy is DROP. A reload of the firewall does that.",
      advice:
        "Restart weave there, which adds its rules again. Docker's own rules come back only when Docker restarts.",
      needsRestart: true,
    };
  const { chain, position, target } = verdict;
  return {
    because: `Rule ${position} of the iptables chain ${chain} ${target === 'DROP' ? 'drops' : 'rejects'} the packets between containers.`,
    advice: 'Delete that rule there, or let these packets pass before it:',
    commands: [`iptables -I ${chain} -i weave -o weave -j ACCEPT`],
  };
};
