import { describe, expect, it } from 'vitest';
import { buildProcedure } from '../../../source/change/build-procedure.ts';
import { planPage } from '../../../source/change/describe/plan.ts';
import { runPreconditions, stepCommand } from '../../../source/change/engine/evaluate-step.ts';
import { procedures } from '../../../source/change/procedures/index.ts';
import { optionalReason } from '../../../source/change/steps/step.ts';
import { revealInput } from '../../../source/remote/command.ts';
import { inventoryPeer } from '../../support/inventory-peer.ts';
import { playChange, procedureFor } from '../../support/played-change.ts';
import {
  blindTo,
  changeOf,
  five,
  including,
  issues,
  missing,
  readArguments,
  six,
  withEntries,
  withFault,
  withIpam,
  worldAt,
} from '../../support/steps.ts';
import { startFacts } from '../../support/watches.ts';
import {
  factsOf,
  fileOf,
  type Given,
  host,
  inspectionOf,
  noFile,
  notInspected,
  peer,
  peersLine,
  spareOf,
  stepOf,
  unitFileOf,
  unitOf,
} from '../../support/world.ts';

const add = changeOf('add-peer', five, 'h6');
const healthy = worldAt('18-golden-add/0-before');
type Changes = NonNullable<Parameters<typeof healthy>[0]>;
/** Five healthy peers, and a clean host. */
const adding = ({ hosts, ...given }: Changes = {}) =>
  healthy({ ...given, hosts: { h6: spareOf('h6'), ...hosts } });
const spare = (given: Given): Changes => ({ hosts: { h6: spareOf('h6', given) } });
const facts = (given: Parameters<typeof factsOf>[1]): Changes => spare({ facts: factsOf('h6', given) });
const unknown = { known: false, because: 'nobody knows' } as const;
const paxos = { elector: true, known: 1, quorum: 3 };
const reaching = (name: string, to: string, how: 'open' | 'timeout' | 'unknown') => ({
  reaches: new Map([...factsOf(name).reaches, [host(to), how] as const]),
});
const saved = { list: six.map(host), template: [host('h1')], away: [] };

const weave = (reports: Changes['reports']): Changes => ({ reports });
const files = (name: string, ...lines: string[]): Changes => ({ hosts: { [name]: { file: fileOf(lines) } } });

describe('before a host is added', () => {
  it.each<[string, Changes]>([
    ['', {}],
    // The new host.
    ['block host-reached !, unknown root', { hosts: { h6: notInspected('h6') } }],
    ['block root', facts({ root: false, sudo: false })],
    ['block root', facts({ tools: ['awk'] })],
    ['block docker', spare({ leftovers: { container: null, volume: null, bridge: false } })],
    ['block weave-version', facts({ scriptVersion: { known: true, value: '2.6.0' } })],
    ['block weave-version', facts({ scriptVersion: unknown })],
    ['block clean', spare({ leftovers: { container: false, volume: true, bridge: true } })],
    ['unknown clean', spare({ leftovers: { container: false, volume: null, bridge: false } })],
    ['block unique-host', facts({ machineId: factsOf('h2').machineId })],
    ['unknown unique-host', facts({ machineId: unknown })],
    ['warn unique-host', facts({ hostname: 'h2' })],
    ['block range-free', spare({ routes: { known: true, value: ['10.40.0.0/16'] } })],
    ['block docker-fits', spare({ start: startFacts({ docker: { version: '27.3.1', oldestApi: '1.24' } }) })],
    ['', spare({ start: startFacts({ images: [] }) })],
    [
      'warn iptables',
      spare({ start: startFacts({ iptables: 'legacy', unitVariables: { WEAVE_VERSION: '2.9.0' } }) }),
    ],
    ['block new-file', spare({ file: { ...noFile, writable: false } })],
    ['block files-editable', { hosts: { h4: { file: { ...factsOf('h4').file, writable: false } } } }],
    // It is replaced by that of the peers.
    ['', spare({ unitFile: unitFileOf({ lines: ['[Service]'] }) })],
    ['unknown range-free', spare({ routes: unknown })],
    ['block resolves', spare({ resolves: new Map([[host('h2'), false]]) })],
    ['warn clock', spare({ skew: 120_000 })],
    ['block clock', spare({ skew: -3_600_000 })],
    ['unknown clock', spare({ skew: null })],
    ['block ports', spare(reaching('h6', 'h2', 'timeout'))],
    ['block ports', { hosts: { h3: reaching('h3', 'h6', 'timeout') } }],
    ['block ports', { hosts: { h3: reaching('h3', 'h6', 'open') } }],
    ['unknown ports', { hosts: { h3: reaching('h3', 'h6', 'unknown') } }],
    ['block unit', facts({ unit: unitOf({ load: 'masked' }) })],
    ['warn unit', facts({ unit: unitOf({ digest: 'e'.repeat(64) }) })],
    // The peers.
    ['warn seen:h5', weave({ h5: 'timeout' })],
    ['unknown seen:h5', weave({ h5: null })],
    ['unknown seen:h1', { age: 15_001 }],
    ['warn same-version', weave({ h2: (report) => ({ ...report, version: '2.6.0' }) })],
    ['block same-range', weave({ h1: withIpam({ range: '10.2.0.0/16' }) })],
    ['block same-encryption', weave({ h1: (report) => ({ ...report, encryption: true }) })],
    ['block names-unique', weave({ h2: (report) => ({ ...report, name: '12:e0:96:5c:ff:26' }) })],
    ['block names-unique', weave({ h3: withFault('name-collision') })],
    ['warn names-unique', weave({ h2: (report) => ({ ...report, nickname: 'h1' }) })],
    ['block nothing-pending', weave({ h1: withIpam({ entries: [], paxos }) })],
    ['warn nothing-pending', weave({ h1: withIpam({ pendingAllocates: 1 }) })],
    ['block no-partition, warn full-mesh', weave({ h2: blindTo('h4'), h4: blindTo('h2') })],
    // Who owns the addresses. Versions may lag.
    ['', weave({ h3: withEntries(({ version }) => ({ version: version + 1 })) })],
    ['block same-ring !', weave({ h5: withIpam({ entries: [] }) })],
    ['block same-ring !', weave({ h2: withFault('seeded-apart') })],
    [
      'block same-ring !',
      weave({ h4: withEntries(({ token }) => (token === '10.38.0.0' ? { owner: 'x' } : {})) }),
    ],
    ['warn owners-in-sight', weave({ h1: withEntries(({ nickname }) => ({ known: nickname !== 'h5' })) })],
    ['block owners-in-sight', weave({ h1: withEntries(() => ({ owner: 'stranger', known: false })) })],
    // Two members that never answered here are cut off.
    [
      'warn owners-in-sight',
      { reports: { h1: 'timeout', h2: 'timeout', h3: blindTo('h1', 'h2') }, last: {} },
    ],
    // The files.
    ['', files('h2', peersLine(...five.toReversed()))],
    ['block same-lists', files('h2', peersLine('h1', 'h2', 'h3', 'h4', 'h7'))],
    ['block same-lists', files('h2', peersLine(...five, 'h1'))],
    ['block same-lists', { hosts: { h2: { file: noFile } } }],
    ['unknown same-lists', { hosts: { h2: { file: { ...noFile, state: 'unreadable' } } } }],
    ['block same-password', files('h4', peersLine(...five), 'WEAVE_PASSWORD=y')],
  ])('%s %#', (expected, given) => {
    expect(issues(add, 'preflight', adding(given))).toEqual(including(expected));
  });
});

it('starts neither for an address that weave can not take, nor beside two clusters', () => {
  const odd = inventoryPeer({ address: '-h&6' });
  const procedure = buildProcedure(procedures['add-peer'], five.map(peer), odd, 'r1');
  expect(issues(procedure, 'preflight', adding())).toContain('block plain-address !');
  expect(stepCommand(stepOf(procedure, `connect:${host('h1')}`), adding())).toBeNull();
  const two = adding({ reports: { h2: withFault('seeded-apart') } });
  expect(issues(add, 'launch', two)).toContain('block same-ring !');
});

it.each<Record<string, string>>([{ WEAVE_PORT: '6790' }, { WEAVE_PORT: '1', PEERS: '--port 6790' }])(
  'knocks at the port of each peer, and names all hosts at once: %j',
  (settings) => {
    const context = adding(spare({ reaches: new Map(five.map((name) => [host(name), 'timeout'])) }));
    const lastReading = inspectionOf('h1', {
      hostname: '',
      file: fileOf([peersLine(...five)], { settings }),
    });
    const peers = context.view.peers.map((one) =>
      one.id === host('h5') ? one : { ...one, host: { ...one.host, lastReading } },
    );
    const view = { ...context.view, peers };
    const { args } = add.readHost(host('h6'), { view });
    expect(args.filter((word) => /^67\d\d$/.test(word)).join(' ')).toBe('6790 6790 6790 6790 6783 6790');
    expect(
      planPage(add, { ...context, view })
        .join()
        .replaceAll('10.77.0.1', 'h'),
    ).toContain(
      "h6 can't reach port 6790 of h1 h2 h3 h4 (timeout). h6 can't reach port 6783 of h5 (timeout). Open 6790/tcp and 6790-6791/udp.",
    );
  },
);

it('reads from each host only what the step needs', () => {
  const asked = (name: string, step?: string) => readArguments(add, host(name), step).slice(9);
  expect(asked('h1', 'preflight')).toEqual([host('h6'), host('h6'), '6783']);
  expect([asked('h6').length, asked('h6', 'launch').length, asked('h1', 'write-file').length]).toEqual([
    18, 0, 0,
  ]);
});

it('continues without a peer that is away, if a person accepts that', () => {
  const context = adding({ reports: { h5: 'timeout' }, hosts: { h5: notInspected('h5') } });
  const noted = stepOf(add, 'preflight').saveState?.(context) ?? {};
  expect(noted).toEqual({ ...saved, away: [host('h5')] });
  expect(issues(add, `list:${host('h5')}`, context, noted)).toBe('block file:h5, unknown command !');
  const optional = (name: string, given: typeof context, away: string[]) =>
    optionalReason(stepOf(add, `list:${host(name)}`, { ...saved, away: away.map(host) }), given) !== null;
  expect([optional('h5', adding(), ['h5']), optional('h1', context, ['h5'])]).toEqual([true, false]);
  // It may also have died since.
  expect([optional('h5', context, []), optional('h5', adding(), [])]).toEqual([true, false]);
  expect(stepOf(add, `list:${host('h5')}`, saved).saveState?.(context)).toEqual({ away: [host('h5')] });
});

describe('the environment file of the new peer', () => {
  const id = 'write-file';
  const step = stepOf(add, id, saved);
  const from = (lines: readonly string[], given: Parameters<typeof fileOf>[1] = {}, own: Given = {}) =>
    adding({ hosts: { h1: { file: fileOf(lines, given) }, h6: spareOf('h6', own) } });
  const own = (name: string) => `PEERS="--name=${name} ${host('h1')}"`;

  it('is made from that of a peer, and its secrets are written but never shown', () => {
    const world = { ...from([peersLine(...five), 'WEAVE_PASSWORD="hunter2"'], { mode: '644' }), saved };
    const command = stepCommand(step, world);
    const text = `${peersLine(...six)}\nWEAVE_PASSWORD="hunter2"\n`;
    expect(command?.input?.reveal()).toBe(`missing\n${text.length}\n${text}`);
    expect(command?.args).toEqual(['/etc/sysconfig/weave', 'r1', '600']);
    expect(step.diff?.(world)?.lines).toEqual([`+ ${peersLine(...six)}`, '+ WEAVE_PASSWORD="(removed)"']);
    expect(JSON.stringify([command, runPreconditions(step, world)])).not.toContain('hunter');
    expect(stepCommand(step, from([peersLine(...five), 'WEAVE_MTU=1400']))?.args.at(-1)).toBe('644');
  });

  it.each<[string, ReturnType<typeof adding>]>([
    ['', adding()],
    ['block new-file', from([], { state: 'missing', content: null })],
    ['block new-file', from([peersLine('h1'), peersLine('h2')])],
    ['block new-file', from([], {}, { file: { ...noFile, writable: false } })],
    ['unknown new-file', from([], {}, { file: { ...noFile, state: 'unreadable' } })],
    // What makes a peer itself is never copied, nor lost.
    ['block stays-itself', from(['OPTS="--nickname h1"', peersLine('h1')])],
    ['block stays-itself', from([`DOCKER_HOST=tcp://${host('h1')}:2375`])],
    ['warn stays-itself', from([`WEAVE_HTTP_ADDR=${host('h1')}:6784`])],
    ['block stays-itself', from([peersLine('h1')], {}, { file: fileOf([own('$(x)')]) })],
    ['warn hidden', from([`SEEN="${host('h1')} ${host('h6')}"`, peersLine('h1')])],
  ])('%s %#', (expected, context) => {
    expect(issues(add, id, context, saved)).toEqual(including(expected));
  });

  it('must name other peers before weave starts', () => {
    const alone = adding({
      hosts: { h6: spareOf('h6', { file: fileOf([peersLine('h6'), 'WEAVE_MTU=1400']) }) },
    });
    expect(issues(add, 'launch', alone)).toBe('block own-list !');
  });
});

describe('PEERS on a member', () => {
  const step = stepOf(add, `list:${host('h2')}`, saved);

  it('gets the new peer by compare-and-swap', () => {
    const command = stepCommand(step, adding());
    const text = `${peersLine(...six)}\nWEAVE_MTU=1400\n`;
    const { digest } = inspectionOf('h2').facts.file;
    expect(command && revealInput(command)).toBe(`${digest}\n${text.length}\n${text}`);
  });

  it('also loses the mark of the new peer as a removed one', () => {
    const mark = { nickname: '', at: null, run: 'r0', executor: host('h1'), begun: true };
    const value = ['h6', 'h5'].map((of, at) => ({
      ...mark,
      name: `02:00:00:00:00:0${at}`,
      address: host(of),
    }));
    const marked = { facts: factsOf('h2', { reclaimed: { known: true, value } }) };
    expect(stepCommand(step, adding({ hosts: { h2: marked } }))?.args.slice(3)).toEqual([
      '/var/lib/weave-console',
      '02:00:00:00:00:00',
    ]);
    const file = fileOf([peersLine(...six)]);
    expect(missing(add, step.id, adding({ hosts: { h2: { ...marked, file } } }), saved)).toBe(
      'block unmarked:h2',
    );
    expect(missing(add, step.id, adding({ hosts: { h2: { file } } }), saved)).toBe('');
  });

  it('may call the peers by name', () => {
    const named = { file: fileOf([`PEERS="${five.join(' ')}"`]) };
    const context = adding({ hosts: Object.fromEntries(five.map((name) => [name, named])) });
    expect(issues(add, 'preflight', context)).toBe('');
    const noted = stepOf(add, 'preflight').saveState?.(context) ?? {};
    const command = stepCommand(stepOf(add, `list:${host('h2')}`, noted), context);
    const line = `PEERS="${five.join(' ')} ${host('h6')}"`;
    expect(command?.input?.reveal()).toContain(`\n${line}\n`);
    expect(missing(add, step.id, adding({ hosts: { h2: { file: fileOf([line]) } } }), noted)).toBe('');
  });
});

describe('the new peer', () => {
  const launched = worldAt('18-golden-add/3-after-launch', six);
  it.each<[string, Changes]>([
    ['', {}],
    ['block joined', weave({ h6: blindTo('h2') })],
    ['block joined', weave({ h3: blindTo('h6') })],
    ['block joined', weave({ h6: 'timeout' })],
    ['block names-unique', weave({ h3: withFault('name-collision') })],
    ['unknown joined', weave({ h3: 'timeout' })],
    ['', { reports: { h3: 'timeout' }, saved: { away: [host('h3')] } }],
  ])('has started when it is linked both ways: %s %#', (expected, given) => {
    expect(missing(add, 'launch', launched(given))).toBe(expected);
  });

  it('is primed when the other peers say so, too', () => {
    const primed = (given: Changes) => missing(add, 'prime', launched(given));
    expect(primed({})).toBe('');
    expect(primed(weave({ h3: withIpam({ entries: [] }) }))).toBe('block same-ring');
    expect(primed(weave({ h3: blindTo('h6') }))).toBe('block joined');
  });
});

describe('as a real cluster did', () => {
  const play = () => playChange(procedureFor('add-peer', host('h6')));

  it('verifies each step to the end, and runs none that has nothing to do', () => {
    const change = play().until('end', 'done');
    expect(change.snapshot().run.phases.every(({ phase }) => phase === 'done')).toBe(true);
    const each = (what: string) => five.map((name) => `${what}:${host(name)}`);
    expect(change.ran).toEqual(['write-file', 'launch', ...each('list'), ...each('connect')]);
  });

  it.each(['launch', `connect:${host('h1')}`])('fails if %s ends well and did nothing', (id) => {
    const change = play().until(id, 'running');
    const { reports, outside } = change.stage;
    change.ends();
    Object.assign(change.stage, {
      reports,
      outside: { ...outside, [host('h6')]: outside?.[host('h6')] ?? 'refused' },
    });
    change.pass(100);
    expect(change.snapshot().run.phases.at(change.snapshot().run.at)).toMatchObject({
      phase: 'failed',
      changed: 'maybe',
    });
  });
});
