import { expect, it } from 'vitest';
import { hostRef, msg, pathRef } from '../../../source/base/text/message.ts';
import { render } from '../../../source/base/text/render.ts';
import { addTombstoneStep } from '../../../source/change/steps/rmpeer.ts';
import { stepUndo } from '../../../source/change/steps/step.ts';
import { mergeUndos, undoByHand } from '../../../source/change/steps/undo.ts';
import type { HostLayout } from '../../../source/host/inventory.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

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

it('the marks on simulated hosts share a sentence, although each host has a root folder of its own', () => {
  const undos = ['a', 'b'].map((on) => {
    const layout = { root: `/demo/${on}` } as HostLayout;
    const peer = inventoryPeer({ address: on, stateDir: `/demo/${on}/state`, layout });
    return { on, ...stepUndo(addTombstoneStep({ run: 'r1', id: 'c', others: [] }, peer), null) };
  });
  expect(mergeUndos(undos).map((text) => render(text))).toEqual([
    'Delete its line in /state/reclaimed on a b, but only if rmpeer did not run.',
  ]);
});
