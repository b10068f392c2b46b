import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { TestContext } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    /** What this machine lacks for the test. `skip-reporter.ts` reads it. */
    missing?: readonly RequirementName[];
  }
}

/** Something that tests need of the machine. */
type Requirement = {
  readonly isMet: () => boolean;
  /** What to do to meet it. */
  readonly remedy: string;
  /** Not even CI can promise it, so its tests may skip under WEAVE_CONSOLE_NO_SKIP. */
  readonly isOptional?: true;
};

const succeeds = (script: string): boolean =>
  spawnSync('sh', ['-c', script], { stdio: 'ignore' }).status === 0;

const program = (name: string, debianPackage = name): Requirement => ({
  isMet: () => succeeds(`command -v ${name}`),
  remedy: `install ${debianPackage}`,
});

/** The path of OpenSSH's server, which is seldom on the PATH. */
export const sshdPath = ['/usr/sbin/sshd', '/usr/local/sbin/sshd', '/usr/bin/sshd'].find(existsSync);

/** Finds a Node.js of this machine that is too old for the program. */
export const findOldNode = () =>
  ['/usr/bin/node', '/usr/local/bin/node']
    .filter(existsSync)
    .map((path) => ({ path, version: execFileSync(path, ['--version'], { encoding: 'utf8' }).trim() }))
    .find(({ version }) => Number.parseInt(version.slice(1), 10) < 22);

/** Every reason for which a test may skip. */
export const requirements = {
  sshd: { isMet: () => sshdPath !== undefined, remedy: 'install openssh-server' },
  ssh: program('ssh', 'openssh-client'),
  flock: program('flock', 'util-linux'),
  bash: program('bash'),
  curl: program('curl'),
  git: program('git'),
  fish: program('fish'),
  zsh: program('zsh'),
  promtool: program('promtool', 'promtool, or prometheus on Debian 12'),
  tcsh: program('tcsh'),
  python3: program('python3'),
  sudo: program('sudo'),
  setfacl: program('setfacl', 'acl'),
  nslookup: program('nslookup', 'bind9-dnsutils'),
  'Monitoring::Plugin': {
    isMet: () => succeeds('perl -MMonitoring::Plugin::Performance -e 1'),
    remedy: 'install libmonitoring-plugin-perl',
  },
  'firewall tools': {
    isMet: () =>
      succeeds(
        'PATH=$PATH:/usr/sbin:/sbin; for one in ip nft iptables-nft iptables-legacy; do command -v $one || exit; done',
      ),
    remedy: 'install iproute2, nftables and iptables',
  },
  // The shell of busybox-static prefers tools of its own to those on PATH.
  busybox: {
    isMet: () => succeeds(`"$(command -v busybox)" sh -c 'PATH=/nowhere; ! cat /dev/null'`),
    remedy: 'install busybox, not busybox-static',
  },
  'busybox 1.30': {
    isMet: () => process.env.WEAVE_CONSOLE_OLD_BUSYBOX !== undefined,
    remedy: 'run .ci/unpack DIR bullseye busybox and set WEAVE_CONSOLE_OLD_BUSYBOX=DIR/root/bin/busybox',
  },
  'one-time codes': {
    isMet: () => succeeds('ls /lib/*/security/pam_google_authenticator.so'),
    remedy: 'install libpam-google-authenticator',
  },
  'uutils and sudo-rs': {
    isMet: () => process.env.WEAVE_CONSOLE_RUST_TOOLS !== undefined,
    remedy: 'run .ci/rust-tools DIR and set WEAVE_CONSOLE_RUST_TOOLS=DIR/bin',
  },
  Linux: { isMet: () => process.platform === 'linux', remedy: 'use Linux' },
  root: { isMet: () => process.getuid?.() === 0, remedy: 'run as root' },
  'an ordinary account': {
    isMet: () => process.getuid?.() !== 0,
    remedy: 'run as another user than root',
    isOptional: true,
  },
  mounts: { isMet: () => succeeds('unshare -m true'), remedy: 'run as a root who may mount' },
  'filtered bridges': {
    isMet: () => succeeds('unshare -npf --mount-proc test -e /proc/sys/net/bridge/bridge-nf-call-iptables'),
    remedy: 'run as a root who may make network namespaces, after modprobe br_netfilter',
  },
  'user namespaces': {
    isMet: () => succeeds('unshare -rm true'),
    remedy: 'allow unshare -r',
    isOptional: true,
  },
  'an old Node.js': {
    isMet: () => findOldNode() !== undefined,
    remedy: 'install Node.js 20 or older as /usr/bin/node',
    isOptional: true,
  },
} satisfies Record<string, Requirement>;

export type RequirementName = keyof typeof requirements;

/** With WEAVE_CONSOLE_NO_SKIP=1 a test runs, and fails, without what it needs. */
const causesSkip = ({ isMet, isOptional }: Requirement): boolean =>
  (isOptional || process.env.WEAVE_CONSOLE_NO_SKIP !== '1') && !isMet();

/** Returns options for `describe` or `it` that skip it if the machine lacks one of these. */
export const needs = (...names: readonly RequirementName[]) => {
  const missing = names.filter((name) => causesSkip(requirements[name]));
  return missing.length === 0 ? {} : { skip: true, meta: { missing } };
};

/** Skips the running test if the machine lacks one of these. For a row of a table that needs more than the others. */
export const skipWithout = ({ task, skip }: TestContext, ...names: readonly RequirementName[]): void => {
  const { meta } = needs(...names);
  Object.assign(task.meta, meta);
  skip(meta !== undefined);
};
