import { useInput } from 'ink';
import SelectInput, { type ItemProps } from 'ink-select-input';
import { createContext, use, useRef, useState } from 'react';
import { fitText, line } from '../canvas/spans.ts';
import { type KeyName, parseKeys, type SingleKey } from '../keys/key-names.ts';
import { clamp } from '../ui-state.ts';
import { TextLine } from './lines.tsx';

/** The props of a menu. While it is open, only the labels of its items may change. */
type MenuProps = {
  readonly labels: readonly string[];
  /** How many items fit. */
  readonly room: number;
  readonly width: number;
  readonly singleKey: SingleKey;
  /** Called with the index of the item on which Enter was pressed. */
  readonly onSelect: (index: number) => void;
  /** Called if Enter came together with other keys. The cursor may not have been seen where it is, so nothing is chosen. */
  readonly onRefused: () => void;
};

const MenuWidth = createContext(0);

function Item({ label, isSelected }: ItemProps) {
  const width = use(MenuWidth);
  const shown = isSelected ? line(fitText(`▸ ${label}`, width), 'selected') : line(`  ${label}`);
  return <TextLine line={shown} width={width} />;
}

const NoIndicator = () => null;

/** Returns how far the keys that `SelectInput` doesn't know move the cursor; null for all others. */
function jumpBy(keys: readonly KeyName[], page: number, count: number): number | null {
  const jumps: Readonly<Record<KeyName, number>> = {
    home: -count,
    end: count,
    'page-up': -page,
    'page-down': page,
  };
  // A slow link joins presses of j and k.
  if (keys.length > 1 && keys.every((key) => key === 'j' || key === 'k'))
    return keys.reduce((sum, key) => sum + (key === 'j' ? 1 : -1), 0);
  return jumps[keys.join()] ?? null;
}

/** A list from which a person chooses one item. `SelectInput` moves the cursor and chooses; this adds Home, End and pages. */
export function Menu({ labels, room, width, singleKey, onSelect, onRefused }: MenuProps) {
  // `SelectInput` can't be told where its cursor is, so after a jump it starts anew there.
  const [jumps, setJumps] = useState(0);
  const cursor = useRef(0);
  const isEnter = useRef(false);
  useInput((input, key) => {
    isEnter.current = key.return;
    const by = jumpBy(parseKeys(input, key), room, labels.length);
    if (by === null) return;
    cursor.current = clamp(cursor.current + by, 0, labels.length - 1);
    setJumps((count) => count + 1);
  });
  // `SelectInput` also chooses by a digit, which no item shows.
  const choose = (index: number) =>
    singleKey.whenAlone(
      () => isEnter.current && onSelect(index),
      () => isEnter.current && onRefused(),
    );
  if (labels.length === 0) return <TextLine line={line('Nothing matches.', 'dim')} width={width} />;
  return (
    <MenuWidth value={width}>
      <SelectInput
        key={`${jumps} ${room}`}
        initialIndex={cursor.current}
        items={labels.map((label, value) => ({ key: String(value), label, value }))}
        limit={room}
        indicatorComponent={NoIndicator}
        itemComponent={Item}
        onHighlight={({ value }) => {
          cursor.current = value;
        }}
        onSelect={({ value }) => choose(value)}
      />
    </MenuWidth>
  );
}
