import { describe, expect, it } from 'vitest';
import { commandLines, consoleCommand, hostRef, msg, shellRef } from '../../../source/base/text/message.ts';
import { render, renderProse } from '../../../source/base/text/render.ts';
import { partsSchema, storedParts } from '../../../source/base/text/stored-message.ts';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { wrapMessage } from '../../../source/base/text/wrap-message.ts';
import { wrap } from '../../../source/ui/text/spans.ts';

const reset = consoleCommand('reset', hostRef('h3'));
const long = consoleCommand('remove-dead', hostRef('web-3.fra.example.com'));
const log = shellRef('docker logs weave');

describe('a command in advice, in 32 columns', () => {
  it.each([
    {
      name: 'loses its full stop',
      message: msg`Run ${reset}.`,
      screen: ['Run weave-console reset h3'],
      plain: ['Run weave-console reset h3'],
    },
    {
      name: 'ends the line in place of a comma',
      message: msg`Run ${log}, or not.`,
      screen: ['Run docker logs weave', 'or not.'],
      plain: ['Run docker logs weave', '  or not.'],
    },
    {
      name: 'moves to the next line as a whole',
      message: msg`Once it is back, ${reset} helps.`,
      screen: ['Once it is back,', 'weave-console reset h3 helps.'],
      plain: ['Once it is back,', '  weave-console reset h3 helps.'],
    },
    {
      name: 'is continued on a screen, and left to the terminal in plain output',
      message: msg`Run ${long}. Wait.`,
      screen: ['Run', 'weave-console remove-dead \\', 'web-3.fra.example.com', 'Wait.'],
      plain: ['Run', '  weave-console remove-dead web-3.fra.example.com', '  Wait.'],
    },
    {
      name: 'shares no line with the next command',
      message: msg`Run:${commandLines(['ip link', 'ip route'])}Wait.`,
      screen: ['Run: ip link', 'ip route', 'Wait.'],
      plain: ['Run:', '  ip link', '  ip route', 'Wait.'],
    },
  ])('$name', ({ message, screen, plain }) => {
    expect(wrap(renderProse(message, { isShown: true }), 32)).toEqual(screen);
    expect(wrapMessage(message, {}, 32)).toEqual(plain);
  });
});

describe('the punctuation after a command', () => {
  it('is left out of an error', () => {
    expect(new UsageProblem(msg`Run ${reset}. Read ${log}.`).message).toBe(
      'Run weave-console reset h3  Read docker logs weave',
    );
  });

  it('stays in a stored text, and goes when stored parts are shown', () => {
    expect(render(msg`Run ${reset}.`)).toBe('Run weave-console reset h3.');
    const parts = partsSchema.parse(storedParts(msg`Read ${log}.`, {}));
    expect(render({ parts }, { isShown: true })).toBe('Read docker logs weave');
  });
});
