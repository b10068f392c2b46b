import { spawnSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { redactedOutput } from '../../../source/change/history/entries.ts';
import { lastErrorLine } from '../../../source/host/reasons.ts';
import type { ChangingShell } from '../../../source/ports.ts';
import { type Command, commandLine, type Progress, revealInput } from '../../../source/remote/command.ts';
import { reviveContainers } from '../../../source/remote/revive.ts';
import { EXIT_HOST_UNCHANGED, pullImages } from '../../../source/remote/upgrade.ts';
import { changeWithProgress } from '../../../source/session/transfer.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const peer = inventoryPeer();
const IMAGE = 'site/weave:2.9.0';
const SECRET = 'otter9x';
const LOGIN = Buffer.from(`bob:${SECRET}`).toString('base64');

/** Runs a command on a host with these programs, and returns what left the host, and what the screen and the log get. */
async function send(command: Command<'changes'>, stubs: Record<string, string>) {
  const host = stubHost({ systemctl: ':', pidof: 'exit 1', ...stubs });
  onTestFinished(host.remove);
  host.write('.docker/config.json', JSON.stringify({ auths: { 'mirror.corp': { auth: LOGIN } } }));
  const { status, stdout, stderr } = spawnSync('sh', ['-c', commandLine(command, { sudo: false })], {
    env: { PATH: `${host.folder}/bin:${process.env.PATH}`, HOME: host.folder },
    input: revealInput(command),
    encoding: 'utf8',
  });
  const change: ChangingShell['change'] = async (_, options) => {
    // SSH may cut a line anywhere.
    for (const piece of stdout.match(/.{1,7}/gs) ?? []) options?.onOutput?.(piece);
    return { kind: 'exited', code: status ?? -1, stdout, stderr, took: 0 };
  };
  const unused = () => expect.unreachable();
  const progress: Progress[] = [];
  const outcome = await changeWithProgress({ change, open: unused }, command, unused, (one) =>
    progress.push(one),
  );
  const screen = lastErrorLine(`${stdout}\n${stderr}`);
  return { status, sent: stdout + stderr, progress, screen, log: redactedOutput(outcome) };
}

const says = (...lines: string[]) => `cat <<'E'\n${lines.join('\n')}\nE`;
const fails = (...lines: string[]) => ({ docker: `exec >&2\n${says(...lines)}\nexit 1` });
const pull = (stubs: Record<string, string>) => send(pullImages(peer, [IMAGE]), stubs);
const start = (stubs: Record<string, string>) =>
  send(reviveContainers(peer, [{ verb: 'start', name: 'shop_1' }]), stubs);

describe('a pull', () => {
  it('reports each image and its layers, and logs only the result', async () => {
    const layers = [
      'a1: Already exists',
      'b2: Pulling fs layer',
      'b2: Download complete',
      'b2: Pull complete',
    ];
    const docker = `${says('2.9.0: Pulling from site/weave', ...layers)}\necho Status: Downloaded newer image for $2; echo docker.io/$2`;
    const { status, progress, log } = await send(pullImages(peer, [IMAGE, 'site/weavedb:latest']), {
      docker,
    });
    const first = { image: IMAGE, imageNumber: 1, imageCount: 2, bytes: 0 };
    expect(status).toBe(0);
    expect(progress.slice(0, 5)).toEqual([
      { ...first, completeLayers: 0, layers: 0 },
      { ...first, completeLayers: 1, layers: 1 },
      { ...first, completeLayers: 1, layers: 2 },
      { ...first, completeLayers: 2, layers: 2 },
      { ...first, image: 'site/weavedb:latest', imageNumber: 2, completeLayers: 0, layers: 0 },
    ]);
    expect(log).toEqual(
      [IMAGE, 'site/weavedb:latest'].map((name) => `Status: Downloaded newer image for ${name}`),
    );
  });

  it.each([
    'Error response from daemon: Get "https://mirror.corp/v2/": dial tcp: lookup mirror.corp: no such host',
    'toomanyrequests: You have reached your unauthenticated pull rate limit.',
    'failed to register layer: write /home/weave/weaver: no space left on device',
  ])('ends with the reason %s', async (reason) => {
    const { status, screen, log } = await pull(fails('a1: Pulling fs layer', reason));
    expect({ status, screen, log }).toEqual({ status: EXIT_HOST_UNCHANGED, screen: reason, log: [reason] });
  });

  // The script counts the seconds that `sleep` has taken.
  const quickClock = { sleep: ':' };

  it.each([
    ['never answers', '', 45],
    ['never answers, after a minute for each of 3 mirrors', '', 225, 3],
    ['stops in the middle', 'echo 2.9.0: Pulling from site/weave', 300],
  ])('is ended if the registry %s', async (_, output, seconds, mirrors = 0) => {
    const docker = `[ $1 = pull ] || exec echo ${mirrors}\n${output}\nexec tail -f /dev/null`;
    const stubs = { ...quickClock, pidof: 'echo 0', docker };
    expect(await pull(stubs)).toMatchObject({
      status: EXIT_HOST_UNCHANGED,
      screen: `The registry sent nothing for ${seconds} seconds.`,
    });
  });

  it('counts as done if it succeeds just as it is ended', async () => {
    const docker = `[ $1 = pull ] || exit; trap 'exit 0' TERM; : >{}/began; while :; do /bin/sleep 0.1; done`;
    const sleep = 'until [ -e {}/began ]; do /bin/sleep 0.1; done';
    expect((await pull({ sleep, pidof: 'echo 0', docker })).status).toBe(0);
  });

  it.each(['tmp/GetImageBlob1', 'ingest/a1/data'])('goes on while %s grows', needs('Linux'), async (file) => {
    // This test stands in for the daemon. A byte arrives at every 30th look, and the last one after 360 s.
    const host = stubHost({});
    onTestFinished(host.remove);
    const layer = host.write(file, '');
    const descriptor = openSync(layer, 'r');
    onTestFinished(() => closeSync(descriptor));
    const { status, progress } = await pull({
      ...quickClock,
      pidof: `[ $1 = dockerd ] && echo ${process.pid}`,
      stat: `echo >>{}/looks; [ $(($(wc -l <{}/looks) % 30)) != 0 ] || echo >>${layer}; wc -c <${layer}`,
      docker: `[ $1 = pull ] || exit; echo a1: Pulling fs layer; until [ $(wc -c <${layer}) -ge 4 ]; do /bin/sleep 0.1; done`,
    });
    expect(status).toBe(0);
    expect(progress).toContainEqual(expect.objectContaining({ layers: 1, bytes: 3 }));
  });
});

describe("Docker's error for a container that doesn't start", () => {
  it.each(['Error: failed to start containers: shop_1', 'failed to start containers: shop_1'])(
    'is shown whole before "%s"',
    async (last) => {
      const reason = 'Error response from daemon: network shop_backend not found';
      expect(await start(fails(reason, last))).toMatchObject({ screen: reason, log: [reason, last] });
    },
  );
});

describe('a secret stays on its host', () => {
  const runtime =
    'Error response from daemon: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process';
  it.each([
    [
      "a container's command",
      start,
      `${runtime}: exec: "/usr/bin/${SECRET} run": stat /usr/bin/${SECRET} run: no such file or directory: unknown`,
      `${runtime}: exec: (removed): no such file or directory`,
    ],
    [
      "a container's variable",
      start,
      `${runtime}: invalid environment variable "KEY=a ${SECRET}": value contains nul byte: unknown`,
      'invalid environment variable "KEY=(removed): value contains',
    ],
    [
      'a variable at the end of the line',
      start,
      `Error response from daemon: invalid environment variable: KEY=${SECRET}`,
      'invalid environment variable: KEY=(removed)',
    ],
    [
      "a registry's login",
      pull,
      `Error response from daemon: mirror.corp denies bob with ${SECRET} (Basic ${LOGIN})`,
      'mirror.corp denies bob with (removed)',
    ],
  ])('in %s', async (_, run, error, shown) => {
    const result = await run(fails(error));
    expect(result.screen).toContain(shown);
    for (const secret of [SECRET, LOGIN]) expect(JSON.stringify(result)).not.toContain(secret);
  });
});

it.each([
  [
    'the login of a proxy',
    ['Error response from daemon: proxyconnect tcp: http://bob:badger7q@proxy:3128 refused'],
  ],
  ['a signed address', ['error pulling image: Get "https://cdn.example/a?signature=badger7q": EOF']],
  [
    'the output of a credential helper',
    ['badger7q', 'error getting credentials - err: exit status 1, out: `badger7q`'],
  ],
])('neither the screen nor the log has %s', async (_, lines) => {
  const { screen, log } = await pull(fails(...lines));
  expect(log).toHaveLength(lines.length);
  expect([screen, ...log].join()).not.toContain('badger7q');
});
