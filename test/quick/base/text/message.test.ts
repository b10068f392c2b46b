import { describe, expect, it } from 'vitest';
import { endSentence, listHosts, lowerFirst } from '../../../../source/base/text/formatting.ts';
import {
  commandLines,
  consoleCommand,
  hostRef,
  type Message,
  messageKey,
  msg,
  pathRef,
} from '../../../../source/base/text/message.ts';
import { formatLine, type Names, render, renderLines } from '../../../../source/base/text/render.ts';

const [one, two] = ['10.0.0.1', '10.0.0.2'];
const names: Names = {
  host: (id) => (id === one ? 'Alpha' : `web (${id})`),
  argument: (id) => (id === one ? 'Alpha' : id),
  path: (on, path) => `${on}:${path}`,
  clusterOptions: '--cluster prod',
};
const advice = msg`Run there:${commandLines([`weave connect ${one}`, consoleCommand('status')])}Then wait.`;

describe('a message', () => {
  it.each<[string, Message, string]>([
    ['names its hosts', msg`${listHosts([one, two])} are down`, 'Alpha web (10.0.0.2) are down'],
    ['leaves an address in a string alone', msg`${hostRef(one)} dials ${one}`, 'Alpha dials 10.0.0.1'],
    ['has a path as its reader sees it', pathRef(one, '/etc/weave'), '10.0.0.1:/etc/weave'],
    [
      'selects the cluster in a command',
      consoleCommand('replace', hostRef(two), hostRef(one)),
      'weave-console replace 10.0.0.2 Alpha --cluster prod',
    ],
    [
      'joins pasted commands on one line',
      advice,
      'Run there: weave connect 10.0.0.1; weave-console status --cluster prod Then wait.',
    ],
    ['keeps the case of a name, and ends with a full stop', endSentence(lowerFirst(hostRef(one))), 'Alpha.'],
  ])('%s', (_, message, text) => {
    expect(render(message, names)).toBe(text);
  });

  it('gives each pasted command a line of its own', () => {
    expect(renderLines(advice).map(formatLine)).toEqual([
      'Run there:',
      '  weave connect 10.0.0.1',
      '  weave-console status',
      'Then wait.',
    ]);
  });

  it('differs from one with the same text and other parts', () => {
    expect(messageKey(msg`${hostRef(one)} is away`)).not.toBe(messageKey(`${one} is away`));
  });
});
