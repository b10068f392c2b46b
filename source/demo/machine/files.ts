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
import { attempt } from '../../base/attempt.ts';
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
  kernel: 'proc/sys/kernel/osrelease',
  /** The release of a kernel that an update has installed. The next boot runs it. */
  nextKernel: 'boot/next-release',
  rebootRequired: 'run/reboot-required',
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
  path(hostPath: string): string {
    return hostPath.startsWith(this.root) ? hostPath : join(this.root, hostPath);
  }

  /** Returns the text of a file, or null if it is missing or unreadable. */
  read(hostPath: string): string | null {
    return attempt(() => readFileSync(this.path(hostPath), 'utf8')) ?? null;
  }

  has(hostPath: string): boolean {
    return existsSync(this.path(hostPath));
  }

  /** Returns the sorted names in a folder; none if it is missing. */
  list(hostPath: string): readonly string[] {
    return this.has(hostPath) ? readdirSync(this.path(hostPath)).sort() : [];
  }

  /** Replaces the file, so a read-only one needs no root. The mode holds whatever the umask is. */
  write(hostPath: string, text: string, mode = 0o644): void {
    const path = this.path(hostPath);
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    const draft = `${path}.draft`;
    writeFileSync(draft, text);
    chmodSync(draft, mode);
    renameSync(draft, path);
  }

  remove(hostPath: string): void {
    rmSync(this.path(hostPath), { recursive: true, force: true });
  }

  /** Creates a folder with its parents. */
  folder(hostPath: string, mode = 0o755): void {
    mkdirSync(this.path(hostPath), { recursive: true, mode });
  }

  link(hostPath: string, to: string): void {
    const path = this.path(hostPath);
    mkdirSync(dirname(path), { recursive: true });
    rmSync(path, { force: true });
    symlinkSync(to, path);
  }
}
