import { mostCommon } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import { type Directive, parseCommands, parseDirectives } from '../host/files/unit-directives.ts';
import type { FileState, HostFacts } from '../host/host-facts.ts';
import type { HostConfig, HostLayout, StartSetting } from '../host/inventory.ts';
import { apiFor } from '../host/startup/docker-api.ts';
import { environmentFiles } from '../host/startup/effective-unit.ts';
import { analyzeStartup, launchVariable } from '../host/startup/startup.ts';
import { API_VARIABLE } from '../weave/settings.ts';
import { allHosts, type ClusterView } from './cluster-view.ts';

// Works out which files a host has for weave, and where a copy of them goes on another host.

/** The folder for the systemd units that an administrator installs. */
export const ADMIN_UNIT_DIR = '/etc/systemd/system';

/** Units that every host with Docker has. */
const USUAL_UNIT =
  /^(?:docker\.(?:service|socket)|(?:multi-user|default|graphical|basic|network(?:-online)?)\.target)$/;
const REQUIRES = /^(?:Requires|Requisite|BindsTo)$/;
/** Matches the names and paths from a host that are safe to pass on. */
const SAFE_NAME = /^[\w/][\w@+,./:-]*$/;

/** Returns a path as the host itself sees it: without the `root` folder of a simulated host. */
export const pathOnHost = (path: string, root = ''): string =>
  path.startsWith(`${root}/`) ? path.slice(root.length) : path;

/** Returns the units that the directives with these keys name, without the usual ones. */
const referencedUnits = (directives: readonly Directive[], keys: RegExp): readonly string[] =>
  directives
    .flatMap(({ key, value }) => (keys.test(key) ? value.split(/\s+/) : []))
    .filter((name) => SAFE_NAME.test(name) && !USUAL_UNIT.test(name));

/** Returns the site's own systemd targets by which the unit starts at boot. Standard targets are left out. */
export const bootTargets = (facts: HostFacts): readonly string[] =>
  referencedUnits(analyzeStartup(facts).directives, /^(?:Wanted|Required)By$/).filter((name) =>
    name.endsWith('.target'),
  );

/** Captures an absolute path in a word, also behind systemd's prefixes (`+/bin/x`) or in a shell's `$(/bin/x)`. */
const ABSOLUTE_PATH = /^(?:[@:+!]*|\$\()(\/[^)]*)/;

/** Returns the absolute paths in the commands that must succeed. systemd lets one fail that has a `-` in front. */
const requiredPaths = (directives: readonly Directive[]): readonly string[] =>
  directives
    .filter(({ value }) => !value.startsWith('-'))
    .flatMap(parseCommands)
    .flat()
    .flatMap(({ text }) => ABSOLUTE_PATH.exec(text)?.[1] ?? []);

const CALL_VARIABLES = ['DOCKER_HOST', 'WEAVE_CONTAINER_NAME', 'WEAVE_HTTP_ADDR', 'WEAVE_VERSION'];

const callVariables = (facts: HostFacts): Readonly<Record<string, string>> => {
  const values = CALL_VARIABLES.map((name) => [name, launchVariable(facts, name)]);
  return Object.fromEntries(
    [...values, [API_VARIABLE, apiFor(facts)]].filter(([, value]) => value && SAFE_NAME.test(value)),
  );
};

/** Returns the programs and units without which a unit of this text can't start. */
export const needsOfUnit = (text: string): readonly string[] => {
  const directives = parseDirectives(text, '');
  const units = directives.flatMap(({ key, value }) => (REQUIRES.test(key) ? value.split(/\s+/) : []));
  return [...new Set([...units, ...requiredPaths(directives)])].filter((name) => SAFE_NAME.test(name));
};

/** Returns the files that a copy of a host's unit must bring along, and the programs and units that it `needs`. */
const detectLayout = memoize((facts: HostFacts): HostLayout => {
  const { directives, files, list } = analyzeStartup(facts);
  const root = facts.setup?.root ?? '';
  const safePaths = (paths: readonly string[]) =>
    [...new Set(paths.map((path) => pathOnHost(path, root)))].filter((path) => SAFE_NAME.test(path));
  const programs = requiredPaths(directives);
  return {
    hostname: facts.hostname,
    root,
    hasUnit: facts.unit.known && facts.unit.value.load !== 'not-found',
    // The drop-in (a .conf file) that has the list of peers, if one does.
    listIn: list.kind === 'unit' && list.place.path.endsWith('.conf') ? list.place.path : undefined,
    // `facts.file` is left out: it is the file for the list of peers, which the host's config names.
    environmentFiles: safePaths(
      files
        .filter(({ name, state }) => name !== facts.file.name && state !== 'missing')
        .map(({ name }) => name),
    ),
    unitFiles: safePaths([
      ...(facts.setup?.dropIns ?? []),
      ...bootTargets(facts).map((name) => `${ADMIN_UNIT_DIR}/${name}`),
    ]).filter((path) => path.startsWith(`${ADMIN_UNIT_DIR}/`)),
    callVariables: callVariables(facts),
    isRestarted: (directives.findLast(({ key }) => key === 'Restart')?.value || 'no') !== 'no',
    needs: safePaths([...programs, ...referencedUnits(directives, REQUIRES)]),
  };
});

/**
 * Fills the `found` values into the config of a host, but only for the settings that the user left open (`detect`). A
 * setting for which nothing was found keeps its value.
 */
const withDetected = (peer: HostConfig, found: Partial<Record<StartSetting, string | null>>): HostConfig => {
  const config = { ...peer };
  for (const setting of peer.detect ?? []) config[setting] = found[setting] || peer[setting];
  return config;
};

/**
 * Returns the config of a host with the unit, script and files that its facts show.
 * What the config sets explicitly stays.
 */
export const withDetectedSetup = (peer: HostConfig, facts: HostFacts): HostConfig => {
  const { setup, file } = facts;
  if (!setup) return peer;
  const unit = /^\w[\w@.:-]*\.service$/.test(setup.unit) ? setup.unit : null;
  const config = withDetected(peer, { unit, weave: setup.script, environmentFile: file.name });
  return { ...config, layout: detectLayout(facts) };
};

/**
 * Applies `withDetectedSetup` to each host, by its last reading.
 * A host that was never read gets the most common unit.
 */
export const withDetectedSetups = (
  view: ClusterView,
  peers: readonly HostConfig[],
): readonly HostConfig[] => {
  const facts = new Map(allHosts(view).map(({ peer, lastReading }) => [peer.address, lastReading?.facts]));
  const unit = mostCommon(view.peers.map(({ id }) => facts.get(id)?.setup?.unit ?? null));
  return peers.map((peer) => {
    const hostFacts = facts.get(peer.address);
    return hostFacts ? withDetectedSetup(peer, hostFacts) : withDetected(peer, { unit });
  });
};

const withoutDomain = (hostname: string): string => hostname.replace(/\..*/, '');

/** Replaces a whole word in the last part of a path, whatever its case. */
const replaceInFileName = (path: string, word: string, replacement: string): string => {
  const escaped = word.replace(/\W/g, '\\$&');
  return path.replace(new RegExp(`(?<![a-z0-9])${escaped}(?![a-z0-9])(?=[^/]*$)`, 'i'), replacement);
};

/**
 * Returns the path that a file of one host has on another. A host name in the file name, as in `/etc/weave.h1.env`, is
 * replaced, and drop-ins go to the folder of the other host's unit.
 */
export const correspondingPath = (path: string, from: HostConfig, to: HostConfig): string => {
  const oldName = from.layout?.hostname ?? '';
  const newName = to.layout?.hostname ?? '';
  const moved = pathOnHost(path, from.layout?.root).replace(`/${from.unit}.d/`, `/${to.unit}.d/`);
  if (newName === '') return moved;

  // On a host that is called `weave`, the word in `weave.env` must not be taken for the host name.
  const isInPath = (name: string) => name !== '' && name !== 'weave' && moved.includes(name);
  if (isInPath(oldName)) return replaceInFileName(moved, oldName, newName);
  if (isInPath(withoutDomain(oldName)))
    return replaceInFileName(moved, withoutDomain(oldName), withoutDomain(newName));
  return moved;
};

/**
 * Returns the config that `peer` will have after the unit and files of `source` are copied to it.
 * If `peer` has a unit already, that unit keeps its name.
 */
export const withLayoutOf = (peer: HostConfig, source: HostConfig | undefined): HostConfig => {
  const peerLayout = peer.layout;
  const sourceLayout = source?.layout;
  if (!source || !sourceLayout || !peerLayout) return peer;
  const withUnit = withDetected(peer, { unit: peerLayout.hasUnit ? null : source.unit });
  const moved = (path: string) => correspondingPath(path, source, withUnit);
  const { [API_VARIABLE]: _, ...sharedVariables } = sourceLayout.callVariables ?? {};
  return {
    ...withDetected(withUnit, {
      weave: peerLayout.root + pathOnHost(source.weave, sourceLayout.root),
      environmentFile: peerLayout.root + moved(source.environmentFile),
    }),
    layout: {
      ...peerLayout,
      environmentFiles: sourceLayout.environmentFiles.map(moved),
      unitFiles: sourceLayout.unitFiles.map(moved),
      callVariables: { ...sharedVariables, ...peerLayout.callVariables },
      needs: sourceLayout.needs,
    },
  };
};

/**
 * Finds an environment file or a systemd file that was read on a host, by its path there. Facts without `setup`
 * give their one environment file for any path.
 */
export const findFile = (facts: HostFacts | null | undefined, path: string): FileState | undefined => {
  if (!facts?.setup) return facts?.file;
  const { root, unitFiles } = facts.setup;
  return [...environmentFiles(facts), ...unitFiles].find(
    ({ name }) => pathOnHost(name, root) === pathOnHost(path, root),
  );
};
