import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { knownValue } from '../../../source/host/facts/known.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { commandLine, revealInput } from '../../../source/remote/command.ts';
import { JOB_NAME } from '../../../source/remote/job.ts';
import { type ProbeOptions, readHostCommand } from '../../../source/remote/read-host.ts';
import { leftoverFacts } from '../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

const folder = mkdtempSync(join(tmpdir(), 'weave-inspect-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const at = (name: string) => join(folder, name);

const stub = (name: string, body: string) => {
  mkdirSync(at('bin'), { recursive: true });
  writeFileSync(at(`bin/${name}`), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
};

/** A host whose docker, ip, getent and weave say this; everything else is this machine's own. */
const stubs = (given: Record<string, string> = {}) => {
  const usual = {
    docker: `case "$1" in
      ps) printf 'web\\nweave\\nweavedb\\n' ;;
      images) echo mirror/weaveexec:2.8.1 ;;
      inspect) echo '{"Status":"running","ExitCode":0} {"Name":"no"}' ;;
    esac`,
    ip: `case "$*" in *route*) printf '10.77.0.0/24 dev eth0\\ndefault via 10.77.0.1\\nunreachable 10.40.0.0/16\\n' ;; *weave*) exit 0 ;; esac`,
    getent:
      'for name; do :; done; case $name in good|127.*) echo 127.0.0.1 ;; slow) exit 124 ;; *) exit 2 ;; esac',
    systemctl: 'printf "LoadState=loaded\\nActiveState=active\\nUnitFileState=enabled\\nRestart=no\\n"',
    sudo: 'exit 1',
  };
  for (const [name, body] of Object.entries({ ...usual, ...given })) stub(name, body);
  writeFileSync(
    at('weave'),
    `#!/bin/sh\nSCRIPT_VERSION="2.8.1"\nDOCKERHUB_USER=\${DOCKERHUB_USER:-mirror}\n`,
    { mode: 0o755 },
  );
};

const inspect = (
  environment: string | null,
  options: ProbeOptions & { readonly peer?: Partial<HostConfig>; readonly salt?: string } = {},
) => {
  const peer = inventoryPeer({ environmentFile: at('env'), weave: at('weave'), ...options.peer });
  if (environment !== null) writeFileSync(at('env'), environment);
  const command = readHostCommand(peer, options.salt ?? 's', { ports: true, ...options });
  const { stdout, status } = spawnSync('/bin/sh', ['-c', commandLine(command, { sudo: false })], {
    encoding: 'utf8',
    input: revealInput(command),
    env: { ...process.env, PATH: `${at('bin')}:${process.env.PATH}` },
  });
  return { stdout, status, read: readHostFacts(stdout, peer.environmentFile) };
};

const inspected = (...args: Parameters<typeof inspect>): HostFacts => {
  const { read, stdout } = inspect(...args);
  if (read.kind !== 'facts') throw new Error(`${read.why}\n${stdout}`);
  return read.facts;
};

describe('the reading of a host', () => {
  it('tells all that a procedure asks', () => {
    stubs();
    const text = '# note\nWEAVE_PASSWORD="hunter2"\nPEERS="10.0.0.1 10.0.0.2"\nWEAVE_MTU=1400';
    const it = inspected(text);
    expect(it).toMatchObject({
      scriptVersion: { known: true, value: '2.8.1' },
      ...leftoverFacts({ container: true, volume: true, bridge: true }),
      routes: { known: true, value: ['10.77.0.0/24', '10.40.0.0/16'] },
      file: {
        path: at('env'),
        state: 'there',
        digest: createHash('sha256').update(text).digest('hex'),
        peers: ['10.0.0.1', '10.0.0.2'],
        mode: '644',
        writable: true,
        obstacle: null,
      },
    });
    expect(it.file.content?.reveal()).toBe(text);
    expect(JSON.stringify(it)).not.toContain('hunter2');
  });

  it('tells whether a command of a console still runs there, and disturbs none', async () => {
    stubs();
    const running = () => knownValue(inspected('PEERS=a\n', { peer: { stateDir: at('state') } }).running);
    rmSync(at('state'), { recursive: true, force: true });
    expect(running()).toBe(false);
    mkdirSync(at('state'));
    writeFileSync(at('state/lock.running'), 'weave-rmpeer\n');
    expect(running()).toBe(false);
    const holder = spawn('flock', ['-x', at('state/lock.running'), 'sh', '-c', 'echo held; exec cat']);
    await once(holder.stdout, 'data');
    expect(running()).toBe(true);
    const gone = once(holder, 'exit');
    holder.stdin.end();
    await gone;
    expect(running()).toBe(false);
    expect(readFileSync(at('state/lock.running'), 'utf8')).toBe('weave-rmpeer\n');
  });

  it.each([
    [JOB_NAME, true],
    ['weave-rmpeer', false],
  ])('tells whether the host is restarting while %s runs, and not afterwards', async (name, isRestarting) => {
    stubs();
    const restarting = () => inspected('PEERS=a\n', { peer: { stateDir: at('state') } }).restarting;
    mkdirSync(at('state'), { recursive: true });
    writeFileSync(at('state/lock.running'), `${name}\n`);
    const holder = spawn('flock', ['-x', at('state/lock.running'), 'sh', '-c', 'echo held; exec cat']);
    await once(holder.stdout, 'data');
    const meanwhile = restarting();
    const gone = once(holder, 'exit');
    holder.stdin.end();
    await gone;
    expect([meanwhile, restarting()]).toMatchObject([{ value: isRestarting }, { value: false }]);
  });

  it('reads a unit whole, and shows no secret of it', () => {
    const unit = '[Service]\nEnvironment="WEAVE_PASSWORD=hunter2"\nExecStart=/bin/true\n';
    writeFileSync(at('weave.service'), unit);
    const dropIn = at('weave.service.d/10-limits.conf');
    mkdirSync(at('weave.service.d'), { recursive: true });
    writeFileSync(dropIn, '[Service]\nEnvironment=TOKEN=hunter2\n');
    stubs({
      systemctl: `printf 'LoadState=loaded\\nFragmentPath=${at('weave.service')}\\nDropInPaths=${dropIn}\\nNeedDaemonReload=yes\\n'`,
    });
    const read = inspected('PEERS=a\n');
    expect(read.unitFile).toMatchObject({
      path: at('weave.service'),
      digest: createHash('sha256').update(unit).digest('hex'),
      unread: true,
    });
    expect(read.unitFile.content?.reveal()).toBe(unit);
    expect(read.setup?.unitFiles.map(({ content }) => content?.reveal())).toEqual([
      readFileSync(dropIn, 'utf8'),
    ]);
    expect(JSON.stringify(read)).not.toContain('hunter2');
    const salted = (salt: string) => inspected('PEERS=a\n', { salt }).setup?.hidden.TOKEN;
    expect(salted('s')).toBe(salted('s'));
    expect(salted('t')).not.toBe(salted('s'));
    stubs({ systemctl: 'exit 1' });
    expect(inspected('PEERS=a\n').unitFile).toEqual({
      path: '',
      digest: null,
      content: null,
      mode: null,
      unread: null,
    });
  });

  it('says what is not there', () => {
    stubs({ docker: 'exit 1', ip: 'exit 1' });
    rmSync(at('env'), { force: true });
    expect(inspected(null)).toMatchObject({
      file: { state: 'missing', digest: null, peers: null, writable: true, obstacle: null },
      ...leftoverFacts({ container: null, volume: null, bridge: null }),
      routes: { known: false, because: 'ip route list failed', reason: 'failed' },
    });
    stubs({ docker: 'echo web', ip: '[ "$5" = lo ]' });
    expect(inspected(null)).toMatchObject(leftoverFacts({ container: false, volume: false, bridge: false }));
  });

  it.each([
    ['an empty file', '', 'there'],
    ['umlauts, continued lines and CRLF', '# ä\n\nPEERS="a \\\n b"\r\nWEAVE_TOKEN="\nhunter2\n"', 'there'],
    ['a NUL byte', 'PEERS=a\n\0\n', 'unreadable'],
    ['too many lines', '\n'.repeat(1_100), 'unreadable'],
    ['too many bytes', `# ${'x'.repeat(70_000)}\n`, 'unreadable'],
  ])('brings a text byte by byte, and nothing else: %s', (_, bytes, state) => {
    stubs();
    writeFileSync(at('env'), bytes);
    const { file } = inspected(null);
    expect([file.state, file.content?.reveal()]).toEqual([state, state === 'there' ? bytes : undefined]);
  });

  it('shows no peer that may be a password', () => {
    stubs();
    expect(inspected('PEERS="--pw hunter2 b"\n').file).toMatchObject({
      peers: ['(removed)', 'b'],
      obstacle: 'has an option in PEERS that may carry a password',
    });
  });

  it('lets no content pass for a field of its own', () => {
    const forged = '= file-digest x\n! docker y\nweave-console-host 1 end\n= left-container no\n';
    stubs({
      docker: `printf '%s' '${forged}'; printf 'weave\\nx/weaveexec:1\\n'`,
      ip: `printf '%s' '${forged}'`,
    });
    writeFileSync(at('weave'), `#!/bin/sh\nSCRIPT_VERSION=1\nprintf '%s' '${forged}'\n`, { mode: 0o755 });
    const text = `A="\n${forged}"\nPEERS=a\n`;
    expect(inspected(text)).toMatchObject({
      leftovers: { value: { container: true } },
      file: { digest: createHash('sha256').update(text).digest('hex'), peers: ['a'] },
      routes: { known: true, value: [] },
    });
  });

  it('is believed only as a whole', () => {
    stubs();
    const { stdout } = inspect('PEERS=a\n');
    for (let cut = 0; cut < stdout.length - 1; cut += 97)
      expect(readHostFacts(stdout.slice(0, cut)).kind).toBe('garbled');
  });
});

describe('what can be reached and resolved from there', () => {
  let server: Server;
  let port = 0;
  let closed = 0;
  beforeAll(async () => {
    const listen = (one: Server) =>
      new Promise<number>((done) => {
        one.listen(0, '127.0.0.1', () => done((one.address() as { port: number }).port));
      });
    // As weave: it waits for the other side to say something.
    server = createServer((socket) => void socket.on('error', () => {}));
    port = await listen(server);
    const other = createServer();
    closed = await listen(other);
    await new Promise((done) => other.close(done));
  });
  afterAll(() => new Promise((done) => server.close(done)));

  it.each(['curl', 'bash'])('is told by %s', (tool) => {
    // A curl that knows no telnet, as of curl-minimal, leaves it to the next.
    stubs(tool === 'curl' ? {} : { curl: 'exit 1' });
    if (tool === 'curl') rmSync(at('bin/curl'), { force: true });
    const [open, shut] = [`127.0.0.1:${port}`, `127.0.0.1:${closed}`];
    const it = inspected('PEERS=a\n', { ask: [open, shut, 'good', 'slow', 'bad'] });
    expect([it.reaches.get(open), it.reaches.get(shut)]).toEqual(['open', 'refused']);
    expect([...it.resolves].sort()).toEqual(
      [
        [open, true],
        [shut, true],
        ['good', true],
        ['bad', false],
      ].sort(),
    );
  });

  it('leaves ports alone where only names are asked for', () => {
    stubs();
    const it = inspected('PEERS=a\n', { ask: ['good'], ports: false });
    expect([it.resolves.get('good'), it.reaches.size]).toEqual([true, 0]);
  });

  it('is not known without a tool', () => {
    stubs({ curl: 'exit 1', bash: 'echo "not known" >&2; exit 1' });
    expect(inspected('PEERS=a\n', { ask: ['good'] }).reaches.get('good')).toBe('unknown');
    rmSync(at('bin/bash'));
    rmSync(at('bin/curl'));
  });

  it('is asked of nothing that is no address', () => {
    const peer = inventoryPeer();
    const { args } = readHostCommand(peer, 's1', {
      ask: ['h1', '-x', 'a b', '$(reboot)', 'h2:6790', 'fd00::1', '[fd00::2]:6790'],
      ports: true,
    });
    expect(args.slice(7)).toEqual([
      's1',
      '-',
      ...['h1', 'h1', '6783'],
      ...['h2:6790', 'h2', '6790'],
      ...['fd00::1', 'fd00::1', '6783'],
      ...['[fd00::2]:6790', 'fd00::2', '6790'],
    ]);
  });
});

it('is plain sh, and only reads', () => {
  const { script, effect, privileged } = readHostCommand(inventoryPeer(), 's', { attached: true });
  expect([effect, privileged]).toEqual(['reads', 'if-possible']);
  expect(script).not.toMatch(/\[\[ |<<<|<\(|^\s*local /m);
  writeFileSync(at('script'), script);
  expect(spawnSync('sh', ['-n', at('script')]).status).toBe(0);
  expect(script).not.toMatch(/\b(rm|mv|cp|mkdir|chmod|kill) /);
});
