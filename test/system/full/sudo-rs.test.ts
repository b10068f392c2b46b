import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, cpSync, readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import { parseScriptRelease } from '../../../source/disk/weave-script.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { type Command, commandLine, revealInput, type SudoMode } from '../../../source/remote/command.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { reportCommand } from '../../../source/remote/report.ts';
import { explainShellError } from '../../../source/remote/shell-errors.ts';
import { sudoInput, sudoLine } from '../../../source/remote/sudo.ts';
import { placeScript, swapScript } from '../../../source/remote/upgrade.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';
import { stubHost } from '../../support/shell/stub-host.ts';
import { ops } from '../../support/ssh/ops-account.ts';

/** The folder `bin` that `.ci/rust-tools` has made. */
const tools = process.env.WEAVE_CONSOLE_RUST_TOOLS;
const UNIT = '[Service]\nEnvironmentFile={}/env\nExecStartPre=weave launch $PEERS\n';

/** A host with uutils and sudo-rs, on which `ops` has this rule. It has its own /etc, in a mount namespace. */
const ubuntu = (rule: string) => {
  const host = stubHost(
    {
      systemctl: `printf '%s\\n' LoadState=loaded FragmentPath={}/unit 'EnvironmentFiles={}/env (ignore_errors=no)'`,
      docker: 'case $1 in ps) echo weave ;; exec) id -u ;; info) echo {} ;; *) exit 1 ;; esac',
      curl: 'exit 127',
    },
    {
      without: ['cat', 'date', 'env', 'head', 'id', 'od', 'sha256sum', 'test', 'timeout', 'tr', 'true', 'wc'],
    },
  );
  onTestFinished(host.remove);
  const { folder, write } = host;
  const path = `${folder}/bin:${tools}:/usr/bin:/bin`;
  chmodSync(folder, 0o755);
  for (const [name, text] of Object.entries(ops()(folder))) write(name, text);
  write('etc/sudoers', `Defaults secure_path="${path}"\n${rule}\n`, 0o440);
  write('etc/group', 'root:x:0:\nusers:x:100:\n');
  cpSync('/etc/alternatives', `${folder}/etc/alternatives`, { recursive: true, verbatimSymlinks: true });
  chownSync(write('env', 'PEERS=10.0.0.1\n', 0o400), 2000, 2000);
  chownSync(write('unit', UNIT.replace('{}', folder), 0o400), 2000, 2000);
  const peer = inventoryPeer({
    user: 'ops',
    environmentFile: `${folder}/env`,
    weave: write('opt/weave', 'old'),
  });
  const asOps =
    'mount --bind "$1" /etc && exec setpriv --reuid 1999 --regid 100 --clear-groups env PATH="$2" sh -c "$3"';
  const send = (command: Command, sudo: SudoMode) =>
    spawnSync(
      'unshare',
      [
        '-m',
        'sh',
        '-c',
        asOps,
        'sh',
        `${folder}/etc`,
        path,
        command.privileged ? sudoLine(command, sudo === 'password') : commandLine(command, { sudo }),
      ],
      {
        cwd: '/',
        encoding: 'utf8',
        input: `${sudo === 'password' ? 'typed-otter\n' : ''}${command.privileged ? sudoInput(command, sudo === 'password') : ''}${revealInput(command)}`,
      },
    );
  return { peer, send };
};

describe('with uutils and sudo-rs', needs('uutils and sudo-rs', 'mounts'), () => {
  describe.each([
    ['without a password', 'ops ALL=(ALL) NOPASSWD: ALL', 'passwordless', true],
    ['with a password', 'ops ALL=(ALL) ALL', 'prompt', 'password'],
  ] as const)('%s', (_, rule, sudo, mode) => {
    it('reads the clock, the disk, and files of mode 400 that another account owns', () => {
      const { peer, send } = ubuntu(rule);
      const before = Date.now();
      const read = readHostFacts(
        send(readHostCommand({ ...peer, sudo }, 's', { starts: true }), mode).stdout,
      );
      expect(read).toMatchObject({
        facts: {
          clock: { value: expect.toSatisfy((at: number) => at >= before && at <= Date.now()) },
          file: { state: 'there', peers: ['10.0.0.1'], mode: '400', writable: true },
          unitFile: { mode: '400' },
          disk: { value: { freeKib: expect.any(Number) } },
        },
      });
    });

    it('asks weave’s container as root', () => {
      const { peer, send } = ubuntu(rule);
      const command = reportCommand({ ...peer, sudo }, { full: true, timeout: 5000 });
      expect(send(command, mode)).toMatchObject({ status: 0, stdout: '\n0\n' });
    });

    it('places and swaps the script', () => {
      const { peer, send } = ubuntu(rule);
      const script = standInScript('weave', '2.9.0');
      const { digest } = parseScriptRelease(script, '');
      const commands = [
        placeScript(peer, digest, { input: new Secret(script) }),
        swapScript(peer, 'new', digest),
      ];
      expect(commands.map((one) => send(one, mode).status)).toEqual([0, 0]);
      expect(readFileSync(peer.weave, 'utf8')).toBe(script);
    });
  });

  it.each([
    ['no rule', '', /^sudoers there does not let/],
    ['a rule with a password', 'ops ALL=(ALL) ALL', /^sudo there wants a password/],
  ])('understands the refusal of an account with %s', (_, rule, meaning) => {
    const { peer, send } = ubuntu(rule);
    expect(explainShellError(send(swapScript(peer, 'new', ''), true).stderr)).toMatch(meaning);
  });
});
