import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { guideUnit } from '../../remote/unit.ts';

/** The text of the unit in Weave Net's guide, with the default paths. */
export const documentedUnit = guideUnit({
  weave: '/usr/local/bin/weave',
  environmentFile: '/etc/sysconfig/weave',
});

/** Returns the path of the symlink by which a unit is enabled. */
export const wantsLink = (unit: string): string => `etc/systemd/system/multi-user.target.wants/${unit}`;

/** Paths on a host, relative to its root folder. */
export const hostPaths = {
  environmentFile: 'etc/sysconfig/weave',
  unit: 'etc/systemd/system/weave.service',
  wants: wantsLink('weave.service'),
  machineId: 'etc/machine-id',
  bootId: 'proc/sys/kernel/random/boot_id',
  uptime: 'proc/uptime',
  stateDir: 'var/lib/weave-console',
  runtimeDir: 'run/weave-console',
} as const;

/** The files of one host: real files below a root folder. */
export class HostFiles {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  /** Returns where a path of the simulated host is on this machine. One that is below the root already stays. */
  path(place: string): string {
    return place.startsWith(this.root) ? place : join(this.root, place);
  }

  /** Returns the text of a file, or null if it is missing or unreadable. */
  read(place: string): string | null {
    try {
      return readFileSync(this.path(place), 'utf8');
    } catch {
      return null;
    }
  }

  has(place: string): boolean {
    return existsSync(this.path(place));
  }

  /** Returns the sorted names in a folder; none if it is missing. */
  list(place: string): readonly string[] {
    return this.has(place) ? readdirSync(this.path(place)).sort() : [];
  }

  /** Replaces the file, so a read-only one needs no root. The mode holds whatever the umask is. */
  write(place: string, text: string, mode = 0o644): void {
    const path = this.path(place);
    mkdirSync(dirname(path), { recursive: true });
    const draft = `${path}.draft`;
    writeFileSync(draft, text);
    chmodSync(draft, mode);
    renameSync(draft, path);
  }

  remove(place: string): void {
    rmSync(this.path(place), { recursive: true, force: true });
  }

  /** Creates a folder with its parents. */
  folder(place: string, mode = 0o755): void {
    mkdirSync(this.path(place), { recursive: true, mode });
  }

  /** Creates or replaces a symlink. */
  link(place: string, to: string): void {
    const path = this.path(place);
    mkdirSync(dirname(path), { recursive: true });
    rmSync(path, { force: true });
    symlinkSync(to, path);
  }
}
