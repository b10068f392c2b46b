import { expect, it } from 'vitest';
import type { Model } from '../../../source/session/model.ts';
import { createAttentionSignal, neededAttention } from '../../../source/ui/attention.ts';
import type { PlayedChange } from '../../support/plans/played-change.ts';
import { changes, models } from '../../support/screens/samples.ts';
import { screenContextFor } from '../../support/screens/scenes.ts';

const during = (change: PlayedChange) =>
  neededAttention(screenContextFor({ model: models.healthy(), change }, 80, 24));
const onPrime = (model: Model) =>
  neededAttention(screenContextFor({ model, at: { screen: 'prime' } }, 80, 24));

it('knows what a person is needed for', () => {
  const { running, priming, typed, failed, done, paused } = changes;
  expect([running, priming, typed, failed, done, paused].map((change) => during(change()))).toEqual([
    'wait',
    'verifying: Start h3 or h4 or h5 (R). Until then it waits.',
    'decide: Disable and reset weave on h3?',
    'failed: Add h6 to PEERS on h1',
    'done: Add h6: done. Containers can talk.',
    null,
  ]);
  expect([models.priming(), models.healthy()].map(onPrime)).toEqual(['wait', 'prime: done']);
});

it.each([
  { waited: 30_000, bell: true, rings: 0, titled: false },
  { waited: 31_000, bell: true, rings: 1, titled: true },
  { waited: 31_000, bell: false, rings: 0, titled: true },
])('calls a person: %j', ({ waited, bell, rings, titled }) => {
  const written: string[] = [];
  let now = 0;
  const tell = createAttentionSignal(
    (text) => written.push(text),
    () => now,
    bell,
  );
  tell('wait');
  now += waited;
  tell('blocked: h\u00073');
  tell('decide: Reset weave on h3?');
  tell(null);
  const text = written.join('');
  expect(text.split('\u0007')).toHaveLength(rings + 1);
  expect(text.includes(']2;weave-console: decide: Reset weave on h3?')).toBe(titled);
  expect(text.endsWith('[23;2t')).toBe(titled);
});

it('calls a person at once to a wait that needs them, and only once if its obstacle comes and goes', () => {
  let [written, now] = ['', 0];
  const tell = createAttentionSignal(
    (text) => {
      written += text;
    },
    () => now,
    true,
  );
  for (; now < 20_000; now += 5_000) {
    tell('wait');
    tell('running: The container shop on h2 keeps failing.', true);
  }
  expect(written.split('\u0007')).toHaveLength(2);
});
