import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  globSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { describe, expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { needs } from '../../support/runner/requirements.ts';
import { guide, PASSWORD, parts, type Setup } from '../../support/setups/generate.ts';
import { type Change, h1, h2, h3, h4, siteWith } from '../../support/setups/site.ts';

const [UNIT, FILE, SHARED] = [
  '/etc/systemd/system/weave.service',
  '/etc/sysconfig/weave',
  '/etc/environment',
];
const add: Change = { kind: 'add-peer', target: h4 };
const remove: Change = { kind: 'remove-peer', target: h3 };
const sync: Change = { kind: 'align', target: h1 };
const adopt: Change = { kind: 'adopt', target: null };

const flat = ({ text }: { text: string }) => text.replace(/\s+/g, ' ');

/** Returns the files of a host that have the password, each with its mode. */
const withPassword = ({ files }: Machine): readonly string[] =>
  globSync(['etc/**/*', 'etc/**/.*'], { cwd: files.root })
    .filter((path) => statSync(files.path(path), { throwIfNoEntry: false })?.isFile())
    .filter((path) => readFileSync(files.path(path), 'utf8').includes(PASSWORD))
    .map((path) => `${(statSync(files.path(path)).mode & 0o777).toString(8)} /${path}`)
    .sort();

describe('the password', () => {
  it.each(parts.password.filter((place) => place !== 'none' && place !== 'empty'))(
    'is nowhere on a removed host, which can be added again: %s',
    async (password) => {
      const { attempt, machine } = await siteWith({ ...guide, password });
      for (const path of [FILE, UNIT])
        machine(h3).files.write(`${path}.weave-console-old`, `# ${PASSWORD}\n`);
      const removal = await attempt(remove);
      expect(removal.isRefused, removal.text).toBe(false);
      expect(removal.text).not.toContain(PASSWORD);
      expect(withPassword(machine(h3))).toEqual([]);
      const again = await attempt({ ...add, target: h3 });
      expect(again.isRefused, again.text).toBe(false);
    },
  );

  it('is noted where other accounts can read it, and the next change closes the backups', async () => {
    const { attempt, findings, machine } = await siteWith({ ...guide, password: 'file' });
    const { files } = machine(h1);
    const notes = async () => (await findings()).map(({ id, remedy }) => `${id} ${render(remedy)}`);
    expect(await notes()).toEqual([]);
    files.write(`${FILE}.weave-console-old`, files.read(FILE) ?? '', 0o644);
    chmodSync(files.path(FILE), 0o644);
    expect(await notes()).toEqual([
      expect.stringMatching(
        /^password-readable .*chmod 600 \S+weave\b.*chmod 600 \S+weave\.weave-console-old/s,
      ),
    ]);
    await attempt(remove);
    expect(withPassword(machine(h1)).map((line) => line.replace(/console-.*/, ''))).toEqual([
      `600 ${FILE}.weave-`,
      `600 ${FILE}.weave-`,
      `644 ${FILE}`,
    ]);
    chmodSync(files.path(FILE), 0o600);
    expect(await notes()).toEqual([expect.stringMatching(/^password-outside /)]);
  });

  it('is a warning of a removal if the unit reads it from a file by itself', async () => {
    const { plan, machine } = await siteWith({ ...guide, password: 'file' });
    const { files } = machine(h3);
    files.write(FILE, files.read(FILE)?.replace(/^WEAVE_PASSWORD.*/m, '') ?? '');
    const launch = `ExecStartPre=/bin/sh -c 'WEAVE_PASSWORD=$$(cat /etc/key) $1'`;
    files.write(UNIT, files.read(UNIT)?.replace(/^ExecStartPre=(.*)/m, launch) ?? '');
    expect(flat(await plan(remove))).toContain(
      'gets its password from a place that this change leaves alone',
    );
  });

  it(
    'stays closed to the group after a rollback, if an ACL had kept that out',
    needs('setfacl'),
    async () => {
      const { rollBack, machine } = await siteWith({ ...guide, password: 'file' });
      const [withAcl = '', plain = ''] = [h1, h2].map((host) => machine(host).files.path(FILE));
      execFileSync('setfacl', ['-m', 'u:1234:r', withAcl]);
      chmodSync(plain, 0o640);
      expect(await rollBack({ kind: 'password', target: null })).toBe(true);
      expect([withAcl, plain].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o640]);
    },
  );

  it('is noted in a unit, whatever its mode', async () => {
    const { findings } = await siteWith({ ...guide, password: 'drop-in' });
    expect(await findings()).toMatchObject([{ id: 'password-readable', severity: 'info' }]);
  });
});

describe('a file that belongs to the whole host', () => {
  const sharedSite = (lines: (n: number) => string) =>
    siteWith(guide, (files, n) => ({
      ...files,
      [UNIT]: files[UNIT]?.replace('EnvironmentFile=', `EnvironmentFile=${SHARED}\n$&`) ?? '',
      [SHARED]: lines(n),
    }));

  it('gets only the variables of weave from add and sync, and keeps its own lines', async () => {
    const { attempt, findings, machine } = await sharedSite(
      (n) => `LANG=de_DE.${n}\nWEAVE_MTU=1300\nEDITOR=ed\n`,
    );
    expect(await findings()).toEqual([]);
    machine(h4).files.write(SHARED, '# ours\nJAVA_HOME=/opt/jdk');
    expect(await attempt(add)).toMatchObject({ isRefused: false });
    expect(machine(h4).files.read(SHARED)).toBe('# ours\nJAVA_HOME=/opt/jdk\nWEAVE_MTU=1300\n');
    machine(h2).files.write(SHARED, 'WEAVE_MTU=1200\nTZ=UTC\nWEAVE_DEBUG=1\n');
    expect(flat(await attempt(sync))).toContain('- WEAVE_DEBUG=1');
    expect(machine(h2).files.read(SHARED)).toBe('WEAVE_MTU=1300\nTZ=UTC\n');
    expect(machine(h3).files.read(SHARED)).toBe('LANG=de_DE.3\nWEAVE_MTU=1300\nEDITOR=ed\n');
    expect(await findings()).toEqual([]);
  });

  it('is created if the unit needs it, although it has nothing for weave', async () => {
    const { attempt, machine } = await sharedSite(() => 'LANG=C\n');
    expect(await attempt(add)).toMatchObject({ isRefused: false });
    expect(machine(h4).files.read(SHARED)).toBe('# The unit of weave reads this file.\n');
  });

  it('loses only PEERS and the password when its host is removed', async () => {
    const own = '# ours\nDB_PASSWORD=theirs\nDOCKER_API_VERSION=1.24\n';
    const { attempt, machine } = await siteWith({ ...guide, password: 'file' }, (files) => ({
      [UNIT]: files[UNIT]?.replace(FILE, SHARED) ?? '',
      [SHARED]: `${own}${files[FILE]}`,
    }));
    expect(flat(await attempt(remove))).toContain('- WEAVE_PASSWORD="(hidden)"');
    expect(machine(h3).files.read(SHARED)).toBe(`${own}WEAVE_NO_FASTDP=1\n`);
    expect(withPassword(machine(h3))).toEqual([]);
  });
});

describe('a file that the members read too', () => {
  const share = async (path: string, password: Setup['password']) => {
    const opened = await siteWith({ ...guide, password });
    const { files } = opened.machine(h1);
    const shared = files.path('../../shared.env');
    copyFileSync(files.path(path), shared);
    for (const host of [h1, h2, h3]) opened.machine(host).files.link(path, shared);
    writeFileSync(`${shared}.weave-console-old`, '');
    return { ...opened, shared };
  };

  it.each([
    [FILE, 'file'],
    ['/etc/weave-secret.env', 'second-file'],
    [`${UNIT}.d/secret.conf`, 'drop-in'],
    [UNIT, 'launch-line'],
  ] as const)('keeps its password and its backups when a host is removed: %s', async (path, password) => {
    const { attempt, machine, findings, shared } = await share(path, password);
    const removal = await attempt(remove);
    expect(flat(removal)).toContain(`warning: h3 shares ${path} with h1 h2`);
    expect(JSON.stringify(removal.log)).toContain(`any peers and password in ${path}, which it shares with`);
    expect(readFileSync(shared, 'utf8')).toContain(PASSWORD);
    expect([existsSync(`${shared}.weave-console-old`), machine(h3).enabled]).toEqual([true, false]);
    expect(machine(h1).files.read(FILE)).toContain(`"${h1} ${h2}"`);
    expect(await findings()).not.toContainEqual(expect.objectContaining({ severity: 'critical' }));
  });

  it.each([
    ['the leaving host', h3, 'h3 may share /etc/sysconfig/weave with h1 h2', 'On h3'],
    ['a member', h1, 'h3 may share /etc/sysconfig/weave with h1', 'On h1'],
  ])('may be any file of which %s does not say where it is stored', async (_, host, doubt, where) => {
    const { attempt, plan, machine } = await siteWith({ ...guide, password: 'file' });
    replaceStat(machine(host), '*%z*) exit 1');
    const before = machine(h3).files.read(FILE);
    expect(flat(await plan(remove))).toContain(
      `warning: ${doubt}, so that file keeps its peers and any password. ${where}, stat and awk did not tell`,
    );
    const removal = await attempt(remove);
    expect(JSON.stringify(removal.log)).toContain(
      `password in ${FILE}, which it may share with the members.`,
    );
    expect([machine(h3).files.read(FILE), machine(h3).enabled]).toEqual([before, false]);
  });

  it('is not named if it has neither peers nor a password', async () => {
    const { attempt, machine } = await share(UNIT, 'file');
    const removal = await attempt(remove);
    expect(`${flat(removal)} ${JSON.stringify(removal.log)}`).not.toMatch(/h3 shares|can still read/);
    expect(withPassword(machine(h3))).toEqual([]);
  });

  it('is cleaned by the removal of the last peer', async () => {
    const { attempt, shared } = await share(FILE, 'file');
    for (const target of [h3, h2, h1])
      expect(await attempt({ ...remove, target })).toMatchObject({ isRefused: false });
    expect(readFileSync(shared, 'utf8')).toBe('WEAVE_NO_FASTDP=1\n');
  });
});

it('sync leaves a host the variables of its other programs, which are no difference', async () => {
  const { attempt, findings, machine } = await siteWith(guide, (files, n) => ({
    [UNIT]: files[UNIT]?.replace('[Service]', `$&\nEnvironment=LOG_SECRET=tapir${n === 3}`) ?? '',
    [FILE]: `${files[FILE]}REGISTRY_TOKEN=okapi${n === 3}\n`,
  }));
  const { files } = machine(h3);
  const before = [files.read(UNIT), files.read(FILE)];
  files.write(UNIT, before[0]?.replace('[Service]', '$&\nNice=5') ?? '');
  files.write(FILE, `${before[1]}WEAVE_DEBUG=1\n`);
  expect(await attempt(sync)).toMatchObject({ isRefused: false });
  expect([files.read(UNIT), files.read(FILE)]).toEqual(before);
  expect(await findings()).toEqual([]);
});

/** Gives a host a stand-in for stat, with one more branch of a `case` over its arguments. */
function replaceStat({ files }: Machine, branch: string): void {
  files.remove('bin/stat');
  files.write('bin/stat', `#!/bin/sh\ncase "$*" in ${branch} ;; *) exec /usr/bin/stat "$@" ;; esac\n`, 0o755);
}

/** Gives the weave script an SELinux label by a stand-in for stat, since only some file systems take one. */
function labelScript(machine: Machine, type: string, enforce = '1'): void {
  machine.files.write('sys/fs/selinux/enforce', enforce);
  replaceStat(machine, `*%C*/weave) echo system_u:object_r:${type}:s0`);
}

describe('the result of a change', () => {
  it('blocks the hand-over of weave to a unit that may not run the script, although no file changes', async () => {
    const { plan, machine, site } = await siteWith(guide);
    const { testbed } = site.demo;
    const { weaver, id } = machine(h2).host;
    await testbed.complete(machine(h2).stop());
    if (weaver) testbed.world.launch(id, weaver.options, weaver.version);
    await testbed.pass(20_000);
    labelScript(machine(h2), 'user_home_t');
    expect(flat(await plan(adopt))).toMatch(/blocked: Weave can't start on [^:]*h2[^:]*: SELinux/);
  });

  it.each([
    [{ password: 'own-variable' }, { kind: 'password-off' }, '--password $NET_SECRET'],
    [{ range: 'variable' }, { kind: 'set', args: { unset: ['RANGE'] } }, '--ipalloc-range $RANGE'],
  ] as const)('blocks an edit that leaves an option without its value: %j', async (parts, change, words) => {
    const { plan, attempt, machine } = await siteWith({ ...guide, ...parts });
    const request = { ...change, target: null };
    expect(flat(await plan(request))).toContain(
      `blocked: After this change, ${words} on h1 h2 h3 would have no value`,
    );
    if (change.kind === 'set') return;
    for (const { files } of [h1, h2, h3].map(machine))
      files.write(UNIT, files.read(UNIT)?.replace(`${words} `, '') ?? '');
    const followed = await attempt(request);
    expect(followed.isRefused, followed.text).toBe(false);
    expect(machine(h1).host.weaver?.options.password).toBeNull();
  });

  it('blocks an adoption that would put a list of peers beside --resume', async () => {
    const { plan, machine } = await siteWith(guide);
    for (const { files } of [h1, h2, h3].map(machine)) {
      files.write(UNIT, files.read(UNIT)?.replace('$PEERS', '--resume') ?? '');
      files.write(FILE, files.read(FILE)?.replace(/^PEERS.*/m, '') ?? '');
    }
    const planned = await plan(adopt);
    expect(planned.isRefused).toBe(true);
    expect(flat(planned)).toContain(
      "After this change, weave can't start on h1 h2 h3: --resume doesn't work",
    );
  });

  it('takes an entry of PEERS that is no address for no host, and adopt repairs it', async () => {
    const { attempt, findings, machine } = await siteWith(guide);
    const right = machine(h2).files.read(FILE) ?? '';
    for (const { files } of [h1, h2, h3].map(machine)) files.write(FILE, right.replace(`${h1} `, h1));
    expect(await findings()).toMatchObject([{ id: 'start-will-fail', peers: [h1, h2, h3] }]);
    expect(await attempt(adopt)).toMatchObject({ isRefused: false });
    expect(machine(h2).files.read(FILE)).toBe(right);
    expect(await findings()).toEqual([]);
  });

  it.each([
    ['bin_t', '1', false],
    ['user_tmp_t', '0', false],
    ['user_tmp_t', '1', true],
    ['admin_home_t', '1', true],
  ])('judges a script with the label %s where enforce is %s', async (type, enforce, isRefused) => {
    const { plan, machine } = await siteWith(guide);
    labelScript(machine(h4), type, enforce);
    const planned = await plan(add);
    expect([planned.isRefused, flat(planned).includes('restorecon -v')]).toEqual([isRefused, isRefused]);
  });
});

it('a cluster is retired by removing each peer, and can be created again', async () => {
  const { attempt, findings, machine, site } = await siteWith({ ...guide, password: 'file' });
  for (const target of [h3, h2, h1]) {
    const removal = await attempt({ ...remove, target });
    expect(removal.isRefused, removal.text).toBe(false);
    expect(removal.text.includes('This ends the cluster.')).toBe(target === h1);
  }
  for (const one of [h1, h2, h3].map(machine))
    expect([one.enabled, one.host.weaver, withPassword(one)]).toEqual([false, null, []]);
  expect((await findings()).map(({ id }) => id)).toEqual(['not-primed']);
  const creation = await attempt({ kind: 'bootstrap', target: null });
  expect(creation.isRefused, creation.text).toBe(false);
  expect(site.demo.testbed.world.weavers()).toHaveLength(4);
  // The spare has got the standard unit, and the others have kept theirs.
  expect(await findings()).toMatchObject([{ id: 'list-drift', peers: [h4] }]);
});
