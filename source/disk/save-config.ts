import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { UsageProblem } from '../text/problem.ts';
import { checkUnits, configPath, parseConfig } from './config.ts';
import type { ClusterConfig, ConfigFile, HostConfig } from './config-schema.ts';
import { textAt, writeWhole } from './files.ts';

/** A lock file older than this (ms) is stale: its process died. */
const staleAfter = 5_000;

/** Runs `write` under a lock file, one process at a time. */
const withLockFile = <T>(file: string, write: () => T): T => {
  const lock = `${file}.lock`;
  while (true) {
    try {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      closeSync(openSync(lock, 'wx', 0o600));
      break;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'EEXIST')
        throw new UsageProblem(`${file} can't be written (${code}). Nothing was changed.`);
      const since = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? 0;
      if (since > 0 && Date.now() - since > staleAfter) rmSync(lock, { force: true });
      else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
  }
  try {
    return write();
  } finally {
    rmSync(lock, { force: true });
  }
};

const isFormat1 = (text: string | null): boolean => /"peers"\s*:\s*\[/.test(text ?? '');

/** The release that wrote format 1 can't read the new file. No earlier copy is replaced. */
const keepFormat1 = (file: string): void => {
  let copy = `${file}.format-1`;
  for (let next = 2; existsSync(copy); next++) copy = `${file}.format-1.${next}`;
  writeFileSync(copy, readFileSync(file), { mode: 0o600, flag: 'wx', flush: true });
};

/** Replaces a config file atomically, mode 0600. Returns false and writes nothing if the file no longer equals `before`. */
export const replaceConfig = (path: string, text: string, before: string | null): boolean => {
  // Follow a symlink and replace its target, so the link stays.
  const file = existsSync(path) ? realpathSync(path) : path;
  return withLockFile(file, () => {
    if (textAt(file) !== before) return false;
    if (isFormat1(before) && !isFormat1(text)) keepFormat1(file);
    writeWhole(file, text);
    return true;
  });
};

/** Applies `change` to the config file, again if somebody else wrote to it meanwhile. */
const changeConfig = (path: string, change: (config: ConfigFile | null) => ConfigFile): ConfigFile => {
  while (true) {
    const text = textAt(path);
    const before = text === null ? null : parseConfig(text, path);
    const next = change(before);
    if (JSON.stringify(next) === JSON.stringify(before)) return next;
    if (replaceConfig(path, `${JSON.stringify(next, null, 2)}\n`, text)) return next;
  }
};

/** Adds a host to a cluster of the config file, unless it is there. Throws UsageProblem if the cluster is gone. */
export const addHost = (path: string, name: string, host: HostConfig): void => {
  changeConfig(path, (config) => {
    const cluster = config?.clusters[name];
    if (cluster === undefined)
      throw new UsageProblem(`${path}: there is no cluster ${JSON.stringify(name)} any more.`);
    if (cluster.hosts.some(({ address }) => address === host.address)) return config as ConfigFile;
    const hosts = [...cluster.hosts, host];
    return { schema: 1, clusters: { ...config?.clusters, [name]: { ...cluster, hosts } } };
  });
};

/**
 * Adds a cluster to `file`, or to the user's own config file; creates the file if necessary. `anyName`: if the name is taken,
 * appends a number. Throws UsageProblem if nothing was written.
 */
export const addCluster = (
  name: string,
  cluster: ClusterConfig,
  file?: string,
  anyName = false,
): { readonly path: string; readonly name: string } => {
  const path = file === undefined ? configPath() : resolve(file);
  let free = name;
  changeConfig(path, (before) => {
    const taken = before?.clusters ?? {};
    free = name;
    if (anyName) for (let next = 2; Object.hasOwn(taken, free); next++) free = `${name}-${next}`;
    if (Object.hasOwn(taken, free))
      throw new UsageProblem(
        `${path}: there is a cluster ${JSON.stringify(name)} already. Nothing was changed. weave-console config edit changes it.`,
      );
    const next = parseConfig(JSON.stringify({ schema: 1, clusters: { ...taken, [free]: cluster } }), path);
    checkUnits(next, path);
    return next;
  });
  return { path, name: free };
};
