import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { canRunAsRoot } from '../../../source/change/checks/hosts.ts';
import { isDockerDown } from '../../../source/host/docker-outage.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { known, leftoverFacts, startFacts, unasked } from '../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { inspectionOf, worldOf } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { needs } from '../../support/runner/requirements.ts';
import { stubHost } from '../../support/shell/stub-host.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

// test/system/host-scripts/inspect.test.ts tests what only a change reads.

type Stubs = Record<string, string>;
const UNIT = '[Service]\nEnvironmentFile=-/etc/sysconfig/weave\nExecStart=/usr/bin/docker attach weave\n';
const DIGEST = expect.stringMatching(/^[0-9a-f]{64}$/);
const inspected = (status: string, exitCode = 0) =>
  `{"Status":"${status}","Running":${status === 'running'},"ExitCode":${exitCode}} {"Name":"no","MaximumRetryCount":0}`;
const stubs = (given: Stubs = {}): Stubs => ({
  hostname: 'echo h1',
  systemctl: `cat <<'E'
Restart=no
Result=success
ExecMainStatus=0
LoadState=loaded
ActiveState=active
SubState=running
FragmentPath={}/weave.service
DropInPaths=
UnitFileState=enabled
E`,
  docker: `echo "$*" >>{}/docker.log; [ $1 = version ] && echo 28.5.2 1.24 || echo '${inspected('running')}'`,
  ...given,
});

let host: ReturnType<typeof stubHost> | undefined;
afterEach(() => host?.remove());
const log = (tool: string): readonly string[] => {
  const path = join(host?.folder ?? '', `${tool}.log`);
  return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n').sort() : [];
};

type Given = {
  readonly stubs?: Stubs;
  readonly environment?: string;
  readonly unit?: string;
  readonly without?: string[];
  readonly peer?: Partial<HostConfig>;
  readonly salt?: string;
};
const read = (given: Given = {}): HostFacts & { readonly stdout: string } => {
  host?.remove();
  host = stubHost(given.stubs ?? stubs(), { without: given.without ?? [] });
  const peer = inventoryPeer({
    environmentFile:
      given.environment === undefined
        ? join(host.folder, 'none/weave')
        : host.write('etc/weave', given.environment),
    weave: host.write('weave', '#!/bin/sh\nset -e\nSCRIPT_VERSION="2.8.1"\nSCRIPT_VERSION=x\n'),
    machineIdFile: host.write('machine-id', '83dbb0545a8a6eb795ab260761c61046\n'),
    bootIdFile: host.write('boot-id', 'b9c0944f-8d34-4ade-b396-8d1f0314cf6b\n'),
    stateDir: join(host.folder, 'state'),
    ...given.peer,
  });
  host.write('weave.service', given.unit ?? UNIT);
  const { stdout, status } = host.run(readHostCommand(peer, given.salt ?? 'salt'));
  expect(status).toBe(0);
  const facts = readHostFacts(stdout, peer.environmentFile);
  if (facts.kind !== 'facts') throw new Error(`${facts.why}: ${stdout}`);
  return { ...facts.facts, stdout };
};

it('reads a documented host', () => {
  const { clock, ...facts } = read({
    environment: 'PEERS="10.0.0.1 10.0.0.2"\nWEAVE_MTU=1400\n',
  });
  expect(facts).toMatchObject({
    hostname: 'h1',
    user: expect.stringMatching(/./),
    root: process.getuid?.() === 0,
    sudo: null,
    machineId: { known: true, value: '83dbb0545a8a6eb795ab260761c61046' },
    bootId: { known: true, value: 'b9c0944f-8d34-4ade-b396-8d1f0314cf6b' },
    unit: {
      known: true,
      value: {
        load: 'loaded',
        active: 'active',
        sub: 'running',
        enabled: 'enabled',
        result: 'success',
        mainStatus: 0,
        restart: 'no',
        digest: DIGEST,
      },
    },
    container: { known: true, value: { status: 'running', exitCode: 0, restartPolicy: 'no' } },
    scriptVersion: { known: true, value: '2.8.1' },
    unitFile: unasked.unitFile,
    file: {
      ...unasked.file,
      name: expect.stringContaining('etc/weave'),
      path: expect.stringContaining('etc/weave'),
      state: 'there',
      peers: ['10.0.0.1', '10.0.0.2'],
      settings: { PEERS: '', WEAVE_MTU: '1400' },
    },
    // Polling reads none of these where weave runs.
    ...Object.fromEntries(
      ['leftovers', 'leftBridge', 'running', 'images', 'systemd', 'trial'].map((name) => [
        name,
        { known: false },
      ]),
    ),
    fatalLogLines: [],
    lastLine: null,
    routes: { known: false, because: 'this host has no ip command', reason: 'no-tool' },
    docker: known({ version: '28.5.2', oldestApi: '1.24' }),
    start: startFacts().start,
    bridge: { known: false, because: 'ip link failed', reason: 'failed' },
    containers: { known: false },
    tools: ['docker', 'systemctl', 'timeout', 'sha256sum', 'awk'],
    reclaimed: { known: true, value: [] },
  });
  expect(clock.known && Math.abs(clock.value - Date.now()) < 3_600_000).toBe(true);
});

describe('what is unknown', () => {
  it('is the changes on record, if the audit log cannot be read', () => {
    const { path: stateDir, remove } = temporaryFolder();
    onTestFinished(remove);
    writeFileSync(join(stateDir, 'lock.log'), '');
    const { changes } = read({ stubs: stubs({ tail: 'exit 1' }), peer: { stateDir } });
    expect(changes).toMatchObject({ known: false, because: expect.stringContaining('lock.log') });
  });

  it('on a host without systemd, docker and the files has its reason', () => {
    const because = (reason: string) => ({ known: false, because: reason });
    expect(
      read({
        stubs: {},
        without: ['timeout', 'sha256sum', 'openssl'],
        peer: { machineIdFile: '/nowhere/id', weave: '/nowhere/weave' },
      }),
    ).toMatchObject({
      unit: because('this host has no systemctl command'),
      container: because('this host has no docker command'),
      machineId: because('/nowhere/id does not exist'),
      scriptVersion: because('/nowhere/weave does not exist'),
      file: { state: 'missing', peers: null, settings: {} },
      tools: ['awk'],
    });
    expect(read({ peer: { environmentFile: '/etc' } }).file.state).toBe('unreadable');
    expect(read({ stubs: stubs({ systemctl: 'exit 1' }) }).unit).toMatchObject(
      because('systemctl show ended with exit code 1'),
    );
  });

  it.each([
    ['[ "$1" = ps ] && { echo other; exit 0; }; exit 1', null],
    ['[ "$1" = ps ] && { echo weave; exit 0; }; exit 1', 'docker inspect ended with exit code 1'],
    ['exit 1', 'docker does not answer on this host'],
    ['sleep 50', "Docker doesn't answer"],
    ['echo hello', 'docker inspect did not print JSON'],
  ])('is the container if docker does this: %s', (docker, because) => {
    const facts = read({ stubs: stubs({ docker, systemctl: 'exit 1' }) });
    expect(isDockerDown(facts)).toBe(docker === 'exit 1');
    expect(facts.container).toMatchObject(
      because === null
        ? { known: true, value: { status: 'absent', exitCode: null, restartPolicy: null } }
        : { known: false, because },
    );
  });

  it('are the milliseconds of busybox', () => {
    const date = 'echo 1700000000 %N';
    expect(read({ stubs: stubs({ date }) }).clock).toEqual({ known: true, value: 1_700_000_000_500 });
  });

  it('is a file in a folder without permission', needs('an ordinary account'), () => {
    host = stubHost(stubs());
    mkdirSync(join(host.folder, 'locked'), { mode: 0o000 });
    const peer = inventoryPeer({ environmentFile: join(host.folder, 'locked/weave') });
    const { stdout } = host.run(readHostCommand(peer));
    // The cleanup can't enter this folder either.
    rmdirSync(join(host.folder, 'locked'));
    expect(readHostFacts(stdout)).toMatchObject({ facts: { file: { state: 'unreadable' } } });
  });
});

it.each([
  ['by sudo if the config allows it', 'passwordless', 'shift; exec "$@"', true],
  ['without sudo if that needs a password', 'passwordless', 'exit 1', false],
  ['never by sudo if the config forbids it', 'never', '', null],
] as const)('reads as an ordinary user %s', (_, sudo, does, works) => {
  const id = 'case $1 in -u) echo 1000 ;; *) echo ops ;; esac';
  const facts = read({
    stubs: stubs({ id, sudo: `echo "$*" >>{}/sudo.log; ${does}` }),
    environment: 'PEERS=a\n',
    peer: { sudo },
  });
  expect(facts).toMatchObject({ user: 'ops', root: false, sudo: works, file: { peers: ['a'] } });
  expect(log('sudo').some((line) => /^-n timeout \d+ docker inspect /.test(line))).toBe(works === true);
  expect(log('sudo').length > 0).toBe(works !== null);
});

it.each([
  [
    'sudo: sorry, you must have a tty to run sudo',
    'wants a terminal: put "Defaults:ops !requiretty" into sudoers',
  ],
  ['sudo: a password is required', 'needs NOPASSWD in sudoers'],
  ["sudo: I'm sorry ops. I'm afraid I can't do that", 'does not let this account run commands as root'],
  ['ops is not in the sudoers file.', 'does not let this account run commands as root'],
  ["timeout: failed to run command 'sudo': No such file or directory", 'the host has no sudo'],
  ['sudo: nein', 'sudo refused, and said: sudo: nein'],
])('says why sudo refuses: %s', (said, advice) => {
  const id = 'case $1 in -u) echo 1000 ;; *) echo ops ;; esac';
  const sudo = `[ "$LC_ALL" != C ] || echo "${said}" >&2; exit 1`;
  const reading = inspectionOf('h1', {
    facts: read({ stubs: stubs({ id, sudo }), peer: { sudo: 'passwordless' } }),
  });
  expect(textOf(canRunAsRoot(reading.host)[1]?.run(worldOf({ readings: [reading] })).because)).toContain(
    advice,
  );
});

describe('secrets', () => {
  it.each([
    ['a variable', 'WEAVE_PASSWORD=hunter2', null],
    ['quotes', 'WEAVE_PASSWORD="hunter2 hunter2"', null],
    ['two lines', 'WEAVE_PASSWORD="first \nhunter2"\n', null],
    ['a continued line', 'WEAVE_PASSWORD=first\\\nhunter2', null],
    ['open single quotes', "API_TOKEN='hunter2", null],
    ['a comment', '# WEAVE_PASSWORD=hunter2', null],
    ['a line without an assignment', 'hunter2', null],
    ['a variable with any name', 'WEAVE_PW="hunter2"', null],
    ['a lower-case variable', 'weave_pw=hunter2', null],
    ['base64', 'BLOB=aHVudGVyMg==hunter2', null],
    ['blanks, quotes, $ and #', `ODD="a 'hunter2' \\"$x #hunter2"`, null],
    ['an option in PEERS', 'PEERS="10.0.0.1 --password=hunter2 10.0.0.2"', 2],
    ['an option with a word of its own', 'PEERS="10.0.0.1 --password hunter2 10.0.0.2"', 2],
    ['an option with blanks', `PEERS='10.0.0.1 --password "x hunter2 y" 10.0.0.2'`, 2],
    ['an option with = and blanks', `PEERS="10.0.0.1 --password='x hunter2' 10.0.0.2"`, 2],
    ['an unknown option', 'PEERS="10.0.0.1 --pw=hunter2 10.0.0.2"', 2],
    ['a short option', 'PEERS="-p hunter2"', undefined],
    ['a short option in one word', 'PEERS="10.0.0.1 -phunter2 10.0.0.2"', 2],
    ['an open quotation', `PEERS="10.0.0.1 --password 'x hunter2`, 1],
    ['an option in another variable', 'OPTS="--token=hunter2"', null],
    ['a URL', 'OPTS="--log https://ann:hunter2@example.com/"', null],
    ['a URL beside a token', 'OPTS="--token=x https://ann:hunter2@example.com/"', null],
    ['a URL in a shown variable', 'DOCKER_HOST=tcp://ann:hunter2@10.0.0.9:2375', null],
    ['a line after a carriage return', 'PEERS=10.0.0.1\rWEAVE_PASSWORD=hunter2\r', 1],
  ])('in %s stay on the host', (_, environment, peers) => {
    const facts = read({ environment });
    expect(facts.stdout).not.toMatch(/hunter2|HVudGVyMg/);
    expect(facts.file.state).toBe('there');
    if (peers !== undefined)
      expect(facts.file.peers).toEqual(peers && ['10.0.0.1', '10.0.0.2'].slice(0, peers));
  });

  it('may be names, which hosts can still compare', () => {
    const namesIn = (environment: string) => Object.keys(read({ environment }).file.hidden);
    const [first, same, other] = ['ACME_CODE=1', 'ACME_CODE=2', 'ACME_CODF=1'].map(namesIn);
    expect(first).toEqual([expect.stringMatching(/^HIDDEN_NAME_\d+$/)]);
    expect(same).toEqual(first);
    expect(other).not.toEqual(first);
  });

  it('are removed, while harmless values are shown', () => {
    const environment = `WEAVE_MTU=1350\nCHECKPOINT_DISABLE=1\nIPALLOC_RANGE=10.2.0.0/16\nHOSTNAME_MATCH='^a b$'\nPEERS="--ipalloc-range=10.2.0.0/16 --name h5 10.0.0.1"\nOTHER=x\nZONE=\n`;
    expect(read({ environment }).file).toMatchObject({
      settings: {
        WEAVE_MTU: '1350',
        CHECKPOINT_DISABLE: '1',
        IPALLOC_RANGE: '10.2.0.0/16',
        HOSTNAME_MATCH: '^a b$',
        PEERS: '--ipalloc-range=10.2.0.0/16 --name h5',
        OTHER: '(removed)',
        ZONE: '',
      },
      peers: ['10.0.0.1'],
      hidden: { OTHER: DIGEST },
    });
  });

  it('can be compared by salted digests', () => {
    const of = (value: string, salt = 's') => {
      const unit = `[Service]\nEnvironment="X=${value}"\nExecStart=/a --password ${value}\n`;
      const facts = read({ environment: `PEERS=10.0.0.1\nOTHER=${value}\n`, unit, salt });
      return [facts.file.hidden.OTHER, facts.unit.known ? facts.unit.value.digest : undefined];
    };
    const one = of('one');
    expect(of('one')).toEqual(one);
    for (const other of [of('two'), of('one', 't')])
      for (const [index, digest] of other.entries()) expect(digest).not.toBe(one[index]);
    expect(of('one', '')).toEqual([undefined, null]);
  });
});

describe('the password of weave', () => {
  const docker = (env: string, status = 'running') => `printf '%b' '${inspected(status)}\\n${env}'`;
  const env = (value: string) =>
    `- --port\\n- 6783\\nPATH=/bin\\nWEAVE_PASSWORD=${value}\\nX=WEAVE_PASSWORD=y\\n`;
  const digestsOf = (line: string, { runs = env('hunter2'), status = 'running', salt = 'salt' } = {}) => {
    const facts = read({
      stubs: stubs({ docker: docker(runs, status) }),
      environment: `PEERS=10.0.0.1\n${line}\n`,
      salt,
    });
    expect(facts.stdout).not.toContain('hunter');
    return { file: facts.file.passwordDigest, running: facts.file.runningPasswordDigest };
  };

  it('has the same digest in the file and in the container, however it is quoted', () => {
    const { file } = digestsOf('WEAVE_PASSWORD=hunter2');
    expect(file).toEqual(DIGEST);
    for (const line of ["WEAVE_PASSWORD='hunter2'  ", 'X=1\nWEAVE_PASSWORD=hunt\\\ner2'])
      expect(digestsOf(line)).toEqual({ file, running: file });
    expect(digestsOf('WEAVE_PASSWORD=hunter2', { runs: env('hunter1') })).toEqual({ file, running: DIGEST });
    expect(digestsOf('WEAVE_PASSWORD=hunter22').file).not.toBe(file);
    expect(digestsOf('WEAVE_PASSWORD=hunter2', { salt: 'other' }).file).not.toBe(file);
  });

  it.each<[string, string, Parameters<typeof digestsOf>[1]]>([
    ['without a salt', 'WEAVE_PASSWORD=hunter2', { salt: '' }],
    ['if weave is stopped', 'WEAVE_PASSWORD=hunter2', { status: 'exited' }],
    ['if it is empty', 'WEAVE_PASSWORD=hunter2', { runs: env('') }],
    ['if the container has none', 'WEAVE_PASSWORD=hunter2', { runs: 'PATH=/bin\\n' }],
    [
      'if it came by an option',
      'WEAVE_PASSWORD=hunter2',
      { runs: `- --password=hunter3\\n${env('hunter2')}` },
    ],
    ['if it came by an old option', 'WEAVE_PASSWORD=hunter2', { runs: `- -password\\n${env('hunter2')}` }],
  ])('has no digest for the container %s', (_, line, more) => {
    expect(digestsOf(line, more).running).toBeNull();
  });
});

describe('of a stopped weave', () => {
  const docker = (exitCode: number) => `case $1 in
inspect) echo '${inspected('exited', exitCode)}' ;;
ps) printf 'db\\nweavedb\\n' ;;
logs) printf 'INFO: weave 2.8.1\\nFATA: 2026/11/22 lookup h9 on 10.0.0.53:53: no such host\\nhunter2\\n' >&2 ;;
esac`;
  const others = {
    ip: `case $* in
'route list') printf 'default via 10.0.0.1 dev eth0\\n10.32.0.0/24 via 10.0.0.9 dev eth0\\n' ;;
*'dev weave') exit 1 ;;
esac`,
    journalctl: `printf 'hunter2\\nStarting Weave...\\nERROR: Default --ipalloc-range 10.32.0.0/12 overlaps with existing route on host.\\n'`,
  };

  it('also reads leftovers, routes and the known reasons in its log', () => {
    const facts = read({ stubs: stubs({ ...others, docker: docker(1) }) });
    expect(facts).toMatchObject({
      ...leftoverFacts({ container: false, volume: true, bridge: false }),
      routes: { known: true, value: ['10.32.0.0/24'] },
      fatalLogLines: [
        'ERROR: Default --ipalloc-range 10.32.0.0/12 overlaps with existing route on host.',
        'FATA: 2026/11/22 lookup h9 on 10.0.0.53:53: no such host',
      ],
    });
    expect(facts.stdout).not.toContain('hunter2');
    expect(read({ stubs: stubs({ ...others, docker: docker(0) }) }).fatalLogLines).toEqual([]);
  });

  it('reads only the routes while weave runs', () => {
    expect(read({ stubs: stubs(others) })).toMatchObject({
      leftovers: { known: false },
      leftBridge: { known: false },
      fatalLogLines: [],
      lastLine: null,
      routes: { known: true },
    });
    expect(
      log('docker')
        .map((call) => call.split(' ')[0])
        // That one depends on the mounts of this machine.
        .filter((call) => call !== 'info')
        .sort(),
      // This host has no curl, so weave's own asks for the names and the addresses.
    ).toEqual(['exec', 'exec', 'inspect', 'network', 'ps', 'version']);
  });
});

it('looks up names in PEERS, but no addresses, no options, and only 32 of them', () => {
  const getent = `[ "$2" != files ] || echo "$4" >>{}/getent.log; case $4 in h2) exit 2 ;; h3) exit 124 ;; *) exit 0 ;; esac`;
  const lookUp = (peers: string) =>
    read({ stubs: stubs({ getent }), environment: `PEERS="${peers}"\n` }).file.unresolved;
  expect(
    lookUp(
      '10.0.0.1 --no-dns h1.example h2:6783 h3 [fd00::1]:6783 fd00::2 10.0.0.3:6783 --log-level=debug $(h4) --name h5 --password h6',
    ),
  ).toEqual(['h2:6783']);
  expect(log('getent')).toEqual(['h1.example', 'h2', 'h3']);
  lookUp(Array.from({ length: 40 }, (_, index) => `n${index}`).join(' '));
  expect(log('getent')).toHaveLength(32);
});

it('lets no hostile text pass for another fact, end the output or reach the screen raw', () => {
  const { stdout: _, ...facts } = read({
    stubs: stubs({ hostname: `printf 'h1\\n= uid 0\\nweave-console-host 1 end\\n\\033[31mx'` }),
    environment:
      'PEERS="10.0.0.1\n= container-absent yes\n! unit broken\nweave-console-host 1 end\n\u001b[2Jx"\n',
  });
  expect(facts).toMatchObject({
    hostname: 'h1',
    container: { value: { status: 'running' } },
    unit: { known: true },
  });
  expect(JSON.stringify(facts)).not.toContain('\\u001b');
  expect(facts.file.peers?.[0]).toBe('10.0.0.1');
});

it.each([
  ['has ended', 81_660_887, 142_788_850, 61_128],
  ['is under way, or has failed', 200_000_000, 142_788_850, undefined],
  ['has not come since the boot', 0, 0, undefined],
])('reads the length of a start that %s', (_, began, ended, took) => {
  const answerTo = (name: string, time: number) =>
    `case $* in *${name}TimestampMonotonic*) echo ${name}TimestampMonotonic=${time} ;; esac`;
  const systemctl = [stubs().systemctl, answerTo('InactiveExit', began), answerTo('ActiveEnter', ended)];
  const { unit } = read({ stubs: stubs({ systemctl: systemctl.join('\n') }) });
  expect(unit.known ? unit.value.startTook : unit).toBe(took);
});
