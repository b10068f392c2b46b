import { expect, it } from 'vitest';
import { addClusterOptions } from '../../../source/base/text/printed-commands.ts';

it.each([
  ['at the end of a sentence', 'Run weave-console adopt.', 'Run weave-console adopt --peers h1.'],
  ['with a host', 'weave-console add 10.0.0.6.', 'weave-console add 10.0.0.6 --peers h1.'],
  ['with an option', 'weave-console upgrade --back', 'weave-console upgrade --back --peers h1'],
  ['with a hyphen', 'weave-console remove-dead h4', 'weave-console remove-dead h4 --peers h1'],
  ['with two hosts', 'weave-console replace h2 h6.', 'weave-console replace h2 h6 --peers h1.'],
  ['with a variant', 'weave-console restart --together.', 'weave-console restart --together --peers h1.'],
  ['with a setting', 'weave-console set WEAVE_MTU=1300.', 'weave-console set WEAVE_MTU=1300 --peers h1.'],
  ['with --unset', 'weave-console set --unset WEAVE_MTU.', 'weave-console set --unset WEAVE_MTU --peers h1.'],
  ['with a flag', 'weave-console password --off.', 'weave-console password --off --peers h1.'],
  [
    'with a version',
    'weave-console upgrade --download 2.9.0.',
    'weave-console upgrade --download 2.9.0 --peers h1.',
  ],
  ['that tests traffic', 'Again: weave-console traffic', 'Again: weave-console traffic --peers h1'],
  ['not twice', 'weave-console sync h2 --peers h1', 'weave-console sync h2 --peers h1'],
  ['not in the name of the program', 'weave-console can show it', 'weave-console can show it'],
])('a printed command names the cluster: %s', (_, text, expected) => {
  expect(addClusterOptions(text, '--peers h1')).toBe(expected);
});
