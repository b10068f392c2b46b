import { expect, it } from 'vitest';
import { formatLine, renderLines } from '../../../../source/base/text/render.ts';
import { readLoggedText } from '../../../../source/change/history/logged-text.ts';

const names = new Map([
  ['10.0.0.1', 'h1'],
  ['10.0.0.2', 'web (10.0.0.2)'],
  ['10.0.0.3', 'db'],
  ['10.0.0.4', 'db'],
]);
const shown = (text: string) =>
  renderLines(readLoggedText(names, text), { host: (id) => names.get(id) ?? id })
    .map(formatLine)
    .join('\n');

it.each([
  ['in a sentence', 'On 10.0.0.1: 10.0.0.2 is away.', 'On h1: web (10.0.0.2) is away.'],
  ['once, if it has its name already', 'h1 (10.0.0.1) sees web (10.0.0.2)', 'h1 sees web (10.0.0.2)'],
  ['in a command of this program', 'weave-console reset 10.0.0.1.', 'weave-console reset h1.'],
])('names a host of a log %s', (_, text, expected) => {
  expect(shown(text)).toBe(expected);
});

it.each([
  ['that only begins like that of a host', '10.0.0.10 and 10.0.0.1:6783'],
  ['in a path', '/srv/10.0.0.1/weave and /etc/weave.10.0.0.1.env'],
  ['in a command line', 'Run there:\n  ping 10.0.0.1'],
  ['in a command, if two peers have the name', 'weave-console replace 10.0.0.2 10.0.0.3 --cluster prod'],
  ['that selects the cluster', 'weave-console password --off --peers 10.0.0.1,10.0.0.3.'],
  ['in a move', 'weave-console move 10.0.0.1 10.0.0.3'],
  ['that weave dials', 'weave forget 10.0.0.2:6783 10.0.0.1'],
  ['in known_hosts', "ssh-keygen -R 10.0.0.1 && ssh-keygen -R '[10.0.0.1]:2222'"],
])('keeps an address %s', (_, text) => {
  expect(shown(text)).toBe(text);
});
