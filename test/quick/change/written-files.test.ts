import { expect, it } from 'vitest';
import { endState } from '../../../source/change/saved-state.ts';
import { fileOf, host, peersLine, stepOf } from '../../support/cluster/world.ts';
import { changeOf, five, worldAt } from '../../support/plans/steps.ts';

const remove = changeOf('remove-peer', five, 'h5');
const four = five.slice(0, 4);
const fact = (hosts: string) =>
  `Somebody has undone the edit of /etc/sysconfig/weave on ${hosts}. If a config manager writes that file, it must get this: ${peersLine(...four)}`;

it.each<[string, string[], string[], string]>([
  ['no file', [], [], ''],
  ['one file', ['h2'], [], `${fact('h2')} Then copy the file again: weave-console sync h4`],
  ['all files', four, [], `${fact('h1 h2 h3 h4')} Then run this change again.`],
  ['a file whose step was skipped', ['h2'], [`list:${host('h2')}`], ''],
])('the final check finds %s as it was before', (_, putBack, skipped, expected) => {
  const fileOn = (name: string) => ({ file: fileOf([peersLine(...(putBack.includes(name) ? five : four))]) });
  const context = worldAt('18-golden-add/0-before')({
    hosts: Object.fromEntries(four.map((name) => [name, fileOn(name)])),
  });
  const saved = stepOf(remove, 'summary').saveState?.({
    ...context,
    skipped,
  });
  const plain = (text: string) => text.replaceAll('10.77.0.1', 'h').replaceAll(/\s+/g, ' ');
  expect(plain(endState.read(saved ?? {}).undoneEdits?.join(' ') ?? '')).toBe(plain(expected));
});
