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

/** The documented unit of Weave Net. */
export const documentedUnit = guideUnit({
  weave: '/usr/local/bin/weave',
  environmentFile: '/etc/sysconfig/weave',
});

/** The link by which a unit is enabled. */
export const wantsLink = (unit: string): string => `etc/systemd/system/multi-user.target.wants/${unit}`;

/** Paths on a host, relative to its root folder. */
export const places = {
  environmentFile: 'etc/sysconfig/weave',
  unit: 'etc/systemd/system/weave.service',
  wants: wantsLink('weave.service'),
  machineId: 'etc/machine-id',
  bootId: 'proc/sys/kernel/random/boot_id',
  stateDir: 'var/lib/weave-console',
  runtimeDir: 'run/weave-console',
} as const;

/** The files of one host: real files below a root folder. */
export class HostFiles {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  /** Real path of a path on the host. Real paths stay as they are. */
  path(place: string): string {
    return place.startsWith(this.root) ? place : join(this.root, place);
  }

  /** Null if the file is missing or unreadable. */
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

  /** The names in a folder, sorted. */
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

  folder(place: string, mode = 0o755): void {
    mkdirSync(this.path(place), { recursive: true, mode });
  }

  link(place: string, to: string): void {
    const path = this.path(place);
    mkdirSync(dirname(path), { recursive: true });
    rmSync(path, { force: true });
    symlinkSync(to, path);
  }
}
