import { describe, expect, it } from 'vitest';
import { buildProcedure } from '../../../../source/change/build-procedure.ts';
import { planPage } from '../../../../source/change/describe/plan.ts';
import { isLeftOut } from '../../../../source/change/engine/absence.ts';
import { runPreconditions, stepCommand } from '../../../../source/change/engine/preconditions.ts';
import { procedures } from '../../../../source/change/procedures/index.ts';
import { stepDiff } from '../../../../source/change/steps/step.ts';
import { revealInput } from '../../../../source/remote/command.ts';
import { leftoverFacts, startFacts } from '../../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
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
} from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import { playChange, procedureFor } from '../../../support/plans/played-change.ts';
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
} from '../../../support/plans/steps.ts';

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

const ownedByStranger = withEntries(() => ({ owner: 'stranger', known: false }));

const withLimit = (limit: number): Changes => {
  const file = fileOf([peersLine(...five).replace('"', `"--conn-limit ${limit} `)]);
  return { hosts: Object.fromEntries(five.map((name) => [name, { file }])) };
};

describe('before a host is added', () => {
  it.each<[string, string, Changes]>([
    ['the peers are healthy and the new host is clean', '', {}],
    ['the connection limit is one too low', 'block conn-limit', withLimit(4)],
    ['the connection limit is just enough', '', withLimit(5)],
    // The new host.
    [
      'the new host cannot be reached over SSH',
      'block host-reached !, unknown root',
      { hosts: { h6: notInspected('h6') } },
    ],
    ['the new host gives neither root nor sudo', 'block root', facts({ root: false, sudo: false })],
    [
      'Docker on the new host has kept a network with another subnet',
      'block old-network',
      spare({ pluginSubnet: { known: true, value: '10.50.0.0/16' } }),
    ],
    [
      "Docker on the new host has kept a network with the peers' subnet",
      '',
      spare({ pluginSubnet: { known: true, value: '10.32.0.0/12' } }),
    ],
    [
      'a folder of the lock on a peer belongs to another account',
      'block lock-folders',
      { hosts: { h3: { facts: factsOf('h3', { lockRefusal: { known: true, value: 'foreign-folder' } }) } } },
    ],
    ['the new host lacks required tools', 'block root', facts({ tools: ['awk'] })],
    [
      'Docker does not answer on the new host',
      'block docker',
      spare({ ...leftoverFacts({ container: null, volume: null, bridge: false }) }),
    ],
    [
      'the new host has an older weave script, and no peer has one to copy',
      'block weave-version',
      facts({ scriptVersion: { known: true, value: '2.6.0' } }),
    ],
    [
      'the weave version of the new host is unknown',
      'block weave-version',
      facts({ scriptVersion: unknown }),
    ],
    [
      'the new host has a leftover weave volume and bridge',
      'block clean',
      spare({ ...leftoverFacts({ container: false, volume: true, bridge: true }) }),
    ],
    [
      'it is unknown whether the new host has a leftover volume',
      'unknown clean',
      spare({ ...leftoverFacts({ container: false, volume: null, bridge: false }) }),
    ],
    [
      'the new host has the machine ID of a peer',
      'block unique-host',
      facts({ machineId: factsOf('h2').machineId }),
    ],
    ['the machine ID of the new host is unknown', 'unknown unique-host', facts({ machineId: unknown })],
    ['the new host has the hostname of a peer', 'warn unique-host', facts({ hostname: 'h2' })],
    [
      'a route on the new host overlaps the weave range',
      'block range-free',
      spare({ routes: { known: true, value: ['10.40.0.0/16'] } }),
    ],
    [
      'Docker on the new host is too new for this weave',
      'block docker-fits',
      spare({ ...startFacts({ docker: { version: '27.3.1', oldestApi: '1.24' } }) }),
    ],
    ['the new host has no weave images yet', '', spare({ ...startFacts({ images: [] }) })],
    [
      'the new host uses legacy iptables and its unit pins weave 2.9.0',
      'warn iptables',
      spare({
        ...startFacts({ iptables: { backend: 'legacy' }, unitVariables: { WEAVE_VERSION: '2.9.0' } }),
      }),
    ],
    [
      'the environment file cannot be written on the new host',
      'block new-file',
      spare({ file: { ...noFile, writable: false } }),
    ],
    [
      'the environment file of a peer is not writable',
      'block files-editable',
      { hosts: { h4: { file: { ...factsOf('h4').file, writable: false } } } },
    ],
    // It is replaced by that of the peers.
    ['the new host has an empty unit file', '', spare({ unitFile: unitFileOf({ lines: ['[Service]'] }) })],
    ['the routes of the new host are unknown', 'unknown range-free', spare({ routes: unknown })],
    [
      'the new host cannot resolve a peer',
      'block resolves',
      spare({ resolves: new Map([[host('h2'), false]]) }),
    ],
    ['the clock of the new host is two minutes off', 'warn clock', spare({ skew: 120_000 })],
    ['the clock of the new host is an hour off', 'block clock', spare({ skew: -3_600_000 })],
    ['the clock skew of the new host is unknown', 'unknown clock', spare({ skew: null })],
    [
      'connections from the new host to a peer time out',
      'block ports',
      spare(reaching('h6', 'h2', 'timeout')),
    ],
    [
      'connections from a peer to the new host time out',
      'block ports',
      { hosts: { h3: reaching('h3', 'h6', 'timeout') } },
    ],
    [
      'the weave port of the new host is already in use',
      'block ports',
      { hosts: { h3: reaching('h3', 'h6', 'open') } },
    ],
    [
      'it is unknown whether a peer can reach the new host',
      'unknown ports',
      { hosts: { h3: reaching('h3', 'h6', 'unknown') } },
    ],
    ['the unit is masked on the new host', 'block unit', facts({ unit: unitOf({ load: 'masked' }) })],
    // The peers.
    ['a peer times out', 'warn seen:h5', weave({ h5: 'timeout' })],
    ['a peer has not been polled yet', 'unknown seen:h5', weave({ h5: null })],
    ['the reports of the peers are stale', 'unknown seen:h1', { age: 15_001 }],
    [
      'a peer runs an older weave',
      'warn same-version',
      weave({ h2: (report) => ({ ...report, version: '2.6.0' }) }),
    ],
    [
      'a peer uses another address range',
      'block same-range',
      weave({ h1: withIpam({ range: '10.2.0.0/16' }) }),
    ],
    [
      'only one peer encrypts',
      'block same-encryption',
      weave({ h1: (report) => ({ ...report, encryption: true }) }),
    ],
    [
      'two peers have the same name',
      'block names-unique',
      weave({ h2: (report) => ({ ...report, name: '12:e0:96:5c:ff:26' }) }),
    ],
    ['a peer reports a name collision', 'block names-unique', weave({ h3: withFault('name-collision') })],
    [
      'two peers have the same nickname',
      'warn names-unique',
      weave({ h2: (report) => ({ ...report, nickname: 'h1' }) }),
    ],
    [
      'a peer is waiting for IPAM consensus',
      'block nothing-pending',
      weave({ h1: withIpam({ entries: [], paxos }) }),
    ],
    [
      'a peer has a pending allocation',
      'warn nothing-pending',
      weave({ h1: withIpam({ pendingAllocates: 1 }) }),
    ],
    [
      'two peers do not see each other',
      'block no-partition, warn full-mesh',
      weave({ h2: blindTo('h4'), h4: blindTo('h2') }),
    ],
    // Who owns the addresses. Versions may lag.
    [
      'the ring entries of a peer differ only in version',
      '',
      weave({ h3: withEntries(({ version }) => ({ version: version + 1 })) }),
    ],
    ['a peer has an empty ring', 'block same-ring !', weave({ h5: withIpam({ entries: [] }) })],
    ['a peer meets a peer of another cluster', 'block same-ring !', weave({ h2: withFault('seeded-apart') })],
    [
      'the peers disagree on the owner of a range',
      'block same-ring !',
      weave({ h4: withEntries(({ token }) => (token === '10.38.0.0' ? { owner: 'x' } : {})) }),
    ],
    [
      'a peer does not see one owner of addresses',
      'warn owners-in-sight',
      weave({ h1: withEntries(({ nickname }) => ({ known: nickname !== 'h5' })) }),
    ],
    [
      'a peer says a name that no host has owns all addresses',
      'block same-ring !, warn owners-in-sight',
      weave({ h1: ownedByStranger }),
    ],
    // Two members that never answered here are cut off.
    [
      'two peers that never answered are cut off',
      'warn seen:h1, warn seen:h2',
      { reports: { h1: 'timeout', h2: 'timeout', h3: blindTo('h1', 'h2') }, last: {} },
    ],
    // The files.
    ['a peer list is in another order', '', files('h2', peersLine(...five.toReversed()))],
    [
      'a peer list names a stranger in place of a member',
      'block same-lists',
      files('h2', peersLine('h1', 'h2', 'h3', 'h4', 'h7')),
    ],
    ['a peer list names a host twice', 'block same-lists', files('h2', peersLine(...five, 'h1'))],
    ['a peer has no environment file', 'block same-lists', { hosts: { h2: { file: noFile } } }],
    [
      'the environment file of a peer is unreadable',
      'unknown same-lists',
      { hosts: { h2: { file: { ...noFile, state: 'unreadable' } } } },
    ],
    [
      'only one environment file sets a password',
      'block same-password',
      files('h4', peersLine(...five), 'WEAVE_PASSWORD=y'),
    ],
  ])('%s', (_, expected, given) => {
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
    const file = fileOf([peersLine(...five)], { settings });
    const context = adding({
      ...spare({ reaches: new Map(five.map((name) => [host(name), 'timeout'])) }),
      polled: five.slice(0, 4).map((name) => inspectionOf(name, { hostname: '', file })),
    });
    const { args } = add.readHost(host('h6'), { view: context.view });
    expect(args.filter((word) => /^67\d\d$/.test(word)).join(' ')).toBe('6790 6790 6790 6790 6783 6790');
    expect(planPage(add, context).join().replaceAll('10.77.0.1', 'h')).toContain(
      "h6 can't reach port 6790 of h1 h2 h3 h4 (timeout). h6 can't reach port 6783 of h5 (timeout). Open 6790/tcp and 6790-6791/udp.",
    );
  },
);

it('reads from each host only what the step needs', () => {
  const asked = (name: string, step?: string) => readArguments(add, host(name), step).slice(9);
  expect(asked('h1', 'preflight')).toEqual([
    '--write',
    '/etc/sysconfig/weave',
    host('h6'),
    host('h6'),
    '6783',
  ]);
  expect([asked('h6').length, asked('h6', 'launch').length, asked('h1', 'write-file').length]).toEqual([
    24, 0, 0,
  ]);
});

it('continues without a peer that is away, if a person accepts that', () => {
  const context = adding({ reports: { h5: 'timeout' }, hosts: { h5: notInspected('h5') } });
  const noted = stepOf(add, 'preflight').saveState?.(context) ?? {};
  expect(noted).toEqual({ ...saved, away: [host('h5')] });
  const leftOut = (name: string, given: typeof context) =>
    isLeftOut(stepOf(add, `list:${host(name)}`, noted), { ...given, saved: noted });
  // A host that is back in time gets its step after all.
  expect([leftOut('h5', context), leftOut('h1', context), leftOut('h5', adding())]).toEqual([
    true,
    false,
    false,
  ]);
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
    expect(stepDiff(step, world)?.lines).toEqual([`+ ${peersLine(...six)}`, '+ WEAVE_PASSWORD="(hidden)"']);
    expect(JSON.stringify([command, runPreconditions(step, world)])).not.toContain('hunter');
    expect(stepCommand(step, from([peersLine(...five), 'WEAVE_MTU=1400']))?.args.at(-1)).toBe('644');
  });

  it.each<[string, string, ReturnType<typeof adding>]>([
    ['the source file is ordinary and the new host is clean', '', adding()],
    ['the source file is missing', 'block new-file', from([], { state: 'missing', content: null })],
    ['the source file sets PEERS twice', 'block new-file', from([peersLine('h1'), peersLine('h2')])],
    [
      'the file cannot be written on the new host',
      'block new-file',
      from([], {}, { file: { ...noFile, writable: false } }),
    ],
    [
      'the file on the new host is unreadable',
      'unknown new-file',
      from([], {}, { file: { ...noFile, state: 'unreadable' } }),
    ],
    // What makes a peer itself is never copied, nor lost.
    [
      'the source file sets a nickname',
      'block stays-itself',
      from(['OPTS="--nickname h1"', peersLine('h1')]),
    ],
    [
      'the source file points DOCKER_HOST at the source host',
      'block stays-itself',
      from([`DOCKER_HOST=tcp://${host('h1')}:2375`]),
    ],
    [
      'the source file binds the HTTP API to the source host',
      'warn stays-itself',
      from([`WEAVE_HTTP_ADDR=${host('h1')}:6784`]),
    ],
    [
      'the new host has a command substitution as its peer name',
      'block stays-itself',
      from([peersLine('h1')], {}, { file: fileOf([own('$(x)')]) }),
    ],
    [
      'an unknown variable names both the source and the new host',
      'warn hidden',
      from([`SEEN="${host('h1')} ${host('h6')}"`, peersLine('h1')]),
    ],
  ])('%s', (_, expected, context) => {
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
    const h6 = spareOf('h6', {
      resolves: new Map([...five, host('h6')].map((entry) => [entry, true])),
      reaches: new Map(five.map((entry) => [entry, 'open'])),
    });
    const context = adding({ hosts: { ...Object.fromEntries(five.map((name) => [name, named])), h6 } });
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

  it.each([
    ['a link that still waits for UDP', 'pending', /TCP connects, but no UDP arrives.* 6783-6784\/udp/],
    ['a link that has failed', 'failed', /is not linked with \S+ yet\.$/],
  ] as const)('names %s', (_, state, text) => {
    const waiting = launched(
      weave({
        h3: (report) => ({
          ...report,
          connections: report.connections.map((row) =>
            row.peer?.nickname === 'h6' ? { ...row, state } : row,
          ),
        }),
      }),
    );
    const joined = stepOf(add, 'launch', saved).postconditions.find(({ id }) => id === 'joined');
    const result = joined?.run({ ...waiting, saved });
    expect(textOf(result?.because ?? '')).toMatch(text);
    expect(result?.isUnusual ?? false).toBe(state === 'pending');
  });

  it.each<[string, string, Changes]>([
    ['all links are up', '', {}],
    ['the new peer does not see an old one', 'block joined', weave({ h6: blindTo('h2') })],
    ['an old peer does not see the new one', 'block joined', weave({ h3: blindTo('h6') })],
    ['the new peer times out', 'block joined', weave({ h6: 'timeout' })],
    ['a peer reports a name collision', 'block names-unique', weave({ h3: withFault('name-collision') })],
    ['an old peer times out', 'unknown joined', weave({ h3: 'timeout' })],
    [
      'a peer that was already away times out',
      '',
      { reports: { h3: 'timeout' }, saved: { away: [host('h3')] } },
    ],
  ])('has started when it is linked both ways: %s', (_, expected, given) => {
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
    const { reports, outside } = change.fixture;
    change.ends();
    Object.assign(change.fixture, {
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

it.each([
  ['Restart=always', 'h6 keeps its unit, which differs from that of the others. It has “Restart=always”.'],
  ['# A comment.', undefined],
  ['Description=Our overlay', undefined],
])('says how the unit of the new host differs if it has the line %s', (line, expected) => {
  const lines = (unitFileOf().content?.reveal() ?? '').trimEnd().split('\n').toSpliced(-2, 0, line);
  const given = spare({
    facts: factsOf('h6', { unit: unitOf({ digest: 'e'.repeat(64) }) }),
    unitFile: unitFileOf({ lines }),
  });
  const warning = runPreconditions(stepOf(add, 'preflight'), adding(given)).find(
    ({ check, level }) => check === 'unit' && level === 'warn',
  );
  expect(warning && textOf(warning.because)?.replace(host('h6'), 'h6')).toBe(expected);
});
