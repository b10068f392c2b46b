import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { attempt } from '../base/attempt.ts';
import { decodeFile } from '../base/text/bytes.ts';
import { parseLimitedJson } from '../base/text/json.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { sightingsOf } from '../cluster/identity/sightings.ts';
import { asRecords, type Sighting, sightingSchema, usableRows } from '../host/identity-record.ts';
import { fileLimits } from '../input/limits.ts';
import { readBytes } from '../input/read-file.ts';
import type { IdentityStore } from '../ports.ts';
import { ringEntries } from '../weave/peer-report.ts';
import { writeAtomically } from './files.ts';
import { journalFolder } from './journal.ts';

// Remembers which peer was at which addresses, in one file for each cluster. The config can't hold that, since earlier
// releases refuse unknown keys in it.

const MAX_FILES = 200;
/** How old the dates in a file may get before it is written although nothing else has changed, in ms. */
const REFRESH_AGE = 5 * 60_000;

const storedFile = z.lazy(() =>
  z.object({ schema: z.literal(1), cluster: z.string(), peers: usableRows(sightingSchema) }),
);

const knownPeersFolder = (): string => join(dirname(journalFolder()), 'peers');

/** Returns the paths of all files, newest first. */
const listFiles = (folder: string): readonly string[] =>
  (attempt(() => readdirSync(folder)) ?? [])
    .filter((name) => name.endsWith('.json'))
    .map((name) => join(folder, name))
    .map((path) => ({ path, time: attempt(() => statSync(path).mtimeMs) ?? 0 }))
    .sort((a, b) => b.time - a.time)
    .map(({ path }) => path);

const namesInCluster = ({ reports }: ClusterView): ReadonlySet<string> =>
  new Set(reports.flatMap(({ report }) => [report.name, ...ringEntries(report).map(({ owner }) => owner)]));

/**
 * Finds the file of a cluster by its peer names: it goes by another name for each peer by which it is opened, and two
 * clusters may have the same addresses. Only if no peer answers, the name and the addresses must do.
 */
function findFile(folder: string, view: ClusterView) {
  const names = namesInCluster(view);
  for (const path of listFiles(folder)) {
    const stored = attempt(() =>
      storedFile.parse(parseLimitedJson(decodeFile(readBytes(path, fileLimits.knownPeers)))),
    );
    if (!stored) continue;
    const isOfCluster = ({ name, addresses }: Sighting) =>
      names.size > 0
        ? names.has(name)
        : stored.cluster === view.cluster && view.peers.some(({ id }) => addresses.includes(id));
    if (stored.peers.some(isOfCluster)) return { path, peers: stored.peers };
  }
  return null;
}

/** Returns the earlier sightings that still add something: of a peer that is missing, or under another config's login. */
function stillUseful(earlier: readonly Sighting[], current: readonly Sighting[], view: ClusterView) {
  const names = namesInCluster(view);
  const byName = new Map(current.map((one) => [one.name, one]));
  const taken = new Set(current.flatMap(({ addresses }) => addresses));
  return earlier.filter(({ name, addresses, wall }) => {
    const now = byName.get(name);
    if (now === undefined) {
      const isInCluster = names.has(name) || addresses.some((one) => view.identities.hostOf(one) !== null);
      return isInCluster && !addresses.some((one) => taken.has(one));
    }
    const shared = addresses.filter((one) => now.addresses.includes(one));
    return wall > now.wall || (shared.length > 0 && shared.length < addresses.length);
  });
}

const withoutDates = (sightings: readonly Sighting[]): string =>
  JSON.stringify(sightings.map(({ name, nickname, addresses }) => [name, nickname, addresses]));

function save(folder: string, view: ClusterView, wall: number): void {
  const current = sightingsOf(view.identities, wall).map(({ id: _, ...sighting }) => sighting);
  if (current.length === 0 || view.reports.length === 0) return;
  const file = findFile(folder, view);
  const earlier = asRecords(file?.peers ?? [], 'state', wall).map(({ source: _, ...sighting }) => sighting);
  const peers = [...current, ...stillUseful(earlier, current, view)];
  const isRecent = earlier.some((one) => wall - one.wall < REFRESH_AGE);
  if (isRecent && withoutDates(peers) === withoutDates(earlier)) return;

  const digest = createHash('sha256').update(withoutDates(current)).digest('hex').slice(0, 16);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const text = JSON.stringify({ schema: 1, cluster: view.cluster, peers });
  writeAtomically(file?.path ?? join(folder, `${digest}.json`), `${text}\n`);
  if (file === null) for (const path of listFiles(folder).slice(MAX_FILES)) rmSync(path);
}

/** Creates the store in the state folder. It never throws: a console works without it, as on a read-only home. */
export const createIdentityStore = (folder = knownPeersFolder): IdentityStore => ({
  load: (view, wall) => attempt(() => asRecords(findFile(folder(), view)?.peers ?? [], 'state', wall)) ?? [],
  save: (view, wall) => void attempt(() => save(folder(), view, wall)),
});
