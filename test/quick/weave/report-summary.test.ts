import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readReport } from '../../../source/weave/read-report.ts';
import { differsOnlyInUsage, renderSummary, SUMMARY_TEMPLATE } from '../../../source/weave/report-summary.ts';
import { primed } from '../../support/demo/build.ts';

const read = (json: object) => {
  const result = readReport(JSON.stringify(json));
  if (result.kind !== 'report') throw new Error(result.why);
  return result;
};

// Each line is one answer of weave to the projection and the summary in one template.
it('expects what weave 2.8.1 and 2.9.0 answered', () => {
  const file = 'test/fixtures/traces/16-http/report-summary';
  expect(readFileSync(`${file}.template.txt`, 'utf8').trimEnd()).toBe(SUMMARY_TEMPLATE);
  for (const line of readFileSync(`${file}.jsonl`, 'utf8').trimEnd().split('\n')) {
    const { report, summary } = JSON.parse(line);
    expect(renderSummary(report)).toBe(summary);
  }
});

const healthy = JSON.parse(JSON.stringify(primed(4).report('h1')));
const link = (json: typeof healthy) =>
  json.Router.Connections.find(({ State = '' }) => State === 'established');

it.each<[string, boolean, (json: typeof healthy) => unknown]>([
  ['rows in another order', true, ({ Router }) => [Router.Targets.reverse(), Router.Connections.reverse()]],
  ['a link that ended and came back', false, ({ Router }) => Router.TerminationCount++],
  ['a new link', false, (json) => json.Router.Connections.push(link(json))],
  ['a pending link', false, (json) => Object.assign(link(json), { State: 'pending' })],
  ['a new peer', false, ({ Router }) => Router.Peers.push({ Name: 'new' })],
  ['another target', false, ({ Router }) => Router.Targets.splice(0, 1, '10.77.0.99')],
  ['another name', false, ({ Router }) => Object.assign(Router, { Name: '00:00:00:00:00:01' })],
  ['another release', false, (json) => Object.assign(json, { Version: '2.9.0' })],
  ['a newer range', true, ({ IPAM }) => IPAM.Entries[1].Version++],
  ['a lost owner', false, ({ IPAM }) => Object.assign(IPAM.Entries[1], { IsKnownPeer: false })],
  ['a container that waits', false, ({ IPAM }) => Object.assign(IPAM, { PendingAllocates: ['c'] })],
  ['another owner', false, ({ IPAM }) => Object.assign(IPAM.Entries[1], { Peer: IPAM.Entries[0].Peer })],
  [
    'a range that begins elsewhere',
    false,
    ({ IPAM }) => Object.assign(IPAM.Entries[1], { Token: '10.36.0.1' }),
  ],
  ['one more address in use', true, ({ IPAM }) => IPAM.ActiveIPs++],
])('after %s, the summary stands in for the report: %s', (_, holds, change) => {
  const later = structuredClone(healthy);
  change(later);
  const report = read(healthy).summary?.reportAt(renderSummary(later));
  expect(report !== null).toBe(holds);
  if (holds) expect(report?.ipam).toEqual(read(later).report.ipam);
});

it('gives the same report again while the usage stays', () => {
  const { report, summary } = read(healthy);
  const text = renderSummary(healthy);
  const busier = text.replace(/\d+$/, '77');
  expect(summary?.reportAt(text)).toBe(report);
  expect(summary?.reportAt(busier)).toBe(summary?.reportAt(busier));
  expect(summary?.reportAt(text)).toEqual(report);
});

it.each([
  ['is missing', /\n.*$/, ''],
  ['lacks a version', / \d+$/, ''],
  ['has a version too many', /$/, ' 1'],
  ['has a negative number', /\d+$/, '-1'],
  ['has a number that is too large', /\d+$/, '9'.repeat(20)],
  ['has text', /\d+$/, '<no value>'],
])('fetches the report if the usage %s', (_, part, instead) => {
  expect(read(healthy).summary?.reportAt(renderSummary(healthy).replace(part, instead))).toBeNull();
});

const { report: base } = read(healthy);
const withIpam = (more: object) => ({ ...base, ipam: base.ipam && { ...base.ipam, ...more } });
const withEntries = (more: object) =>
  withIpam({ entries: base.ipam?.entries.map((one) => ({ ...one, ...more })) });

it.each([
  ['more addresses in use', true, withIpam({ activeIps: 9 })],
  ['newer ranges', true, withEntries({ version: 99 })],
  ['other owners', false, withEntries({ owner: 'other' })],
  ['no ranges', false, withIpam({ entries: [] })],
  ['a container that waits', false, withIpam({ pendingAllocates: 1 })],
  ['no links', false, { ...base, connections: [] }],
  ['no answer', false, null],
])('with %s, only the usage differs: %s', (_, expected, later) => {
  expect([differsOnlyInUsage(base, later), differsOnlyInUsage(later, base)]).toEqual([expected, expected]);
});

it('has no summary for a weave that does not count its addresses', () => {
  expect(read({ ...healthy, IPAM: { ...healthy.IPAM, ActiveIPs: undefined } }).summary).toBeNull();
});

it('has no summary for a peer that knows another one only through a third', () => {
  const bench = primed(4);
  bench.world.cut(['h1'], ['h2']);
  bench.pass(120);
  expect(read(bench.report('h1')).summary).toBeNull();
  expect(read(bench.report('h3')).summary).not.toBeNull();
});
