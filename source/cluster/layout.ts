import { mostCommon } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import { commandsIn, type Directive } from '../host/files/unit-directives.ts';
import type { FileState, HostFacts } from '../host/host-facts.ts';
import type { HostConfig, Layout, StartSetting } from '../host/inventory.ts';
import { filesOf, startupOf } from '../host/startup/startup.ts';
import { allHosts, type ClusterView } from './cluster-view.ts';

// Which files a host has for weave, and where a copy of them goes on another host.

export const ADMIN_UNITS = '/etc/systemd/system';

/** Units that every host with Docker has. */
const USUAL_UNIT =
  /^(?:docker\.(?:service|socket)|(?:multi-user|default|graphical|basic|network(?:-online)?)\.target)$/;
/** Names and paths that may be passed on: they come from a host. */
const PLAIN = /^[\w/][\w@+,./:-]*$/;

/** A path as the host itself calls it. */
export const ownPath = (path: string, root = ''): string =>
  path.startsWith(`${root}/`) ? path.slice(root.length) : path;

const unitsIn = (directives: readonly Directive[], keys: RegExp): readonly string[] =>
  directives
    .flatMap(({ key, value }) => (keys.test(key) ? value.split(/\s+/) : []))
    .filter((name) => PLAIN.test(name) && !USUAL_UNIT.test(name));

/** The targets of the site by which the unit starts at boot. */
export const bootTargets = (facts: HostFacts): readonly string[] =>
  unitsIn(startupOf(facts).directives, /^(?:Wanted|Required)By$/).filter((name) => name.endsWith('.target'));

const layoutOf = memoize((facts: HostFacts): Layout => {
  const { directives, files, list } = startupOf(facts);
  const root = facts.setup?.root ?? '';
  const plain = (paths: readonly string[]) =>
    [...new Set(paths.map((path) => ownPath(path, root)))].filter((path) => PLAIN.test(path));
  const programs = directives
    .filter(({ value }) => !value.startsWith('-'))
    .flatMap(commandsIn)
    .flat()
    .flatMap(({ text }) => /^(?:[@:+!]*|\$\()(\/[^)]*)/.exec(text)?.[1] ?? []);
  return {
    hostname: facts.hostname,
    root,
    hasUnit: facts.unit.known && facts.unit.value.load !== 'not-found',
    listIn: list.kind === 'unit' && list.place.path.endsWith('.conf') ? list.place.path : undefined,
    environmentFiles: plain(
      files.flatMap(({ name, state }) => (name === facts.file.name || state === 'missing' ? [] : name)),
    ),
    unitFiles: plain([
      ...(facts.setup?.dropIns ?? []),
      ...bootTargets(facts).map((name) => `${ADMIN_UNITS}/${name}`),
    ]).filter((path) => path.startsWith(`${ADMIN_UNITS}/`)),
    needs: plain([...programs, ...unitsIn(directives, /^(?:Requires|Requisite|BindsTo)$/)]),
  };
});

const withDetected = (peer: HostConfig, found: Partial<Record<StartSetting, string | null>>): HostConfig => ({
  ...peer,
  ...Object.fromEntries((peer.detect ?? []).flatMap((name) => (found[name] ? [[name, found[name]]] : []))),
});

/** A host with the unit, script and files that it was seen to have. What the config sets stays. */
export const asDetected = (peer: HostConfig, facts: HostFacts): HostConfig =>
  facts.setup
    ? {
        ...withDetected(peer, {
          unit: /^\w[\w@.:-]*\.service$/.test(facts.setup.unit) ? facts.setup.unit : null,
          weave: facts.setup.script,
          environmentFile: facts.file.name,
        }),
        layout: layoutOf(facts),
      }
    : peer;

/** The same by the last readings. A host that was never read is taken to have the unit of most others. */
export const detectedIn = (view: ClusterView, peers: readonly HostConfig[]): readonly HostConfig[] => {
  const facts = new Map(allHosts(view).map(({ peer, lastReading }) => [peer.address, lastReading?.facts]));
  const unit = mostCommon(view.peers.map(({ id }) => facts.get(id)?.setup?.unit ?? null));
  return peers.map((peer) => {
    const own = facts.get(peer.address);
    return own ? asDetected(peer, own) : withDetected(peer, { unit });
  });
};

/** Where a file of one host belongs on another. `/etc/weave.h1.env` is for h1 alone, and drop-ins follow their unit. */
export const counterpart = (path: string, from: HostConfig, to: HostConfig): string => {
  const [theirs = '', ours = ''] = [from.layout?.hostname, to.layout?.hostname];
  const moved = ownPath(path, from.layout?.root).replace(`/${from.unit}.d/`, `/${to.unit}.d/`);
  const name = [theirs, theirs.replace(/\..*/, '')].find(
    (one) => one !== '' && one !== 'weave' && moved.includes(one),
  );
  if (name === undefined || ours === '') return moved;
  const whole = new RegExp(`(?<![a-z0-9])${name.replace(/\W/g, '\\$&')}(?![a-z0-9])(?=[^/]*$)`, 'i');
  return moved.replace(whole, name === theirs ? ours : ours.replace(/\..*/, ''));
};

/** A host with the places that it has once it starts weave as `template` does. A unit that it has keeps its name. */
export const laidOutLike = (peer: HostConfig, template: HostConfig | undefined): HostConfig => {
  const [own, theirs] = [peer.layout, template?.layout];
  if (!template || !theirs || !own) return peer;
  const named = withDetected(peer, { unit: own.hasUnit ? null : template.unit });
  const moved = (path: string) => counterpart(path, template, named);
  return {
    ...withDetected(named, {
      weave: own.root + ownPath(template.weave, theirs.root),
      environmentFile: own.root + moved(template.environmentFile),
    }),
    layout: {
      ...own,
      environmentFiles: theirs.environmentFiles.map(moved),
      unitFiles: theirs.unitFiles.map(moved),
      needs: theirs.needs,
    },
  };
};

/** An environment file or a file of systemd that was read on a host, by its path there. */
export const fileAt = (facts: HostFacts | null | undefined, path: string): FileState | undefined => {
  if (!facts?.setup) return facts?.file;
  const { root, unitFiles } = facts.setup;
  return [...filesOf(facts), ...unitFiles].find(({ name }) => ownPath(name, root) === ownPath(path, root));
};
