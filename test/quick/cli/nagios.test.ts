import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { checkResult, pluginResult } from '../../../source/cli/status/nagios.ts';
import type { Model } from '../../../source/session/model.ts';
import { summarizeCluster, summarizeProblem } from '../../../source/session/overview/summary.ts';
import { runMain } from '../../support/program/run-main.ts';
import { needs } from '../../support/runner/requirements.ts';
import { models } from '../../support/screens/samples.ts';

const checked = ({ view }: Model, cluster = 'prod') => {
  const named = { ...view, cluster };
  return { summary: summarizeCluster({ view: named, lock: null }), view: named };
};
const unchecked = { summary: summarizeProblem('lab', 'No hosts.') };

it.each([
  ['a healthy cluster', [checked(models.healthy())], 'OK', 0],
  ['a peer that differs', [checked(models.differs())], 'WARNING', 1],
  ['a partition', [checked(models.partition())], 'CRITICAL', 2],
  ['a wrong config', [unchecked], 'UNKNOWN', 3],
  ['traffic that could not be tested', [{ ...checked(models.healthy()), isUnproved: true }], 'UNKNOWN', 3],
  ['a fault beside a doubt', [unchecked, checked(models.partition())], 'CRITICAL', 2],
])('reports %s', (_, clusters, state, code) => {
  expect(checkResult(clusters)).toEqual({ code, line: expect.stringMatching(`^WEAVE ${state} - .+$`) });
});

it('counts a peer that is down as critical, as its state does, and names an unfinished change', () => {
  const { summary, view } = checked(models.dead());
  const lock = { tone: 'critical', text: 'UNFINISHED by anna' } as const;
  expect(checkResult([{ summary: { ...summary, lock }, view }]).line).toMatch(
    /^WEAVE CRITICAL - .* is down.*, lock UNFINISHED by anna \| .* critical=1;/,
  );
});

it('keeps a text on one line, and out of the performance data', () => {
  expect(pluginResult('CRITICAL', 'h1 | h2\nh3').line).toMatch(/^[^|\n]+$/);
});

it.each([
  ['an unknown option', '--frobnicate'],
  ['--watch', '--watch'],
  ['a missing config', '--config=/nonexistent/config.json'],
])('reports %s as UNKNOWN, since the usual exit code would mean CRITICAL', async (_, option) => {
  const stdout = expect.stringMatching(/^WEAVE UNKNOWN - .+\n$/);
  expect(await runMain('status', '--format', 'nagios', option)).toEqual({ code: 3, stdout, stderr: '' });
});

/** Returns `LABEL VALUE MAX` for each value that Debian's parser finds in the line of a plugin. */
const parseWithPerl = (line: string): readonly string[] => {
  const program = `print join(" ", $_->label, $_->value, $_->max // "-"), "\\n"
    for Monitoring::Plugin::Performance->parse_perfstring((split /\\|/, $ARGV[0], 2)[1])`;
  const args = ['-MMonitoring::Plugin::Performance', '-e', program, line];
  return execFileSync('perl', args, { encoding: 'utf8' }).trimEnd().split('\n');
};

it('has performance data that Monitoring::Plugin reads', needs('Monitoring::Plugin'), () => {
  expect(parseWithPerl(checkResult([checked(models.healthy())]).line)).toEqual([
    'peers_ready 5 5',
    'critical 0 -',
    'warnings 0 -',
    expect.stringMatching(/^addresses_used \d+ \d+$/),
  ]);
  const all = [checked(models.healthy(), 'eu-1.a'), checked(models.partition()), unchecked];
  expect(parseWithPerl(checkResult(all, { isAll: true }).line)).toEqual(
    expect.arrayContaining(['eu-1.a_peers_ready 5 5', 'prod_critical 1 -']),
  );
});
