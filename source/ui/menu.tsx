import { Box, Text, useInput } from 'ink';
import SelectInput from 'ink-select-input';
import { fitText, type Line, line } from './canvas/spans.ts';
import { useLatest } from './hooks/use-latest.ts';
import { type KeyName, parseKeys, type SingleKey } from './keys/key-names.ts';

const moves: Readonly<Record<KeyName, number>> = { down: 1, j: 1, up: -1, k: -1 };

/**
 * A component that lets a person choose from a list, in at most `room` lines. While it is open, only the labels of its items
 * may change.
 */
export function Menu<Item extends { readonly label: string }>(props: {
  readonly items: readonly Item[];
  readonly room: number;
  readonly columns: number;
  readonly paint: (parts: Line) => string;
  readonly singleKey: SingleKey;
  readonly onSelect: (item: Item) => void;
  /** Called if Enter came together with other keys. The cursor may not have moved yet, so nothing is chosen. */
  readonly onRefused: () => void;
}) {
  const { items, room, columns, paint, singleKey, onSelect, onRefused } = props;
  // Keys are handled here: `SelectInput` loses all but one move of a burst, and lets a digit choose an unseen item.
  const cursor = useLatest(0);
  useInput((input, key) => {
    const item = items[cursor.current()];
    if (item === undefined) return;
    if (key.return) return singleKey.whenAlone(() => onSelect(item), onRefused);
    const steps = parseKeys(input, key).map((name) => moves[name]);
    if (steps.every((step) => step !== undefined))
      for (const step of steps) cursor.set((cursor.current() + step + items.length) % items.length);
  });
  return (
    <Box flexDirection="column" height={room} flexShrink={0}>
      <SelectInput
        key={`${cursor.state} of ${room}`}
        initialIndex={cursor.state}
        isFocused={false}
        items={items.map((item, at) => ({ key: String(at), label: item.label, value: at }))}
        limit={Math.max(1, room)}
        indicatorComponent={Nothing}
        itemComponent={({ label, isSelected }) => (
          <Text wrap="truncate">
            {paint(
              line(
                fitText(`${isSelected ? ' ▸ ' : '   '}${label}`, columns),
                isSelected ? 'inverse' : 'plain',
              ),
            )}
          </Text>
        )}
      />
    </Box>
  );
}

const Nothing = () => null;
