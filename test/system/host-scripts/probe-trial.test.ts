import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { knownValue } from '../../../source/host/facts/known.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { type ProbeOptions, readHostCommand } from '../../../source/remote/read-host.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

type Texts = Record<string, string>;

const RUNS = `'{"Status":"running","Running":true,"Pid":7} null'`;
const HAS_IMAGE = 'images) echo weaveworks/weaveexec:2.8.1 0123456789ab ;;';
const docker = (more = HAS_IMAGE) =>
  `echo "$*" >>{}/docker-calls; case $1 in ${more} inspect) echo ${RUNS} ;; esac`;
const weave = (body: string) =>
  `#!/bin/sh\nSCRIPT_VERSION="2.8.1"\nDOCKERHUB_USER=\${DOCKERHUB_USER:-weaveworks}\n${body}\n`;
const systemctl = (...lines: string[]) =>
  `[ "$*" != 'show -p UnitPath' ] || { echo UnitPath={}/etc/systemd/system; exit; }
  printf '%s\\n' LoadState=loaded 'EnvironmentFiles={}/env (ignore_errors=no)' ${lines.join(' ')}`;

/** Runs the probe as root on a host that has these files below its folder. */
const probe = (stubs: Texts, files: Texts, options?: ProbeOptions) => {
  const host = stubHost({ id: 'echo 0', systemctl: systemctl(), docker: docker(), curl: ':', ...stubs });
  onTestFinished(host.remove);
  const { folder } = host;
  for (const [name, text] of Object.entries({ env: 'PEERS=10.0.0.1\n', ...files }))
    host.write(name, text.replaceAll('{}', folder), 0o755);
  const peer = inventoryPeer({ environmentFile: `${folder}/env`, weave: `${folder}/weave` });
  const { stdout } = host.run(readHostCommand(peer, 's', options));
  const answer = readHostFacts(stdout);
  if (answer.kind !== 'facts') throw new Error(answer.why);
  const lines = (name: string) =>
    existsSync(`${folder}/${name}`)
      ? readFileSync(`${folder}/${name}`, 'utf8').trim().split('\n').sort()
      : [];
  return { ...answer.facts, stdout, folder, lines };
};

describe('the trial of the weave script', () => {
  const recording = { weave: weave('echo "$* $WEAVE_PORT" >>{}/calls') };

  it.each<[string, Texts, ProbeOptions | undefined, string[]]>([
    ['a router that answers', {}, { trial: true }, ['docker-bridge-ip 6790', 'status 6790']],
    ['a router that hangs', { curl: 'exit 28' }, { trial: true }, ['docker-bridge-ip 6790']],
    ['a host that would pull the image', { docker: docker('') }, { trial: true }, []],
    ['a poll', {}, undefined, []],
    ['a reading without a trial', {}, { starts: true }, []],
  ])('with %s', (_, stubs, options, calls) => {
    const { lines, trial } = probe(stubs, { ...recording, env: 'WEAVE_PORT=6790\n' }, options);
    const ifAsked = calls.length > 0 ? 'passed' : 'no-image';
    expect([lines('calls'), trial.known ? trial.value.kind : trial.reason]).toEqual([
      calls,
      options?.trial ? ifAsked : 'unreported',
    ]);
  });

  it('begins once the images and containers are listed, each only once', () => {
    const script = weave(`[ "$1" != status ] || grep -oE '^(images|ps)' {}/docker-calls >{}/listed`);
    const stubs = { ip: "echo '7: weave: <UP>'" };
    const { lines } = probe(stubs, { weave: script }, { trial: true, starts: true, attached: true });
    const all = lines('docker-calls').flatMap((call) => /^(images|ps)/.exec(call)?.[0] ?? []);
    expect(lines('listed')).toEqual(all);
    expect(all.filter((call) => call === 'images')).toHaveLength(1);
  });

  it.each([
    [
      "Docker's error, without its hint",
      `echo 'docker: Error response from daemon: quux is frobbed.'; echo "Run 'docker run --help' for more"; exit 125`,
      { kind: 'failed', error: 'docker: Error response from daemon: quux is frobbed.' },
    ],
    [
      "no unknown word of a site's script",
      'echo cannot use Zq81x; exit 1',
      { error: 'cannot use (removed)' },
    ],
    ['a time limit', 'exit 124', { kind: 'timed-out', subcommand: 'docker-bridge-ip' }],
  ])('reports %s, and removes its container', (_, body, trial) => {
    const { trial: result, lines } = probe({}, { weave: weave(body) }, { trial: true });
    expect(result).toMatchObject(known(trial));
    expect(lines('docker-calls')).toContainEqual(
      expect.stringMatching(/^rm -f -v weave-console-trial-\d+-status$/),
    );
  });

  it.each([
    ['"httpProxy": "http://p:3128"', true],
    ['"httpProxy": "http://p:3128",\n "noProxy": "localhost,127.0.0.1"', false],
    ['"httpsProxy": "http://p:3128"', false],
  ])("sees whether root's Docker client sends weave to a proxy: %s", (settings, isSent) => {
    const files = { ...recording, 'root/.docker/config.json': `{"proxies": {"default": {${settings}}}}` };
    expect(probe({}, files, { trial: true }).start.clientProxy !== undefined).toBe(isSent);
  });
});

it.each([
  ['with a count of soft reboots is not asked for sysinit.target', ['SoftRebootsCount=0'], undefined],
  ['without one is asked for it', [], '7'],
])('a systemd %s', (_, count, sysinit) => {
  const answers = `case $* in
    *SoftRebootsCount*) printf '%s\\n' ${count.join(' ')} UserspaceTimestampMonotonic=5; exit ;;
    *sysinit*) echo ActiveEnterTimestampMonotonic=7; exit ;;
  esac; ${systemctl()}`;
  expect(knownValue(probe({ systemctl: answers }, {}, {}).userspace)?.sysinit).toBe(sysinit);
});

describe('the trial write', () => {
  const writes = ['/etc/sysconfig/weave', '/etc/not/there/yet'];
  const files = { 'etc/sysconfig/weave': '' };

  it('leaves nothing behind', () => {
    const { start, folder } = probe({}, files, { writes });
    expect([start.writeErrors, readdirSync(`${folder}/etc`, { recursive: true })]).toEqual([
      undefined,
      ['sysconfig', 'sysconfig/weave'],
    ]);
  });

  it('reports why it has failed, and leaves nothing behind', () => {
    const head = `[ "$3" = /dev/zero ] || exec cat "$4"; echo 'head: write error: No space left on device' >&2; exit 1`;
    const { start, folder } = probe({ head }, files, { writes });
    expect(start.writeErrors).toEqual(writes.map((path) => ({ path, error: 'No space left on device' })));
    expect(readdirSync(`${folder}/etc/sysconfig`)).toEqual(['weave']);
  });
});

it.each([
  ['nothing', '9000 4096 9000 9000', '9 9 900000', []],
  ['space', '0 4096 9000 9000', '9 9 0', ['space', 'space']],
  ['inodes', '9000 4096 0 9000', '9 9 900000', ['inodes', 'inodes']],
  ['nothing, where inodes are not counted', '9000 4096 0 0', '9 9 900000', []],
])('a poll sees that /run and Docker are short of %s', (_, stat, blocks, expected) => {
  const [, , free, total] = stat.split(' ');
  const df = `[ $1 = -Pi ] && echo a ${total} 1 ${free} || echo a ${blocks}`;
  const { shortages, lines } = probe({ stat: `echo ${stat}`, df }, {});
  expect(knownValue(shortages)?.map(({ of }) => of)).toEqual(expected);
  expect(lines('docker-calls').some((call) => call.startsWith('info'))).toBe(expected.length > 0);
});

it.each<[string, readonly string[], readonly string[], boolean]>([
  ["Docker's own disk", ['/ ext4 rw', '{}/data\\040disk ext4 ro,relatime'], ['/data disk/docker'], true],
  ['the root disk', ['/ ext4 ro'], ['/run', '/data disk/docker', '/var/lib/containerd'], true],
  [
    'an ext4 that still calls itself rw',
    ['{}/data\\040disk ext4 rw,emergency_ro'],
    ['/data disk/docker'],
    true,
  ],
  ['an ext4 that says it has shut down', ['{}/data\\040disk ext4 rw,shutdown'], ['/data disk/docker'], true],
  ["containerd's disk", ['/ ext4 rw', '{}/var xfs ro'], ['/var/lib/containerd'], true],
  [
    'the disk of the layers',
    ['{}/data\\040disk/docker/overlay2 xfs ro'],
    ['/data disk/docker/overlay2'],
    true,
  ],
  ['a disk that a writable one hides', ['{}/var ext4 ro', '{}/var ext4 rw'], [], false],
  ['a disk above the writable ones', ['/ ext4 ro', '{} ext4 rw'], [], true],
  [
    'one volume, or a disk with a similar name',
    ['{}/data\\040disk/docker/volumes/a ext4 ro', '{}/data ext4 ro'],
    [],
    true,
  ],
  ["only the system's own", ['/ ext4 rw,errors=remount-ro', '{}/usr ext4 ro', '{}/a squashfs ro'], [], false],
])('a poll sees what is read-only: %s', (_, mounts, expected, asksDocker) => {
  const { shortages, folder, lines } = probe(
    {
      stat: 'echo 9000 4096 9000 9000',
      df: 'echo a 900000 1 900000',
      docker: docker("info) echo '{}/data disk/docker' ;;"),
    },
    {
      'proc/mounts': mounts.map((mount) => `/dev/a ${mount} 0 0\n`).join(''),
      'var/lib/containerd/meta.db': '',
    },
  );
  expect(knownValue(shortages)).toEqual(expected.map((path) => ({ of: 'writes', folder: folder + path })));
  expect(lines('docker-calls').some((call) => call.startsWith('info'))).toBe(asksDocker);
});

it.each([
  ["Docker's files, as on ext4", '*/docker/volumes/metadata.db*', 'Input/output error', ['/var/lib/docker']],
  ["Docker's files, by the words of musl", '*/docker/volumes/*', 'I/O error', ['/var/lib/docker']],
  ["containerd's whole folder, as on XFS", '*/containerd*', 'Input/output error', ['/var/lib/containerd']],
  ['nothing, if a file is only forbidden', '*', 'Permission denied', []],
])('a poll sees that a disk which is still listed as writable refuses %s', (_, paths, error, expected) => {
  const { shortages, folder } = probe(
    {
      stat: 'echo 9000 4096 9000 9000',
      df: 'echo a 900000 1 900000',
      head: `case "$*" in '-c 1 -- '${paths}) echo 'head: a: ${error}' >&2; exit 1 ;; esac`,
      docker: docker("info) echo '{}/var/lib/docker' ;; ps) echo a ;;"),
    },
    {},
  );
  expect(knownValue(shortages)).toEqual(expected.map((path) => ({ of: 'reads', folder: folder + path })));
});

it.each([
  ['root has its reserve', 'ef53', '1000000 950000 0', ['user-space', 'user-space']],
  ['root has filled ext4, too', 'ef53', '1000000 983616 0', ['space', 'space']],
  ['it is a btrfs, whose unused blocks are no reserve', '9123683e', '1000000 950000 0', ['space', 'space']],
])('a poll tells of a full disk whether %s', (_, type, blocks, expected) => {
  const df = `[ $1 = -Pi ] && echo a 9000 1 9000 || echo a ${blocks}`;
  const { shortages } = probe({ stat: `[ "$3" = %t ] && echo ${type} || echo 0 4096 9000 9000`, df }, {});
  expect(knownValue(shortages)?.map(({ of }) => of)).toEqual(expected);
});

it.each<[string, Texts, boolean]>([
  [
    'is on, and ends without a newline, as dash sees it',
    { 'proc/sys/net/bridge/bridge-nf-call-iptables': '1' },
    false,
  ],
  ['is off', { 'proc/sys/net/bridge/bridge-nf-call-iptables': '0\n' }, true],
  ['is not loaded', {}, true],
])('a poll of an exposed host reads its masquerading, and that br_netfilter %s', (_, files, isUnfiltered) => {
  const ip = `[ "$*" != '-o -4 addr show' ] || echo '7: weave    inet 10.44.9.1/24 scope global weave'`;
  const nat = 'exec) echo "-A WEAVE -s 10.44.9.0/24 ! -d 10.44.9.0/24 -j MASQUERADE" ;;';
  const { stdout } = probe({ ip, docker: docker(nat) }, files);
  expect(stdout).toContain('= masquerades 10.44.9.0/24\n');
  expect(stdout.includes('= bridge-unfiltered yes')).toBe(isUnfiltered);
});

describe("Docker's own rules", () => {
  const rules = (filter: string, nat: string) => ({
    'iptables-save': `printf '%s\\n' '*nat' '${nat}' COMMIT '*filter' ':FORWARD ACCEPT [0:0]' '${filter}' COMMIT`,
  });
  const [filter, nat] = ['-A FORWARD -j DOCKER-USER', '-A PREROUTING -j DOCKER'];
  const daemon = { 'run/docker.pid': '9', 'proc/9/cmdline': 'dockerd\0' };

  it.each<[string, Texts, Texts, true | undefined]>([
    ['are there', rules(filter, nat), daemon, undefined],
    ['are flushed', rules('', ''), daemon, true],
    ['are flushed from one table', rules(filter, ''), daemon, true],
    [
      'are turned off in its config',
      rules('', ''),
      { ...daemon, 'etc/docker/daemon.json': '{"iptables": false}' },
      undefined,
    ],
    [
      'are turned off by its arguments',
      rules('', ''),
      { ...daemon, 'proc/9/cmdline': 'dockerd\0--iptables=false\0' },
      undefined,
    ],
    ['are not judged if its settings are unknown', rules('', ''), {}, undefined],
  ])('%s', (_, stubs, files, isLacking) => {
    const { start, firewall } = probe(stubs, files);
    expect([start.lacksDockerRules, firewall.known]).toEqual([isLacking, true]);
  });
});

describe('the last error of a failed unit', () => {
  const FATAL = 'FATA: 2026/01/02 03:04:05.678901';
  const env = 'PEERS=10.0.0.1\nWEAVE_PASSWORD="tulip 7/Quince"\nSITE_KEY=zebra99\n';

  it.each([
    [
      'keeps the words of the router',
      `${FATAL} [boltDB] Unable to open /weavedb/weavedata.db: invalid database`,
      null,
    ],
    ['loses the password', `${FATAL} bad tulip 7/Quince here`, `${FATAL} bad (removed) here`],
    ['loses a piece of it', `${FATAL} dial Quince: no such host`, `${FATAL} dial (removed) no such host`],
    [
      'loses another hidden value',
      'docker: invalid reference zebra99',
      'docker: invalid reference (removed)',
    ],
    ['loses the password of the container', `${FATAL} bad oldpw77`, `${FATAL} bad (removed)`],
    ['loses a labelled secret', 'docker: bad token secret=abc', 'docker: bad token secret=(removed)'],
    ['is not the id that a launch prints', `cannot start\n${'3fa9'.repeat(16)}\r`, 'cannot start'],
    ["loses the unknown words of a site's script", 'vault said Zq81x', '(removed)'],
  ])('%s', (_, line, expected) => {
    const stubs = {
      systemctl: systemctl('ActiveState=failed'),
      journalctl: `echo '${line}'`,
      docker: docker(`inspect) printf '%s\\n' ${RUNS} WEAVE_PASSWORD=oldpw77 ;;`),
    };
    const { lastLine, stdout } = probe(stubs, { env });
    expect(lastLine).toBe(expected ?? line);
    expect(stdout).not.toMatch(/tulip|Quince|zebra99|oldpw77/);
  });
});

it.each([
  ['a list of programs', '    (root) NOPASSWD: /usr/bin/docker, /usr/bin/systemctl', true],
  ['all programs, with a password', '    (ALL : ALL) ALL\n    (root) NOPASSWD: /usr/bin/docker', undefined],
  ['the shell, with a password', '    (root) /bin/sh\n    (root) NOPASSWD: /usr/bin/docker', undefined],
])('sees whether sudo is limited: %s', (_, list, isLimited) => {
  const variables = { sudo_said: 'sudo: a password is required', sudo_allows: list };
  const host = stubHost({ id: 'echo 1000' });
  onTestFinished(host.remove);
  const answer = readHostFacts(
    host.run({ ...readHostCommand(inventoryPeer({ sudo: 'passwordless' }), 's', {}), variables }).stdout,
  );
  expect(answer.kind === 'facts' && answer.facts.isSudoLimited).toBe(isLimited);
});

describe('an error beside a password that is made of words', () => {
  const FATAL = 'FATA: 2026/01/02 03:04:05.678901';

  it.each([
    ["keeps its year and weave's paths", 'Unable to open /weavedb/weavedata.db', null],
    ['keeps a usual word that stands alone', 'weave needs docker', null],
    ['loses the password', 'bad docker weave-prod-2026 here', 'bad (removed) here'],
    ['loses usual words that stand as in the password', 'bad docker weave here', 'bad (removed) here'],
    ['loses them with escaped punctuation', 'bad docker%20weave here', 'bad (removed) here'],
    ['loses any other piece', 'lookup prod: no such host', 'lookup (removed) no such host'],
  ])('%s', (_, line, expected) => {
    const stubs = { systemctl: systemctl('ActiveState=failed'), journalctl: `echo '${FATAL} ${line}'` };
    const { lastLine } = probe(stubs, { env: 'WEAVE_PASSWORD="docker weave-prod-2026"\n' });
    expect(lastLine).toBe(`${FATAL} ${expected ?? line}`);
  });
});

it('cuts an error of 300 kB on the host', () => {
  const files = { weave: weave('cat {}/error; exit 1'), error: `docker: bad ${'x'.repeat(300_000)}\n` };
  const stubs = { systemctl: systemctl('ActiveState=failed'), journalctl: 'cat {}/error' };
  const { trial, lastLine } = probe(stubs, files, { trial: true });
  const cut = expect.stringMatching(/^docker: bad ?$/);
  expect([trial, lastLine]).toMatchObject([known({ error: cut }), cut]);
});

describe('the attributes of the environment file', () => {
  const refusing = (pattern: string) =>
    `case $2 in ${pattern}) echo "rmdir: $2: Operation not permitted" ;; *) echo "rmdir: $2: Not a directory" ;; esac >&2; exit 1`;

  it.each<[string, Texts, object]>([
    ['none', {}, known([])],
    ['append-only', { rmdir: refusing('*/env') }, known([{ attribute: 'append-only', isOnFolder: false }])],
    [
      'an append-only folder',
      { rmdir: refusing('*') },
      known([{ attribute: 'append-only', isOnFolder: true }]),
    ],
    ['an rmdir that fails in another way', { rmdir: 'exit 127' }, { known: false, reason: 'failed' }],
    ['an account without root', { id: 'echo 1000' }, { known: false, reason: 'needs-root' }],
  ])('%s', (_, stubs, expected) => {
    const { protectedFiles, folder } = probe(stubs, {}, {});
    expect(protectedFiles).toMatchObject(expected);
    expect(existsSync(`${folder}/env`)).toBe(true);
  });
});
