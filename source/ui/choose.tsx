import { Box, render, Text, useInput } from 'ink';
import { Menu } from './components/menu.tsx';
import type { PaintOptions } from './components/theme.tsx';
import { SingleKey } from './keys/key-names.ts';

/** Shows a menu of names in the normal screen. Resolves with the chosen name, or with null if the person cancels. */
export const chooseName = async (
  title: string,
  names: readonly string[],
  _terminal: PaintOptions,
): Promise<string | null> => {
  const singleKey = new SingleKey();
  let chosen: string | null = null;
  const done = (name: string | null) => {
    chosen = name;
    instance.clear();
    instance.unmount();
  };
  const Chooser = () => {
    useInput((input, key) => {
      singleKey.count();
      if (key.escape || input === 'q' || (key.ctrl && input === 'c')) done(null);
    });
    return (
      <Box flexDirection="column">
        <Text bold>{title}</Text>
        <Menu
          labels={names}
          room={Math.min(15, names.length)}
          width={40}
          singleKey={singleKey}
          onSelect={(at) => done(names[at] ?? null)}
          onRefused={() => {}}
        />
        <Text>Enter opens, Esc leaves</Text>
      </Box>
    );
  };
  const instance = render(<Chooser />, { interactive: true, exitOnCtrlC: false, patchConsole: false });
  await instance.waitUntilExit();
  return chosen;
};
