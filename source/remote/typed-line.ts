import { memoize } from '../base/memoize.ts';
import { allHosts, type ClusterView } from '../cluster/cluster-view.ts';
import { pathOnHost, withDetectedSetup } from '../cluster/host-layout.ts';
import type { HostFacts } from '../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../host/inventory.ts';
import { quote } from './quote.ts';

const IN_PATH = /^(?:\/usr(?:\/local)?)?\/s?bin\/weave$/;

/** Returns a path of a host as one word of a line for people. */
export const typedPath = ({ layout }: Pick<HostConfig, 'layout'>, path: string): string =>
  quote(pathOnHost(path, layout?.root));

/** Returns a call of weave as root would type it on this host. */
export const typedWeave = (peer: HostConfig, ...words: readonly string[]): string => {
  const variables = Object.entries(peer.layout?.callVariables ?? {}).map(
    ([name, value]) => `${name}=${quote(value)}`,
  );
  const script = typedPath(peer, peer.weave);
  return [...variables, IN_PATH.test(script) ? 'weave' : script, ...words.map(quote)].join(' ');
};

const detectedCall = memoize((facts: HostFacts, peer: HostConfig) =>
  typedWeave(withDetectedSetup(peer, facts)),
);
const hostsByAddress = memoize(
  (view: ClusterView) => new Map(allHosts(view).map((host) => [host.peer.address, host])),
);

/** Returns what stands for `weave` in advice for this host. The bare word may fail there, or reach another router. */
export function weaveOn(view: ClusterView, id: HostAddress | undefined): string {
  const host = hostsByAddress(view).get(id ?? '');
  return host?.lastReading?.facts.setup ? detectedCall(host.lastReading.facts, host.peer) : 'weave';
}

export const containerName = ({ layout }: HostConfig): string =>
  quote(layout?.callVariables?.WEAVE_CONTAINER_NAME ?? 'weave');
