import type { ConnectionProblem } from './connection-problem.ts';
import { currentHost, type HostState } from './host-state.ts';
import { type ExpectedPeer, type HostConfig, loginName } from './inventory.ts';

// A route is one way to log in to a peer by SSH: at its address, by a name in ssh_config, or through another peer.
// Some routes may lead to the wrong machine, so this file checks that the host that answered is the expected peer.

/** Returns the settings with which SSH really reaches a host: those of the route that has worked, or else its own. */
export const loginInUse = ({ peer, poll }: HostState): HostConfig => poll?.route?.login ?? peer;

/** Returns what shows that a host is not the expected peer, or that it can't be known; null if it is that peer. */
const findMismatch = (state: HostState, { name, ip }: ExpectedPeer): string | null => {
  const { report, facts } = currentHost(state);
  // Two clusters may have the same private addresses, so the peer name counts first.
  if (report !== null && name !== null)
    return report.name === name ? null : `its weave is the peer ${report.name}, not ${name}`;
  if (name !== null) return `no weave answers there, although the peer ${name} is running`;
  if (ip === null || !facts?.addresses.known) return 'its addresses could not be compared';
  return facts.addresses.value.some((address) => address.ip === ip)
    ? null
    : `it doesn't have the address ${ip}`;
};

/** Returns the problem of a route that has led to this host, unless the host proves to be the expected peer. */
export const wrongHostProblem = (state: HostState, expected: ExpectedPeer): ConnectionProblem | null => {
  const mismatch = findMismatch(state, expected);
  if (mismatch === null) return null;
  const text = `"ssh ${loginName(state.peer)}" is not used for the peer at ${state.peer.address}, because ${mismatch}.`;
  return { kind: 'unreachable', layer: 'ssh', unasked: true, text };
};
