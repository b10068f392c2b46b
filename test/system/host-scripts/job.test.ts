import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { type Command, changes, commandLine, revealInput } from '../../../source/remote/command.ts';
import { jobCommand, outcomeInJob } from '../../../source/remote/job.ts';
import { fence } from '../../../source/remote/lock/fence.ts';
import { leaseCommand } from '../../../source/remote/lock/lease.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const STEPS = ['stop', 'swap', 'start', 'names'] as const;
type Parts = Partial<Record<(typeof STEPS)[number], Partial<Command<'changes'>>>>;

describe.each([
  // It refuses what systemd 258 would expand.
  [
    'in a scope',
    'case $* in *\\$*) exit 1 ;; esac; while case $1 in --*) ;; *) false ;; esac; do shift; done; exec "$@"',
  ],
  ['where no scope can be made', 'exit 1'],
])('a job %s', (_, systemdRun) => {
  const openHost = () => {
    const { folder, remove, write } = stubHost({ 'systemd-run': systemdRun });
    onTestFinished(remove);
    const peer = inventoryPeer({ stateDir: folder, runtimeDir: `${folder}/lease` });
    const options = { cwd: folder, env: { PATH: `${folder}/bin:${process.env.PATH}` } };
    const words = (command: Command) => ['-c', `exec ${commandLine(command, { sudo: false })}`];
    const job = (parts: Parts, host = peer) =>
      jobCommand(
        host,
        'r1',
        STEPS.map((step) => ({
          step,
          command: changes(step, 'true', [], 60_000, parts[step]),
          startsWeave: step === 'start',
        })),
      );
    const run = (command: Command, input = revealInput(command)) => {
      const { status, stdout, stderr } = spawnSync('sh', words(command), {
        ...options,
        input,
        encoding: 'utf8',
      });
      return STEPS.map((step) =>
        outcomeInJob({ kind: 'exited', code: status ?? -1, stdout, stderr, took: 0 }, step),
      );
    };
    const start = (command: Command) => {
      const child = spawn('sh', words(command), options);
      onTestFinished(() => void child.kill('SIGKILL'));
      child.stdin.write(revealInput(command));
      return child;
    };
    return { folder, peer, write, job, run, start };
  };

  it.each<[string, Parts, string]>([
    ['runs all commands', {}, '0 0 0 0'],
    [
      'starts weave after a failed stop, without the work between',
      { stop: { script: 'exit 1' } },
      '1 unsent 0 0',
    ],
    ['starts weave after that work has failed', { swap: { script: 'exit 78' } }, '0 78 0 0'],
    ['restores nothing after a failed start', { start: { script: 'exit 1' } }, '0 0 1 unsent'],
    ['ends if the stop has left weave alone', { stop: { script: 'exit 78' } }, '78 unsent unsent unsent'],
    [
      'starts weave after a command that hangs',
      { swap: { script: 'exec sleep 60', timeout: 1 } },
      '0 137 0 0',
    ],
  ])('%s', (_, parts, ends) => {
    const { job, run, folder } = openHost();
    expect(
      run(job(parts))
        .map((end) => ('code' in end ? end.code : end.kind))
        .join(' '),
    ).toBe(ends);
    expect(existsSync(`${folder}/job.output`)).toBe(false);
  });

  it('gives each command its own arguments and input', () => {
    const { job, run } = openHost();
    const script = 'printf "<%s>" "$0" "$@"; cat';
    const ends = run(
      job({
        stop: { script, args: ["it's $(x) $$", ''], input: new Secret('a \\n b\nend\n') },
        start: { script },
        names: { script, args: ['*'], input: new Secret('1 c\n') },
      }),
    );
    expect(ends.map((end) => 'stdout' in end && end.stdout)).toEqual([
      "<stop><it's $(x) $$><>a \\n b\nend\n",
      '',
      '<start>\n',
      '<names><*>1 c\n',
    ]);
  });

  it("stops nothing if its input is cut off, or its record can't be written", () => {
    const { job, run, folder, peer } = openHost();
    const parts = { stop: { script: ': >stopped' } };
    expect([
      run(job(parts), '1 name')[0],
      run(job(parts, { ...peer, stateDir: '/nowhere' }))[0],
    ]).toMatchObject([
      { code: 78, stderr: expect.stringContaining('job-input-cut') },
      { code: 78, stderr: expect.stringContaining('job-unwritten') },
    ]);
    expect(existsSync(`${folder}/stopped`)).toBe(false);
  });

  it('goes on if a logout signals its running command', () => {
    const { job, run } = openHost();
    const stop = { script: 'kill -s HUP $$; kill -s TERM $$; echo alive' };
    expect(run(job({ stop }))[0]).toMatchObject({ code: 0, stdout: 'alive\n' });
  });

  it('gives signs of life while it is silent, so that sshd keeps its session', async () => {
    const { job, start, folder, peer, write } = openHost();
    write('lock.json', 'ours\n', 0o600);
    const lease = start(leaseCommand(peer, { token: 't', leaseTimeout: 60_000 }));
    await once(lease.stdout, 'data');
    write('bin/sleep', '#!/bin/sh\nexec /bin/sleep 0.01\n', 0o755);
    execFileSync('mkfifo', [`${folder}/go`]);
    const child = start(fence(job({ stop: { script: 'cat go' } }), peer, { token: 't', prefix: 'ours' }));
    child.stdin.end();
    expect(String(await once(child.stderr, 'data'))).toMatch(/^\0+$/);
    child.stdout.resume();
    const [[code]] = await Promise.all([once(child, 'close'), writeFile(`${folder}/go`, '')]);
    expect(code).toBe(0);
  });

  it('outlives its connection and its lease, and keeps other consoles out until it ends', async () => {
    const { job, start, folder, peer, write } = openHost();
    write('lock.json', 'ours\n', 0o600);
    const lease = start(leaseCommand(peer, { token: 't', leaseTimeout: 60_000 }));
    await once(lease.stdout, 'data');
    execFileSync('mkfifo', [`${folder}/begun`, `${folder}/go`]);
    const child = start(
      fence(job({ stop: { script: 'cat begun go' } }), peer, { token: 't', prefix: 'ours' }),
    );
    child.stdin.end();
    await writeFile(`${folder}/begun`, 'output that nobody reads\n');
    lease.stdin.end();
    child.stdout.destroy();
    child.stderr.destroy();
    for (const signal of ['SIGHUP', 'SIGTERM'] as const) child.kill(signal);
    const isFree = () => spawnSync('flock', ['-n', `${folder}/lock.running`, 'true']).status === 0;
    expect(isFree()).toBe(false);
    await Promise.all([once(child, 'exit'), writeFile(`${folder}/go`, '')]);
    expect(readFileSync(`${folder}/job`, 'utf8').match(/^end \w+ \d+ 0$/gm)).toHaveLength(4);
    expect(isFree()).toBe(true);
  });
});
