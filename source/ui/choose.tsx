import { Box, render, Text, useInput } from 'ink';
import { createPainter } from './canvas/spans.ts';
import { SingleKey } from './keys/key-names.ts';
import { Menu } from './menu.tsx';

/** Shows a menu of names in the normal screen. Resolves with the chosen name, or with null if the person cancels. */
export const chooseName = async (
  title: string,
  names: readonly string[],
  terminal: Parameters<typeof createPainter>[0],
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
          items={names.map((label) => ({ label }))}
          room={Math.min(15, names.length)}
          columns={40}
          paint={createPainter(terminal)}
          singleKey={singleKey}
          onSelect={({ label }) => done(label)}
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
