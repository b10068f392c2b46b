import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { attempt } from '../base/attempt.ts';
import { parseLimitedJson } from '../base/text/json.ts';
import type { TrafficTest } from '../cluster/traffic/traffic-test.ts';
import type { Inventory } from '../host/inventory.ts';
import { fileLimits } from '../input/limits.ts';
import { readBytes } from '../input/read-file.ts';
import { storedTraffic } from '../snapshot/format.ts';
import { writeAtomically } from './files.ts';
import { journalFolder } from './journal.ts';

/** How far the time of a test may be ahead of the clock, in ms. One from the future would stay "just now". */
const CLOCK_TOLERANCE = 60_000;

const storedFile = z.lazy(() =>
  z.object({ schema: z.literal(1), routes: z.array(z.string()), test: storedTraffic }),
);

type Cluster = Pick<Inventory, 'cluster' | 'hosts'>;

/** Returns the folder with the last traffic test of each cluster, beside the folder of the logs. */
const trafficFolder = (): string => join(dirname(journalFolder()), 'traffic');

const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

/**
 * Returns the SSH route to each host that a person has named.
 * The routes identify a cluster, because two clusters may share a name and even addresses.
 */
const sshRoutes = ({ hosts }: Cluster): readonly string[] =>
  hosts
    .filter(({ unresolved, isFound }) => unresolved === undefined && !isFound)
    .map((peer) => [...peer.jump, peer].map(({ host, port }) => `${host}:${port}`).join(' '))
    .sort();

/** Whether more than half of `routes` are among `others`. A cluster stays the same while a few hosts come and go. */
const areMostAmong = (routes: readonly string[], others: readonly string[]): boolean =>
  routes.filter((route) => others.includes(route)).length * 2 > routes.length;

const listFiles = (folder: string, { cluster }: Cluster) =>
  (attempt(() => readdirSync(folder)) ?? [])
    .filter((name) => name.endsWith('.json') && name.startsWith(`${digest(cluster)}-`))
    .map((name) => join(folder, name));

const readFiles = (folder: string, cluster: Cluster) =>
  listFiles(folder, cluster).flatMap((path) => {
    const stored = attempt(() =>
      storedFile.parse(parseLimitedJson(readBytes(path, fileLimits.traffic).toString())),
    );
    return stored ? { ...stored, path } : [];
  });

/**
 * Returns the last traffic test of a cluster from this machine; null if there is none, or it can't be read.
 * Never throws.
 */
export const loadLastTraffic = (cluster: Cluster, folder?: string): TrafficTest | null =>
  attempt(() => {
    const tests = readFiles(folder ?? trafficFolder(), cluster)
      .filter(({ routes }) => areMostAmong(sshRoutes(cluster), routes))
      .map(({ test }) => test)
      .filter(({ wall }) => wall < Date.now() + CLOCK_TOLERANCE);
    const [newest] = tests.sort((a, b) => b.wall - a.wall);
    return newest;
  }) ?? null;

/** Returns a `loadLastTraffic` for repeated calls. A file can be large, so it is read again only once it is replaced. */
export function createTrafficLoader(folder?: string): (cluster: Cluster) => TrafficTest | null {
  let last: { readonly stamp?: string; readonly test: TrafficTest | null } = { test: null };
  return (cluster) => {
    const stamp = attempt(() => {
      const files = listFiles(folder ?? trafficFolder(), cluster).map((path) => statSync(path));
      return [...sshRoutes(cluster), ...files.map(({ ino, mtimeMs }) => `${ino} ${mtimeMs}`)].join();
    });
    if (stamp !== last.stamp) last = { stamp, test: loadLastTraffic(cluster, folder) };
    return last.test;
  };
}

/** Keeps a test as the last one of its cluster, atomically and with mode 0600, if that is possible. Never throws. */
export const saveLastTraffic = (cluster: Cluster, test: TrafficTest, customFolder?: string): void =>
  attempt(() => {
    const folder = customFolder ?? trafficFolder();
    const routes = sshRoutes(cluster);
    const path = join(folder, `${digest(cluster.cluster)}-${digest(routes.join())}.json`);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeAtomically(path, `${JSON.stringify({ schema: 1, routes, test })}\n`);
    for (const older of readFiles(folder, cluster))
      if (older.path !== path && areMostAmong(older.routes, routes)) rmSync(older.path);
  });
