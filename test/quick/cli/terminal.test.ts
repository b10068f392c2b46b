import { expect, it } from 'vitest';
import { detectTerminal, wrapForTerminal } from '../../../source/cli/console/terminal.ts';

const usual = { interactive: true, color: true, ascii: false, bell: true };

it.each([
  [{ TERM: 'xterm', LANG: 'de_DE.UTF-8' }, {}, {}],
  [{ TERM: 'xterm', CI: 'true' }, {}, {}],
  [{ NO_COLOR: '1' }, {}, { color: false }],
  [{ NO_COLOR: '' }, {}, {}],
  [{}, { color: false }, { color: false }],
  [{ LANG: 'C.UTF-8' }, { ascii: true }, { ascii: true }],
  [{}, { bell: false }, { bell: false }],
  [{ LANG: 'C' }, {}, { ascii: true }],
  [{ LANG: 'C', LC_ALL: 'en_US.utf8' }, {}, {}],
  [{ TERM: 'dumb' }, {}, { interactive: false, color: false }],
])('%j with options %j is a terminal with %j', (env, options, expected) => {
  const tty = { isTTY: true };
  const surroundings = { env, stdin: tty, stdout: tty };
  expect(detectTerminal(surroundings, { color: true, ...options })).toEqual({ ...usual, ...expected });
  expect(detectTerminal({ ...surroundings, stdout: {} }, { color: true }).interactive).toBe(false);
});

it.each([
  [
    '  h5 refuses SSH. Accepted because it is off.',
    24,
    ['  h5 refuses SSH.', '    Accepted because it', '    is off.'],
  ],
  ['see /a/long/path/of/a/file now', 12, ['see', '  /a/long/path/of/a/file', '  now']],
  [{ text: 'weave-console plan add h6', isCommand: true }, 12, ['  weave-console plan add h6']],
  ['no terminal', 0, ['no terminal']],
])('folds %j at %i columns', (line, columns, lines) => {
  expect(wrapForTerminal([line], columns)).toEqual(lines);
});
