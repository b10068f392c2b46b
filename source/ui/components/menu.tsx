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
  /** Tells a lone key from a burst: `whenAlone` calls its first callback for the former, and its second otherwise. */
  readonly singleKey: SingleKey;
  /** Called with the index of the item on which Enter was pressed. */
  readonly onSelect: (index: number) => void;
  /**
   * Called if Enter came together with other keys. The cursor may not have been seen where it is, so nothing
   * is chosen.
   */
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
 * A list from which a person chooses one item. `SelectInput` moves the cursor and chooses. This adds Home,
 * End and pages, and the moves that a slow link delivers at once, of which `SelectInput` follows only one.
 */
export function Menu({ labels, room, width, singleKey, onSelect, onRefused }: MenuProps) {
  // `SelectInput` takes a cursor position only when it mounts, so each jump remounts it with a new key.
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
