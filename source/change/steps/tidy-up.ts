import { joinMessages, type Message } from '../../base/text/message.ts';
import type { Step } from './step.ts';

/**
 * Returns the optional steps at the end of a change as one question. `kinds` has the steps of each kind of
 * work. A skip is explained by the last step, so the one that matters most comes last.
 */
export const tidyUp = (...kinds: readonly (readonly Step[])[]): readonly Step[] => {
  const reasons = kinds.flatMap(([first]): Message | readonly [] => first?.why ?? []);
  if (reasons.length < 2) return kinds.flat();
  const group = { id: 'tidy-up', title: () => 'Tidy up', label: () => 'tidy up', why: joinMessages(reasons) };
  return kinds.flat().map((one) => ({ ...one, group }));
};
