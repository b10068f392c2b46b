import { FASTDP_MTU, type Host, type LaunchOptions, SLEEVE_MTU } from './host.ts';

/** Sets up a host's bridge and firewall rules, as a start of weave does. `options` apply only to a new bridge. */
export const setUpPath = ({ bridge, path, defaultMtu }: Host, options?: LaunchOptions): void => {
  const { variables = {}, typed = [], mtu } = options ?? {};
  const hasFastdp = defaultMtu !== SLEEVE_MTU && !variables.WEAVE_NO_FASTDP && !typed.includes('--no-fastdp');
  const usual = hasFastdp ? (defaultMtu ?? FASTDP_MTU) : SLEEVE_MTU;
  if (bridge === null) {
    path.hasFastdp = hasFastdp;
    path.mtu = mtu ?? usual;
    path.hasRouterLink = true;
    path.routerLinkFaults = [];
  }
  path.isBridgeUp = true;
  path.hasWeaveRules = true;
  // weaveDNS keeps its names only in memory.
  path.foreignNames = [];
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
  path.blockingRule === null &&
  path.firewalld?.forwards !== false;

/** Whether the connection tracking table has no room for a new connection. */
export const isConntrackFull = ({ path: { conntrack } }: Host): boolean => conntrack.count >= conntrack.max;
