import { pathOnHost } from '../cluster/host-layout.ts';
import type { HostConfig } from '../host/inventory.ts';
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

export const containerName = ({ layout }: HostConfig): string =>
  quote(layout?.callVariables?.WEAVE_CONTAINER_NAME ?? 'weave');
