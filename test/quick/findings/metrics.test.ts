import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { formatMetrics, type MeasuredCluster, metrics } from '../../../source/findings/metrics.ts';
import type { Model } from '../../../source/session/model.ts';
import { shutOut } from '../../support/cluster/cluster-facts.ts';
import { hosts } from '../../support/cluster/mesh.ts';
import { needs } from '../../support/runner/requirements.ts';
import { modelOf } from '../../support/screens/models.ts';
import { models } from '../../support/screens/samples.ts';
import { cutOff, lastTest, withContainers } from '../../support/screens/traffic-samples.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const measured = (name: string, { view }: Model, lock: 'free' | 'unknown' = 'free'): MeasuredCluster => ({
  name,
  wall: 1_700_000_000_500,
  reading: { view, lock },
});

/** Returns the samples, without the common beginning of their names and without the label of the cluster `c`. */
const samples = (...clusters: MeasuredCluster[]): readonly string[] =>
  formatMetrics(clusters)
    .filter((line) => !line.startsWith('#'))
    .map((line) =>
      line
        .replace('weave_console_', '')
        .replace(/cluster="c",?/, '')
        .replace('{}', ''),
    );

it.each([
  [
    'a healthy cluster',
    models.healthy(),
    ['healthy 1', 'quorum 1', 'peers 5', 'lock_state{state="free"} 1', 'findings{severity="critical"} 0'],
  ],
  ['a peer where weave is stopped', models.stopped(), ['healthy 0', 'peer_ready{peer="10.0.0.3"} 0']],
  ['a failed traffic test', cutOff(), ['traffic_test_success 0']],
  ['a passed traffic test', withContainers(lastTest()), ['traffic_test_success 1']],
])('exports %s', (_, model, expected) => {
  expect(samples(measured('c', model))).toEqual(expect.arrayContaining(expected));
});

it.each([
  ["can't be reached", measured('c', shutOut({ kind: 'timeout' }), 'unknown')],
  ['refuses the login', measured('c', shutOut({ kind: 'auth' }), 'unknown')],
  ['has a wrong entry', { name: 'c', wall: 1_700_000_000_500, reading: null }],
])('says of a cluster that %s only that the check failed', (_, cluster) => {
  expect(samples(cluster)).toEqual(['check_timestamp_seconds 1700000000', 'check_success 0']);
});

it('exports neither 0 nor 1 for a peer, a lock or a sum that is not known', () => {
  const all = samples(measured('c', shutOut({ kind: 'auth' }, 1), 'unknown'));
  expect(all.filter((line) => line.includes('10.77.0.11') && !line.startsWith('peer_info'))).toEqual([
    'peer_check_success{peer="10.77.0.11"} 0',
  ]);
  expect(all.filter((line) => /^(lock|addresses|traffic)/.test(line))).toEqual([]);
});

const nickname = 'x"} 1\nup{a="\u001b[2J\\';
const hostile = (): Model => modelOf(hosts(3, {}, [], { 0: { nickname }, 1: { nickname }, 2: { nickname } }));
const oddNames = ['a"b', 'a\\', 'a b', 'a\u00a0b', 'a\nb', 'a\ud800', 'a\ud801', '東京', '#{},='];
const odd = oddNames.map((name) => measured(name, hostile()));

it('keeps odd names as text in labels, and each series once', () => {
  const all = samples(...odd, ...odd);
  expect(all).toContain('healthy{cluster="a\\"b"} 1');
  expect(all.find((line) => line.startsWith('peer_info'))).toContain(
    String.raw`nickname="x\"} 1 up{a=\"\\",`,
  );
  expect(new Set(all.filter((line) => line.startsWith('check_success'))).size).toBe(oddNames.length);
  expect(new Set(all).size).toBe(all.length);
  expect(all.join('')).not.toMatch(/\p{C}/u);
});

function inMaintenance(): Model {
  const model = models.healthy();
  const since = '2027-01-01T10:02:00.000Z';
  const work = { id: 'r1', title: 'Restart', position: '', who: 'anna', reason: '', since, edits: false };
  return { ...model, view: { ...model.view, maintenance: { ...work, hosts: 'all' } } };
}

it('is accepted by promtool, with every metric in use', needs('promtool'), () => {
  const usual = Object.entries({ ...models, cutOff, inMaintenance }).map(([name, model]) =>
    measured(name, model()),
  );
  const lines = formatMetrics([...usual, ...odd]);
  expect(lines.filter((line) => line.startsWith('# TYPE'))).toHaveLength(metrics.length);
  const checked = spawnSync('promtool', ['check', 'metrics'], {
    input: `${lines.join('\n')}\n`,
    encoding: 'utf8',
  });
  expect(checked).toMatchObject({ status: 0, stdout: '', stderr: '' });
});

const manual = readFileSync('docs/monitoring.md', 'utf8');

it('has each metric in the manual, and no other', () => {
  expect(new Set(manual.match(/(?<=weave_console_)\w+/g))).toEqual(new Set(metrics.map(([name]) => name)));
});

it('has alert rules in the manual that promtool accepts', needs('promtool'), ({ onTestFinished }) => {
  const folder = temporaryFolder();
  onTestFinished(folder.remove);
  const rules = join(folder.path, 'rules.yml');
  writeFileSync(rules, /```yaml\n(.*?)```/s.exec(manual)?.[1] ?? '');
  expect(spawnSync('promtool', ['check', 'rules', rules], { encoding: 'utf8' }).stdout).toMatch(
    /SUCCESS: [1-9]/,
  );
});
