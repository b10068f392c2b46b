import { useCallback, useRef, useSyncExternalStore } from 'react';
import type { ActiveChange } from '../../session/change/model.ts';
import type { Model, Session } from '../../session/model.ts';
import type { Need } from '../attention.ts';
import type { Answerable } from '../shown-frame.ts';

/** Painted lines, and what on them can be answered. */
export type Frame = Answerable & {
  readonly lines: readonly string[];
  readonly need: Need;
  /** Labels of the menu; none on other screens. */
  readonly menu: readonly string[];
};

const sameTexts = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((text, index) => text === b[index]);
const same = (a: Frame, b: Frame): boolean =>
  a.confirmationId === b.confirmationId &&
  a.need === b.need &&
  a.ask === b.ask &&
  sameTexts(a.lines, b.lines) &&
  sameTexts(a.menu, b.menu);

/**
 * The frame of the newest models. News that changes nothing on this screen gives the very same object, so React and Ink have
 * nothing to do. `render` must stay the same while what it draws besides the models does.
 */
export function useFrame(
  session: Session,
  change: ActiveChange | null,
  render: (model: Model) => Frame,
): Frame {
  const last = useRef<{ readonly from: readonly unknown[]; readonly frame: Frame } | null>(null);
  const snapshot = useCallback(() => {
    const model = session.snapshot();
    const from = [model, change?.snapshot(), render];
    const before = last.current;
    if (before?.from.every((one, index) => one === from[index])) return before.frame;
    const drawn = render(model);
    const frame = before !== null && same(before.frame, drawn) ? before.frame : drawn;
    last.current = { from, frame };
    return frame;
  }, [session, change, render]);
  const subscribe = useCallback(
    (listener: () => void) => {
      const ends = [session.subscribe(listener), change?.subscribe(listener)];
      return () => {
        for (const end of ends) end?.();
      };
    },
    [session, change],
  );
  return useSyncExternalStore(subscribe, snapshot);
}
