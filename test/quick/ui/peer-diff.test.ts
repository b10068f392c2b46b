import fc from 'fast-check';
import { expect, it } from 'vitest';
import { diffLines } from '../../../source/change/describe/effects.ts';
import { fileDiff } from '../../../source/host/files/file-diff.ts';
import { redactEnvironmentFile, USUAL_VARIABLES } from '../../../source/host/files/redaction.ts';
import { panelPane } from '../../../source/ui/screens/panel-pane.ts';

/** Returns the lines of the diff in a confirmation of this width, each joined again where it was wrapped. */
const confirmation = (variable: string, before: string, after: string, columns: number): string[] => {
  const parts = (text: string) => redactEnvironmentFile(text, { ...USUAL_VARIABLES, holders: [variable] });
  const lines = diffLines(fileDiff(parts(before), parts(after)));
  const pane = panelPane(
    { kind: 'decision', title: '', shortTitle: '', lines, actions: [], below: [] },
    columns,
  );
  const screen = pane.lines.map((line) => line.map(({ text }) => text).join('')).join('\n');
  return screen
    .replaceAll('\n    ', '')
    .split('\n')
    .map((line) => line.trim());
};

const PEERS = Array.from({ length: 12 }, (_, at) => [`10.0.0.${at + 1}`, `web${at}.example.com:6783`]).flat();

it('at every width, a confirmation names exactly the peers that come and go', () => {
  const edits = fc.record({
    variable: fc.constantFrom('PEERS', 'WEAVE_PEERS', 'PEERS_PROD', 'WEAVE_ARGS'),
    equals: fc.constantFrom('=', ' = '),
    quote: fc.constantFrom('"', "'", ''),
    options: fc.constantFrom('', '--no-dns ', '--ipalloc-range 10.32.0.0/12 ', '--password secret '),
    before: fc.shuffledSubarray(PEERS),
    after: fc.shuffledSubarray(PEERS),
  });
  fc.assert(
    fc.property(edits, ({ variable, equals, quote, options, before, after }) => {
      const file = (peers: string[]) => `${variable}${equals}${quote}${options}${peers.join(' ')}${quote}\n`;
      const onlyIn = (some: string[], others: string[]) => some.filter((one) => !others.includes(one));
      for (let columns = 30; columns <= 200; columns += 1) {
        const shown = confirmation(variable, file(before), file(after), columns);
        const named = (sign: string) =>
          shown
            .filter((line) => line.startsWith(sign))
            .flatMap((line) => line.split(/[ ="']/))
            .filter((word) => PEERS.includes(word));
        const summary = [
          ...onlyIn(before, after).map((peer) => `- ${variable}: remove ${peer}`),
          ...onlyIn(after, before).map((peer) => `+ ${variable}: add ${peer}`),
        ];
        if (shown.some((line) => line.includes('=')))
          expect([named('-'), named('+')]).toEqual([before, after]);
        else expect(shown.filter(Boolean)).toEqual(summary);
      }
    }),
    { numRuns: 25 },
  );
});

const LIST = PEERS.slice(0, 4).join(' ');

it.each([
  ['names the one peer that goes', `WEAVE_PEERS="10.0.0.9 ${LIST}"`, ['- WEAVE_PEERS: remove 10.0.0.9']],
  [
    'keeps the whole lines if an option goes, too',
    `WEAVE_PEERS="--no-dns 10.0.0.9 ${LIST}"`,
    [`- WEAVE_PEERS="--no-dns 10.0.0.9 ${LIST}"`, `+ WEAVE_PEERS="${LIST}"`],
  ],
])('a narrow confirmation %s', (_, before, expected) => {
  expect(confirmation('WEAVE_PEERS', before, `WEAVE_PEERS="${LIST}"`, 50)).toEqual(expected);
});
