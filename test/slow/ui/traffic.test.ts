import { describe, expect, it } from 'vitest';
import type { Model } from '../../../source/session/model.ts';
import { header } from '../../../source/ui/header.ts';
import { whyNoTrafficTest } from '../../../source/ui/keys/traffic.ts';
import { cutLine, plainText } from '../../../source/ui/text/spans.ts';
import { container, containersOf, failing } from '../../support/cluster/containers.ts';
import { modelOf } from '../../support/screens/models.ts';
import { changes, locks, models } from '../../support/screens/samples.ts';
import { frame, plain, type Shown, screenContextFor } from '../../support/screens/scenes.ts';
import { openScreen } from '../../support/screens/screen.ts';
import { hostsWith, lastTest, tested, withContainers } from '../../support/screens/traffic-samples.ts';

const running: Model = {
  ...withContainers(lastTest()),
  traffic: { isRunning: true, since: withContainers(lastTest()).now - 4000 },
};
const linesOf = (shown: Shown, columns = 80) => frame(shown, columns, 24).map(plain);
const headerOf = (shown: Shown, columns: number) =>
  plainText(cutLine(header(screenContextFor(shown, columns, 24)), columns));

describe('the header', () => {
  it.each([
    ['no test', withContainers(), 140, 'traffic not tested'],
    ['a test that passed', withContainers(lastTest()), 140, 'traffic proved 3 min ago'],
    ['a test that passed, in a narrow terminal', withContainers(lastTest()), 64, 'traffic ✔ 3 min'],
    ['a test that failed', withContainers(lastTest(failing('none'))), 140, 'traffic failed 3 min ago'],
    [
      'a test without a result',
      withContainers(lastTest(failing('unknown'))),
      140,
      'traffic test incomplete, 3 min ago',
    ],
    ['a test that runs', running, 80, 'testing'],
  ])('tells of %s', (_, model, columns, words) => {
    expect(linesOf({ model }, columns)[0]).toContain(words);
  });

  it('gives up no word about health or lock for traffic, at any width', () => {
    for (let columns = 40; columns <= 160; columns += 1)
      for (const model of [models.healthy(), models.dead(), models.partition()])
        for (const view of [locks.held, { kind: 'free' } as const]) {
          const parts = (last?: Model['view']['traffic']) =>
            headerOf({ model: tested(model, last), lock: { view } }, columns)
              .split(/ {2,}/)
              .filter((part) => !/^(?:quorum|traffic|\d+ of \d+ linked)/.test(part));
          expect(parts(lastTest())).toEqual(parts());
        }
  });
});

describe('the key t', () => {
  it.each<[string, () => Shown, RegExp]>([
    ['in a read-only console', () => ({ model: withContainers(), readOnly: true }), /read-only/],
    ['while a test runs', () => ({ model: running }), /running already/],
    ['during a change', () => ({ model: withContainers(), change: changes.priming() }), /change in progress/],
    ['before the peers have answered', () => ({ model: models.unseen() }), /Still checking/],
  ])('starts no test %s', (_, shown, words) => {
    expect(whyNoTrafficTest(screenContextFor(shown(), 80, 24))).toMatch(words);
  });

  it('opens the page and tests, but never twice at once', async () => {
    let tests = 0;
    const testTraffic = () => {
      tests += 1;
      screen.session.set(running);
    };
    const screen = openScreen({ model: withContainers(), columns: 80, rows: 24, testTraffic });
    const sees = (words: string) => screen.until((text) => text.includes(words), words);
    try {
      await sees('t traffic');
      await screen.press('t');
      await sees('Sending test packets');
      await screen.press('t');
      await sees('A test is running already.');
      expect(tests).toBe(1);
      screen.session.set(withContainers(lastTest()));
      await sees('t test again');
      await screen.press('t');
      await sees('Sending test packets');
      expect(tests).toBe(2);
    } finally {
      screen.leave();
      await screen.ended;
    }
  });
});

it.each([
  ['a container shows its host', 'auth', ['h4'], true],
  ['a peer shows only that peer, and lists the containers that match, too', 'h2', ['h2'], true],
  ['nothing shows no peer', 'nothing', [], false],
])('a filter that matches %s', (_, filter, peers, isListed) => {
  const model = modelOf(hostsWith({ h4: { containers: containersOf([container('auth2')]) } }));
  const lines = linesOf({ model, filter });
  expect(lines.flatMap((text) => /(h\d) +✔ ready/.exec(text)?.[1] ?? [])).toEqual(peers);
  expect(lines.some((text) => /h4 +auth2/.test(text))).toBe(isListed);
});
