import { versions } from '../../scripts/lab/releases.ts';
import { parseSeeds, usualSeeds } from './draw.ts';

// The whole suite takes a working day, so each release runs a share of it, and the next release the next share.

const INCIDENTS_PER_RELEASE = 4;

/** Every release proves that a real database keeps its quorum. */
const ALWAYS = ['etcd-restart', 'etcd-late-failure'];

function shareOf<Item>(items: readonly Item[], size: number, version: string): readonly Item[] {
  const turn = version.split('.', 3).reduce((sum, part) => sum + Number.parseInt(part, 10), 0);
  const first = (turn * size) % items.length;
  return [...items, ...items].slice(first, first + size);
}

/** Consecutive seeds deal from one deck, so these have each release of weave once. */
export const seedsOfRelease = (version: string) => shareOf(parseSeeds(usualSeeds), versions.length, version);

/** Returns the incidents that INCIDENTS names, which may be `all`, or else those of this version. */
export function chooseIncidents(all: readonly string[], version: string, named?: string): readonly string[] {
  if (named === 'all') return all;
  const others = all.filter((name) => !ALWAYS.includes(name));
  const chosen = named?.split(',') ?? [...ALWAYS, ...shareOf(others, INCIDENTS_PER_RELEASE, version)];
  const unknown = chosen.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new Error(`INCIDENTS: "${unknown}" is none of all, ${all.join(', ')}.`);
  return chosen;
}
