import { existsSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeLossless } from '../../../source/base/text/bytes.ts';
import { configuredConsensus } from '../../../source/cluster/ipam/election.ts';
import { knownValue } from '../../../source/host/facts/known.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { fileObstacle } from '../../../source/host/startup/file-obstacles.ts';
import { launchVariable } from '../../../source/host/startup/startup.ts';
import { type ProbeOptions, readHostCommand } from '../../../source/remote/read-host.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { textOf } from '../../support/plans/messages.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

/** Each character of `file` and `unit` is one byte. */
const read = (stubs: Record<string, string>, file = 'PEERS=10.0.0.1\n', unit = '[Service]\n') => {
  const host = stubHost({ systemctl: systemctl(), ...stubs });
  onTestFinished(host.remove);
  const peer = inventoryPeer({ environmentFile: `${host.folder}/env`, weave: '/nowhere/weave' });
  writeFileSync(peer.environmentFile, file, 'latin1');
  writeFileSync(`${host.folder}/unit`, unit, 'latin1');
  const answer = readHostFacts(host.run(readHostCommand(peer, 's', { starts: true })).stdout);
  if (answer.kind !== 'facts') throw new Error(answer.why);
  return answer.facts;
};
const prints = (...lines: string[]) => `cat <<'E'\n${lines.join('\n')}\nE`;
const systemctl = (...lines: string[]) =>
  `[ $1 = show ] || { echo 'systemd 252 (252.39-1)'; exit; }\n${prints('LoadState=loaded', 'FragmentPath={}/unit', ...lines)}`;

it('reads what a start needs', () => {
  const stubs = {
    docker:
      'case $1 in version) echo 29.0.1 1.44 1.52 ;; info) echo /srv/docker ;; images) echo a:5/b/weave:2.9.0; echo web:1 ;; esac',
    df: prints('Filesystem 1024-blocks Used Available Capacity Mounted on', '/dev/sda 900 888 12 99% /srv'),
    systemctl: systemctl(
      'EnvironmentFiles={}/env (ignore_errors=no)',
      'EnvironmentFiles=/no/a (ignore_errors=yes)',
      'EnvironmentFiles=/no/b (ignore_errors=no)',
    ),
  };
  const file = 'PEERS=\nWEAVE_DOCKER_ARGS="-e DOCKER_API_VERSION"\n';
  const unit =
    '[Service]\nEnvironment="DOCKER_API_VERSION=1.44" A=b\n#Environment=WEAVE_PORT=1\nExecStartPre=weave launch --ipalloc-init consensus=5 $PEERS\n';
  const facts = read(stubs, file, unit);
  expect([
    launchVariable(facts, 'DOCKER_API_VERSION'),
    launchVariable(facts, 'WEAVE_PORT'),
    configuredConsensus(facts),
  ]).toEqual(['1.44', null, 5]);
  expect(facts).toMatchObject({
    docker: known({ version: '29.0.1', oldestApi: '1.44', newestApi: '1.52' }),
    systemd: known(252),
    images: known(['weave:2.9.0']),
    disk: known({ folder: '/srv/docker', freeKib: 12 }),
    start: { isApiPassed: true, missingScript: '/nowhere/weave' },
  });
});

it.each([
  '[ $1 = --version ] && echo podman version 4.9.3',
  '[ $# = 1 ] && echo Server: Podman Engine || echo 5.2.0 1.24',
])('knows Podman: %s', (docker) => {
  expect(read({ docker }).docker).toEqual(known('podman'));
});

it.each([
  ['/etc/hosts', '[ $2 = files ] || exit 2', []],
  ['DNS', '[ $2 = dns ] || exit 2', []],
  ["musl's getent", '[ $1 != -s ] || exit 1', []],
  ['mDNS alone', '[ $1 != -s ] || exit 2', ['db5']],
])('looks up a name as weave does: known by %s', (_, getent, unresolved) => {
  expect(read({ getent: `${getent}; echo 10.0.0.5 STREAM` }, 'PEERS=db5\n').file).toMatchObject({
    unresolved,
    resolved: { db5: '10.0.0.5' },
  });
});

const MARK = '\xef\xbb\xbf';

describe.each(['/usr/bin/awk', '/usr/bin/busybox'].filter(existsSync))(
  'the flaws of a file, by %s',
  (program) => {
    it.each([
      ['# all \\\nPEERS=a\n', 'continued-comment 1 PEERS'],
      ['PEERS=a\n; x \\\n  WEAVE_MTU=1\n', 'continued-comment 2 WEAVE_MTU'],
      ['# x \\\\\nPEERS=a\n', ''],
      ['# x \\\r\nPEERS=a\r\n', ''],
      ['# x \\\n\nPEERS=a\n', ''],
      ['# x \\\nPEERS=b\nPEERS=a\n', ''],
      [`${MARK}PEERS=a\r\n`, 'byte-order-mark 1 PEERS'],
      [`${MARK}# x\nPEERS=a\n`, ''],
      ['# K\xf6ln\nPEERS=a\nA=\xc3\xb6\xe2\x82\xac\xf0\x9f\x98\x80\n', ''],
      ['PEERS="a"  # rack 3\n', 'trailing-comment 1 PEERS'],
      ['PEERS="a # rack 3"\n', 'trailing-comment 1 PEERS'],
      ['PEERS=a\nWEAVE_MTU=1350 # VPN\n', 'trailing-comment 2 WEAVE_MTU'],
      ['PEERS=a\nWEAVE_PASSWORD="x" # new\n', 'trailing-comment 2 WEAVE_PASSWORD'],
      ['PEERS=a\nWEAVE_PASSWORD="x # y"\nTOKEN=x#y\n', ''],
      ['PEERS=a\nexport WEAVE_PASSWORD=x\n', 'skipped 2 WEAVE_PASSWORD'],
      ['PEERS=a\ndeclare -x WEAVE_MTU="1300"\n', 'skipped 2 WEAVE_MTU'],
      ['PEERS=a\nsetenv WEAVE_PORT 7000\n', 'skipped 2 WEAVE_PORT'],
      ['PEERS=a\nWEAVE_PASSWORD: x\n', 'skipped 2 WEAVE_PASSWORD'],
      ['PEERS=a\nPEERS+=" b"\n', 'skipped 2 PEERS'],
      ['PEERS=a\n"WEAVE_PASSWORD=x"\n', 'skipped 2 WEAVE_PASSWORD'],
      ['PEERS=a\nEnvironment="WEAVE_PASSWORD=x"\n', 'skipped 2 WEAVE_PASSWORD'],
      ['PEERS=a\nweave_password=x\n', 'skipped 2 WEAVE_PASSWORD'],
      ['PEERS=a\n\xc2\xa0WEAVE_PASSWORD=x\n', 'skipped 2 WEAVE_PASSWORD'],
      ['PEERS=a\nRACK=7 WEAVE_PASSWORD=x\n', 'skipped 2 WEAVE_PASSWORD'],
      ['PEERS=a\nRACK="7\nWEAVE_PASSWORD=x\n', 'skipped 3 WEAVE_PASSWORD'],
      ['PEERS=a\nRACK=7\\\nWEAVE_PASSWORD=x\n', 'skipped 3 WEAVE_PASSWORD'],
      ['PEERS=a\nWEAVE_MTU=1300\nexport WEAVE_MTU=1200\n', 'skipped 3 WEAVE_MTU'],
      ['PEERS=a\nWEAVE_MTU=1300\nexport WEAVE_MTU="1300"\nexport PEERS WEAVE_MTU\n', ''],
      ['PEERS=a\n#export WEAVE_MTU=1\nexport EDITOR=ed\nunset WEAVE_MTU\n WEAVE_DEBUG = 1\n', ''],
      ['PEERS=a\nWEAVE_DOCKER_ARGS=-e DOCKER_API_VERSION=1.44\nB="env WEAVE_MTU=1"\n', ''],
      ['PEERS=a\nWEAVE_DOCKER_ARGS="-e A=1 \\\n  -e DOCKER_API_VERSION=1.44"\n', ''],
      ['PEERS=a\nSITE=K\xf6ln\n', 'not-utf-8 2 '],
    ])('%j: %s', (text, flaws) => {
      const { file } = read({ awk: `exec ${program.replace('busybox', 'busybox awk')} "$@"` }, text);
      expect([file.peers, file.flaws.map((flaw) => Object.values(flaw).join(' ')).join()]).toEqual([
        ['a'],
        flaws,
      ]);
    });
  },
);

it.each([
  ['no section', 'Environment=WEAVE_PASSWORD=x\n', 1],
  ['the wrong section', '[Install]\nEnvironment="WEAVE_PASSWORD=x"\n', 2],
  ['no directive', '[Service]\nWEAVE_PASSWORD=x\n', 2],
  ['a mistyped directive', '[Service]\nEnviroment=WEAVE_PASSWORD=x\n', 2],
  [
    'nothing wrong',
    '[Unit]\nDescription=WEAVE_MTU=1\n[Service]\nEnvironment = WEAVE_PASSWORD=x\n',
    undefined,
  ],
])('finds the setting that systemd skips in a unit with %s', (_, unit, line) => {
  expect(read({}, undefined, unit).setup?.skippedLines).toEqual(
    line && [{ path: expect.stringMatching(/\/unit$/), line, variable: 'WEAVE_PASSWORD' }],
  );
});

it.each([
  ['PEERS', 'PEERS="a"  # rack 3\n', /takes as part of the value of PEERS\..*a line of its own/],
  ['the password', 'PEERS=a\nWEAVE_PASSWORD=x # new\n', /changes the password, so do it on all hosts/],
])('says what a comment after %s does', (_, text, sentence) => {
  const obstacle = fileObstacle(read({}, text));
  expect([obstacle?.because('h1'), obstacle?.remedy].map(textOf).join(' ')).toMatch(sentence);
});

it('keeps every byte of both files', () => {
  const text = `${MARK}# K\xf6ln \xc3\xb6 \xef\xbf\xbd \xf0\x9f\x92\x80 \xed\xb2\x80 \xe2\x82\nPEERS=a\n\n`;
  const { file, unitFile } = read({}, text, text);
  for (const { content } of [file, unitFile])
    expect(Buffer.from(encodeLossless(content?.reveal() ?? '')).toString('latin1')).toBe(text);
});

it.each([
  ['client version 1.18 is too old\r', 'client version 1.18 is too old'],
  [
    "docker: no space left on device\n\nRun 'docker run --help' for more information",
    'docker: no space left on device',
  ],
  ['The weave container has died. Consult the container logs.', 'FATA: address already in use'],
  [
    'weave.service: start-pre operation timed out. Terminating.',
    'weave.service: start-pre operation timed out. Terminating.',
  ],
  ['no such host\nweave.service: Failed to read pids.max', 'no such host'],
  ['weave.service: Failed to read pids.max, ignoring: No data available', null],
  ['cannot use hunter2', null],
  ['', null],
])('the last line of a failed unit: %j', (said, line) => {
  const stubs = {
    systemctl: systemctl('ActiveState=failed'),
    docker: prints('INFO: weave 2.8.1', 'FATA: address already in use'),
    journalctl: prints(
      'an older failure',
      'Starting weave.service - Weave Network...',
      said,
      'weave.service: Control process exited, code=exited, status=1/FAILURE',
      "weave.service: Failed with result 'exit-code'.",
      'Failed to start weave.service - Weave Network.',
    ),
  };
  expect(read(stubs, 'WEAVE_PASSWORD=hunter2\n').lastLine).toBe(line);
});

it.each([
  ['GNU', '1700000000 012345678', 1_700_000_000_012],
  ['uutils 0.8, without leading zeros', '1700000000 12345678', 1_700_000_000_012],
  ['uutils 0.8, at a full second', '1700000000 0', 1_700_000_000_000],
  ['busybox without nanoseconds', '1700000000 ', 1_700_000_000_500],
])('reads the clock by the date of %s', (_, said, value) => {
  expect(read({ date: `[ "$*" = '+%s %N' ] && echo '${said}'` }).clock).toEqual({ known: true, value });
});

it.each([
  ['iptables v1.8.9 (nf_tables)', 'nft'],
  ['iptables v1.8.4 (legacy)', 'legacy'],
  ['iptables v1.4.21', 'legacy'],
  ['', null],
])('reads the backend of %j', (said, backend) => {
  expect(knownValue(read({ iptables: `echo '${said}'` }).iptables)?.backend ?? null).toBe(backend);
});

/** A simulated host, which has its files below its folder. */
const hostWith = (stubs: Record<string, string>, files: Record<string, string>, questions: ProbeOptions) => {
  const host = stubHost({
    systemctl: `[ "$*" != 'show -p UnitPath' ] || { echo UnitPath={}/etc/systemd/system; exit; }\n${systemctl()}`,
    ...stubs,
  });
  onTestFinished(host.remove);
  for (const [name, text] of Object.entries(files)) host.write(name, text, 0o755);
  const peer = inventoryPeer({ environmentFile: `${host.folder}/env`, weave: `${host.folder}/weave` });
  const { stdout } = host.run(readHostCommand(peer, 's', questions));
  const answer = readHostFacts(stdout);
  if (answer.kind !== 'facts') throw new Error(answer.why);
  return { ...answer.facts, stdout, folder: host.folder };
};

const CONTAINERD = '[[driver-type io.containerd.snapshotter.v1]]';

it.each<[string, string, Record<string, string>, string | null]>([
  ['overlay2', '[[Backing Filesystem extfs]]', { 'var/lib/containerd/a': '' }, '/srv/docker'],
  ['containerd', CONTAINERD, { 'var/lib/containerd/a': '' }, '/var/lib/containerd'],
  [
    'containerd in another folder',
    CONTAINERD,
    { 'etc/containerd/config.toml': '#root = "/a"\nroot = "/data"\n[x]\nroot = "/b"\n', 'data/a': '' },
    '/data',
  ],
  ['a containerd that Docker starts', CONTAINERD, {}, '/srv/docker'],
  [
    'containerd on a broken disk',
    CONTAINERD,
    { 'etc/containerd/config.toml': "root='/bad'", 'bad/a': '' },
    null,
  ],
])('measures the fullest disk of Docker with %s', (_, driver, files, expected) => {
  const stubs = {
    docker: `[ $1 != info ] || printf '%s\\n' /srv/docker '${driver}'`,
    df: 'case $2 in */bad) exit 1 ;; /srv/docker) echo sdb 9 1 800 1% / ;; *) echo sda 9 9 12 99% / ;; esac',
  };
  const { disk, folder } = hostWith(stubs, files, { starts: true });
  expect(knownValue(disk)?.folder.replace(folder, '') ?? null).toBe(expected);
});

it.each([
  ['a file', { env: 'PEERS=a\n' }],
  ['the folder of a missing file', {}],
])('asks the shell, not the test of uutils, whether root may write %s', (_, files) => {
  const host = stubHost({
    id: 'echo 1000',
    sudo: 'shift; exec env "$@"',
    test: 'case $1 in -[rw]) exit 1 ;; esac; [ "$@" ]',
  });
  onTestFinished(host.remove);
  for (const [name, text] of Object.entries(files)) host.write(name, text);
  const peer = inventoryPeer({ environmentFile: `${host.folder}/env`, user: 'ops', sudo: 'passwordless' });
  expect(readHostFacts(host.run(readHostCommand(peer, 's', {})).stdout)).toMatchObject({
    facts: { sudo: true, file: { writable: true } },
  });
});

it.each([
  ['one failure', []],
  ['a restart', ['weave.service holdoff time over, scheduling restart.']],
  ['a restart at once', ['weave.service has no holdoff time, scheduling restart.']],
  ['the start limit', ['start request repeated too quickly for weave.service']],
])('finds the cause among the lines of systemd 219 about %s', (_, more) => {
  const stubs = {
    systemctl: systemctl('ActiveState=failed'),
    docker: prints('panic: invalid page type'),
    journalctl: prints(
      'Starting Weave Network...',
      'The weave container has died. Consult the container logs.',
      'weave.service: control process exited, code=exited status=1',
      'Failed to start Weave Network.',
      'Unit weave.service entered failed state.',
      'weave.service failed.',
      ...more,
    ),
  };
  expect(read(stubs).lastLine).toBe('panic: invalid page type');
});
