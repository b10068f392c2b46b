import { expect, it } from 'vitest';
import { stableTime } from '../../../source/change/steps/step.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';
import { host, inspectionOf, unitOf } from '../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../support/plans/played-change.ts';
import type { Fixture } from '../../support/plans/recorded-changes.ts';

const withUnit = (unit: Parameters<typeof unitOf>[0]) => (fixture: Fixture) =>
  fixture.readings.set(host('h3'), inspectionOf('h3', { unit: unitOf(unit) }));

const withReport = (edit: (report: PeerReport) => Fixture['reports'][string]) => (fixture: Fixture) => {
  fixture.reports[host('h5')] = edit(fixture.reports[host('h5')] as PeerReport);
};

const stranger = { name: '02:00:00:00:00:99', nickname: 'stranger', uid: null, links: null };
const ownsAll = (report: PeerReport): PeerReport => ({
  ...report,
  ipam: report.ipam && {
    ...report.ipam,
    entries: report.ipam.entries.map((entry) => ({ ...entry, owner: report.name })),
  },
});

it.each<[number, string, (fixture: Fixture) => unknown]>([
  [5, 'all peers agree and the unit is at rest', () => {}],
  [30, 'a peer does not answer', withReport(() => 'refused')],
  [
    30,
    'a peer sees one that is not asked',
    withReport((report) => ({ ...report, peers: [...report.peers, stranger] })),
  ],
  [30, 'the rings differ', withReport(ownsAll)],
  [30, 'the host has no unit', withUnit({ load: 'not-found', active: 'inactive' })],
  [30, 'the unit is about to start again', withUnit({ active: 'activating', sub: 'auto-restart' })],
])('the result of a reset must hold for %i s if %s', (seconds, _, arrange) => {
  const change = playChange(procedureFor('remove-peer', host('h3'))).until('reset', 'verifying');
  arrange(change.fixture);
  change.pass();
  const { run, steps } = change.snapshot();
  const step = steps[run.at];
  expect(step && stableTime(step, run.context)).toBe(seconds * 1000);
});
