import { describe, expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { beginsJob } from '../../../source/change/steps/job.ts';
import { buildExitSummary } from '../../../source/cli/console/exit-summary.ts';
import { describePeer } from '../../../source/cluster/describe/peer-status.ts';
import type { ActiveChange, ChangeRequest, StartResult } from '../../../source/session/change/model.ts';
import { changeOf, five, maintenanceOf } from '../../support/plans/steps.ts';
import { MUTE_LASTS, openSite } from '../../system/advice/site.ts';

it.each([
  ['restart', changeOf('restart-peer', five, 'h2'), 'stop start'],
  ['restart --all', changeOf('restart-all', five), 'stop start'],
  ['restart --together', changeOf('restart-together', five), 'restart'],
  ['password', changeOf('password', five), 'restart'],
  ['upgrade', changeOf('upgrade', five), 'stop swap start'],
  ['upgrade --back', changeOf('upgrade-back', five), 'stop swap start'],
  ['restart --maintenance', maintenanceOf(five, 'h2'), ''],
  ['heal', changeOf('heal-split', five), ''],
  ['reset', changeOf('wipe-peer', five, 'h2'), ''],
])('the jobs of %s', (_, change, steps) => {
  const jobs = change.steps(change.initialState).filter(beginsJob);
  expect([...new Set(jobs.map(({ job }) => job.steps.join(' ').replaceAll(/:\S+/g, '')))].join()).toBe(steps);
});

const started = (answer: StartResult): ActiveChange => {
  if (!answer.ok) throw new Error(answer.why);
  return answer.maintenance;
};

/** Begins a change of three peers in memory, and drives it to the question before the first stop, which is on h1. */
const atStop = async (kind: ChangeRequest['kind'], args = {}) => {
  const site = await openSite('healthy', 3);
  const params = await site.complete(site.service.resolveParams(kind, args));
  const target = kind === 'restart-peer' ? (site.configured[0] ?? '') : null;
  let change = started(await site.complete(site.service.begin({ kind, target, reason: '', params })));
  const place = () => {
    const { run, steps } = change.snapshot();
    return run.ended?.how ?? `${steps[run.at]?.id.replace(/:.*/, '')} ${run.phases[run.at]?.phase}`;
  };
  const until = async (goal: string | (() => boolean)) => {
    for (let turn = 0; typeof goal === 'string' ? place() !== goal : !goal(); turn += 1) {
      if (turn > 6_000) throw new Error(`The change stays at ${place()}.`);
      const { run } = change.snapshot();
      const phase = run.phases[run.at];
      for (const { check } of currentUnresolvedChecks(run)) change.send({ kind: 'acknowledged', check });
      if (phase?.phase === 'ready')
        change.send({ kind: 'confirmed', confirmationId: phase.confirmationId, group: true });
      await site.pass(100);
    }
  };
  await until('stop ready');
  const h1 = site.testbed.machine('h1');
  return {
    site,
    h1,
    until,
    change: () => change,
    untilDown: () => until(() => !h1.host.weaver?.running),
    stops: () => h1.host.log.filter(({ text }) => text.startsWith('Stopping')).length,
    outages: () => buildChangeRecord(change.snapshot().log)?.outages,
    screen: () => {
      const { run, steps, now, log } = change.snapshot();
      return describeChange(run, steps, now, { log })
        .lines.map(({ text }) => text)
        .join('\n');
    },
    resumeElsewhere: async (after: number) => {
      site.reopen();
      await site.pass(after);
      const lock = await site.complete(site.service.lock());
      if (lock.kind !== 'left-behind') throw new Error(`The lock is ${lock.kind}.`);
      change = started(await site.complete(site.service.resume(lock.record)));
    },
  };
};

const SHORT_OUTAGE = [expect.stringMatching(/^h1 [2-4] s \(announced: about 10 s\)$/)];

describe('a restart', () => {
  it('logs the command and the result of each step, in their order', async () => {
    const { until, change } = await atStop('restart-peer');
    await until('finished');
    const entries = change()
      .snapshot()
      .log.flatMap((entry) => ('step' in entry ? entry : []));
    for (const kind of ['arrived', 'intent', 'outcome', 'verified'])
      expect(entries.filter((entry) => entry.kind === kind && entry.step.startsWith('st'))).toMatchObject([
        { step: 'stop' },
        { step: 'start' },
      ]);
  });

  it('is ended by a colleague without a second stop, and with the outage that happened', async () => {
    const { untilDown, resumeElsewhere, until, stops, outages } = await atStop('restart-peer');
    await untilDown();
    await resumeElsewhere(200_000);
    await until('finished');
    expect([stops(), outages()]).toEqual([1, SHORT_OUTAGE]);
  });

  it('is no hung or stopped weave for a console that knows of no change, while the host is at it', async () => {
    const { site, untilDown } = await atStop('restart-peer');
    await untilDown();
    site.reopen();
    const findings = async () =>
      (await site.findings()).map(({ severity, title }) => `${severity}: ${title}`);
    expect(await findings()).toEqual(['warning: h1 is still restarting']);
    const { view } = site.session.snapshot();
    expect(view.peers.map((peer) => describePeer(peer, view).text)).toContain('restarting');
    await site.pass(30_000);
    expect(await findings()).toEqual([]);
  });

  it('gives only a bound if weave was started once more before anybody looked', async () => {
    const { untilDown, resumeElsewhere, until, outages, h1 } = await atStop('restart-peer');
    await untilDown();
    h1.world.after(100_000, () => void h1.stop().then(() => h1.start()));
    await resumeElsewhere(200_000);
    await until('finished');
    expect(outages()?.join()).toMatch(/^h1 at most 10\d s/);
  });

  it('goes on by itself when a silent host answers again', async () => {
    const { site, untilDown, until, screen, stops, outages } = await atStop('restart-peer');
    await untilDown();
    await site.faults.run('mute h1');
    await site.pass(MUTE_LASTS / 5);
    expect(screen()).toMatch(/h1 may have been stopped since [\d:]{8} UTC. The host was told to start it/);
    await until('finished');
    expect([stops(), outages()]).toEqual([1, SHORT_OUTAGE]);
  });

  it('pauses only once the start is verified', async () => {
    const { untilDown, until, change } = await atStop('restart-peer');
    await untilDown();
    change().send({ kind: 'pause' });
    await until('paused');
    expect(
      change()
        .snapshot()
        .log.findLast(({ kind }) => kind === 'verified'),
    ).toMatchObject({ step: 'start' });
  });
});

it('an upgrade brings the old weave back if its script is gone after the stop, and can be tried again', async () => {
  const { h1, untilDown, until, screen, change } = await atStop('upgrade', { download: '2.9.0' });
  const script = h1.files.read('bin/weave.new') ?? '';
  await untilDown();
  h1.files.remove('bin/weave.new');
  await until('stop failed');
  expect(screen()).toContain('The host has started weave as it was before.');
  expect(h1.host.weaver).toMatchObject({ running: true, version: '2.8.1' });
  h1.files.write('bin/weave.new', script, 0o755);
  change().send({ kind: 'retry' });
  await until('trial ready');
  expect(h1.host.weaver).toMatchObject({ running: true, version: '2.9.0' });
});

it('a stop for maintenance says that it needs the console, how to start weave, and how long it was down', async () => {
  const { screen, until, change, resumeElsewhere, outages } = await atStop('restart-peer', {
    maintenance: true,
  });
  expect(screen()).toContain("h1 can't finish alone");
  await until('work ready');
  change().send({ kind: 'pause' });
  await until('paused');
  const lastLines = JSON.stringify(
    buildExitSummary({ model: change().snapshot(), isLocking: false }, '').lines,
  );
  for (const text of [screen(), lastLines])
    expect(text).toMatch(
      /h1 may have been stopped since [\d:]{8} UTC. It doesn't start by itself.*systemctl start weave/s,
    );
  await resumeElsewhere(200_000);
  await until('work ready');
  change().send({ kind: 'skip', reason: 'no reboot' });
  await until('finished');
  expect(outages()?.join()).toMatch(/^h1 20\d s \(announced: until weave is started again\)$/);
  expect(screen()).not.toContain('may have been stopped');
});
