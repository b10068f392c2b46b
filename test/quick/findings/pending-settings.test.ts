import { describe, expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import { runChecks } from '../../../source/change/checks/run-checks.ts';
import { isPlanBlocked, planPage } from '../../../source/change/describe/plan.ts';
import { planChange } from '../../../source/change/planning.ts';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import { allHosts } from '../../../source/cluster/cluster-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { configuredMtu } from '../../../source/host/startup/next-launch.ts';
import { withoutFalseDifferences } from '../../../source/snapshot/comparable-launch.ts';
import { stepOf } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { recordedWorld, recording } from '../../support/setups/recordings.ts';

/** The arguments of a real container that was launched with WEAVE_NO_FASTDP and no option. */
const USUAL =
  /= running-arguments (.*)/
    .exec(Object.values(recording('no-unit'))[0]?.probe ?? '')?.[1]
    ?.replace(/--nickname \S+/, '--nickname any') ?? '';

type Edit = (text: string) => string;
const same: Edit = (text) => text;
const both =
  (first: Edit, second: Edit): Edit =>
  (text) =>
    second(first(text));
const option =
  (words: string): Edit =>
  (text) =>
    text.replaceAll('= environment PEERS="', `$&${words} `);
const variable =
  (line: string): Edit =>
  (text) =>
    text.replaceAll(/= environment PEERS=.*\n/g, `$&= environment ${line}\n`);
const swap =
  (from: string | RegExp, to: string): Edit =>
  (text) =>
    text.replace(from, () => to);
const passed = (words: string): Edit => swap('--proxy', `--proxy ${words}`);
const launchedBy = (line: string): Edit => swap(/ExecStartPre=\S+ launch.*/, `ExecStartPre=${line}`);
const RANGE = option('--ipalloc-range 10.50.0.0/16');

type Given = { files?: Edit; running?: Edit; report?: Edit; setup?: string; only?: number };

/** A recorded cluster whose hosts, or `only` one of them, have edited files, another container or another report. */
const worldWith = ({
  files = same,
  running = same,
  report = same,
  setup = 'peers-in-braces',
  only,
}: Given) => {
  const hosts = Object.entries(recording(setup)).map(([address, answers], at) => {
    const when = (edit: Edit) => (only === undefined || only === at ? edit : same);
    const edit = both(
      both(swap(/^= container-arguments .*\n/m, ''), when(files)),
      swap('\n= container ', `\n= container-arguments ${when(running)(USUAL)}\n= container `),
    );
    return [
      address,
      { report: when(report)(answers.report), probe: edit(answers.probe), inspect: edit(answers.inspect) },
    ];
  });
  return recordedWorld(setup, Object.fromEntries(hosts));
};

const pending = (given: Given) =>
  collectFindings(worldWith(given).view).filter(({ id }) => id.endsWith('-pending'));

describe('no finding', () => {
  it.each<[string, Given]>([
    ['the files are as at the start', {}],
    ['the default range is written out', { files: option('--iprange 10.32.0.0/12') }],
    ['the range is the same network', { files: option('--ipalloc-range=10.32.0.1/12') }],
    [
      'an option is written in another way',
      { files: option('--log-level=debug --no-dns=true'), running: passed('--no-dns --log-level debug') },
    ],
    [
      'the script consumes an option',
      { files: option('--port 6790 --no-detect-tls'), running: swap('6783', '6790') },
    ],
    ['a variable became an option', { files: variable('WEAVE_PORT=6790'), running: swap('6783', '6790') }],
    [
      'the script took TLS from Docker',
      { running: passed('--tlsverify --tlscacert /home/weave/tls/ca.pem') },
    ],
    ['a value is hidden', { files: option('--token (removed)'), running: passed('--token (removed)') }],
    [
      'systemd fills a value in',
      { files: swap('--no-restart', '--nickname %H'), running: passed('--nickname x') },
    ],
    [
      'a shell fills a value in',
      {
        files: launchedBy("/bin/sh -c 'weave launch --nickname=$HOSTNAME.a $PEERS'"),
        running: passed('--nickname=x.a'),
      },
    ],
    [
      'sudo may drop the variables',
      { files: launchedBy('/usr/bin/sudo weave launch $PEERS'), running: swap(' --no-fastdp', '') },
    ],
    ['the MTU of the files is compared with the bridge', { files: variable('WEAVE_MTU=1300') }],
    ['the list of peers differs', { running: passed('10.0.0.9') }],
  ])('%s', (_, given) => expect(pending(given)).toEqual([]));
});

describe('a setting that takes effect at the next start', () => {
  it.each<[string, Given, string, boolean]>([
    [
      'an added option',
      { files: option('--no-dns') },
      '--no-dns is unset in the running weave, and will be set.',
      true,
    ],
    [
      'a changed option',
      { files: option('--conn-limit 50'), running: passed('--conn-limit=9') },
      '--conn-limit is 9 in the running weave, and will be 50.',
      true,
    ],
    [
      'a removed option',
      { running: passed('--log-level debug') },
      '--log-level is debug in the running weave, and will be unset.',
      true,
    ],
    [
      'a removed secret',
      { running: passed('--token (removed)') },
      '--token is set in the running weave, and will be unset.',
      true,
    ],
    [
      'WEAVE_DEBUG',
      { files: variable('WEAVE_DEBUG=1') },
      'WEAVE_DEBUG is unset in the running weave, and will be set.',
      true,
    ],
    [
      'another port',
      { files: variable('WEAVE_PORT=6790') },
      'WEAVE_PORT is 6783 in the running weave, and will be 6790.',
      false,
    ],
    [
      'another type of bridge',
      { running: swap(' --no-fastdp', '') },
      'WEAVE_NO_FASTDP is unset in the running weave, and will be set.',
      false,
    ],
    [
      'a removed MTU',
      { running: swap('--no-fastdp', '--mtu 1300 --no-fastdp') },
      'WEAVE_MTU (--mtu) is 1300 in the running weave, and will be unset.',
      false,
    ],
    ['another release', { files: variable('WEAVE_VERSION=2.7.0') }, 'and will be 2.7.0.', false],
    [
      'an option beside another range',
      { files: both(RANGE, option('--no-dns')) },
      '--no-dns is unset',
      false,
    ],
  ])('%s', (_, given, text, advisesRestart) => {
    const [found, ...more] = pending(given).filter(({ id }) => id === 'settings-pending');
    expect(more).toEqual([]);
    expect(found?.because).toContain(text);
    expect(found?.peers).toHaveLength(5);
    expect(found?.suggestedChange !== undefined).toBe(advisesRestart);
  });

  it('a removed password', () => {
    const { view } = worldWith({ report: swap('"Encryption":false', '"Encryption":true') });
    expect(collectFindings(view).map(({ because }) => because)).toEqual([
      expect.stringContaining('removed from the file'),
    ]);
  });
});

describe('another IP range in the files', () => {
  const planned = (given: Given, kind: ChangeKind) => {
    const world = worldWith(given);
    const { view } = world;
    const inventory = { cluster: 'c', hosts: allHosts(view).map(({ peer }) => peer) };
    const target = kind === 'restart-all' ? null : (view.peers[1]?.id ?? null);
    const procedure = planChange(kind, target, { inventory, view });
    if (typeof procedure === 'string') throw new Error(procedure);
    return { world, procedure, text: planPage(procedure, world).join(' ').replace(/\s+/g, ' ') };
  };
  const removed = { setup: 'range-in-the-unit', files: swap(' --ipalloc-range $RANGE', '') };

  it.each<[string, Given, string]>([
    ['on all hosts', { files: RANGE }, '10.50.0.0/16, but the cluster runs with 10.32.0.0/12'],
    ['by the default', removed, '10.32.0.0/12, but the cluster runs with 10.40.0.0/16'],
    [
      'on a peer that reports no range',
      { files: RANGE, only: 1, report: swap(/"IPAM":.*/, '"IPAM":null}') },
      '10.50.0.0/16',
    ],
  ])('is a finding that offers no change: %s', (_, given, text) => {
    const found = pending(given).find(({ id }) => id === 'range-pending');
    expect(found?.because).toContain(text);
    expect(found?.suggestedChange).toBeUndefined();
  });

  it.each<[ChangeKind]>([['restart-peer'], ['restart-all'], ['wipe-peer']])(
    'blocks %s, and is said once',
    (kind) => {
      const { world, procedure } = planned({ files: RANGE }, kind);
      const results = runChecks(procedure.steps({})[0]?.preconditions ?? [], world);
      const text = [
        ...new Set(results.flatMap(({ level, because }) => (level === 'block' ? render(because) : []))),
      ].join(' ');
      expect(isPlanBlocked(procedure, world)).toBe(true);
      expect(text.match(/give weave the IP range 10\.50\.0\.0\/16/g)).toHaveLength(1);
    },
  );

  const startedWrong = { only: 1, report: swap('"Range":"10.32.0.0/12"', '"Range":"10.50.0.0/16"') };

  it('is no finding on a peer that goes back to the range of the others', () => {
    expect(pending(startedWrong)).toEqual([]);
  });

  it('fails the start at once, by a report from after the start', () => {
    const { world, procedure } = planned(startedWrong, 'restart-peer');
    const reason = (since: number) => stepOf(procedure, 'start').wait.failFastReason?.(world, since);
    expect(textOf(reason(0))).toContain(
      'started with the IP range 10.50.0.0/16, but the other peers run with 10.32.0.0/12',
    );
    expect(reason(2000)).toBeNull();
  });
});

it.each<[string, Edit, number | null]>([
  ['none', same, null],
  ['the variable', variable('WEAVE_MTU=1300'), 1300],
  ['the option before the variable', both(variable('WEAVE_MTU=1300'), option('--mtu 1200')), 1200],
])('the MTU of the files: %s', (_, files, mtu) => {
  const { view } = worldWith({ files });
  expect(view.peers.map(({ host }) => host.lastReading && configuredMtu(host.lastReading.facts))).toEqual(
    Array(5).fill(mtu),
  );
});

it("an anonymous snapshot drops the container's arguments only if its pseudonyms made them differ", () => {
  const lines = (nickname: string) =>
    both(
      swap('--no-restart', `--nickname ${nickname}`),
      swap(
        /\n(?:= container-arguments .*\n)?= container /,
        `\n= container-arguments ${USUAL} --nickname n1\n= container `,
      ),
    )(Object.values(recording('peers-in-braces'))[0]?.probe ?? '').split('\n');
  expect(withoutFalseDifferences(lines('%H'), lines('n1'))).toEqual(lines('n1'));
  expect(withoutFalseDifferences(lines('%H'), lines('n2')).join('\n')).not.toContain('container-arguments');
});
