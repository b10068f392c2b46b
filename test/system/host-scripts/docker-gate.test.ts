import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { assembleScript } from '../../../source/remote/assemble-script.ts';
import { reads } from '../../../source/remote/command.ts';
import { type ProbeOptions, readHostCommand } from '../../../source/remote/read-host.ts';
import { scripts } from '../../../source/remote/scripts.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const RUNS = 'LoadState=loaded ActiveState=active';
const STOPPED = 'LoadState=loaded ActiveState=inactive';
const ANSWERS = `[ $1 = version ] && echo 28.5.2 1.24 || echo '{"Status":"running","Running":true} {"Name":"no"}'`;
const EVERYTHING = { starts: true, attached: true, applications: true, sockets: true, upgrade: true };

type Given = {
  /** What systemd shows of docker.service, as words. */
  readonly unit: string;
  /** Branches of a `case` over the arguments of systemctl, which come first. */
  readonly systemctl?: string;
  readonly socket?: string;
  readonly docker?: string;
  readonly dockerHost?: string;
  readonly schedstat?: string;
  /** The variables of an ordinary account, whose sudo runs single programs without them. */
  readonly account?: Readonly<Record<string, string>>;
};

function read(given: Given, options?: ProbeOptions) {
  const { unit, systemctl = '', socket = '/run/docker.sock docker.socket docker.service' } = given;
  const host = stubHost({
    systemctl: `case "$*" in ${systemctl}
      'show docker.service -p LoadState,'*) printf '%s\\n' ${unit} ;;
      list-sockets*) echo '${socket}' ;;
      'show weave.service'*) echo LoadState=not-found ;;
    esac`,
    // The client answers these two by itself.
    docker: `[ $1 != context ] || { echo "\${DOCKER_HOST:-unix:///run/\${DOCKER_CONTEXT:-docker}.sock}"; exit; }
      [ $1 = --version ] || echo $1 >>{}/calls; ${given.docker ?? ANSWERS}`,
    ...(given.account && { id: 'echo 1000', sudo: 'shift; exec env -i PATH="$PATH" "$@"' }),
  });
  onTestFinished(host.remove);
  host.write('proc/1/schedstat', given.schedstat ?? '');
  const peer = inventoryPeer({
    environmentFile: host.write('weave.env', given.dockerHost ? `DOCKER_HOST=${given.dockerHost}\n` : ''),
    weave: host.write('weave', `SCRIPT_VERSION="2.8.1"\necho weave >>${host.folder}/calls\n`, 0o755),
    stateDir: join(host.folder, 'state'),
    ...(given.account && { sudo: 'passwordless' }),
  });
  const command = readHostCommand(peer, 'salt', options);
  const exports = Object.entries(given.account ?? {}).map(([name, value]) => `export ${name}=${value}\n`);
  const result = readHostFacts(
    host.run({ ...command, script: exports.join('') + command.script }).stdout,
    peer.environmentFile,
  );
  if (result.kind !== 'facts') throw new Error(result.why);
  const log = join(host.folder, 'calls');
  const calls = existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [];
  return { state: result.facts.dockerState, facts: result.facts, calls };
}

const requires = (state: string) =>
  `*Requires,*) echo Requires=srv-bulk.mount containerd.service ;;
   *Id,LoadState,ActiveState*) printf '%s\\n' Id=srv-bulk.mount LoadState=loaded ActiveState=${state} '' Id=containerd.service ${STOPPED} ;;`;

describe('a reading never calls a Docker that', () => {
  it.each<[string, Given, object]>([
    ['is stopped', { unit: STOPPED, systemctl: requires('active') }, { kind: 'stopped', needs: [] }],
    [
      'starts on demand, and has not run yet',
      { unit: STOPPED, systemctl: '*InactiveExit*) echo InactiveExitTimestampMonotonic=0 ;;' },
      { kind: 'on-demand' },
    ],
    [
      'was stopped after it had run',
      { unit: STOPPED, systemctl: '*InactiveExit*) echo InactiveExitTimestampMonotonic=7000 ;;' },
      { kind: 'stopped' },
    ],
    ['has failed', { unit: 'ActiveState=failed' }, { kind: 'failed' }],
    ['waits for its restart', { unit: 'ActiveState=activating SubState=auto-restart' }, { kind: 'failed' }],
    [
      'is stopped, while the account has a context of its own',
      { unit: STOPPED, account: { DOCKER_CONTEXT: 'rootless' } },
      { kind: 'stopped' },
    ],
    [
      'is stopped, while the account has a DOCKER_HOST of its own',
      { unit: STOPPED, account: { DOCKER_HOST: 'tcp://127.0.0.1:2375' } },
      { kind: 'stopped' },
    ],
    ['is masked', { unit: 'LoadState=masked ActiveState=inactive' }, { kind: 'masked' }],
    ['is starting', { unit: 'ActiveState=activating', socket: '' }, { kind: 'starting' }],
    ['waits for its turn to start', { unit: `${STOPPED} Job=7` }, { kind: 'starting' }],
    ['is stopping', { unit: 'ActiveState=deactivating' }, { kind: 'stopping' }],
    [
      'is about to stop',
      { unit: `${RUNS} Job=7`, systemctl: "list-jobs*) echo '7 docker.service stop waiting' ;;" },
      { kind: 'stopping' },
    ],
    [
      'lacks a mount',
      { unit: STOPPED, systemctl: requires('inactive') },
      { kind: 'lacks', needs: ['srv-bulk.mount'] },
    ],
    [
      'has failed a condition',
      {
        unit: STOPPED,
        systemctl: '*ConditionResult*) echo ConditionResult=no ConditionTimestampMonotonic=5 ;;',
      },
      { kind: 'lacks', needs: [] },
    ],
    [
      'another socket would start',
      {
        unit: RUNS,
        dockerHost: 'tcp://127.0.0.1:2375',
        socket: '[::]:2375 engine.socket engine.service',
        systemctl: `'show engine.service -p LoadState,'*) echo ${STOPPED} ;;`,
      },
      { kind: 'stopped', unit: 'engine.service' },
    ],
  ])('%s', (_, given, value) => {
    expect(read(given, { ...EVERYTHING, trial: true })).toMatchObject({ state: { value }, calls: [] });
  });
});

describe('a reading calls a Docker that', () => {
  it.each<[string, Given]>([
    ['runs', { unit: RUNS }],
    [
      'is reloading',
      { unit: `${RUNS} Job=7`, systemctl: "list-jobs*) echo '7 docker.service reload running' ;;" },
    ],
    ['is masked, but still runs', { unit: 'LoadState=masked ActiveState=active' }],
    ["is the snap's", { unit: 'LoadState=not-found ActiveState=inactive', socket: '' }],
    ['was started by hand', { unit: STOPPED, socket: '' }],
    [
      'was started by hand after its socket had failed',
      { unit: 'ActiveState=failed', systemctl: "'show docker.socket'*) echo ActiveState=failed ;;" },
    ],
    ['is behind DOCKER_HOST', { unit: STOPPED, dockerHost: 'unix:///run/engine.sock' }],
  ])('%s', (_, given) => expect(read(given).state).toMatchObject({ value: { kind: 'runs' } }));
});

it("names the snap's unit if that has failed", () => {
  const systemctl = `'show snap.docker.dockerd.service -p LoadState') echo LoadState=loaded ;;
    'show snap.docker.dockerd.service'*) echo ActiveState=failed ;;`;
  expect(read({ unit: 'LoadState=not-found', socket: '', docker: 'exit 1', systemctl }).state).toMatchObject({
    value: { kind: 'failed', unit: 'snap.docker.dockerd.service' },
  });
});

it('gives the state of Docker as the reason for what it could not list', () =>
  expect(read({ unit: STOPPED }, EVERYTHING).facts.sockets).toMatchObject({
    because: 'Docker is stopped',
  }));

it('waits only once for a Docker that hangs', () => {
  expect(read({ unit: RUNS, docker: 'exit 124' }, EVERYTHING)).toMatchObject({
    state: { value: { kind: 'hangs' } },
    calls: ['inspect'],
  });
});

describe('during a reading', needs('Linux'), () => {
  it('Docker begins to hang, and gets no further call', () => {
    const docker = `[ $1 != version ] || exit 124; ${ANSWERS}`;
    const { state, calls } = read({ unit: RUNS, docker }, EVERYTHING);
    expect(state).toMatchObject({ value: { kind: 'hangs' } });
    expect(calls).toEqual(['inspect', 'version']);
  });

  /** Reads a host whose slow Docker is stopped at its first call. Each `echo` to that file stands for a run of systemd. */
  const callsAround = (whenAsked: string, whenStopped: string, schedstat = '') =>
    read(
      {
        systemctl: `'show -p UnitPath') echo UnitPath={}/etc/systemd/system ;;`,
        unit: `$(${whenAsked}; [ -e {}/calls ] && echo ${STOPPED} || echo ${RUNS})`,
        schedstat,
        docker: `${whenStopped}; sleep 0.2; ${ANSWERS}`,
      },
      EVERYTHING,
    ).calls;
  const runsSystemd = 'echo $$ >{}/proc/1/schedstat';

  it.each([
    ['systemd has run since its answer', runsSystemd, runsSystemd, '1 1 1\n'],
    ["the kernel doesn't count the runs of systemd", 'true', 'true', ''],
    ['the count stands still', 'true', 'true', '0 0 0\n'],
  ])('Docker is stopped, and gets no further call, if %s', (_, whenAsked, whenStopped, schedstat) =>
    expect(callsAround(whenAsked, whenStopped, schedstat)).toEqual(['inspect']),
  );

  it('systemd is not asked again while it has not run', () =>
    expect(callsAround(runsSystemd, 'true')).toEqual(expect.arrayContaining(['ps', 'events', 'images'])));
});

it('leaves a running Docker alone while a person works on the host', () =>
  expect(read({ unit: RUNS }, { files: true, spare: true })).toMatchObject({
    state: { value: { kind: 'runs' } },
    calls: [],
  }));

it('no script has a call of Docker beside the gate', () => {
  const call =
    /^(?!.*(?:gated |may_(?:still_)?call_docker)).*(?:\$timeout|\$sudo|exec|\$\(|\|\||&&|if|[)";]|^) *docker (?!context |--version)[a-z"].*/gm;
  const calls = Object.values(scripts).flatMap((script) => script.match(call) ?? []);
  // The caller of the pull asks the gate, whose refusal would be lost in the pipe. The awk only names commands.
  const isExcused = (line: string) => line.includes('echo "pid $$"') || / text ~ |\(text ~ /.test(line);
  expect(calls.filter((line) => !isExcused(line))).toEqual([]);
});

it.each([
  ['weaveTargets', ['connect', 'h3'], 69],
  ['weaveWipe', ['reset', '--force'], 76],
  ['weaveRevive', ['start', 'web', '', 'attach', 'db', ''], 1],
  ['imagesPull', ['weaveworks/weave:2.8.1'], 78],
  ['imagesSend', ['weaveworks/weave:2.8.1'], 69],
] as const)('%s leaves a stopped Docker stopped', (name, args, status) => {
  const host = stubHost({
    systemctl: `case $1 in show) echo ${STOPPED} ;; *) echo /run/docker.sock docker.socket docker.service ;; esac`,
    docker: 'touch {}/called',
    weave: 'touch {}/called',
    curl: 'exit 7',
  });
  onTestFinished(host.remove);
  const result = host.run(reads('probe', scripts[name], ['weave', '', '', 'weave', ...args], 1000));
  expect(result.status).toBe(status);
  expect(existsSync(join(host.folder, 'called'))).toBe(false);
});

it.each<[string, string[], string, number]>([
  ['is on disk', ['proc/modules'], 'nf_tables', 0],
  ['is loaded', ['proc/modules', 'sys/module/nf_tables/refcnt'], 'nf_tables', 1],
  ['is built in', ['proc/modules'], 'unix_diag', 1],
  ['no kernel can load', [], 'nf_tables', 1],
  ['may be outside of a container', ['proc/modules', 'run/container'], 'unix_diag', 0],
  ['is built into the kernel of a container', ['proc/modules', 'run/container'], 'tcp_diag', 1],
])('would_load knows a module that %s', (_, files, module, status) => {
  const host = stubHost({});
  onTestFinished(host.remove);
  for (const file of files) host.write(file, '');
  host.write('proc/version', 'Linux version 6.1.0-9 (builder)\n');
  host.write('proc/kallsyms', '0 t tcp_diag_dump\n');
  if (!files.includes('run/container'))
    host.write(
      'lib/modules/6.1.0-9/modules.dep',
      'kernel/net/netfilter/nf_tables.ko.xz: kernel/lib/crc.ko.xz\n',
    );
  const library = assembleScript(readFileSync('source/remote/scripts/lib/modules.sh', 'utf8'), {});
  const command = reads('probe', `${library}would_load "$@"`, [join(host.folder, 'proc'), module], 1000);
  expect(host.run(command).status).toBe(status);
});
