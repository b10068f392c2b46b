import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { reportAnswer } from '../../../../source/demo/http.ts';
import { allocate } from '../../../../source/demo/world/ipam.ts';
import type { ConnectionProblem } from '../../../../source/host/connection-problem.ts';
import { HOST_BEGIN, HOST_END } from '../../../../source/host/probe-fields.ts';
import type { PeerLink, TunnelAnswer } from '../../../../source/ports.ts';
import type { Outcome } from '../../../../source/remote/command.ts';
import { projectionPath, summaryPath } from '../../../../source/remote/report.ts';
import { createHostPoller } from '../../../../source/session/polling/host-poller.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import { primed } from '../../../support/demo/build.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

const FULL = readFileSync('test/fixtures/traces/03-primed-5of5/a-primed/h1.report.json', 'utf8');
const BRIEF = readFileSync('test/fixtures/traces/16-http/report-projection.out', 'utf8');
const STATUS = '127.0.0.1:6782';
const CONTROL = '127.0.0.1:6784';

const problem = (
  kind: ConnectionProblem['kind'],
  layer: ConnectionProblem['layer'] = 'ssh',
): ConnectionProblem => ({ kind, layer, text: `why: ${kind}` });
const answered = (status: number, body: string): TunnelAnswer => ({ kind: 'answered', status, body });
const refused: TunnelAnswer = { kind: 'closed-port', prohibited: false, why: problem('refused', 'weave') };
const prohibited: TunnelAnswer = { ...refused, prohibited: true };
const exited = (code: number, stdout = '', stderr = ''): Outcome => ({
  kind: 'exited',
  code,
  stdout,
  stderr,
  took: 1,
});
const noShell: Outcome = { kind: 'unsent', why: problem('no-shell') };
const noLogin = exited(1, 'This account is currently not available.\n');

/** What a host answers: at its ports, and to commands by name. */
type FakeHost = {
  readonly ports?: Readonly<Record<string, (request: { readonly path: string }) => TunnelAnswer>>;
  readonly commands?: Readonly<Record<string, () => Outcome | Promise<Outcome>>>;
};

const pollerOf = ({ ports = {}, commands = {} }: FakeHost, time = fakeClock()) => {
  const asked: string[] = [];
  const unexpected = (what: string) => () => {
    throw new Error(`nobody expected ${what}`);
  };
  const link: PeerLink = {
    tunnel: {
      get: async (to, { path }) => {
        const port = `${to.host}:${to.port}`;
        asked.push(`${port} ${{ [summaryPath]: 'summary', [projectionPath]: 'projection' }[path] ?? 'full'}`);
        return (ports[port] ?? unexpected(port))({ path });
      },
    },
    shell: {
      read: async ({ name }) => {
        asked.push(name);
        return (commands[name] ?? unexpected(name))();
      },
    },
  };
  const poller = createHostPoller(link, inventoryPeer(), time.clock);
  return {
    ...time,
    poller,
    /** Polls, and returns the result with the requests that it took. */
    poll: async (onlyWatching?: boolean) => {
      asked.length = 0;
      return [await poller.poll(onlyWatching), [...asked]] as const;
    },
  };
};
const port = (answer: TunnelAnswer, report?: Outcome): FakeHost => ({
  ports: { [STATUS]: () => answer },
  ...(report && { commands: { report: () => report } }),
});

describe('a report', () => {
  it('comes from the status port, as a projection', async () => {
    const weave = ({ path }: { path: string }) => answered(200, path.includes('format=') ? BRIEF : FULL);
    const [result, asked] = await pollerOf({ ports: { [STATUS]: weave } }).poll();
    expect(result).toMatchObject({ kind: 'report', via: 'status-port', report: { nickname: 'h1' } });
    expect(asked).toEqual([`${STATUS} projection`]);
  });

  it.each([
    ['an error', answered(400, 'error: must supply one format parameter')],
    ['something else', answered(200, '<html>')],
    ['half a projection', answered(200, BRIEF.slice(0, 300))],
  ])('is requested whole from then on if weave sends %s', async (_, answer) => {
    const { poll } = pollerOf({
      ports: { [STATUS]: ({ path }) => (path.includes('format=') ? answer : answered(200, FULL)) },
    });
    expect(await poll()).toMatchObject([{ kind: 'report' }, [`${STATUS} projection`, `${STATUS} full`]]);
    expect(await poll()).toMatchObject([{ kind: 'report' }, [`${STATUS} full`]]);
  });

  it('comes from a command on the host if forwarding is prohibited', async () => {
    const curl = exited(0, `Welcome to {h1}\n${BRIEF}\n200 ${CONTROL}\n`);
    const { poll } = pollerOf(port(prohibited, curl));
    for (let times = 0; times < 2; times += 1)
      expect(await poll()).toMatchObject([
        { kind: 'report', via: 'curl' },
        [`${STATUS} projection`, 'report'],
      ]);
  });
});

it.each<[string, TunnelAnswer, object]>([
  ['no report', answered(200, '<html>\u001b[31mhello'), { why: 'the answer is not JSON, or was cut short' }],
  ['an error', answered(404, 'gone'), { why: `${STATUS} answered with HTTP status 404 instead of a report` }],
  ['no HTTP', { kind: 'failed', why: problem('protocol', 'weave') }, { why: 'why: protocol' }],
])('calls %s from the port a bad reply', async (_, answer, result) => {
  const [got] = await pollerOf(port(answer)).poll();
  expect(got).toMatchObject({ kind: 'garbled', via: 'status-port', ...result });
});

describe('without an answer', () => {
  const nothingListens = exited(7, `\n000 ${STATUS}\n\n000 ${CONTROL}\n`, 'curl: (7) Failed to connect');

  it('weave is stopped if nothing listens; the host isn’t asked again in each poll', async () => {
    let answer: TunnelAnswer = refused;
    const { poll, advance } = pollerOf({
      ports: { [STATUS]: () => answer },
      commands: { report: () => nothingListens },
    });
    const stopped = { kind: 'silent', why: { kind: 'refused', layer: 'weave' } };
    expect(await poll()).toMatchObject([stopped, { length: 2 }]);
    await advance(2000);
    expect(await poll()).toMatchObject([stopped, { length: 1 }]);
    answer = answered(200, BRIEF);
    expect(await poll()).toMatchObject([{ kind: 'report', via: 'status-port' }, { length: 1 }]);
  });

  it.each<[string, TunnelAnswer, Outcome, object]>([
    ['stopped, even if the account has no shell', refused, noShell, { layer: 'weave', kind: 'refused' }],
    [
      'unknown if the account may neither forward nor run commands',
      prohibited,
      noLogin,
      { layer: 'ssh', kind: 'no-shell', text: expect.stringContaining('not available') },
    ],
    [
      'unknown if the account may neither forward nor use docker',
      prohibited,
      exited(1, '\n', 'docker: permission denied'),
      { layer: 'ssh', kind: 'no-shell', text: expect.stringContaining('permission denied') },
    ],
    [
      'hanging if curl times out',
      prohibited,
      exited(28, `\n000 ${STATUS}\n`),
      { layer: 'weave', kind: 'timeout' },
    ],
  ])('weave is %s', async (_, answer, report, why) => {
    const { poll } = pollerOf(port(answer, report));
    for (let times = 0; times < 2; times += 1)
      expect((await poll())[0]).toMatchObject({ kind: 'silent', why });
  });

  it.each([problem('timeout'), problem('timeout', 'weave'), problem('host-key'), problem('closed')])(
    'a problem with $layer ($kind) ends the poll at once',
    async (why) => {
      const [result, asked] = await pollerOf(port({ kind: 'failed', why })).poll();
      expect([result, asked]).toEqual([{ kind: 'silent', at: 1000, why }, [`${STATUS} projection`]]);
    },
  );
});

describe('reading the host', () => {
  const read = (outcome: Outcome, took = 0) => {
    const time = fakeClock();
    const probe = async () => {
      await time.advance(took);
      return outcome;
    };
    return pollerOf({ commands: { probe } }, time).poller.read();
  };

  it('returns its facts, and its clock skew at the end', async () => {
    const remote = 1_700_000_000_000 + 1000 + 100 + 7000;
    const output = exited(0, `${HOST_BEGIN}\n= hostname h1\n= clock-ms ${remote}\n${HOST_END}\n`);
    expect(await read(output, 100)).toMatchObject({
      kind: 'facts',
      at: 1100,
      skew: 7000,
      facts: { hostname: 'h1' },
    });
    expect(await read(exited(0, `${HOST_BEGIN}\n${HOST_END}\n`))).toMatchObject({ skew: null });
  });

  it.each<[string, Outcome, object]>([
    ['SSH allows no commands', noShell, { kind: 'no-shell' }],
    [
      'the login shell refuses',
      noLogin,
      { kind: 'no-shell', text: expect.stringContaining('not available') },
    ],
    [
      'a forced command runs instead',
      exited(0, 'go away\u001b[2J'),
      { kind: 'no-shell', text: expect.stringMatching(/said: go away\)/) },
    ],
    ['the output is cut', exited(0, `${HOST_BEGIN}\n= hostname h1\n`), { kind: 'protocol' }],
    ['the link breaks', { kind: 'lost', why: problem('closed'), stdout: '' }, problem('closed')],
    [
      'it is killed',
      { kind: 'killed', signal: 'SIGKILL', stdout: '', stderr: '', took: 1 },
      { kind: 'closed' },
    ],
  ])('says why it failed if %s', async (_, outcome, why) => {
    expect(await read(outcome)).toMatchObject({ kind: 'none', why: { layer: 'ssh', ...why } });
  });
});

it('cleans what a host says, however its commands end', async () => {
  const odd = 'x\u001b[31m\u202ey';
  const outcomes: readonly Outcome[] = [
    { kind: 'killed', signal: odd, stdout: '', stderr: odd, took: 1 },
    exited(1, '', odd),
    exited(28, `\n000 ${odd}\n`),
    exited(0, `{}\n404 ${odd}\n`),
  ];
  for (const outcome of outcomes) {
    const commands = { report: () => outcome, probe: () => outcome, log: () => outcome };
    const { poller } = pollerOf({ ...port(prohibited), commands });
    const said = JSON.stringify([await poller.poll(), await poller.read(), await poller.log(3)]);
    expect(said).toMatch(/x\ufffdy|\(removed\)/);
    expect(said).not.toMatch(/\\u001b|\u202e/);
  }
});

it.each([
  [exited(0, 'one\ntwo\u001b[31m\nthree\n'), { kind: 'there', lines: ['one', 'two', 'three'] }],
  [
    exited(1, '', 'No journal files were found.'),
    {
      kind: 'failed',
      why: 'journalctl on 10.0.0.11 ended with exit code 1: No journal files were found.',
    },
  ],
  [noShell, { kind: 'failed', why: 'why: no-shell' }],
])('reads the log, cleaned, or says why not', async (outcome, log) => {
  expect(await pollerOf({ commands: { log: () => outcome } }).poller.log(3)).toMatchObject(log);
});

describe('a report after another', () => {
  const short = () => {
    const report = JSON.parse(FULL);
    const { Name, Targets, Connections, Peers } = report.Router;
    const names = Peers.map(({ Name, NickName }: Record<string, string>) => ({ Name, NickName }));
    return { Router: { Name, Targets, Connections, Peers: names }, IPAM: report.IPAM };
  };
  const swap = (rows: Record<string, unknown>[], field: string) => {
    const values = rows.map((row) => row[field]).reverse();
    for (const [at, row] of rows.entries()) row[field] = values[at];
  };
  it.each<[string, boolean, (report: ReturnType<typeof short>) => unknown]>([
    ['the order of its targets', true, ({ Router }) => Router.Targets.reverse()],
    ['the order of its links', true, ({ Router }) => Router.Connections.reverse()],
    ['the order of its peers', true, ({ Router }) => Router.Peers.reverse()],
    ['a target', false, ({ Router }) => Router.Targets.pop()],
    ['a link that is there twice', false, ({ Router }) => Router.Connections.push(Router.Connections[0])],
    ['which link has which state', false, ({ Router }) => swap(Router.Connections, 'State')],
    ['which peer has which nickname', false, ({ Router }) => swap(Router.Peers, 'NickName')],
    ['who owns which addresses', false, ({ IPAM }) => swap(IPAM.Entries, 'Peer')],
  ])('that differs in %s is the same one: %s', async (_, isSame, change) => {
    const body = short();
    const { poller } = pollerOf({ ports: { [STATUS]: () => answered(200, JSON.stringify(body)) } });
    const first = await poller.poll();
    change(body);
    const second = await poller.poll();
    if (first.kind !== 'report' || second.kind !== 'report') throw new Error('no report');
    expect(first.report === second.report).toBe(isSame);
  });
});

describe('a steady report', () => {
  const [SUMMARY, PROJECTION] = [`${STATUS} summary`, `${STATUS} projection`];
  const steady = async (peers = 8, toSummary?: TunnelAnswer) => {
    const bench = primed(peers);
    const weave = ({ path }: { path: string }): TunnelAnswer =>
      (path === summaryPath && toSummary) || {
        kind: 'answered',
        ...reportAnswer(bench.world, bench.weaver('h1'), path),
      };
    const host = pollerOf({ ports: { [STATUS]: weave } });
    await host.poll(true);
    const [result, asked] = await host.poll(true);
    expect(asked).toEqual([PROJECTION]);
    return { ...host, bench, report: result.kind === 'report' && result.report };
  };

  it('is confirmed by its summary, for a minute at most', async () => {
    const { poll, advance, report } = await steady();
    await advance(2000);
    expect(await poll(true)).toMatchObject([{ at: 3000, report }, [SUMMARY]]);
    await advance(58_000);
    expect((await poll(true))[1]).toEqual([PROJECTION]);
    expect((await poll(true))[1]).toEqual([SUMMARY]);
  });

  it('needs only its summary while containers start', async () => {
    const { poll, bench } = await steady();
    const weaver = bench.weaver('h1');
    allocate(bench.world, weaver);
    const report = { ipam: { activeIps: weaver.allocated.length } };
    expect(await poll(true)).toMatchObject([{ report }, [SUMMARY]]);
  });

  it('is fetched in the same poll when it changes, and until it is steady again', async () => {
    const { poll, bench } = await steady(9);
    bench.world.exit('h2', 0);
    bench.pass(5);
    expect(await poll(true)).toMatchObject([{ report: { peers: { length: 8 } } }, [SUMMARY, PROJECTION]]);
    expect((await poll(true))[1]).toEqual([PROJECTION]);
    expect((await poll(true))[1]).toEqual([SUMMARY]);
  });

  it.each([
    ['for a change', 8, false],
    ['in a small cluster', 7, true],
  ])('is fetched each time %s', async (_, peers, onlyWatching) => {
    const { poll } = await steady(peers);
    expect((await poll(onlyWatching))[1]).toEqual([PROJECTION]);
  });

  it('is fetched if weave has no summary', async () => {
    const { poll } = await steady(8, answered(500, 'error during template execution'));
    expect(await poll(true)).toMatchObject([{ kind: 'report' }, [SUMMARY, PROJECTION]]);
  });

  it('does not stand for a weave that hangs, nor afterwards', async () => {
    const { poll } = await steady(8, { kind: 'failed', why: problem('timeout', 'weave') });
    expect(await poll(true)).toMatchObject([{ kind: 'silent' }, [SUMMARY]]);
    expect((await poll(true))[1]).toEqual([PROJECTION]);
  });
});
