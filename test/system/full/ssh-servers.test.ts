import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { createLockClient } from '../../../source/session/lock/lock-client.ts';
import { createHostPoller } from '../../../source/session/polling/host-poller.ts';
import { createQuestions } from '../../../source/ssh/login/questions.ts';
import { names, request } from '../../support/lock/lock-request.ts';
import { lockPortsOver } from '../../support/lock/lock-site.ts';
import { needs, skipWithout } from '../../support/runner/requirements.ts';
import { fleetOf, hello, inventoryOf, peerBehind, readCommand } from '../../support/session/fleet.ts';
import { httpServer, type Listening, weaveAnswers } from '../../support/ssh/http-server.ts';
import { ops, twoQuestions } from '../../support/ssh/ops-account.ts';
import { onlyForSsh, type RealSshd, startSshd } from '../../support/ssh/sshd.ts';

const FULL = readFileSync('test/fixtures/traces/03-primed-5of5/a-primed/h1.report.json', 'utf8');
const BRIEF = readFileSync('test/fixtures/traces/16-http/report-projection.out', 'utf8');

let weave: Listening;
beforeAll(async () => {
  weave = await httpServer(weaveAnswers(FULL, BRIEF));
});
afterAll(() => weave.close());

/** Names what holds the password or the code of `ops`: a process of this machine, or what a lock writes down. The probe lists hex digits. */
const findSecrets = `grep -rlsaE 'typed-otte[r]|1234567[8]([^9]|$)' /proc/[0-9]*/cmdline /proc/[0-9]*/environ "$2" "$3"`;

/** What a change needs of a host: its lock, weave's report, facts, and a command under that lock. */
const maintain = async (peer: HostConfig, parts: Parameters<typeof fleetOf>[1] = {}) => {
  const fleet = fleetOf([peer], parts);
  try {
    const lockClient = createLockClient(lockPortsOver(fleet, inventoryOf(peer)), systemClock, names());
    const take = async () => {
      const taken = await lockClient.acquire(request([peer.address]));
      if (!taken.ok) throw new Error(JSON.stringify(taken));
      return taken;
    };
    // Somebody may have to answer a question first.
    const { lock } = await vi.waitFor(take, { timeout: 150_000 });
    const poller = createHostPoller(fleet.peer(peer.address), peer, systemClock);
    const [look, probe] = await Promise.all([poller.poll(), poller.read()]);
    await lock.announce({ index: 1, of: 1, place: { index: 1, of: 1 }, id: 'write', sent: 'this' });
    const fence = lock.fenceOf(peer.address);
    if (!fence.ok) throw new Error(fence.why);
    const word = `it's 100% "a\\\\b" !! $HOME\nsecond line`;
    const changed = await fleet.changing(peer.address).change(
      fence.wrap({
        name: 'write',
        script: `cat; ${findSecrets}; printf "%s" "$1"`,
        args: [word, peer.stateDir, peer.runtimeDir],
        effect: 'changes',
        timeout: 20_000,
        input: new Secret('input '),
        privileged: true,
      }),
    );
    const left = await lock.leave('release');
    return {
      look: look.kind === 'report' ? look.via : look,
      probe: probe.kind === 'facts' ? probe.facts.user : probe,
      changed: changed.kind === 'exited' && changed.stdout.endsWith(`input ${word}`) ? 'changed' : changed,
      left: left.kind,
    };
  } finally {
    await fleet.close();
  }
};

/** Somebody who answers each question by the first of these that it matches, and what was asked. */
const person = (answers: readonly (readonly [question: RegExp, answer: string])[]) => {
  const questions = createQuestions();
  const asked: string[] = [];
  questions.subscribe(() => {
    const question = questions.current();
    if (question?.kind !== 'text') return;
    asked.push(question.text);
    const answer = answers.find(([of]) => of.test(question.text))?.[1] ?? '';
    queueMicrotask(() => questions.reply(question, { secret: new Secret(answer), forAll: false }));
  });
  return { questions, asked };
};

const folderIn = (sshd: RealSshd, name: string): string => {
  mkdirSync(join(sshd.folder, name));
  return join(sshd.folder, name);
};

/** One peer of its own for a test on such a server, whose shells greet whoever logs in. */
const onServer = async (
  server: Promise<RealSshd>,
  run: (peer: HostConfig, sshd: RealSshd) => Promise<void>,
): Promise<void> => {
  const sshd = await server;
  try {
    writeFileSync(join(sshd.folder, 'home/.bashrc'), 'printf "Welcome to $HOSTNAME!"; echo "no tty" >&2\n');
    const peer = peerBehind(sshd, {
      stateDir: folderIn(sshd, 'state'),
      runtimeDir: folderIn(sshd, 'run'),
      statusAddress: { host: '127.0.0.1', port: weave.port },
    });
    await run(peer, sshd);
  } finally {
    await sshd.stop();
  }
};

const by = (shell: string) => `ForceCommand exec ${shell} "$SSH_ORIGINAL_COMMAND"`;

describe('a change works on a host with', { ...needs('sshd'), concurrent: true }, () => {
  it.for([
    ['fish as its login shell', [by('fish -c')], 'status-port', 'fish'],
    [
      'csh in German as its login shell',
      [by('env LANG=C.UTF-8 NLSPATH=/usr/share/locale/de/LC_MESSAGES/%N.cat tcsh -c')],
      'status-port',
      'tcsh',
    ],
    [
      'a banner and a noisy .bashrc',
      ['Banner /etc/passwd', by('env SHLVL=0 bash -c')],
      'status-port',
      'bash',
    ],
    [
      'a noisy .bashrc and no forwarding',
      ['AllowTcpForwarding no', by('env SHLVL=0 bash -c')],
      'curl',
      'curl',
    ],
    ['one session at a time', ['MaxSessions 1'], 'status-port', 'sh'],
    ["algorithms that only the system's ssh has", onlyForSsh, 'status-port', 'ssh'],
    ["one session at a time and the system's ssh", ['MaxSessions 1', ...onlyForSsh], 'status-port', 'ssh'],
  ] as const)('%s', async ([, config, via, program], context) => {
    if (program !== 'sh') skipWithout(context, program);
    await onServer(startSshd(config), async (peer, { user }) =>
      expect(await maintain(peer)).toEqual({ look: via, probe: user, changed: 'changed', left: 'released' }),
    );
  });
});

const needsAccounts = needs('sshd', 'mounts', 'sudo', 'one-time codes');

describe('sudo with a password', { ...needsAccounts, concurrent: true }, () => {
  it.each([
    ['works after a login by key', [], 'Defaults !use_pty', ['Password for sudo']],
    ['works with use_pty', [], 'Defaults use_pty', ['Password for sudo']],
    [
      'takes the one of a login by password',
      ['PasswordAuthentication yes', 'AuthenticationMethods password'],
      '',
      ['Password'],
    ],
    [
      'takes the one of a login that asked for it and for a code',
      twoQuestions,
      '',
      ['Password', 'Verification code'],
    ],
    [
      "takes the one that the system's ssh asked for",
      [...twoQuestions, ...onlyForSsh],
      '',
      ['Password', 'Verification code'],
    ],
  ])('%s', async (_, config, sudoers, questionsAsked) => {
    await onServer(startSshd(config, ops(sudoers)), async (peer) => {
      const { questions, asked } = person([
        [/password/i, 'typed-otter'],
        [/code/, '12345678'],
      ]);
      const seen = await maintain({ ...peer, user: 'ops', sudo: 'prompt' }, { questions });
      expect(seen).toEqual({ look: 'status-port', probe: 'root', changed: 'changed', left: 'released' });
      expect(asked).toEqual(questionsAsked);
    });
  });

  it('is named where it wants a terminal', async () => {
    await onServer(startSshd([], ops('Defaults requiretty')), async (peer) => {
      const fleet = fleetOf([{ ...peer, user: 'ops', sudo: 'prompt' }]);
      const command = { ...readCommand('root', 'id -u'), privileged: true };
      expect(await fleet.peer(peer.address).shell.read(command)).toMatchObject({
        kind: 'unsent',
        why: {
          text: expect.stringContaining('sudo there wants a terminal: put "Defaults:USER !requiretty"'),
        },
      });
      await fleet.close();
    });
  });
});

it.each([
  ['a key', ['UsePAM yes'], []],
  ['questions', twoQuestions, ['Password']],
  ["the system's ssh", [...twoQuestions, ...onlyForSsh], ['Password']],
])(
  'an expired password is named, and not asked for again, at a login by %s',
  needsAccounts,
  async (_, config, questionsAsked) => {
    const expired = (folder: string) => {
      const files = ops()(folder);
      return {
        ...files,
        '/etc/shadow': files['/etc/shadow']?.replace(':19000:', ':0:') ?? '',
        '/etc/pam.d/sshd': ['auth', 'account', 'password', 'session']
          .map((part) => `${part} required pam_unix.so\n`)
          .join(''),
      };
    };
    await onServer(startSshd(config, expired), async (peer) => {
      const { questions, asked } = person([[/password/i, 'typed-otter']]);
      const fleet = fleetOf([{ ...peer, user: 'ops' }], { questions });
      const why = { text: expect.stringMatching(/has expired.*Change it: ssh .*ops@127.0.0.1/) };
      for (const _ of [1, 2]) {
        await expect.poll(() => fleet.peer(peer.address).shell.read(hello)).toMatchObject({ why });
        fleet.retryNow();
      }
      await fleet.close();
      expect(asked).toEqual(questionsAsked);
    });
  },
);

it('fifty hosts behind one that takes few logins at a time answer at once', needs('sshd'), async () => {
  const hosts = Array.from({ length: 10 }, (_, at) => `127.0.0.${at + 1}`);
  const listen = hosts.slice(1).map((host) => `ListenAddress ${host}`);
  // One server stands for all fifty, so that it must take as many logins as they would.
  const [jump, targets] = await Promise.all([
    startSshd(['MaxStartups 3']),
    startSshd(['MaxStartups 100', ...listen]),
  ]);
  writeFileSync(targets.knownHosts, `[127.0.0.*]:${targets.port} ${targets.hostKey.publicKey}\n`);
  const peers = Array.from({ length: 50 }, (_, at) =>
    peerBehind(targets, {
      address: `h${at}`,
      host: hosts[at % hosts.length] ?? '',
      jump: [{ host: '127.0.0.1', port: jump.port, user: jump.user }],
      identity: [targets.clientKey.file, jump.clientKey.file],
      knownHosts: [targets.knownHosts, jump.knownHosts],
    }),
  );
  const fleet = fleetOf(peers);
  const said = await Promise.all(peers.map(({ address }) => fleet.peer(address).shell.read(hello)));
  await fleet.close();
  await Promise.all([jump.stop(), targets.stop()]);
  expect(said.filter((outcome) => outcome.kind !== 'exited')).toEqual([]);
});
