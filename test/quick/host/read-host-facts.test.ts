import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MAX_TOMBSTONES } from '../../../source/base/limits.ts';
import { HOST_BEGIN, HOST_END } from '../../../source/host/probe-fields.ts';
import { createFactsReader, readHostFacts } from '../../../source/host/read-host-facts.ts';
import { migrateProbeLines } from '../../../source/snapshot/migrate.ts';
import { leftoverFacts, startFacts, unasked } from '../../support/cluster/host-facts.ts';

const output = (...lines: string[]): string => `${[HOST_BEGIN, ...lines, HOST_END].join('\n')}\n`;
const facts = (...lines: string[]) => {
  const read = readHostFacts(output(...lines), '/etc/sysconfig/weave');
  if (read.kind !== 'facts') throw new Error(read.why);
  return read.facts;
};
const digest = 'a'.repeat(64);

it.each([
  ['nothing', '', false],
  ['the error of a login shell', 'This account is currently not available.\n', false],
  ['cut output', `${HOST_BEGIN}\n= hostname h1\n`, true],
  ['the output of another version', 'weave-console-host 2\nweave-console-host 2 end\n', false],
])('refuses %s', (_, stdout, began) => {
  expect(readHostFacts(stdout)).toMatchObject({ kind: 'garbled', began });
});

it('ignores what a login shell prints around the output', () => {
  expect(readHostFacts(`Welcome!\n${output('= hostname h1')}logout\n`)).toMatchObject({
    facts: { hostname: 'h1' },
  });
});

describe('a fact', () => {
  it('is unknown if the host did not say it', () => {
    const missing = { known: false, because: 'the host did not report that' };
    expect(facts()).toMatchObject({
      hostname: '',
      user: '',
      root: false,
      sudo: null,
      machineId: missing,
      bootId: missing,
      clock: { known: false, because: 'date did not say a time' },
      unit: missing,
      tools: [],
      fatalLogLines: [],
      lastLine: null,
      start: startFacts().start,
      ...Object.fromEntries(
        `container docker leftovers leftBridge containers routes reclaimed bridge scriptVersion running images inUse
        iptables systemd upgrade sshPath job applications`
          .split(/\s+/)
          .map((name) => [name, missing]),
      ),
      file: unasked.file,
      unitFile: unasked.unitFile,
    });
    expect(facts('! container this user may not talk to docker').container).toEqual({
      known: false,
      because: 'this user may not talk to docker',
    });
  });

  it('is a clock, also in whole seconds', () => {
    const clock = (...lines: string[]) => {
      const fact = facts(...lines).clock;
      return fact.known ? fact.value : null;
    };
    expect(clock('= clock-ms 1700000000400')).toBe(1_700_000_000_400);
    expect(clock('= clock-s 1700000000')).toBe(1_700_000_000_500);
    expect(clock(...migrateProbeLines(['= clock-ms 170000000012345678']))).toBe(1_700_000_000_500);
    expect(clock('= clock-s soon')).toBeNull();
  });

  it.each([
    ['"2.8.1"', '2.8.1'],
    ["'(unreleased version)'", '(unreleased version)'],
  ])('is the script version without quotes: %s', (text, value) => {
    expect(facts(`= script-version ${text}`).scriptVersion).toEqual({ known: true, value });
  });

  it.each([
    [
      '{"Status":"exited","ExitCode":137} {"Name":"always"}',
      { status: 'exited', exitCode: 137, restartPolicy: 'always' },
    ],
    ['{"Status":"exited"} null', { status: 'exited', exitCode: null, restartPolicy: null }],
    ['', null],
    ['null null', null],
    ['{"Status":1} {}', null],
  ])('is the container in %j', (line, value) => {
    const { container } = facts(`= container ${line}`);
    expect(container.known ? container.value : null).toEqual(value);
  });

  it('is a leftover, a route, or why weave died', () => {
    const { leftovers, leftBridge, routes, fatalLogLines } = facts(
      '= left-container no',
      '= left-volume yes',
      '= routes-known yes',
      '= route default via 10.0.0.1 dev eth0',
      '= route 10.0.0.0/24 dev eth0 proto kernel scope link src 10.0.0.11',
      '= route blackhole 10.40.0.0/16',
      '= route 10.32.0.0/12 dev weave proto kernel scope link',
      '= last-words FATA: lookup \u001b[1mh9 on 10.0.0.53:53: no such host',
    );
    expect({ leftovers, leftBridge }).toEqual(
      leftoverFacts({ container: false, volume: true, bridge: null }),
    );
    expect(routes).toEqual({ known: true, value: ['10.0.0.0/24', '10.40.0.0/16'] });
    expect(fatalLogLines).toEqual(['FATA: lookup h9 on 10.0.0.53:53: no such host']);
  });
});

describe('the environment file', () => {
  it('has its peers, launch options and settings', () => {
    expect(
      facts(
        '= environment # comment',
        '= environment PEERS="--ipalloc-range 10.2.0.0/16 h2 \\',
        '= environment h3:6783 --name h9"',
        '= environment WEAVE_PASSWORD=(removed)',
        `= environment-secret OTHER ${digest}`,
        '= environment-secret ODD rubbish',
        '= unresolved h3:6783',
        '= unresolved h9',
        '= resolved h2 10.0.0.2',
        `= password-digest ${digest}`,
      ).file,
    ).toEqual({
      ...unasked.file,
      state: 'there',
      peers: ['h2', 'h3:6783'],
      settings: { PEERS: '--ipalloc-range 10.2.0.0/16 --name h9', WEAVE_PASSWORD: '(removed)' },
      hidden: { OTHER: digest },
      unresolved: ['h3:6783'],
      resolved: { h2: '10.0.0.2' },
      passwordDigest: digest,
    });
  });

  it.each([
    ['missing', ['! environment missing']],
    ['there', ['= environment ']],
    ['unreadable', ['= environment PEERS=a', '= file-path /x']],
    [
      'there',
      [
        '= environment PEERS=a',
        '= file-path /x',
        `= file-digest ${digest}`,
        '= file-content PEERS=a',
        '= file-content .',
      ],
    ],
  ])('is %s: %j', (state, lines) => {
    expect(facts(...lines).file.state).toBe(state);
  });
});

it('does not trust a list of removed peers that is too long', () => {
  const mark = '= reclaimed aa:bb:cc:00:00:00 10.0.0.1 n 1700000000 r 10.0.0.2 marked';
  const isKnown = (count: number) =>
    facts('= reclaimed-known yes', ...Array(count).fill(mark)).reclaimed.known;
  expect([isKnown(MAX_TOMBSTONES), isKnown(MAX_TOMBSTONES + 1)]).toEqual([true, false]);
});

/** All texts in it, also names. */
const textsIn = (value: unknown): readonly string[] => {
  if (typeof value === 'string') return [value];
  if (typeof value !== 'object' || value === null) return [];
  return [...(value instanceof Map ? value : Object.entries(value))].flat().flatMap(textsIn);
};
const unprintable = /[\p{Cc}\u202a-\u202e]/u;

it('cleans every field', () => {
  const odd = 'x\u001b[31m\u202ey';
  const json = JSON.stringify(odd);
  const units = ['LoadState', 'ActiveState', 'SubState', 'UnitFileState', 'Result', 'Restart'];
  const named =
    'hostname user machine-id boot-id script-version tool file-path file-mode unit-path last-words';
  const texts = textsIn(
    facts(
      ...named.split(' ').map((name) => `= ${name} ${odd}`),
      ...units.map((name) => `= unit ${name}=${odd}`),
      `= container {"Status":${json}} {"Name":${json}}`,
      `= environment PEERS="h9 ${odd} --name ${odd}"`,
      `= environment ${odd}=${odd}`,
      `= file-digest ${digest}`,
      '= file-content .',
      `= unit-drop-in ${digest} ${odd}`,
      '= reclaimed-known yes',
      `= reclaimed aa:bb:cc:00:00:00 ${odd} n 1700000000 r ${odd} marked`,
      '= attached-known yes',
      `= attached ${odd}`,
      `= resolves yes ${odd}`,
      `= resolved h9 ${odd}`,
      `! routes ${odd}`,
    ),
  );
  expect(texts.filter((text) => text.includes('x') && text.includes('y')).length).toBeGreaterThan(25);
  expect(texts.filter((text) => unprintable.test(text))).toEqual([]);
});

it('gives only printable text, whatever a host prints', () => {
  const line = fc.tuple(
    fc.constantFrom('= ', '! ', ''),
    fc.constantFrom('hostname', 'unit', 'container', 'environment', 'clock-ms', 'machine-id', 'tool', 'x'),
    fc.string({ unit: 'binary' }),
  );
  fc.assert(
    fc.property(fc.array(line), (lines) => {
      const read = readHostFacts(output(...lines.map(([sign, name, text]) => `${sign}${name} ${text}`)));
      for (const text of textsIn(read)) expect(text).not.toMatch(unprintable);
    }),
  );
});

it.each([
  ['the time', '= clock-ms 2000\n= conntrack 10 1000\n= docker 28 1.24\n= firewall accepts', true],
  ['a few connections', '= clock-ms 1000\n= conntrack 90 1000\n= docker 28 1.24\n= firewall accepts', true],
  [
    'the order of lines from the background',
    '= clock-ms 1000\n= conntrack 10 1000\n= firewall accepts\n= docker 28 1.24',
    true,
  ],
  ['many connections', '= clock-ms 1000\n= conntrack 900 1000\n= docker 28 1.24\n= firewall accepts', false],
  ['the firewall', '= clock-ms 1000\n= conntrack 10 1000\n= docker 28 1.24\n= firewall policy', false],
])('gives the same facts again, or not, if only this has changed: %s', (_, second, isSame) => {
  const reader = createFactsReader();
  const parse = (lines: string) => reader(`weave-console-host 1\n${lines}\nweave-console-host 1 end\n`);
  const first = parse('= clock-ms 1000\n= conntrack 10 1000\n= docker 28 1.24\n= firewall accepts');
  expect(parse(second) === first).toBe(isSame);
});

it.each([
  ['another container runs', '= attached-container bbbbbbbbbbbb db proxy ok ? 10.32.0.2/12 - -', true],
  ['a container without weave runs', '= other-containers cccccccccccc', true],
  ['a container runs, and the bridge is down', '= other-containers cccccccccccc\n= bridge down 1376', false],
])('when %s, the reader keeps what is still true', (_, more, isKept) => {
  const reader = createFactsReader();
  const lines = [
    '= containers-known yes',
    '= attached-container aaaaaaaaaaaa web proxy ok ? 10.32.0.1/12 - -',
  ];
  const [first, second] = [reader(output(...lines)), reader(output(...lines, more))];
  if (first.kind !== 'facts' || second.kind !== 'facts') throw new Error('no facts');
  expect(second).toEqual(readHostFacts(output(...lines, more)));
  expect(second.facts).not.toEqual(first.facts);
  expect(second.facts.file === first.facts.file).toBe(isKept);
});
