import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import type { Command } from '../../../source/remote/command.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { fleetOf, peerBehind, readCommand } from '../../support/session/fleet.ts';
import { sudoWithPassword } from '../../support/shell/sudo.ts';
import { closedPort } from '../../support/ssh/http-server.ts';
import { person } from '../../support/ssh/person.ts';
import { type Ssh2Server, startSsh2Server } from '../../support/ssh/ssh2-server.ts';

let server: Ssh2Server;
let folder: string;
beforeAll(async () => {
  server = await startSsh2Server();
  folder = join(server.folder, 'bin');
  mkdirSync(folder);
  sudoWithPassword(folder);
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await server.stop();
});
beforeEach(() => {
  writeFileSync(join(folder, 'password'), 'pass word');
  writeFileSync(join(folder, 'seen'), '');
  writeFileSync(join(folder, 'version'), 'Sudo version 1.9.15p5');
  for (const file of ['free', 'refusal']) rmSync(join(folder, file), { force: true });
});

let fleet: ReturnType<typeof fleetOf>;
afterEach(() => fleet.close());
const connect = (
  answers: (string | null)[],
  port = server.port,
  sudo: 'prompt' | 'passwordless' = 'prompt',
) => {
  let skipped = 0;
  const clock = { ...systemClock, now: () => systemClock.now() + skipped };
  const passMinutes = (minutes: number) => {
    skipped += minutes * 60_000;
  };
  const { questions, asked } = person(answers);
  const peer = peerBehind(server, { sudo, port });
  fleet = fleetOf([peer], { questions, clock });
  const copy = { ...readCommand('copies', 'cat'), privileged: true };
  const read = (input: string, more: Partial<Command<'reads'>> = {}) =>
    fleet.peer(peer.address).shell.read({ ...copy, ...more, input: new Secret(input) });
  return { asked, read, questions, peer, passMinutes };
};
const soon = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 20_000, interval: 20 });

it('asks once, and gives the command its own input and nothing else', async () => {
  const { asked, read } = connect(['wrong', 'pass word']);
  expect(await read('first')).toMatchObject({ kind: 'unsent' });
  await soon(async () => expect(await read('one\ntwo')).toMatchObject({ code: 0, stdout: 'one\ntwo' }));
  expect(await read('')).toMatchObject({ code: 0, stdout: '' });
  expect(asked).toEqual(['Password for sudo', 'That was not accepted. Password for sudo']);
  // Now the host no longer wants a password.
  writeFileSync(join(folder, 'free'), '');
  expect(await read('three')).toMatchObject({ code: 0, stdout: 'three' });
  expect(readFileSync(join(folder, 'seen'), 'utf8')).not.toMatch(/pass word|wrong/);
});

it('asks without "sudo": "prompt", too, once the person wants root', async () => {
  const { asked, read, questions } = connect(['pass word'], server.port, 'passwordless');
  expect([await read('one'), asked]).toMatchObject([{ code: 1 }, []]);
  questions.allowSudo();
  await read('one');
  await questions.answered();
  expect([await read('two'), asked]).toMatchObject([{ code: 0, stdout: 'two' }, ['Password for sudo']]);
});

it('asks nobody if sudo wants no password', async () => {
  writeFileSync(join(folder, 'free'), '');
  const { asked, read } = connect([]);
  expect(await read('one')).toMatchObject({ code: 0, stdout: 'one' });
  expect(asked).toEqual([]);
});

it('runs nothing if the question is cancelled, and asks again on request', async () => {
  const { asked, read } = connect([null, 'pass word']);
  await soon(async () => {
    const why = { text: expect.stringContaining('the question was cancelled. r tries again') };
    expect(await read('one')).toMatchObject({ kind: 'unsent', why });
  });
  expect(asked).toHaveLength(1);
  fleet.retryNow(undefined, { isManual: true });
  await soon(async () => expect(await read('one')).toMatchObject({ code: 0, stdout: 'one' }));
});

it('does not blame sudo if the host is down', async () => {
  const { read } = connect([], await closedPort());
  expect(await read('one')).toMatchObject({ kind: 'unsent', why: { kind: 'refused' } });
});

it('sends a password that was changed only once, and then asks. A backslash arrives as it is', async () => {
  const { asked, read } = connect(['pass word', 'new\\nword\\']);
  await soon(async () => expect(await read('one')).toMatchObject({ code: 0, stderr: '' }));
  writeFileSync(join(folder, 'password'), 'new\\nword\\');
  expect(await read('one\ntwo\n')).toMatchObject({ kind: 'unsent' });
  await soon(async () => expect(await read('one')).toMatchObject({ code: 0, stdout: 'one' }));
  expect(asked).toHaveLength(2);
  expect(readFileSync(join(folder, 'seen'), 'utf8').match(/^refused$/gm)).toHaveLength(1);
});

/** Returns the arguments of each run of sudo, as the host's log has them. */
const sudoLog = () => readFileSync(join(folder, 'seen'), 'utf8').match(/^-[nk] .*/gm) ?? [];

it('two typos are two failed logins, since each next password goes to the same sudo', async () => {
  const { read, questions } = connect(['typo', 'tpyo', 'pass word']);
  await read('one');
  await questions.answered();
  const failures = readFileSync(join(folder, 'seen'), 'utf8').match(/^(?:refused|unanswered)$/gm);
  expect([failures, await read('two')]).toMatchObject([['refused', 'refused'], { code: 0 }]);
});

it('takes the refusal of an old sudo-rs for a demand for a password, and provokes it only once', async () => {
  writeFileSync(join(folder, 'refusal'), 'sudo-rs: PAM error: Permission denied\n');
  const { read, questions } = connect(['pass word'], server.port, 'passwordless');
  for (const input of ['one', 'two', 'three']) await read(input);
  expect(sudoLog()).toEqual(['-n true']);
  questions.allowSudo();
  await read('four');
  await questions.answered();
  expect(await read('five')).toMatchObject({ code: 0, stdout: 'five' });
});

it('is refused once, and tries again only when a person asks', async () => {
  const { read, peer } = connect([], server.port, 'passwordless');
  const [probe, copy] = await Promise.all([
    fleet.peer(peer.address).shell.read(readHostCommand(peer)),
    read('one'),
  ]);
  fleet.retryNow();
  expect([probe, copy, await read('two')]).toMatchObject([
    { code: 0 },
    { code: 1 },
    { code: 1, stderr: 'sudo: a password is required\n' },
  ]);
  expect(sudoLog()).toEqual(['-n true']);

  writeFileSync(join(folder, 'free'), '');
  fleet.retryNow(undefined, { isManual: true });
  expect(await read('three')).toMatchObject({ code: 0, stdout: 'three' });
});

it('loses root with the next command once the right is withdrawn, and does not ask again', async () => {
  writeFileSync(join(folder, 'free'), '');
  const { read } = connect([], server.port, 'passwordless');
  await read('one');
  rmSync(join(folder, 'free'));
  writeFileSync(join(folder, 'seen'), '');
  expect([await read('two'), await read('three')]).toMatchObject([{ code: 1 }, { code: 1 }]);
  expect(sudoLog()).toHaveLength(1);
});

it.each(['passwordless', 'prompt'] as const)(
  'tries without a password on request, after the question was cancelled (%s)',
  async (mode) => {
    const { asked, read, questions } = connect([null], server.port, mode);
    questions.allowSudo();
    await read('one');
    await questions.answered();
    expect(await read('two')).toMatchObject({ kind: 'unsent' });

    writeFileSync(join(folder, 'free'), '');
    fleet.retryNow(undefined, { isManual: true });
    expect([await read('three'), asked.length]).toMatchObject([{ code: 0, stdout: 'three' }, 1]);
  },
);

it.each([
  ['while it only watches', false],
  ['after a question that was cancelled', true],
])('tries again after ever longer pauses where sudo has worked, %s', async (_, mayAsk) => {
  writeFileSync(join(folder, 'free'), '');
  const { asked, read, questions, passMinutes } = connect([null], server.port, 'passwordless');
  if (mayAsk) questions.allowSudo();
  await read('one');
  rmSync(join(folder, 'free'));
  writeFileSync(join(folder, 'seen'), '');
  const triesAfter = async (minutes: number) => {
    passMinutes(minutes);
    await read('two');
    await questions.answered();
    return sudoLog().length;
  };
  expect([await triesAfter(0), await triesAfter(15), await triesAfter(2), await triesAfter(31)]).toEqual([
    1, 1, 2, 2,
  ]);

  writeFileSync(join(folder, 'free'), '');
  passMinutes(2);
  expect([await read('three'), asked.length]).toMatchObject([{ code: 0, stdout: 'three' }, mayAsk ? 1 : 0]);
});

it('does not try without a password on request, once it has one that works', async () => {
  const { read, questions } = connect(['pass word'], server.port, 'passwordless');
  questions.allowSudo();
  await read('one');
  await questions.answered();
  fleet.retryNow(undefined, { isManual: true });
  await read('', { privileged: false, usesSudo: 'tries' });
  expect(sudoLog().filter((line) => line.startsWith('-n'))).toEqual(['-n true']);
});

it('never tries again by itself where sudo has never worked', async () => {
  const { read, passMinutes } = connect([], server.port, 'passwordless');
  await read('one');
  passMinutes(24 * 60);
  await read('two');
  expect(sudoLog()).toEqual(['-n true']);
});

it.each([
  ['is listed if nobody can be asked', false, 'Sudo version 1.9.15p5', ['-n true', '-n -l']],
  ['is not listed if a person can be asked', true, 'Sudo version 1.9.15p5', ['-n true']],
  ['is not listed where that is a second failed login', false, 'Sudo version 1.9.9', ['-n true']],
  ['nor by an old sudo-rs', false, 'sudo-rs 0.2.5', ['-n true']],
  ['is listed by a newer one', false, 'sudo-rs 0.2.15', ['-n true', '-n -l']],
])('what sudo allows %s', async (_, mayAsk, version, log) => {
  writeFileSync(join(folder, 'version'), version);
  const { read, questions } = connect([], server.port, 'passwordless');
  if (mayAsk) questions.allowSudo();
  await read('', { privileged: 'if-possible', usesSudo: 'explains' });
  expect(sudoLog()).toEqual(log);
});

it('logs one short entry with the change and the step, and passes any argument on unchanged', async () => {
  writeFileSync(join(folder, 'free'), '');
  const { read } = connect([], server.port, 'passwordless');
  const args = ["it's\n$n `id` \\n \\\n", '', ' é! '];
  const purpose = { kind: 'add-peer', change: 'ab12', step: 'list:10.0.0.2' };
  const outcome = await read('input', { script: 'printf "<%s>" "$@"\ncat', args, purpose });
  expect(outcome).toMatchObject({
    code: 0,
    stdout: `${args.map((word) => `<${word}>`).join('')}input`,
    stderr: '',
  });
  expect(sudoLog()).toEqual([
    '-n true',
    '-n sh -c printf %s:root: "$0" >&2; read -r l && eval "$l" weave-console copies add-peer ab12 list:10.0.0.2',
  ]);
});
