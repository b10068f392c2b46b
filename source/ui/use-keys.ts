import { useApp, useInput, usePaste } from 'ink';
import { useMemo } from 'react';
import { type Command, typing, type Ui } from './commands/command.ts';
import { commandsFor, labelOf } from './commands/index.ts';
import { keyLabel, keyNames, printable, SingleKey, typedAtOnce } from './keys.ts';
import type { ScreenInput } from './screen-input.ts';
import type { MenuItem } from './screens/menu.ts';
import { edit, updateDialog } from './screens.ts';

/** Turns keys and pastes into commands. `items`: of the menu that is open. */
export function useKeys(ui: Ui, sceneNow: () => ScreenInput, items: readonly MenuItem[] | null) {
  const { state: current, drawing, update, shownFrame } = ui;
  const { waitUntilRenderFlush } = useApp();
  const singleKey = useMemo(() => new SingleKey(), []);
  const refuseSeveral = () => ui.say('Several keys came at once: none was taken.');
  const run = (command: Command): void => {
    const label = labelOf(command, { scene: sceneNow(), on: current().at.screen, target: drawing().cursor });
    if (typeof label === 'object' && label !== null) ui.say(label.no);
    else command.run(ui);
  };
  const type = (text: string, pasted: boolean): void => {
    const { at: now } = current();
    if (
      now.screen === 'dialog' &&
      now.dialog.word !== undefined &&
      (pasted || [...text].length > typedAtOnce)
    )
      update(updateDialog(() => ({ text: '', wrong: 'Pasted text is not taken here: type it.' })));
    else if (typing.includes(now.screen)) update(edit((before) => before + printable(text)));
  };

  useInput((input, key) => {
    singleKey.count();
    shownFrame.keyed();
    const { at: now, cursor } = current();
    // From the first key on, only keys move the cursor.
    if (now.screen === 'grid' && cursor === null) update(() => ({ ...current(), cursor: drawing().cursor }));
    const names = keyNames(input, key);
    const isTyping = typing.includes(now.screen);
    const wantsYes = now.screen === 'dialog' && now.dialog.yes === true;
    if (isTyping && !wantsYes && !key.ctrl && names.every((name) => name.length === 1)) {
      type(input.split('\r')[0] ?? '', false);
    } else {
      const found = commandsFor(names, { scene: sceneNow(), on: now.screen, target: drawing().cursor });
      for (const command of found) {
        if (command.decides) singleKey.whenAlone(() => run(command), refuseSeveral);
        else run(command);
      }
      const [name = ''] = names;
      if (found.length === 0 && names.length === 1) {
        // The list of actions shows the key of each.
        const item = items?.find(({ keys }) => keys?.includes(name));
        if (item !== undefined) item.run(ui);
        else if (wantsYes) ui.say('Only y and Esc answer this.');
        else if (items === null && !isTyping) {
          const isAway = now.screen !== 'change' && sceneNow().change?.run.ended === null;
          ui.say(
            `${keyLabel(name)} does nothing here. ${isAway ? 'w goes back to the change' : '? shows all keys'}.`,
          );
        }
      }
    }
    // A key is answered at once, not at the next turn of the frame clock.
    void waitUntilRenderFlush();
  });
  usePaste((text) => {
    singleKey.count();
    shownFrame.keyed();
    type(text, true);
  });

  return { singleKey, refuseSeveral };
}
