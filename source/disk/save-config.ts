import {
  accessSync,
  closeSync,
  constants,
  lstatSync,
  mkdirSync,
  openSync,
  realpathSync,
  rmSync,
  type Stats,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { decodeFile } from '../base/text/bytes.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { type AddressChange, afterAddressChange, withNewAddress, withNewPeer } from '../host/inventory.ts';
import { fileLimits, tooLargeError } from '../input/limits.ts';
import { blockBriefly, describeFileError, systemErrorCode } from '../input/read-file.ts';
import { quote } from '../remote/quote.ts';
import {
  ConfigUnchanged,
  checkEntry,
  checkUnitFiles,
  configPath,
  noSuchCluster,
  openStore,
  parseConfig,
  readConfig,
  readConfigFile,
  savedConfigLimit,
  type UncheckedConfig,
} from './config.ts';
import { backUpBeforeMigration } from './config-migration.ts';
import type { ClusterConfig, HostEntry } from './config-schema.ts';
import { unlessMissing } from './files.ts';

/** A lock file that stays unchanged for this long (ms) is stale: its process died. */
const STALE_AFTER = 3_000;

/** Creates a lock file. False if it exists. */
const tryLock = (lock: string): boolean => {
  try {
    closeSync(openSync(lock, 'wx', 0o600));
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    throw new Error(`no file can be created in ${dirname(lock)} (${describeFileError(error)})`);
  }
};

/** Returns a text that changes when another process takes the lock; null if there is no lock file. */
const lockIdentity = (lock: string): string | null => {
  const stats = lstatSync(lock, { throwIfNoEntry: false });
  return stats === undefined ? null : `${stats.ino} ${stats.ctimeMs}`;
};

/**
 * Removes a stale lock file, unless another process has replaced it meanwhile. That happens under a lock of its own:
 * otherwise the slower of two waiting processes could remove the lock that the faster one has just taken.
 */
const removeStaleLock = (lock: string, staleIdentity: string, staleAfter: number): void =>
  withLockFile(lock, staleAfter, () => {
    if (lockIdentity(lock) !== staleIdentity) return;
    try {
      rmSync(lock, { force: true });
    } catch {
      throw new Error(`the stale lock file ${lock} can't be removed`);
    }
  });

/**
 * Runs `write` under a lock file, one process at a time.
 * A lock file is stale once this process has seen it unchanged for `staleAfter` ms. Its date can't tell that, since a
 * file server has its own clock.
 */
const withLockFile = <T>(file: string, staleAfter: number, write: () => T): T => {
  const lock = `${file}.lock`;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  let seen = { identity: '', since: 0 };
  while (!tryLock(lock)) {
    const identity = lockIdentity(lock);
    if (identity === null) blockBriefly();
    else if (identity !== seen.identity) seen = { identity, since: performance.now() };
    else if (performance.now() - seen.since >= staleAfter) removeStaleLock(lock, identity, staleAfter);
    else blockBriefly();
  }
  try {
    return write();
  } finally {
    rmSync(lock, { force: true });
  }
};

/** Whether this account may give a new file the owner and group of an existing one. */
const mayCopyOwner = ({ uid, gid }: Stats): boolean =>
  process.geteuid?.() === 0 || (process.geteuid?.() === uid && Boolean(process.getgroups?.().includes(gid)));

/** Stores a config as `text`. The file keeps its owner, group and mode; a new one gets mode 0600. */
const storeConfig = (
  path: string,
  config: UncheckedConfig,
  text = `${JSON.stringify(config, null, 2)}\n`,
): void => {
  if (Buffer.byteLength(text) > fileLimits.config.bytes) throw tooLargeError(fileLimits.config);
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats) {
    accessSync(path, constants.W_OK);
    backUpBeforeMigration(realpathSync(path), text);
  }
  if (stats && !mayCopyOwner(stats)) {
    // `conf` replaces the file, which would take a team's config from its owner.
    writeFileSync(path, text, { flag: 'r+', flush: true });
    truncateSync(path, Buffer.byteLength(text));
    return;
  }
  // The old content isn't parsed, since `config edit` replaces a broken file, too.
  const options = {
    deserialize: () => config,
    serialize: () => text,
    configFileMode: stats ? undefined : 0o600,
  };
  openStore(path, options).store = config;
};

/** Runs `save` under the lock of the config at `path`, which all symlinks to it share. Throws UsageProblem. */
const saving = <T>(path: string, save: () => T, staleAfter = STALE_AFTER): T => {
  try {
    return withLockFile(unlessMissing(() => realpathSync(path)) ?? path, staleAfter, save);
  } catch (error) {
    if (error instanceof UsageProblem) throw error;
    throw new ConfigUnchanged(
      `${path} can't be written: ${describeFileError(error)}. Nothing was changed in it. Fix that and try again.`,
    );
  }
};

/**
 * Replaces a config file by a person's text. Returns false and writes nothing if the file no longer equals `before`
 * (null: no file). Throws UsageProblem, also if the text is no valid config.
 */
export const replaceConfig = (
  path: string,
  text: string,
  before: string | null,
  staleAfter?: number,
): boolean => {
  const config = parseConfig(text, path);
  const save = (): boolean => {
    const bytes = readConfigFile(path);
    if ((bytes && decodeFile(bytes)) !== before) return false;
    storeConfig(path, config, text);
    return true;
  };
  return saving(path, save, staleAfter);
};

type Clusters = UncheckedConfig['clusters'];

/**
 * Applies `change` to the clusters of the config file. Valid entries get the current format, and wrong ones stay as
 * they were written.
 */
const changeClusters = (path: string, change: (clusters: Clusters) => Clusters): void => {
  const changedConfig = (): UncheckedConfig | null => {
    const before = Object.fromEntries(
      Object.entries(readConfig(path, savedConfigLimit)?.clusters ?? {}).map(([name, written]) => {
        const entry = checkEntry(name, written, path);
        return [name, entry.problem === undefined ? entry.config : written];
      }),
    );
    const clusters = change(before);
    return JSON.stringify(clusters) === JSON.stringify(before) ? null : { schema: 1, clusters };
  };
  // What is refused or changes nothing needs no lock, and so no right to write.
  if (changedConfig() === null) return;
  saving(path, () => {
    const config = changedConfig();
    if (config) storeConfig(path, config);
  });
};

/** Changes the hosts of one cluster of the config file. Throws UsageProblem if its entry is gone or wrong. */
const changeHosts = (
  path: string,
  name: string,
  change: (hosts: ClusterConfig['hosts']) => readonly HostEntry[],
): void =>
  changeClusters(path, (clusters) => {
    if (!Object.hasOwn(clusters, name))
      throw new UsageProblem(`${path}: there is no cluster ${JSON.stringify(name)} any more.`);
    const entry = checkEntry(name, clusters[name], path);
    if (entry.problem !== undefined) throw new UsageProblem(entry.problem);
    return { ...clusters, [name]: { ...entry.config, hosts: change(entry.config.hosts) } };
  });

/**
 * Records a new peer among the hosts of the cluster `name` in the config file. `clusterAddress` is the address by which
 * the other peers know it. Throws UsageProblem if the cluster is gone.
 */
export const addHost = (path: string, name: string, host: HostEntry, clusterAddress?: string): void =>
  changeHosts(path, name, (hosts) => withNewPeer(hosts, host, clusterAddress));

/** Gives a host of a cluster in the config file its new address. Throws UsageProblem if the cluster is gone. */
export const moveHost = (path: string, name: string, change: AddressChange): void =>
  changeHosts(path, name, (hosts) => afterAddressChange(hosts, change, (old) => withNewAddress(old, change)));

/**
 * Removes a cluster from `file`, or from the user's own config file, also if its entry is wrong. Returns the path
 * and the removed entry. Throws UsageProblem if there is no such cluster, or the file can't be written.
 */
export const removeCluster = (name: string, file?: string) => {
  const path = file === undefined ? configPath() : resolve(file);
  let entry: unknown;
  changeClusters(path, (clusters) => {
    if (!Object.hasOwn(clusters, name))
      throw new UsageProblem(`${noSuchCluster(path, name, Object.keys(clusters))} Nothing was changed.`);
    entry = clusters[name];
    return Object.fromEntries(Object.entries(clusters).filter(([other]) => other !== name));
  });
  return { path, entry };
};

/**
 * Adds a cluster to `file`, or to the user's own config file, and creates the file if necessary. Returns the path and
 * the name used: with `numberIfTaken`, a taken `prod` becomes `prod-2`. Throws UsageProblem for a taken name otherwise,
 * for an invalid cluster, or for a file that can't be written.
 */
export const addCluster = (name: string, cluster: ClusterConfig, file?: string, numberIfTaken = false) => {
  const path = file === undefined ? configPath() : resolve(file);
  let freeName = name;
  changeClusters(path, (taken) => {
    // This function runs again under the lock.
    freeName = name;
    if (numberIfTaken)
      for (let next = 2; Object.hasOwn(taken, freeName); next++) freeName = `${name}-${next}`;
    if (Object.hasOwn(taken, freeName)) {
      const option = file === undefined ? '' : ` --config ${quote(file)}`;
      throw new UsageProblem(
        `${path}: there is a cluster ${JSON.stringify(name)} already. Nothing was changed. ` +
          `weave-console config edit${option} changes it.`,
      );
    }
    // Only the new entry is validated, so that a mistake in another one doesn't block it.
    const added = parseConfig(JSON.stringify({ schema: 1, clusters: { [freeName]: cluster } }), path);
    checkUnitFiles(added, path);
    return { ...taken, ...added.clusters };
  });
  return { path, name: freeName };
};
