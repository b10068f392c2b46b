import { isDeepStrictEqual } from 'node:util';
import { useCallback, useRef, useSyncExternalStore } from 'react';
import type { ActiveChange } from '../../session/change/model.ts';
import type { Model, Session } from '../../session/model.ts';
import type { Attention } from '../attention.ts';
import type { ScreenContent } from '../draw.ts';
import type { Answerable } from '../shown-frame.ts';

/** One frame: what is on the screen, what on it can be answered, and the attention that it needs. */
export type Frame = Answerable & {
  readonly content: ScreenContent;
  readonly need: Attention;
  readonly interruptsWait: boolean;
  /** Labels of the menu; none on other screens. */
  readonly menu: readonly string[];
};

const isSameFrame = (a: Frame, b: Frame): boolean =>
  a.questionKey === b.questionKey &&
  a.need === b.need &&
  a.ask === b.ask &&
  isDeepStrictEqual([a.content, a.menu], [b.content, b.menu]);

/**
 * Subscribes to the session and the change, and returns their current frame. An update that changes nothing on the
 * screen returns the same object, so React and Ink have nothing to do. `render` must keep its identity until its other
 * inputs change.
 */
export function useFrame(
  session: Session,
  change: ActiveChange | null,
  render: (model: Model) => Frame,
): Frame {
  const last = useRef<{ readonly inputs: readonly unknown[]; readonly frame: Frame } | null>(null);
  const snapshot = useCallback(() => {
    const model = session.snapshot();
    const inputs = [model, change?.snapshot(), render];
    const before = last.current;
    if (before?.inputs.every((input, index) => input === inputs[index])) return before.frame;
    const drawn = render(model);
    const frame = before !== null && isSameFrame(before.frame, drawn) ? before.frame : drawn;
    last.current = { inputs, frame };
    return frame;
  }, [session, change, render]);
  const subscribe = useCallback(
    (listener: () => void) => {
      let pending: NodeJS.Immediate | undefined;
      // Defer the redraw until Node has handled waiting key presses, so that one frame shows the update and the keys.
      const afterInput = () => {
        clearImmediate(pending);
        pending = setImmediate(listener);
      };
      const unsubscribeSession = session.subscribe(afterInput);
      const unsubscribeChange = change?.subscribe(listener);
      return () => {
        clearImmediate(pending);
        unsubscribeSession();
        unsubscribeChange?.();
      };
    },
    [session, change],
  );
  return useSyncExternalStore(subscribe, snapshot);
}
