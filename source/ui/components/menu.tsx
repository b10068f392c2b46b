import { useInput } from 'ink';
import SelectInput, { type ItemProps } from 'ink-select-input';
import { createContext, use, useLayoutEffect, useRef, useState } from 'react';
import { type KeyName, parseKeys, type SingleKey } from '../keys/key-names.ts';
import { fitText, line } from '../text/spans.ts';
import { clamp } from '../ui-state.ts';
import { TextLine } from './lines.tsx';

/** The props of a menu. While it is open, only the labels of its items may change. */
type MenuProps = {
  readonly labels: readonly string[];
  /** How many items fit. */
  readonly room: number;
  readonly width: number;
  /**
   * Detects a burst: several keys that arrive at once, as over a slow link. `whenAlone(onAlone, onBurst)` waits until
   * the current input is handled, and then calls one of the two.
   */
  readonly singleKey: SingleKey;
  /** Called with the index of the item on which Enter was pressed. */
  readonly onSelect: (index: number) => void;
  /** Called instead of `onSelect` if Enter came in a burst: the user may not have seen where the cursor was. */
  readonly onRefused: () => void;
};

const MenuWidth = createContext(0);

function Item({ label, isSelected }: ItemProps) {
  const width = use(MenuWidth);
  const shown = isSelected ? line(fitText(`▸ ${label}`, width), 'selected') : line(`  ${label}`);
  return <TextLine line={shown} width={width} />;
}

const NoIndicator = () => null;

/** The keys that `SelectInput` handles itself if they arrive one at a time, and how far each moves the cursor. */
const arrowMoves: Readonly<Record<KeyName, number>> = { down: 1, j: 1, up: -1, k: -1 };

/**
 * Makes newly mounted `useInput` hooks listen before the next key is read. They subscribe in an effect, which React may
 * delay until the frame is on the terminal, so a quick key would be lost. Setting state in a layout effect forces React
 * to run the waiting effects at once. `mountKey` is the React key of the hooks' component.
 */
function useListenFromFirstFrame(mountKey: string): void {
  const [, setMounted] = useState<string | null>(null);
  useLayoutEffect(() => setMounted(mountKey), [mountKey]);
}

/**
 * A list from which the user chooses one item. The library's `SelectInput` handles Enter and single arrow keys. It
 * ignores Home, End and the page keys, and moves only one step for a burst of arrows. For those keys, this component
 * computes the position itself and makes the cursor "jump" there.
 */
export function Menu({ labels, room, width, singleKey, onSelect, onRefused }: MenuProps) {
  // `SelectInput` takes a cursor position only when it mounts, so each jump remounts it with a new React key.
  const [jumpCount, setJumpCount] = useState(0);
  const selectKey = `${jumpCount} ${room}`;
  useListenFromFirstFrame(selectKey);
  /** The index of the item that Enter chooses. */
  const cursor = useRef(0);
  /** The index that `SelectInput` last reported. It is trusted only after a single arrow key. */
  const highlighted = useRef(0);
  const wasLastKeyEnter = useRef(false);
  useInput((input, key) => {
    wasLastKeyEnter.current = key.return;
    const count = labels.length;
    const moves: typeof arrowMoves = {
      ...arrowMoves,
      home: -count,
      end: count,
      'page-up': -room,
      'page-down': room,
    };
    const keyNames = parseKeys(input, key);
    if (keyNames.length === 0 || keyNames.some((name) => moves[name] === undefined)) return;
    const jump = () => {
      const distance = keyNames.reduce((sum, name) => sum + (moves[name] ?? 0), 0);
      cursor.current = clamp(cursor.current + distance, 0, count - 1);
      setJumpCount((before) => before + 1);
    };
    const adoptHighlighted = () => {
      cursor.current = highlighted.current;
    };
    const isSingleArrow = keyNames.join() in arrowMoves;
    // Ink may hand out a burst key by key, so only `singleKey` knows whether this arrow really came alone.
    if (isSingleArrow) singleKey.whenAlone(adoptHighlighted, jump);
    else jump();
  });
  // `SelectInput` also selects when a digit is pressed. The items show no numbers, so only Enter counts.
  const choose = () =>
    singleKey.whenAlone(
      () => wasLastKeyEnter.current && onSelect(cursor.current),
      () => wasLastKeyEnter.current && onRefused(),
    );
  if (labels.length === 0) return <TextLine line={line('Nothing matches.', 'dim')} width={width} />;
  return (
    <MenuWidth value={width}>
      <SelectInput
        key={selectKey}
        initialIndex={cursor.current}
        items={labels.map((label, value) => ({ key: String(value), label, value }))}
        limit={room}
        indicatorComponent={NoIndicator}
        itemComponent={Item}
        onHighlight={({ value }) => {
          highlighted.current = value;
        }}
        onSelect={choose}
      />
    </MenuWidth>
  );
}
