import { clean } from '../../base/text/clean.ts';
import { isContainerId } from '../unattached-containers.ts';
import { allOf, drop } from './disguise.ts';
import { defineFact } from './fact.ts';
import { knownIfParsed } from './known.ts';

/** What ties a container to its host. */
export type Placement = {
  readonly containerId: string;
  /** The addresses that it asks for, by `WEAVE_CIDR` or `--ip`, on any network. */
  readonly fixedAddresses: readonly string[];
  /** The volumes and paths of the host to which it may write. */
  readonly volumes: readonly string[];
};

/** Matches an address, but not the subnet in `net:10.2.0.0/24`. */
const ADDRESS = /(?<!net:|[\d.])\d{1,3}(?:\.\d{1,3}){3}/g;

/** Parses `ID ADDRESSES | "VOLUME" "VOLUME"`. */
function parsePlacement(line: string): Placement | readonly [] {
  const [, containerId = '', asked = '', mounts = ''] = /^(\S+) ([^|]*)\|(.*)$/.exec(line) ?? [];
  if (!isContainerId(containerId)) return [];
  const volumes = [...mounts.matchAll(/"((?:[^"\\]|\\.)+)"/g)].map(([, name = '']) => clean(name, 200));
  return {
    containerId,
    fixedAddresses: asked.match(ADDRESS) ?? [],
    volumes: volumes.filter((name) => !name.endsWith('.sock')).sort(),
  };
}

export const placements = defineFact({
  subject: 'placement',
  readWhen: 'placement',
  fields: allOf('placement placements-known', drop),
  example: ['placements-known yes'],
  read: (fields) =>
    knownIfParsed(fields.first('placements-known') ? fields.all('placement').flatMap(parsePlacement) : null),
});
