import { expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { waitingAnswer } from '../../../source/change/engine/consent.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import { currentStep } from '../../../source/change/engine/run-update.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, asked, confirm, drive } = memoryTest();
const [h1, h2 = ''] = addresses(2);
const isStopOfH2 = (line: string) => line.startsWith(`${h2} systemctl stop`);
const careless = { expects: ['*'], confirmsGroups: true };

const until = (change: ActiveChange, holds: (run: Run) => unknown) =>
  waitUntil(change, () => (holds(change.snapshot().run) ? change.snapshot().run : null));

function screenOf(change: ActiveChange): string {
  const { run, steps, now } = change.snapshot();
  const { lines, below } = describeChange(run, steps, now);
  return [...lines, ...below].map(({ text }) => text).join('\n');
}

/** Resolves with the id of the question once it is asked ahead of this step. */
async function askedAhead(change: ActiveChange, id: string): Promise<number> {
  const { ahead } = await until(change, (run) => run.ahead && currentStep(run.ahead)?.id === id);
  const phase = ahead?.phases[ahead.at];
  return phase?.phase === 'ready' ? phase.confirmationId : Number.NaN;
}

const answerEarly = async (change: ActiveChange, id: string) =>
  change.send({ kind: 'confirmed', confirmationId: await askedAhead(change, id), group: true });

const eventsOf = (change: ActiveChange) =>
  change
    .snapshot()
    .log.flatMap((entry) =>
      entry.kind === 'verified' || entry.kind === 'intent' ? `${entry.kind} ${entry.step}` : [],
    );

const restart = (kind: 'restart-peer' | 'restart-all' = 'restart-peer') =>
  begin(openConsole(), { kind, target: kind === 'restart-peer' ? h2 : null, reason: '' });

it('an answer during the first checks takes effect after them, without another question', async () => {
  await openSite({ peers: 3 });
  const change = await restart();
  await askedAhead(change, 'stop');
  expect(screenOf(change)).toMatch(/^Restart weave on h2\?.*Still checking all hosts and their traffic/s);
  await answerEarly(change, 'stop');
  expect(screenOf(change)).toContain('Your answer is noted.');
  await change.ended;
  expect(eventsOf(change).slice(0, 3)).toEqual(['verified preflight', 'verified traffic', 'intent stop']);
});

it('a question keeps its id when its step is reached', async () => {
  await openSite({ peers: 3 });
  const change = await restart();
  expect(await askedAhead(change, 'stop')).toBe(await asked(change, 'stop'));
});

it('an early answer lapses if a check objects, even one that is then accepted', async () => {
  const site = await openSite({ peers: 3 });
  await site.demo.faults.run('drop-rule h3');
  const change = await restart();
  await answerEarly(change, 'stop');
  await asked(change, 'stop');
  expect(site.done).toEqual([]);
});

it('the next command waits for the watch and for the traffic test of the turn before', async () => {
  await openSite({ peers: 3 });
  const change = await restart('restart-all');
  await confirm(change, `stop:${h1}`);
  await askedAhead(change, `stop:${h2}`);
  expect(currentStep(change.snapshot().run)?.id).toBe(`start:${h1}`);
  await answerEarly(change, `stop:${h2}`);
  await until(change, (run) => run.sent.has(`stop:${h2}`));
  const events = eventsOf(change);
  const at = events.indexOf(`intent stop:${h2}`);
  expect(events.slice(at - 2, at)).toEqual([`verified start:${h1}`, `verified traffic:${h1}`]);
});

it('an early answer lapses if the watched result breaks', async () => {
  const site = await openSite({ peers: 3 });
  const change = await restart('restart-all');
  await confirm(change, `stop:${h1}`);
  await answerEarly(change, `stop:${h2}`);
  await site.demo.faults.run('stop h1');
  await until(change, (run) => waitingAnswer(run) === undefined);
  await until(change, ({ phases, at }) => phases[at]?.phase === 'failed' || site.done.some(isStopOfH2));
  expect([site.done.filter(isStopOfH2), change.snapshot().run.ahead]).toEqual([[], undefined]);
});

it.each(['restart-peer', 'restart-all'] as const)(
  'the last test of %s proves both its turn and the end',
  async (kind) => {
    await openSite({ peers: 3 });
    const change = await restart(kind);
    const proof = until(change, (run) => currentStep(run)?.id === 'summary');
    const { last } = await drive(change, careless);
    const { traffic } = last.run.context ?? {};
    expect([traffic?.step, traffic?.test.pairs.length]).toEqual(['summary', 6]);
    expect(traffic?.test).toBe((await proof).context?.traffic?.test);
  },
);
