import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { decodeFile } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { type AddressChange, afterAddressChange, withNewAddress, withNewPeer } from '../host/inventory.ts';
import { fileLimits, tooLargeError } from '../input/limits.ts';
import { describeFileError } from '../input/read-file.ts';
import { quote } from '../remote/quote.ts';
import {
  ConfigUnchanged,
  checkEntry,
  checkUnitFiles,
  configPath,
  noSuchCluster,
  parseConfig,
  parseUncheckedConfig,
  readConfigFile,
  type UncheckedConfig,
} from './config.ts';
import { backUpBeforeMigration } from './config-migration.ts';
import type { ClusterConfig, HostEntry } from './config-schema.ts';
import { replaceSharedFile } from './shared-file.ts';

const readText = (path: string): string | null => {
  const bytes = readConfigFile(path);
  return bytes && decodeFile(bytes);
};

const notSaved = (path: string, cause: string) =>
  new ConfigUnchanged(`${path} can't be saved: ${cause}. Nothing was changed in it.`);

/** Saves `text` if the config still holds `before` (null: no file), and returns whether it did. Throws UsageProblem. */
const trySave = (path: string, text: string, before: string | null): boolean => {
  let backup: string | null = null;
  let isSaved = false;
  try {
    if (Buffer.byteLength(text) > fileLimits.config.bytes) throw tooLargeError(fileLimits.config);
    if (before !== null) backup = backUpBeforeMigration(path, text);
    isSaved = replaceSharedFile(path, text, () => readText(path) === before);
    return isSaved;
  } catch (error) {
    throw error instanceof UsageProblem ? error : notSaved(path, describeFileError(error));
  } finally {
    if (backup !== null && !isSaved) rmSync(backup, { force: true });
  }
};

/** A try is lost only to another one that may win, so this many consoles can save at once. */
const MAX_TRIES = 100;

/** Repeats `save` for as long as it returns null, which says that somebody else got in between. */
const untilDecided = (path: string, save: () => boolean | null): boolean => {
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const isSaved = save();
    if (isSaved !== null) return isSaved;
  }
  throw notSaved(path, 'another program keeps changing it');
};

/**
 * Replaces a config file by a person's text. Returns false and writes nothing if the file no longer equals `before`
 * (null: no file). Throws UsageProblem, also if the text is no valid config.
 */
export const replaceConfig = (path: string, text: string, before: string | null): boolean => {
  parseConfig(text, path);
  return untilDecided(path, () => (readText(path) === before ? trySave(path, text, before) || null : false));
};

type Clusters = UncheckedConfig['clusters'];

/**
 * Applies `change` to the clusters of the config file, and again if somebody else saves it meanwhile. Valid entries get
 * the current format, and wrong ones stay as they were written.
 */
const changeClusters = (path: string, change: (clusters: Clusters) => Clusters): void =>
  void untilDecided(path, () => {
    const text = readText(path);
    const written = text === null ? {} : parseUncheckedConfig(text, path).clusters;
    const before = Object.fromEntries(
      Object.entries(written).map(([name, entry]) => {
        const checked = checkEntry(name, entry, path);
        return [name, checked.problem === undefined ? checked.config : entry];
      }),
    );
    const clusters = change(before);
    // What changes nothing needs no right to write.
    if (JSON.stringify(clusters) === JSON.stringify(before)) return false;
    return trySave(path, `${JSON.stringify({ schema: 1, clusters }, null, 2)}\n`, text) || null;
  });

/** Returns a problem of a save with the edits by which a person gets the same result. Other errors stay as they are. */
const withEdits = (error: unknown, edits: readonly string[]): unknown =>
  error instanceof UsageProblem && edits.length > 0
    ? new UsageProblem([error.message, 'To do it by hand:', ...edits.map((edit) => `  ${edit}`)].join('\n'))
    : error;

const asJson = (value: unknown): string => clean(JSON.stringify(value), fileLimits.config.bytes);

/**
 * Changes the hosts of one cluster of the config file. Throws UsageProblem with the edits to make by hand. If the hosts
 * can't be read, these start from `assumed`.
 */
const changeHosts = (
  path: string,
  name: string,
  change: (hosts: readonly HostEntry[]) => readonly HostEntry[],
  assumed: readonly HostEntry[] = [],
): void => {
  let before = assumed;
  try {
    changeClusters(path, (clusters) => {
      if (!Object.hasOwn(clusters, name))
        throw new UsageProblem(`${path}: there is no cluster ${JSON.stringify(name)} any more.`);
      const entry = checkEntry(name, clusters[name], path);
      if (entry.problem !== undefined) throw new UsageProblem(entry.problem);
      before = entry.config.hosts;
      return { ...clusters, [name]: { ...entry.config, hosts: change(before) } };
    });
  } catch (error) {
    const after = change(before);
    const edits = (verb: string, hosts: readonly HostEntry[], others: readonly HostEntry[]) =>
      hosts
        .filter((host) => !others.some((other) => isDeepStrictEqual(host, other)))
        .map((host) => `${verb} the "hosts" of ${name}: ${asJson(host)}`);
    throw withEdits(error, [...edits('Remove from', before, after), ...edits('Add to', after, before)]);
  }
};

/** Changes which clusters the config file has. If it can't be saved, the problem names the `edit` to make by hand. */
const changeClusterList = (path: string, change: (clusters: Clusters) => [Clusters, edit: string]): void => {
  let edits: readonly string[] = [];
  try {
    changeClusters(path, (before) => {
      edits = [];
      const [after, edit] = change(before);
      edits = [edit];
      return after;
    });
  } catch (error) {
    throw withEdits(error, edits);
  }
};

/**
 * Records a new peer among the hosts of the cluster `name` in the config file. `clusterAddress` is the address by which
 * the other peers know it. Throws UsageProblem if the cluster is gone.
 */
export const addHost = (path: string, name: string, host: HostEntry, clusterAddress?: string): void =>
  changeHosts(path, name, (hosts) => withNewPeer(hosts, host, clusterAddress));

/** Gives a host of a cluster in the config file its new address. Throws UsageProblem if the cluster is gone. */
export const moveHost = (path: string, name: string, change: AddressChange): void =>
  changeHosts(
    path,
    name,
    (hosts) => afterAddressChange(hosts, change, (old) => withNewAddress(old, change)),
    [{ address: change.from }],
  );

/**
 * Removes a cluster from `file`, or from the user's own config file, also if its entry is wrong. Returns the path
 * and the removed entry. Throws UsageProblem if there is no such cluster, or the file can't be written.
 */
export const removeCluster = (name: string, file?: string) => {
  const path = file === undefined ? configPath() : resolve(file);
  let entry: unknown;
  changeClusterList(path, (clusters) => {
    if (!Object.hasOwn(clusters, name))
      throw new UsageProblem(`${noSuchCluster(path, name, Object.keys(clusters))} Nothing was changed.`);
    entry = clusters[name];
    const others = Object.fromEntries(Object.entries(clusters).filter(([other]) => other !== name));
    return [others, `Remove from "clusters": ${asJson(name)}`];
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
  changeClusterList(path, (taken) => {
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
    const edit = `Add to "clusters": ${asJson(freeName)}: ${asJson(added.clusters[freeName])}`;
    return [{ ...taken, ...added.clusters }, edit];
  });
  return { path, name: freeName };
};
