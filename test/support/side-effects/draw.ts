import { chmodSync, chownSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { wantsLink } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { removeDnsNames, runContainer } from '../../../source/demo/world/containers.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import type { Random } from '../../../source/demo/world/random.ts';
import { filesOf, randomSetup, type Setup } from '../setups/generate.ts';

// Draws sites that have things of their own, which no change may lose.

/** Which hosts have a thing: none, all alike, each its own, or only the host that the change is about. */
const spreads = ['none', 'same', 'each', 'one'] as const;

/** The first of each is that of a site with nothing of its own. */
export const belongings = {
  /** Lines and a secret of another program in weave's file. */
  lines: spreads,
  /** The same in a drop-in. */
  dropIn: spreads,
  /** A comment and a directive in the unit. */
  directive: ['none', 'same', 'one'],
  /** An option beside the peers. If only some hosts had it, the cluster would not be healthy. */
  subnet: ['none', 'each'],
  copies: ['none', 'editors'],
  mode: ['600', '640', '644'],
  storage: ['own', 'link', 'shared-file', 'shared-folder', 'shared-password'],
  names: ['none', 'added', 'removed', 'lost-docker'],
} as const;

export type Belongings = { readonly [Name in keyof typeof belongings]: (typeof belongings)[Name][number] };
export type Drawn = Setup & Belongings;

export const bare = Object.fromEntries(
  Object.entries(belongings).map(([name, [first]]) => [name, first]),
) as Belongings;

/** Draws a site on which most changes can run. `fixed` has the parts that a change needs. */
export function drawSite(random: Random, fixed: Partial<Drawn> = {}): Drawn {
  const pick = <T>(options: readonly T[]) => options[random.below(options.length)] as T;
  const drawn = {
    ...randomSetup(random),
    type: pick(['attach', 'attach', 'logs', 'oneshot', 'shell', 'drop-in']),
    list: pick(['variable', 'braces', 'with-options']),
    form: pick(['all', 'all', 'others']),
    install: pick(['multi-user', 'own-target']),
    own: pick(['none', 'nickname', 'host-file', 'expose']),
    stop: 'weave stop',
    ...Object.fromEntries(Object.entries(belongings).map(([name, options]) => [name, pick<string>(options)])),
    ...fixed,
  } as Drawn;
  if (drawn.storage !== 'shared-file' && drawn.storage !== 'shared-folder') return drawn;
  // A file that all hosts read has nothing that differs between them.
  return { ...drawn, form: 'all', subnet: 'none', lines: drawn.lines === 'none' ? 'none' : 'same' };
}

/** The number of the host that has what only one host has. */
export const ONE = 3;

/** Returns the value that host number `n` has of a thing; null if it lacks that. */
const valueOn = (spread: (typeof spreads)[number], n: number): number | null =>
  ({ none: null, same: 0, each: n, one: n === ONE ? n : null })[spread];

/** Returns the lines that other programs have in weave's file, and the site's drop-in. A spare has these, too. */
function ownFiles(site: Drawn, n: number): Record<string, string> {
  const [line, dropIn] = [valueOn(site.lines, n), valueOn(site.dropIn, n)];
  return {
    ...(line !== null && {
      [site.file]: `# The backup job reads this file, too.\nBACKUP_DIR=/srv/backup${line}\nREGISTRY_TOKEN=glpat-okapi-${line}\n`,
    }),
    ...(dropIn !== null && {
      [`/etc/systemd/system/${site.unit}.service.d/site.conf`]: `[Service]\nLimitNOFILE=6553${dropIn}\nEnvironment=LOG_SECRET=tapir-${dropIn}\n`,
    }),
  };
}

function peerFiles(site: Drawn, n: number, list: readonly string[]): Record<string, string> {
  const files = filesOf(site, n, list);
  const [unit, subnet] = [`/etc/systemd/system/${site.unit}.service`, valueOn(site.subnet, n)];
  const edit = (path: string, from: string, to: string) => {
    files[path] = files[path]?.replace(from, to) ?? '';
  };
  if (subnet !== null)
    edit(site.file, `${site.variable}="`, `$&--ipalloc-default-subnet 10.40.${subnet}.0/24 `);
  if (valueOn(site.directive, n) !== null)
    edit(unit, '[Service]', '# Our disks come late.\nAfter=srv.mount\n$&');
  for (const [path, text] of Object.entries(ownFiles(site, n))) files[path] = (files[path] ?? '') + text;
  if (site.copies === 'none') return files;
  const [file, name] = [site.file, basename(site.file)];
  return {
    ...files,
    [`${file}~`]: files[file] ?? '',
    [`${dirname(file)}/.${name}.swp`]: 'b0VIM 9.0 unsaved work\n',
    [`${unit}.orig`]: files[unit] ?? '',
  };
}

/** Returns the file or folder of a host that is a link, and where that leads. */
function linkOf({ storage, file, password, unit }: Drawn, { files }: Machine) {
  const shared = (path: string) => ({ path, to: join(files.root, '../../nfs', basename(path)) });
  if (storage === 'link') return { path: file, to: files.path('srv/config/overlay.env') };
  if (storage === 'shared-file') return shared(file);
  if (storage === 'shared-folder') return shared(dirname(file));
  if (storage === 'shared-password' && password === 'second-file') return shared('/etc/weave-secret.env');
  if (storage === 'shared-password' && password === 'drop-in')
    return shared(`/etc/systemd/system/${unit}.service.d/secret.conf`);
  return null;
}

function write(site: Drawn, { files }: Machine, texts: Record<string, string>): void {
  for (const [path, text] of Object.entries(texts)) {
    mkdirSync(dirname(files.path(path)), { recursive: true });
    writeFileSync(files.path(path), text);
    chmodSync(files.path(path), Number.parseInt(site.mode, 8));
    if (site.mode === '640' && process.getuid?.() === 0) chownSync(files.path(path), 0, 4);
  }
}

const numberOf = ({ host }: Machine): number => Number(host.id.slice(1));

/** Writes the files of a peer with this list. */
export const writePeer = (site: Drawn, machine: Machine, list: readonly string[]): void =>
  write(site, machine, peerFiles(site, numberOf(machine), list));

/** Gives a peer its files, and enables its unit. */
export function installPeer(site: Drawn, machine: Machine, list: readonly string[]): void {
  const { files } = machine;
  writePeer(site, machine, list);
  for (const unit of [machine.unitName, ...(site.install === 'own-target' ? ['overlay.target'] : [])])
    files.link(wantsLink(unit), files.path(`etc/systemd/system/${unit}`));
  const link = linkOf(site, machine);
  if (link === null) return;
  mkdirSync(dirname(link.to), { recursive: true });
  if (existsSync(link.to)) files.remove(link.path);
  else renameSync(files.path(link.path), link.to);
  files.link(link.path, link.to);
}

/** Gives a host without weave what the site's other programs put on every host, and its own subnet. */
export function furnishSpare(site: Drawn, machine: Machine): void {
  const n = numberOf(machine);
  const texts = ownFiles(site, n);
  if (site.subnet === 'each')
    texts[site.file] =
      `${site.variable}="--ipalloc-default-subnet 10.40.${n}.0/24"\n${texts[site.file] ?? ''}`;
  write(site, machine, texts);
}

/** Lets weave hold Docker's old socket, so that it learns of a container only at its next start. */
function loseDocker({ world, host, files }: Machine, container: { dnsNames: readonly string[] }): void {
  const [{ weaver }, { dnsNames }] = [host, container];
  const mount = '701 650 0:25 /docker.sock//deleted /run/docker.sock rw - tmpfs tmpfs rw\n';
  files.write(`proc/${weaver?.pid}/mountinfo`, mount);
  container.dnsNames = [];
  let hasCaughtUp = false;
  world.onChange(() => {
    if (hasCaughtUp || [weaver, null].includes(runningWeaver(host))) return;
    hasCaughtUp = true;
    container.dnsNames = dnsNames;
  });
}

/** Starts a container on a running peer, and gives it the names of this site. */
export function runShop({ names }: Drawn, machine: Machine): void {
  const { world, host } = machine;
  runContainer(world, host, { name: `shop-${host.id}`, method: 'plugin', restartPolicy: 'always' });
  const shop = host.containers.at(-1);
  if (!shop?.link) return;
  // The demo's Docker takes the name for the host name.
  Object.assign(shop, { name: shop.dnsNames[0] });
  if (names === 'removed') removeDnsNames(shop);
  if (names === 'lost-docker') loseDocker(machine, shop);
  if (names !== 'added') return;
  shop.dnsNames = [...shop.dnsNames, 'orders.weave.local'];
  const printer = {
    owner: 'weave:extern',
    address: `192.0.2.${numberOf(machine)}`,
    name: `printer-${host.id}.weave.local`,
  };
  host.path = { ...host.path, foreignNames: [printer] };
}
