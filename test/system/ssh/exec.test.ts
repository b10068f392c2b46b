import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ChangingShell } from '../../../source/ports.ts';
import type { Command, Outcome } from '../../../source/remote/command.ts';
import { needs } from '../../support/runner/requirements.ts';
import { fleetOf, peerBehind, readCommand } from '../../support/session/fleet.ts';
import { type Ssh2Server, type Ssh2ServerOptions, startSsh2Server } from '../../support/ssh/ssh2-server.ts';
import { type RealSshd, startSshd } from '../../support/ssh/sshd.ts';

const change = (script: string, given: Partial<Command<'changes'>> = {}): Command<'changes'> => ({
  ...readCommand('change', script),
  effect: 'changes',
  ...given,
});
const touch = (mark: string) => change(': >"$1"', { args: [mark] });

type Fleet = ReturnType<typeof fleetOf>;
const on = async <Server extends Ssh2Server | RealSshd>(
  server: Server,
  run: (shell: ChangingShell, server: Server, fleet: Fleet) => Promise<void>,
) => {
  const peer = peerBehind(server);
  const fleet = fleetOf([peer]);
  try {
    await run(fleet.changing(peer.address), server, fleet);
  } finally {
    if ('signal' in server) server.signal('SIGCONT');
    await fleet.close();
    await server.stop();
  }
};
const onSsh2 = async (options: Ssh2ServerOptions, run: Parameters<typeof on<Ssh2Server>>[1]) =>
  on(await startSsh2Server(options), run);

const summary = (outcome: Outcome): string =>
  'why' in outcome
    ? `${outcome.kind} ${outcome.why.kind}${outcome.why.answered ? ', answered' : ''}`
    : outcome.kind;

it('keeps the signs of life out of the output of a command', () =>
  onSsh2({}, async (shell) => {
    expect(await shell.change(change("printf 'a\\0b' >&2"))).toMatchObject({ stderr: 'ab' });
  }));

it.each([
  'Please login as the user "ubuntu" rather than the user "root".',
  'Please login as the ubuntu user rather than root user.',
])('names the account that a cloud image asks for: %s', (sentence) =>
  onSsh2({}, async (shell) => {
    expect(await shell.change(change('echo "$1"; echo; exit 142', { args: [sentence] }))).toMatchObject({
      kind: 'unsent',
      why: {
        kind: 'no-shell',
        help: 'Set "user" to "ubuntu" in the config, or name the host as ubuntu@HOST.',
      },
    });
  }),
);

describe('a change is reported as', () => {
  it.each([
    ['unsent if the server forbids it', { exec: 'forbid' }, 'unsent no-shell'],
    ['unsent if the server opens no session', { session: 'refuse' }, 'unsent no-shell'],
    ['lost if its channel closes without an answer', { exec: 'shut' }, 'lost closed, answered'],
    ['lost if the connection breaks before an answer', { exec: 'vanish' }, 'lost closed'],
    ['lost if it ran and the connection broke', { exec: 'vanish-running' }, 'lost closed'],
  ] as const)('%s', (_, options, expected) =>
    onSsh2(options, async (shell, { folder }) => {
      const mark = join(folder, 'mark');
      expect(summary(await shell.change(touch(mark)))).toBe(expected);
      expect(existsSync(mark)).toBe('exec' in options && options.exec === 'vanish-running');
      expect(summary(await shell.open(touch(mark), () => {}).ended)).toBe(expected);
    }),
  );

  it('unsent if the connection breaks before the server opened a session', () =>
    onSsh2({ session: 'ignore' }, async (shell, server) => {
      const outcome = shell.change(change('true'));
      await expect.poll(() => server.sessions().asked).toBe(1);
      server.cut();
      expect(summary(await outcome)).toBe('unsent closed');
    }));

  it('unsent if the server opens no session in time. Then it is never sent', () =>
    onSsh2({ session: 'ignore' }, async (shell, server) => {
      const late = change('true', { timeout: 500 });
      expect(summary(await shell.change(late))).toBe('unsent timeout');
      // Its connection is closed, so the next command needs another one.
      await shell.change(late);
      expect(server.logins()).toBe(2);
    }));

  it('unsent if no command line can hold it', () =>
    onSsh2({}, async (shell, server) => {
      expect(await shell.change(touch('a\0b'))).toMatchObject({
        kind: 'unsent',
        why: { kind: 'protocol', text: expect.stringContaining('NUL byte') },
      });
      expect(server.logins()).toBe(0);
    }));
});

it('closes each session in which the server refused a command', () =>
  onSsh2({ exec: 'forbid' }, async (shell, server) => {
    for (let times = 0; times < 12; times += 1) await shell.change(change('true'));
    await expect.poll(() => server.sessions()).toEqual({ asked: 12, closed: 12 });
  }));

describe('on sshd', needs('sshd'), () => {
  it('uses two connections if the host allows few sessions, and names that limit', async () =>
    on(await startSshd(['MaxSessions 2']), async (shell) => {
      const lines: string[] = [];
      const open = () => shell.open(change('echo open; cat'), (line) => void lines.push(line));
      const channels = [open(), open(), open(), open()];
      await expect.poll(() => lines.length).toBe(4);
      expect(await shell.change(change('true'))).toMatchObject({
        kind: 'unsent',
        why: { kind: 'refused', text: expect.stringContaining('4 are open (MaxSessions)') },
      });
      for (const channel of channels) channel.end();
      expect(await shell.change(change('true'))).toMatchObject({ kind: 'exited' });
    }));

  it.each([
    ['logs in again after a manual retry', true, 'exited'],
    ['keeps its backoff after an automatic retry', false, 'unsent refused, answered'],
  ])('a second connection that was refused %s', async (_, isManual, expected) =>
    on(await startSshd(['MaxSessions 1']), async (shell, sshd, fleet) => {
      const lines: string[] = [];
      const channel = shell.open(change('echo open; cat'), (line) => void lines.push(line));
      await expect.poll(() => lines.length).toBe(1);
      sshd.authorize([]);
      expect(summary(await shell.change(change('true')))).toBe('unsent refused, answered');
      sshd.authorize([sshd.clientKey.publicKey]);
      fleet.retryNow(undefined, { isManual });
      expect(summary(await shell.change(change('true')))).toBe(expected);
      channel.end();
    }),
  );

  it('waits for a free session, and runs each command once', async () =>
    on(await startSshd(['MaxSessions 1']), async (shell, { folder }) => {
      const file = join(folder, 'runs');
      const add = change('echo run >>"$1"', { args: [file] });
      const outcomes = await Promise.all([shell.change(add), shell.change(add), shell.change(add)]);
      expect(outcomes.map(summary)).toEqual(['exited', 'exited', 'exited']);
      expect(readFileSync(file, 'utf8')).toBe('run\nrun\nrun\n');
    }));

  it('tells how a command ended although something that it started still runs', async () =>
    on(await startSshd(), async (shell, { folder }) => {
      const script = 'echo done; { while [ -d "$1" ]; do sleep 0.1; done; } & exit 4';
      const outcome = await shell.change(change(script, { args: [folder], timeout: 3_000 }));
      expect(outcome).toMatchObject({ kind: 'exited', code: 4, stdout: 'done\n' });
    }));

  it('ends a channel to a silent host once polls get no answer', async () =>
    on(await startSshd(), async (shell, sshd, fleet) => {
      const lines: string[] = [];
      const channel = shell.open(change('cat'), (line) => lines.push(line));
      channel.write('1\n');
      await expect.poll(() => lines).toEqual(['1']);
      sshd.signal('SIGSTOP');
      let outcome: Outcome | null = null;
      void channel.ended.then((ended) => {
        outcome = ended;
      });
      const { tunnel } = fleet.peer(peerBehind(sshd).address);
      const poll = async () => {
        await tunnel.get({ host: '127.0.0.1', port: 6784 }, { path: '/report', timeout: 500 });
        return outcome;
      };
      await expect.poll(poll).toMatchObject({ kind: 'lost', why: { kind: 'timeout' } });
    }));
});
