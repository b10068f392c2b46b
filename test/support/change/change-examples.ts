import { expect } from 'vitest';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import type { DemoOptions } from '../../../source/demo/cluster.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { runCli } from '../program/cli.ts';
import { reinstall, type Site } from './change-site.ts';
import { type changeTest, run } from './change-test.ts';
import { trustNewAddress } from './moved-host.ts';

/** The password of the examples that begin with an encrypted cluster. */
export const PASSWORD = 'zq-old-7Hc2LmQ9x';

/** Adds a line to the environment file of a host. */
export const append = ({ demo }: Site, host: string, line: string): void => {
  const { files } = demo.testbed.machine(host);
  files.write(hostPaths.environmentFile, `${files.read(hostPaths.environmentFile)}${line}\n`, 0o600);
};

/** Gives all peers a password, and restarts them with it. */
const encrypt = async (site: Site): Promise<void> => {
  const { peers } = site.demo.testbed;
  for (const { host } of peers) append(site, host.id, `WEAVE_PASSWORD=${PASSWORD}`);
  for (const verb of ['stop', 'start'])
    for (const { host } of peers) await site.demo.faults.run(`${verb} ${host.id}`);
  const status = () => runCli(['status', '--config', site.demo.configFile]);
  await expect.poll(async () => (await status()).code).toBe(0);
};

const upgrade = { kind: 'upgrade', target: null, reason: '', args: { download: '2.9.0' } } as const;

const everyRouterHas =
  (expected: object) =>
  ({ demo }: Site) => {
    for (const weaver of demo.testbed.world.weavers()) expect(weaver).toMatchObject(expected);
  };

const startsOn =
  (...names: string[]) =>
  ({ demo, done }: Site) => {
    const started = done
      .filter((line) => / systemctl (?:re)?start /.test(line))
      .map((line) => line.split(' ')[0]);
    expect(started.sort()).toEqual(names.map((name) => demo.testbed.machine(name).host.address));
  };

/** A change as it is typed, a cluster that needs it, and its result. */
type ChangeExample = {
  readonly words: string;
  /** How the cluster differs from two healthy peers. */
  readonly demo?: Partial<DemoOptions>;
  readonly prepare?: (site: Site, openConsole: ReturnType<typeof changeTest>['openConsole']) => unknown;
  /** The hosts on which weave runs in the end. */
  readonly peersAfter: string;
  /** Asserts the result, where a healthy cluster of those peers doesn't prove it. */
  readonly leaves?: (site: Site) => void;
};

const deadThirdPeer = { scenario: 'dead-peer', peers: 3 } as const;

/** An example of each kind of change. By its type, a new kind doesn't compile without one. */
export const changeExamples: Readonly<Record<ChangeKind, ChangeExample>> = {
  'add-peer': { words: 'add h3', peersAfter: 'h1 h2 h3' },
  'remove-peer': { words: 'remove h3', demo: { peers: 3 }, peersAfter: 'h1 h2' },
  'reclaim-peer': { words: 'remove-dead 127.77.0.13', demo: deadThirdPeer, peersAfter: 'h1 h2' },
  'replace-peer': { words: 'replace h2 h3', peersAfter: 'h1 h3' },
  'replace-dead-peer': { words: 'replace 127.77.0.13 h4', demo: deadThirdPeer, peersAfter: 'h1 h2 h4' },
  'replace-reinstalled-peer': {
    words: 'replace 127.77.0.13 127.77.0.13',
    demo: deadThirdPeer,
    prepare: (site) => reinstall(site, 'h3'),
    peersAfter: 'h1 h2 h3',
  },
  'restart-peer': { words: 'restart h2', peersAfter: 'h1 h2', leaves: startsOn('h2') },
  'restart-all': { words: 'restart --all', peersAfter: 'h1 h2', leaves: startsOn('h1', 'h2') },
  'restart-together': { words: 'restart --together', peersAfter: 'h1 h2', leaves: startsOn('h1', 'h2') },
  'wipe-peer': { words: 'reset h3', demo: { scenario: 'returned-peer', peers: 3 }, peersAfter: 'h1 h2 h3' },
  'heal-split': { words: 'heal', demo: { scenario: 'seeded-apart', peers: 5 }, peersAfter: 'h1 h2 h3 h4 h5' },
  'move-peer': {
    words: 'move h3 127.78.0.13',
    demo: { scenario: 'moved-host', peers: 3 },
    prepare: ({ demo }) => trustNewAddress(demo),
    peersAfter: 'h1 h2 h3',
  },
  prime: { words: 'prime h1', demo: { scenario: 'idle' }, peersAfter: 'h1 h2' },
  adopt: { words: 'adopt', demo: { scenario: 'not-uniform', peers: 3 }, peersAfter: 'h1 h2 h3' },
  bootstrap: {
    words: 'create --range 10.64.0.0/12 --encrypt',
    demo: { scenario: 'fresh-hosts' },
    peersAfter: 'h1 h2',
    leaves: everyRouterHas({ options: { range: '10.64.0.0/12', password: expect.stringMatching(/./) } }),
  },
  set: {
    words: 'set WEAVE_MTU=1300 --unset CHECKPOINT_DISABLE',
    peersAfter: 'h1 h2',
    leaves: everyRouterHas({ options: { mtu: 1300 } }),
  },
  align: {
    words: 'sync h1',
    demo: { peers: 3 },
    prepare: async (site) => {
      await encrypt(site);
      append(site, 'h2', `WEAVE_PASSWORD=${PASSWORD}-2`);
    },
    peersAfter: 'h1 h2 h3',
  },
  password: {
    words: 'password',
    prepare: encrypt,
    peersAfter: 'h1 h2',
    leaves: everyRouterHas({ options: { password: expect.stringMatching(`^(?!${PASSWORD}).`) } }),
  },
  'password-off': {
    words: 'password --off',
    prepare: encrypt,
    peersAfter: 'h1 h2',
    leaves: everyRouterHas({ options: { password: null } }),
  },
  upgrade: {
    words: 'upgrade --download 2.9.0',
    demo: { scenario: 'old-weave' },
    peersAfter: 'h1 h2',
    leaves: everyRouterHas({ version: '2.9.0' }),
  },
  'upgrade-back': {
    words: 'upgrade --back',
    demo: { scenario: 'old-weave', containers: 0 },
    prepare: (_, openConsole) => run(openConsole('cleo', { speed: 8 }), upgrade, { expects: ['majority'] }),
    peersAfter: 'h1 h2',
    leaves: everyRouterHas({ version: '2.8.1' }),
  },
};
