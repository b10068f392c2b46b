import { expect, it } from 'vitest';
import { localIdentity, localUserName } from '../../../source/ssh/local-identity.ts';

it.each([
  ['without the variable', undefined, localUserName()],
  ['with an empty one', ' ', localUserName()],
  ['with a name', ' Zoë Müller ', 'Zoë Müller'],
])('the operator %s', (_, value, who) => {
  expect(localIdentity({ WEAVE_CONSOLE_OPERATOR: value }).who).toBe(who);
});

it.each([
  ['has a line break', 'anna\nroot'],
  ['has a terminal sequence', '\u001b[2Janna'],
  ['is too long', 'a'.repeat(61)],
])('an operator is refused whose name %s', (_, value) => {
  expect(() => localIdentity({ WEAVE_CONSOLE_OPERATOR: value })).toThrow(
    /^WEAVE_CONSOLE_OPERATOR must be a name/,
  );
});
