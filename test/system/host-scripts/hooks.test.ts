import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { describeFlaws } from '../../../source/change/hooks/describe.ts';
import { type Hook, hookPath, parseHookRuns, readHookFacts } from '../../../source/host/hooks.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { ProbeFields } from '../../../source/host/probe-fields.ts';
import { type Command, changes, commandLine, revealInput } from '../../../source/remote/command.ts';
import {
  afterStartCommand,
  drainCommand,
  EXIT_UNLINKED,
  formatOccasion,
  INTERRUPT_LINE,
  patchCommand,
  putBackCommand,
  withHooksAround,
} from '../../../source/remote/hooks.ts';
import { leasePaths } from '../../../source/remote/lock/files.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const occasion = { kind: 'restart-all', id: 'r1', turn: ['10.0.0.2', '10.0.0.3'] };

/** What `weave status peers` says on h2, by the state that h2 and h3 give their link. */
const peers = (own: string, theirs: string) => `0a:00:00:00:00:02(h2)
   -> 10.0.0.3:6783         0a:00:00:00:00:03(h3)                 ${own}
0a:00:00:00:00:03(h3)
   <- 10.0.0.2:41234        0a:00:00:00:00:02(h2)                 ${theirs}
   -> 10.0.0.4:6783         0a:00:00:00:00:04(h4)                 established
0a:00:00:00:00:04(h4)
   <- 10.0.0.3:41234        0a:00:00:00:00:03(h3)                 established
`;
const LINKED = peers('established', 'established');

function openHost(beforeStop = '', afterStart = '') {
  const { folder, remove, write } = stubHost({
    'systemd-run': 'exit 1',
    curl: 'case $* in */status/peers) cat peers ;; */status) echo "  Name: 0a:00:00:00:00:02(h2)" ;; esac',
    systemctl:
      'case $* in *shop*) echo ActiveState=failed ;; *slow*) cat slow ;; *sysinit*) cat sysinit ;; *) cat unit 2>/dev/null || echo ActiveState=active ;; esac',
  });
  onTestFinished(remove);
  const root = realpathSync(folder);
  const peer = {
    ...inventoryPeer({ stateDir: root, runtimeDir: `${root}/lease` }),
    layout: { root },
  } as HostConfig;
  const env = { PATH: `${root}/bin:${process.env.PATH}`, LEAKED: 'yes' };
  const shell = (line: string, input = '') =>
    spawnSync('sh', ['-c', line], { cwd: root, env, input, encoding: 'utf8' });
  const read = (name: string) =>
    existsSync(`${root}/${name}`) ? readFileSync(`${root}/${name}`, 'utf8').trim() : null;
  write(hookPath('before-stop'), `#!/bin/sh\nprintf 'drain ' >>calls\n${beforeStop}\n`, 0o755);
  write(hookPath('after-start'), `#!/bin/sh\nprintf 'back ' >>calls\n${afterStart}\n`, 0o755);
  write('peers', LINKED);
  shell('chmod -R go-w etc');
  const facts = () => {
    const { stdout } =
      shell(`cd '${process.cwd()}/source/remote/scripts'; . ./probe/common.sh; . ./probe/hooks.sh
      root='${root}' state_dir='${root}'; emit_debt; emit_hooks`);
    return readHookFacts(new ProbeFields(stdout.split('\n')));
  };
  const [before, after] = facts().hooks;
  const hooks = { beforeStop: before?.digest, afterStart: after?.digest, needsLink: true };
  const run = (command: Command) => {
    const { status, stdout } = shell(commandLine(command, { sudo: false }), revealInput(command));
    return { status, runs: parseHookRuns(stdout.split('\n')) };
  };
  const stop = (script = '', fate: 'stays' | 'leaves' = 'stays') =>
    withHooksAround(
      peer,
      occasion,
      hooks,
      fate,
      changes('stop', `cat >>calls; ${script}`, [], 1_000, { input: new Secret('stop ') }),
    );
  const drain = drainCommand(peer, occasion, hooks);
  return { root, env, peer, hooks, shell, read, write, facts, run, stop, drain };
}

/** Opens a host on which a console holds the lease, so that the watchdog of a drain waits. */
async function openLockedHost(beforeStop = '', afterStart = '') {
  const host = openHost(beforeStop, afterStart);
  const { folder } = leasePaths(host.peer.runtimeDir);
  const lease = spawn('sh', [
    '-c',
    'mkdir -p "$0"; exec 9>"$0/lock"; echo token >&9; flock 9; echo; exec cat',
    folder,
  ]);
  onTestFinished(() => {
    // A watchdog that puts the host back would write into the folder while it is being removed.
    host.shell('rm -f drained');
    lease.kill();
  });
  await once(lease.stdout, 'data');
  return { ...host, lease };
}

describe('a drain and its stop', () => {
  it.each([
    ['owes after-start before the drain begins', 'test -f after-start-owed', '', '', [0, 'drain stop', true]],
    ['puts the host back after a failed drain', 'exit 3', '', '', [78, 'drain back', false]],
    ['keeps the debt if that fails, too', 'exit 3', 'exit 1', '', [78, 'drain back', true]],
    [
      'puts the host back if the stop has left weave alone',
      '',
      '',
      'exit 78',
      [78, 'drain stop back', false],
    ],
    ['keeps the debt after a failed stop', '', '', 'exit 1', [1, 'drain stop', true]],
  ])('%s', async (_, beforeStop, afterStart, script, expected) => {
    const { run, drain, stop, read, facts } = await openLockedHost(beforeStop, afterStart);
    run(drain);
    expect([run(stop(script)).status, read('calls'), facts().debt !== null]).toEqual(expected);
  });

  it('kills a drain that is interrupted, with its children, and then stops', async () => {
    const { root, env, run, drain, stop, read, shell } = await openLockedHost(
      'sleep 600 & echo $! >child; echo waiting; wait',
    );
    const draining = spawn('sh', ['-c', commandLine(drain, { sudo: false })], { cwd: root, env });
    const output = draining.stdout.toArray();
    await expect.poll(() => read('child')).toMatch(/^\d+$/);
    draining.stdin.write(INTERRUPT_LINE);
    const [status] = await once(draining, 'close');
    const [{ ending } = {}] = parseHookRuns(`${Buffer.concat(await output)}`.split('\n'));
    expect([status, ending]).toEqual([0, 'It was killed, because the change stopped waiting for it.']);
    await expect.poll(() => shell(`ps -o stat= -p ${read('child')}`).stdout).toMatch(/^(?:Z.*\n)?$/);
    expect([run(stop()).status, read('calls')]).toEqual([0, 'drain stop']);
  });

  it('ends a drain whose input stays open, and takes no other line for an interruption', async () => {
    const { root, env, drain } = await openLockedHost('exit 3');
    for (const input of ['', 'password\n']) {
      const draining = spawn('sh', ['-c', commandLine(drain, { sudo: false })], { cwd: root, env });
      draining.stdin.write(input);
      draining.stdout.resume();
      expect(await once(draining, 'close')).toEqual([78, null]);
    }
  });

  it('stops nothing without the drain', () => {
    const { run, stop, read } = openHost();
    expect([run(stop()).status, read('calls')]).toEqual([78, null]);
  });

  it.each([
    ['without a reboot', 'true', 0],
    ['after a soft reboot of systemd 255', 'echo ActiveEnterTimestampMonotonic=97 >sysinit', 78],
    ['after a drain by version 0.9.0', `note=$(cat drained); echo "\${note% 7}" >drained`, 0],
  ])('the stop %s', async (_, meanwhile, status) => {
    const { run, drain, stop, shell } = await openLockedHost();
    shell('echo ActiveEnterTimestampMonotonic=7 >sysinit');
    run(drain);
    shell(meanwhile);
    expect(run(stop()).status).toBe(status);
  });

  it('owes nothing once the host has left', async () => {
    const { run, drain, stop, facts } = await openLockedHost();
    run(drain);
    expect([run(stop('', 'leaves')).status, facts().debt]).toEqual([0, null]);
  });

  it.each(['before-stop', 'after-start'])('runs nothing if %s has changed since the question', (name) => {
    const { run, drain, read, shell } = openHost();
    shell(`echo true >>.${hookPath(name)}`);
    expect([run(drain).status, read('calls')]).toEqual([78, null]);
  });

  it.each([
    ['before the stop', false, 'drain back'],
    ['never after it', true, 'drain stop'],
  ])('the console takes it back %s', async (_, isStopped, calls) => {
    const { run, drain, stop, read, peer, hooks } = await openLockedHost();
    run(drain);
    if (isStopped) run(stop());
    expect([run(putBackCommand(peer, occasion, hooks)).status, read('calls')]).toEqual([0, calls]);
  });

  it('the host takes it back when the lease ends, and then refuses the stop', async () => {
    const { run, drain, stop, lease, read } = await openLockedHost();
    run(drain);
    lease.kill();
    await expect.poll(() => [read('calls'), read('after-start-owed')]).toEqual(['drain back', null]);
    expect([run(stop()).status, read('calls')]).toEqual([78, 'drain back']);
  });
});

describe('a hook', () => {
  it('gets only the documented variables', async () => {
    const { run, drain, read, peer } = await openLockedHost('env >variables');
    run(drain);
    const variables = read('variables')
      ?.split('\n')
      .filter((line) => !/^(?:PATH|HOME|PWD|SHLVL|_)=/.test(line));
    expect(variables?.toSorted()).toEqual([
      'WEAVE_CONSOLE_CHANGE=r1',
      'WEAVE_CONSOLE_HOOK=before-stop',
      `WEAVE_CONSOLE_HOST=${peer.address}`,
      'WEAVE_CONSOLE_KIND=restart-all',
      'WEAVE_CONSOLE_TURN=10.0.0.2 10.0.0.3',
    ]);
  });

  it.each([
    ['its last lines', 'seq 100000', ['99996', '99997', '99998', '99999', '100000']],
    ['errors, and a line without an end', "printf 'catching up' >&2", ['catching up']],
    ['no secret', 'echo login failed for xK9fq2Lm', ['login failed for (removed)']],
    [
      'a result of its own making as mere text',
      'echo weave-console-reason hook-failed 0',
      ['weave-console-reason hook-failed 0'],
    ],
  ])('shows %s', (_, script, lastLines) => {
    const { run, drain } = openHost(`${script}; exit 3`);
    expect(run(drain).runs[0]).toEqual({
      name: 'before-stop',
      hasPassed: false,
      ending: 'It ended with exit code 3.',
      lastLines,
      outputFile: '/before-stop.log',
    });
  });

  it('is killed at its time limit', () => {
    const { run, drain, read } = openHost("trap '' TERM; sleep 600");
    const { runs } = run({ ...drain, args: drain.args.with(3, '2') });
    expect([runs[0]?.ending, read('calls')]).toEqual([
      'It was killed at its time limit of 2 seconds.',
      'drain back',
    ]);
  });

  it('is killed with its children, even by a timeout that signals only its own child', async () => {
    const { run, drain, read, shell, write } = openHost('sleep 600 & echo $! >child; wait');
    const real = spawnSync('sh', ['-c', 'command -v timeout'], { encoding: 'utf8' }).stdout.trim();
    shell('rm -f bin/timeout');
    write('bin/timeout', `#!/bin/sh\nexec ${real} --foreground "$@"\n`, 0o755);
    run({ ...drain, args: drain.args.with(3, '1') });
    await expect.poll(() => shell(`ps -o stat= -p ${read('child')}`).stdout).toMatch(/^(?:Z.*\n)?$/);
  });

  it('leaves its unfiltered output in a file of its owner alone, up to about 1 MiB', () => {
    const { run, drain, read, shell } = openHost('seq 300000; echo xK9fq2Lm; exit 3');
    run(drain);
    expect(read('before-stop.log')).toMatch(/\n200000\n.*\n300000\nxK9fq2Lm$/s);
    // From a pipe, the tail of uutils keeps some more than it is asked for. The whole output has 1,942 KiB.
    expect(shell('find before-stop.log -perm 600 -size -1280k').stdout).toBe('before-stop.log\n');
  });

  it('passes even if its output cannot be kept', async () => {
    const { run, drain, shell } = await openLockedHost('echo drained');
    shell('mkdir before-stop.log');
    const { status, runs } = run(drain);
    expect([status, runs[0]?.hasPassed, runs[0]?.outputFile]).toEqual([0, true, undefined]);
  });

  it('may leave a child, which holds neither the output nor the flock', async () => {
    const { shell, drain, read } = await openLockedHost('sleep 600 & echo $! >child');
    const { status } = shell(
      `(flock 8; ${commandLine(drain, { sudo: false })} 8>&-) 8>lock.running && flock -n lock.running true`,
    );
    expect([status, process.kill(Number(read('child')), 'SIGKILL')]).toEqual([0, true]);
  });
});

describe('a flawed hook', () => {
  const file = hookPath('before-stop');
  const linked = `mkdir -m 755 opt; mv .${file} opt/drain; ln -s ../../../opt/drain .${file}`;

  it.each([
    ['that its group can write', `chmod g+w .${file}`, 'unsafe', file],
    ['below a folder that all can write', 'chmod o+w etc/weave-console', 'unsafe', '/etc/weave-console'],
    ['whose target all can write', `${linked}; chmod o+w opt/drain`, 'unsafe', '/opt/drain'],
    ['whose target is in a shared folder', `${linked}; chmod 1777 opt`, 'unsafe-link', file],
    [
      'whose link only passes through a shared folder',
      `${linked}; mkdir -m 777 tmp; ln -s ../opt/drain tmp/hop; ln -sf "$PWD/tmp/hop" .${file}`,
      'unsafe-link',
      file,
    ],
    ['without the execute bit', `chmod -x .${file}`, 'not-executable', file],
    ['with Windows line ends', `printf '#!/bin/sh\\r\\ntrue\\r\\n' >.${file}`, 'crlf', file],
    ['with such line ends further down', `printf '#!/bin/sh\\ntrue\\r\\n' >.${file}`, 'crlf', file],
    ['with a byte order mark', `printf '\\357\\273\\277#!/bin/sh -e\\n' >.${file}`, 'bom', file],
    ['in UTF-16', `printf '#!/bin/sh\\r\\n' | iconv -t UTF-16 >.${file}`, 'utf-16', file],
    ['with a blank line before #!', `printf '\\n #!/bin/sh -e\\n' >.${file}`, 'late-shebang', file],
  ])('%s never runs, and the advice mends it', (_, damage, kind, path) => {
    const { shell, facts, run, drain, read } = openHost();
    shell(damage);
    const hook = facts().hooks[0] as Hook;
    expect([hook.flaws, run(drain).status]).toEqual([[{ kind, path }], 78]);
    expect(read('calls') ?? '').not.toMatch(/drain|stop/);
    for (const command of describeFlaws('h1', hook).commands)
      shell(command.replaceAll(' /', ' ./').replace('chown root', 'chown "$(id -u)"'));
    expect(facts().hooks[0]?.flaws).toEqual([]);
  });

  it.each([
    ['a link to nothing', 'ln -s gone'],
    ['a link to itself', 'ln -s before-stop'],
    ['a folder', 'mkdir -m 755'],
    ['a pipe', 'mkfifo -m 755'],
  ])('may be %s', (_, make) => {
    const { shell, facts } = openHost();
    shell(`rm .${file}; ${make} .${file}`);
    expect(facts().hooks[0]?.flaws).toEqual([{ kind: 'no-file', path: file }]);
  });

  it.each([
    ['ready.sh', 1],
    ['10-Ready', 1],
    ['ready.bak', 0],
    ['README', 0],
    ['before-stop.sh', 0],
  ])('named %s makes %i near miss', (name, count) => {
    const { write, facts } = openHost();
    write(hookPath(name), '');
    expect(facts().nearMisses).toHaveLength(count);
  });
});

it('runs after-start beside a failed unit only when told to', async () => {
  const { run, drain, stop, write, peer, facts, read } = await openLockedHost();
  run(drain);
  run(stop());
  write('units', 'change r1\nstarted shop.service\n');
  run(afterStartCommand(peer, occasion, { awaitsUnits: true, needsLink: true }));
  expect(facts().debt?.failure?.ending).toContain('shop.service is not back');
  run(afterStartCommand(peer, occasion, { awaitsUnits: false, needsLink: true }));
  expect([read('calls'), facts().debt]).toEqual(['drain stop back', null]);
});

it('runs after-start without a console once a unit is back that was slower than the wait', async () => {
  const { run, drain, stop, write, peer, facts, read } = await openLockedHost();
  run(drain);
  run(stop());
  write('units', 'change r1\nstarted slow.service\n');
  write('slow', 'ActiveState=activating\n');
  const command = afterStartCommand(peer, occasion, { awaitsUnits: true, needsLink: true });
  expect(run({ ...command, args: command.args.with(4, '0') }).status).toBe(1);
  expect(facts().debt?.failure?.ending).toContain('slow.service is still starting');
  write('slow', 'ActiveState=active\n');
  await expect
    .poll(() => [read('calls'), facts().debt], { timeout: 15_000 })
    .toEqual(['drain stop back', null]);
});

describe('a host without a link', () => {
  it.each([
    ['a stop', 'drops the UDP that comes in', peers('established', 'pending')],
    ['a drain that is called off', 'can send no UDP', peers('pending', 'established')],
  ])('stays drained after %s while it %s', async (way, _, unlinked) => {
    const { run, drain, stop, write, peer, hooks, facts, read } = await openLockedHost();
    run(drain);
    if (way === 'a stop') run(stop());
    write('peers', unlinked);
    const afterStart = afterStartCommand(peer, occasion, { awaitsUnits: true, needsLink: true });
    const { status } = run(
      way === 'a stop'
        ? { ...afterStart, args: afterStart.args.with(4, '0') }
        : putBackCommand(peer, occasion, hooks),
    );
    expect([status, facts().debt?.failure?.awaitsLink]).toEqual([EXIT_UNLINKED, true]);
    expect(read('calls')).not.toContain('back');
    write('peers', LINKED);
    await expect
      .poll(() => [read('calls')?.slice(-4), read('after-start-owed')], { timeout: 15_000 })
      .toEqual(['back', null]);
  });

  it('is put back if it needs none', () => {
    const { run, write, peer, read } = openHost();
    write('peers', '');
    run(afterStartCommand(peer, occasion, { awaitsUnits: true, needsLink: false }));
    expect(read('calls')).toBe('back');
  });
});

describe('after a reboot', () => {
  it('the probe reports no drain of the earlier boot', async () => {
    const { run, drain, write, facts } = await openLockedHost();
    write('proc/sys/kernel/random/boot_id', 'first\n');
    run(drain);
    expect(facts().drain).toEqual({ change: 'r1', stoppedAt: null });
    write('proc/sys/kernel/random/boot_id', 'second\n');
    expect(facts().drain).toBeNull();
  });

  it.each([
    ['takes back a drain that a power cut has ended', 'r1', 'back'],
    ["leaves another change's debt alone", 'r0', null],
  ])('the console %s', (_, id, calls) => {
    const { run, write, peer, hooks, read } = openHost();
    write('after-start-owed', `${formatOccasion(peer, { ...occasion, id })}\n`);
    run(putBackCommand(peer, occasion, hooks));
    expect(read('calls')).toBe(calls);
  });
});

it('keeps the debt when the folder of the hooks is deleted', async () => {
  const { run, drain, stop, shell, facts } = await openLockedHost();
  run(drain);
  run(stop());
  shell('rm -r etc/weave-console');
  expect(facts().debt).toMatchObject({ occasion, flaws: [{ kind: 'no-file' }] });
});

it.each([
  ['runs while weave is stopped', 'ActiveState=inactive\nJob=', 0],
  ['runs after a failed stop, with the Job=0 of an old systemd', 'Job=0\nActiveState=failed', 0],
  ['does not run while the start of weave is queued', 'ActiveState=inactive\nJob=57', 78],
  ['does not run while weave starts', 'ActiveState=activating\nJob=', 78],
  ['does not run beside weave', 'ActiveState=active\nJob=', 78],
  ['does not run while weave stops', 'ActiveState=deactivating\nJob=', 78],
  ['does not run if systemd says nothing', '', 78],
])('the hook patch %s', async (_, unit, code) => {
  const { peer, write, facts, run, read } = openHost();
  write(hookPath('patch'), '#!/bin/sh\n', 0o755);
  write('unit', unit);
  const digest = facts().hooks.find(({ name }) => name === 'patch')?.digest ?? '';
  expect(run(patchCommand(peer, occasion, digest)).status).toBe(code);
  await expect.poll(() => read('patched')?.split('\n')[0]).toBe(code === 0 ? 'r1 ended' : undefined);
});
