import { expect, it } from 'vitest';
import { hostRef, msg, pathRef } from '../../../source/base/text/message.ts';
import { render } from '../../../source/base/text/render.ts';
import { mergeUndos, undoByHand } from '../../../source/change/steps/undo.ts';

const deleting = (on: string, path: string) => ({
  on,
  ...undoByHand(msg`Delete ${pathRef(on, path)} on ${hostRef(on)}.`),
});

it.each([
  ['the same file share a sentence', '/x', ['Delete /x on a b.']],
  ['different files stay apart', '/y', ['Delete /y on b.', 'Delete /x on a.']],
])('the undos of two hosts with %s', (_, path, texts) => {
  expect(mergeUndos([deleting('a', '/x'), deleting('b', path)]).map((text) => render(text))).toEqual(texts);
});
