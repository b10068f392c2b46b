import type { FirewallVerdict, RouterLinkFault } from '../../host/bridge-facts.ts';
import type { Host } from './host.ts';

/** The MTU that weave gives a bridge for sleeve. */
export const SLEEVE_MTU = 65_535;

/** The path that the traffic of containers takes on a simulated host. It is in the kernel, so a boot makes it anew. */
export type Path = {
  isBridgeUp: boolean;
  /** The MTU of the bridge, which is set when weave makes it. */
  mtu: number;
  /** Whether weave has made the link from the bridge to the router. It outlasts a bridge that is deleted by hand. */
  hasRouterLink: boolean;
  routerLinkFaults: readonly RouterLinkFault[];
  /** Whether weave's rules are in the chain FORWARD, whose policy is DROP. Each start of weave adds them. */
  hasWeaveRules: boolean;
  /** A rule of the site that stops containers before weave's rules. A restart of weave leaves it. */
  blockingRule: Extract<FirewallVerdict, { kind: 'rule' }> | null;
  /** Whether a rule drops the addresses of the traffic test, and no others. */
  dropsTest: boolean;
  conntrack: { readonly count: number; readonly max: number };
};

/** Returns the path of a host that has just booted. */
export const newPath = (): Path => ({
  isBridgeUp: true,
  mtu: SLEEVE_MTU,
  hasRouterLink: false,
  routerLinkFaults: [],
  hasWeaveRules: false,
  blockingRule: null,
  dropsTest: false,
  conntrack: { count: 112, max: 262_144 },
});

/** Does to the path what a start of weave does. `mtu` counts only if the host has no bridge yet. */
export const setUpPath = ({ bridge, path }: Host, mtu: number): void => {
  if (bridge === null) Object.assign(path, { mtu, hasRouterLink: true, routerLinkFaults: [] });
  path.isBridgeUp = true;
  path.hasWeaveRules = true;
};

/** Simulates `ip link del weave`. The links of the containers stay, and no later bridge takes them back. */
export const deleteBridge = (host: Host): void => {
  host.bridge = null;
  for (const container of host.containers) if (container.link !== null) container.link = 'off-bridge';
};

/** Whether the host passes packets between its bridge and its router. */
export const passesPackets = ({ bridge, path }: Host): boolean =>
  bridge !== null &&
  path.isBridgeUp &&
  path.routerLinkFaults.length === 0 &&
  path.hasWeaveRules &&
  path.blockingRule === null;

/** Whether the connection tracking table has no room for a new connection. */
export const isConntrackFull = ({ path: { conntrack } }: Host): boolean => conntrack.count >= conntrack.max;
