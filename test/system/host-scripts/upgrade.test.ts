import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import { parseScriptRelease, readWeaveScript } from '../../../source/disk/weave-script.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import type { RemoteShell } from '../../../source/ports.ts';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import {
  EXIT_HOST_UNCHANGED,
  installScript,
  placeScript,
  previewDownload,
  sendScript,
  swapScript,
} from '../../../source/remote/upgrade.ts';
import { receiveBytes } from '../../../source/session/transfer.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost, withoutSystemPath } from '../../support/shell/stub-host.ts';

const script = standInScript('weave', '2.9.0');
const digestOf = (text: string) => parseScriptRelease(text, '').digest;

const openHost = (stubs = {}) => {
  const host = stubHost({ docker: 'exit 1', ...stubs });
  onTestFinished(host.remove);
  const peer = inventoryPeer({ weave: host.write("it's here/weave", 'old') });
  const folder = dirname(peer.weave);
  return {
    ...host,
    peer,
    files: () =>
      Object.fromEntries(
        readdirSync(folder).map((name) => [name, readFileSync(`${folder}/${name}`, 'utf8')]),
      ),
    send: (command: Command, before = '') =>
      spawnSync('sh', ['-c', before + commandLine(command, { sudo: false })], {
        env: { PATH: `${host.folder}/bin:${process.env.PATH}` },
        input: revealInput(command),
        encoding: 'utf8',
      }),
  };
};

it.each([
  ['script-differs', script.slice(0, 300), script, ''],
  ['script-invalid', `${script}case`, `${script}case`, ''],
  ['script-unwritten', script, script, "trap '' XFSZ; ulimit -f 0; "],
])('leaves the host as it was: %s', (why, sent, planned, limits) => {
  const { peer, send, files } = openHost();
  expect(send(placeScript(peer, digestOf(planned), { input: new Secret(sent) }), limits)).toMatchObject({
    status: EXIT_HOST_UNCHANGED,
    stderr: expect.stringContaining(why),
  });
  expect(files()).toEqual({ weave: 'old' });
});

it('doesn’t install a script that changed after it was placed', () => {
  const { peer, send, files, write } = openHost();
  write("it's here/weave.new", 'rm "$0"', 0o755);
  expect(send(swapScript(peer, 'new', digestOf(script))).status).toBe(EXIT_HOST_UNCHANGED);
  expect(files()).toEqual({ weave: 'old', 'weave.new': 'rm "$0"' });
});

it('keeps the old script if the swap is sent twice', () => {
  const { peer, send, files } = openHost();
  const swap = swapScript(peer, 'new', digestOf(script));
  const commands = [placeScript(peer, digestOf(script), { input: new Secret(script) }), swap, swap];
  expect(commands.map((one) => send(one).status)).toEqual([0, 0, 0]);
  expect(files()).toEqual({ weave: script, 'weave.old': 'old' });
});

it.each([1, 7, 1000])('passes on no banner of the sender, in pieces of %i bytes', async (size) => {
  const { peer, send } = openHost();
  const shell: RemoteShell = {
    read: async (command, options) => {
      const bytes = Buffer.from(send(command, 'printf Grüße; ').stdout);
      for (let at = 0; at < bytes.length; at += size) await options?.into?.(bytes.subarray(at, at + size));
      return { kind: 'exited', code: 0, stdout: '', stderr: '', took: 0 };
    },
  };
  const pieces: Uint8Array[] = [];
  await receiveBytes(shell, sendScript(peer, 'installed'), (bytes) => pieces.push(bytes) > 0);
  expect(String(Buffer.concat(pieces))).toBe('old');
});

it.each([
  { text: '<html>Not Found', why: "line 1 doesn't begin with #!" },
  { text: '#!/bin/sh\n', why: 'it has no line SCRIPT_VERSION=' },
  { text: '#!/bin/sh\nSCRIPT_VERSION="1.0.0"\n', why: 'it names no images of weave' },
  { text: script.replace('2.9.0', 'unreleased'), why: '"unreleased" of rajchaudhuri is no release' },
])('refuses a file that is no weave script: $why', ({ text, why }) => {
  const path = openHost().write('file', text);
  expect(() => readWeaveScript(path)).toThrow(`${path} is not a weave script: ${why}. Nothing was changed.`);
});

it('refuses a script beyond its limit', () => {
  const path = openHost().write('file', script.repeat(5_000));
  expect(() => readWeaveScript(path)).toThrow(`${path} can't be read: it is too large: the limit is 1 MB.`);
});

it('takes a script in UTF-16', () => {
  const path = openHost().write('file', '');
  writeFileSync(path, `\ufeff${script}`, 'utf16le');
  expect(readWeaveScript(path).text?.reveal()).toBe(script);
});

it('refuses a script in Latin-1, whose bytes would change', () => {
  const path = openHost().write('file', '');
  writeFileSync(path, `${script}# Zürich\n`, 'latin1');
  expect(() => readWeaveScript(path)).toThrow('it is not text in UTF-8');
});

it('takes a script that was saved on Windows', () => {
  expect(
    readWeaveScript(openHost().write('file', `\ufeff${script.replaceAll('\n', '\r\n')}`)).text?.reveal(),
  ).toBe(script);
});

it.each([
  [
    'apt-cache',
    'a newer one',
    '  Installed: (none)\n  Candidate: 26.1.5\n  Installed: 5:24.0.7-1\n  Candidate: 5:28.5.2-1~debian',
    '28.5.2',
  ],
  ['apt-cache', 'none', '  Installed: 20.10.24\n  Candidate: 20.10.24', undefined],
  ['yum', 'a newer one', 'Updated Packages\ndocker.x86_64  25.0.8-1.amzn2.0.1  amzn2extra-docker', '25.0.8'],
  ['yum', 'one in two lines', 'docker-ce.x86_64\n    3:26.1.4-1.el7  docker-ce-stable', '26.1.4'],
  ['dnf', 'a newer one', 'Available Upgrades\ndocker-ce.x86_64  3:29.0.1-1.el9  docker-ce-stable', '29.0.1'],
])('asks %s which Docker an update would bring: %s', (tool, _, answer, expected) => {
  const { run, peer } = openHost({ [tool]: `echo '${answer}'` });
  expect(readHostFacts(run(readHostCommand(peer, '', { packages: true })).stdout)).toMatchObject({
    facts: { dockerUpdate: expected },
  });
});

it('knows the images that Red Hat’s Docker lists with docker.io/ in front', () => {
  const name = 'docker.io/rajchaudhuri/weave:2.9.0';
  const { run, peer } = openHost({
    docker: `case $1 in images) echo ${name} ;; image) echo amd64 ${name} ;; esac`,
  });
  expect(readHostFacts(run(readHostCommand(peer, '', { upgrade: true })).stdout)).toMatchObject({
    facts: { upgrade: { known: true, value: { images: new Map([['rajchaudhuri/weave:2.9.0', 'amd64']]) } } },
  });
});

it('keeps the script that an installation replaces, also if it is sent twice', () => {
  const { peer, send, files } = openHost();
  const install = installScript(peer, peer.weave, digestOf(script), 'r1', { input: new Secret(script) });
  expect([send(install).status, send(install).status]).toEqual([0, 0]);
  expect(files()).toEqual({ weave: script, 'weave.weave-console-r1': 'old' });
});

it('installs nothing of a script that is cut off', () => {
  const { peer, send, files } = openHost();
  const input = new Secret(script.slice(0, 300));
  expect(send(installScript(peer, peer.weave, digestOf(script), 'r1', { input })).status).toBe(
    EXIT_HOST_UNCHANGED,
  );
  expect(files()).toEqual({ weave: 'old' });
});

it('makes the folder of the script, so that every account can run it', () => {
  const { peer, folder, send } = openHost();
  const path = `${folder}/opt/bin/weave`;
  send(installScript(peer, path, digestOf(script), 'r1', { input: new Secret(script) }), 'umask 077; ');
  expect([path, dirname(path)].map((one) => statSync(one).mode & 0o777)).toEqual([0o755, 0o755]);
});

it('downloads by wget on a host without curl', () => {
  expect(openHost({ wget: 'echo "$*"' }).run(previewDownload('URL')).stdout).toBe(
    'weave-console-bytes 0\n-nv -t 1 -T 20 -O - URL\n',
  );
});

it.each([
  [
    'curl, which adds advice on certificates',
    'curl',
    "printf 'curl: (60) SSL certificate problem: self-signed certificate\\nMore details here: URL\\n\\nhow to fix it\\n' >&2; exit 60",
    'curl: (60) SSL certificate problem: self-signed certificate',
  ],
  [
    'wget, whose quotes follow the locale',
    'wget',
    `[ "$LC_ALL" = C ] && quote="'" || quote=’; echo "wget: unable to resolve host address \${quote}github.com$quote" >&2; exit 4`,
    "wget: unable to resolve host address 'github.com'",
  ],
])('reports the cause of a failed download by %s', (_, tool, stub, cause) => {
  const { peer, folder } = openHost({ [tool]: stub, mkdir: '' });
  const lastError = (command: Command) => {
    const line = withoutSystemPath(commandLine(command, { sudo: false }));
    const { stderr } = spawnSync('/bin/sh', ['-c', line], {
      env: { PATH: `${folder}/bin` },
      encoding: 'utf8',
    });
    return stderr.trimEnd().split('\n').at(-1);
  };
  expect(lastError(previewDownload('URL'))).toBe(cause);
  expect(lastError(placeScript(peer, digestOf(script), { address: 'URL' }))).toBe(
    `weave-console-reason download-failed ${cause}`,
  );
});

it.each([
  ['a profile', '.profile', 'export https_proxy="http://proxy:3128"', 'exit 6'],
  [
    'a profile that sets one variable from another',
    '.profile',
    'http_proxy=http://proxy:3128\nexport https_proxy=$http_proxy',
    'exit 6',
  ],
  [
    'a profile that also computes one, and has a command named proxy',
    '.profile',
    'export https_proxy=http://proxy:3128\nexport https_proxy=http://$HOST:3128\nproxy off',
    'exit 6',
  ],
  ["curl's own settings", '.curlrc', 'insecure\nproxy = "http://proxy:3128"', 'exit 6'],
  [
    'a profile, where a portal answers directly',
    '.profile',
    'export HTTPS_PROXY=http://proxy:3128',
    "echo '<html>'",
  ],
])('downloads through the proxy of %s', (_, file, text, direct) => {
  const { send, write, folder } = openHost({
    curl: `if [ "$https_proxy" = http://proxy:3128 ]; then echo '#!/bin/sh'; else ${direct}; fi`,
  });
  write(file, `${text}\n`);
  // A proxy that is gone must not hide the others.
  if (file !== '.curlrc') write('.curlrc', 'proxy = http://gone:3128\n');
  expect(send(previewDownload('URL'), `export HOME=${folder}; `)).toMatchObject({
    status: 0,
    stdout: 'weave-console-bytes 0\n#!/bin/sh\n',
  });
});
