import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { Secret } from '../../source/base/text/secret.ts';
import type { HostConfig } from '../../source/host/inventory.ts';
import type { Command } from '../../source/remote/command.ts';
import { needs } from '../support/runner/requirements.ts';
import { fleetOf, peerBehind, readCommand } from '../support/session/fleet.ts';
import { startSsh2Server } from '../support/ssh/ssh2-server.ts';
import { onlyForSsh, startSshd } from '../support/ssh/sshd.ts';

type Server = {
  readonly folder: string;
  readonly port: number;
  readonly knownHosts: string;
  readonly clientKey: { readonly file: string };
  readonly user?: string;
  /** Breaks all connections without a word. */
  readonly cut: () => void;
  readonly stop: () => Promise<void>;
};

const open = (server: Server, given: Partial<HostConfig> = {}, alsoStop = async () => {}) => {
  const peer = peerBehind(server, given);
  const fleet = fleetOf([peer]);
  return {
    ...server,
    shell: fleet.peer(peer.address).shell,
    changing: fleet.changing(peer.address),
    mark: join(server.folder, 'mark'),
    end: async () => {
      await fleet.close();
      await server.stop();
      await alsoStop();
    },
  };
};

const sshd = async (config: readonly string[] = []): Promise<Server> => {
  const server = await startSshd(config);
  return { ...server, cut: () => server.signal('SIGKILL') };
};

const behindJump = async () => {
  const [jump, target] = [await sshd(), await sshd()];
  const way = {
    jump: [{ host: '127.0.0.1', port: jump.port, user: jump.user ?? '' }],
    identity: [jump.clientKey.file, target.clientKey.file],
    knownHosts: [jump.knownHosts, target.knownHosts],
  };
  return open(target, way, jump.stop);
};

const changing = (...given: Parameters<typeof readCommand>): Command<'changes'> => ({
  ...readCommand(...given),
  effect: 'changes',
});
const exists = (path: string) => vi.waitFor(() => expect(existsSync(path)).toBe(true), 20_000);
const answers = 'while IFS= read -r line; do echo "got $line"; done; printf tail';

/** Characters of one to four bytes in UTF-8, with NUL and line ends. */
const megabyte = (): string => {
  let text = '';
  for (let code = 0; text.length < 600_000; code = (code + 1) % 0x20000)
    if (code < 0xd800 || code > 0xdfff) text += String.fromCodePoint(code);
  return text;
};

/** A time limit within which a command prints its first word, even on a busy machine. */
const timeToStart = 12_000;

describe.each([
  ['a server of ssh2', {}, async () => open(await startSsh2Server())],
  ['sshd', needs('sshd'), async () => open(await sshd())],
  ["sshd by the system's ssh", needs('sshd'), async () => open(await sshd(onlyForSsh))],
  ['sshd behind a jump host', needs('sshd'), behindJump],
] as const)('a shell on %s', (_, options, makeWorld) => {
  type World = Awaited<ReturnType<typeof makeWorld>>;
  const test = (name: string, run: (world: World) => Promise<void>) =>
    it.concurrent(name, options, async () => {
      const world = await makeWorld();
      try {
        await run(world);
      } finally {
        await world.end();
      }
    });

  test('passes arguments byte for byte, and gives both streams and the exit code', async ({ shell }) => {
    const args = [
      '',
      ' ',
      "it's",
      '$(id)',
      '`id`',
      '"x"',
      'a\\b',
      '*',
      'line\nbreak',
      'täß',
      '-n',
      '!!',
      '~',
    ];
    const script = 'printf "[%s]" "$@"; printf err >&2; exit 7';
    expect(await shell.read(readCommand('prints', script, { args }))).toMatchObject({
      kind: 'exited',
      code: 7,
      stdout: args.map((arg) => `[${arg}]`).join(''),
      stderr: 'err',
    });
  });

  test('runs a command that is longer than a packet, with its input', async ({ changing: shell }) => {
    const long = "it's ä\\ $(id)\n".repeat(4000);
    const command = changing('long', 'printf %s "$1"; cat; exit 7', { args: [long] });
    const outcome = await shell.change({ ...command, input: new Secret('input\n') });
    expect(outcome).toMatchObject({ kind: 'exited', code: 7 });
    expect(outcome.kind === 'exited' && outcome.stdout === `${long}input\n`).toBe(true);
  });

  test('tells a signal from an exit code', async ({ shell }) => {
    const outcome = await shell.read(readCommand('dies', 'printf before; kill -KILL $$'));
    expect(outcome).toMatchObject({ kind: 'killed', signal: 'SIGKILL', stdout: 'before' });
  });

  test('keeps output up to the limit, and waits for the end', async ({ shell }) => {
    const big = readCommand('big', 'head -c 3000000 /dev/zero | tr "\\0" x; printf y >&2');
    const cut = await shell.read(big, { maxBytes: 1000 });
    expect(cut).toMatchObject({ kind: 'exited', code: 0, stdout: 'x'.repeat(1000), stderr: '' });
    const whole = await shell.read(big, { maxBytes: 4_000_000 });
    expect(whole.kind === 'exited' && whole.stdout.length).toBe(3_000_000);
  });

  test('sends the whole input and ends it, even if nobody reads it', async ({ changing: shell }) => {
    const stdin = megabyte();
    const echo = await shell.change(
      { ...changing('echoes', 'cat'), input: new Secret(stdin) },
      { maxBytes: 8 * 1024 * 1024 },
    );
    expect(echo.kind === 'exited' && echo.stdout === stdin).toBe(true);
    const ignored = await shell.change({ ...changing('ignores', 'exit 3'), input: new Secret(stdin) });
    expect(ignored).toMatchObject({ kind: 'exited', code: 3 });
  });

  test("says 'lost' if a command doesn't end in time", async ({ shell }) => {
    const late = readCommand('late', 'printf started; sleep 60', { timeout: timeToStart });
    expect(await shell.read(late)).toMatchObject({
      kind: 'lost',
      stdout: 'started',
      why: { kind: 'timeout', layer: 'ssh', answered: true },
    });
  });

  test('leaves a change running at its time limit', async ({ changing: shell, mark }) => {
    const script = 'printf started; until [ -e "$1.go" ]; do sleep 0.1; done; printf more && : >"$1"';
    const late = changing('late', script, { args: [mark], timeout: timeToStart });
    expect(await shell.change(late)).toMatchObject({ kind: 'lost', stdout: 'started' });
    writeFileSync(`${mark}.go`, '');
    await exists(mark);
  });

  test("says 'lost' if the connection breaks while a command runs", async ({ shell, mark, cut }) => {
    const outcome = shell.read(readCommand('endless', ': >"$1"; sleep 30', { args: [mark] }));
    await exists(mark);
    cut();
    expect(await outcome).toMatchObject({ kind: 'lost', why: { kind: 'closed', layer: 'ssh' } });
  });

  test("says 'unsent' if the host is down", async ({ changing: shell, cut, stop }) => {
    const ok = changing('ok', 'printf ok');
    expect(await shell.change(ok)).toMatchObject({ stdout: 'ok' });
    cut();
    await stop();
    await vi.waitFor(async () => {
      const outcome = await shell.change(ok);
      expect(outcome).toMatchObject({ kind: 'unsent', why: { layer: 'ssh' } });
      expect('why' in outcome && outcome.why.kind).toMatch(/refused|unreachable/);
    }, 20_000);
  });

  test('sends lines both ways as long as the channel is open', async ({ changing: shell }) => {
    const lines: string[] = [];
    const received = (count: number) => vi.waitFor(() => expect(lines.length).toBe(count), 20_000);
    // The time limit doesn't matter here.
    const channel = shell.open(changing('answers', answers, { timeout: 1 }), (line) => lines.push(line));
    channel.write('early\n');
    await received(1);
    channel.write('one\ntw');
    await received(2);
    channel.write('o\n');
    channel.end();
    expect(await channel.ended).toMatchObject({ kind: 'exited', code: 0 });
    expect(lines).toEqual(['got early', 'got one', 'got two', 'tail']);
  });

  test('cuts long lines, and joins characters that come in two parts', async ({ changing: shell }) => {
    const lines: string[] = [];
    const script =
      'head -c 200000 /dev/zero | tr "\\0" x; printf "\\nt\\303"; sleep 0.2; printf "\\244\\n\\n"';
    const channel = shell.open(changing('prints', script), (line) => lines.push(line));
    channel.end();
    await channel.ended;
    expect(lines).toEqual(['x'.repeat(65_536), 'tä', '']);
  });

  test('ends a channel if the connection breaks', async ({ changing: shell, cut }) => {
    const lines: string[] = [];
    const channel = shell.open(changing('answers', answers), (line) => lines.push(line));
    channel.write('one\n');
    await vi.waitFor(() => expect(lines).toEqual(['got one']), 20_000);
    cut();
    expect(await channel.ended).toMatchObject({ kind: 'lost', why: { kind: 'closed', layer: 'ssh' } });
  });
});
