import { joinMessages } from '../../base/text/message.ts';
import type { Step } from './step.ts';

// A change may end with optional work of several kinds, such as `weave forget` and `weave connect` on each peer.
// Putting their steps into one group lets the operator confirm or skip them all at once.

/**
 * Returns the optional steps at the end of a change as one question. `kinds` has the steps of each kind of
 * work. A skip is explained by the last step, so the one that matters most comes last.
 */
export const tidyUp = (...kinds: readonly (readonly Step[])[]): readonly Step[] => {
  const reasons = kinds.map(([first]) => first?.why).filter((why) => why !== undefined);
  if (reasons.length < 2) return kinds.flat();
  const group = { id: 'tidy-up', title: () => 'Tidy up', label: () => 'tidy up', why: joinMessages(reasons) };
  return kinds.flat().map((step) => ({ ...step, group }));
};
