import { useApp, useInput, usePaste } from 'ink';
import { useMemo } from 'react';
import { bindingLabel, findBindings } from '../keys/index.ts';
import { filteredMenus, inputScreens, type KeyBinding, menuScreens, type Ui } from '../keys/key-binding.ts';
import {
  type KeyName,
  keyLabel,
  maxTypedAtOnce,
  parseKeys,
  printable,
  SingleKey,
} from '../keys/key-names.ts';
import { askAddressToAdd } from '../keys/open-plan.ts';
import { editField, fieldLength, fieldText, updateDialog } from '../ui-state.ts';

const onlyYes = 'Only y and Esc answer this.';

/**
 * Handles the console's keyboard input: runs key bindings, and puts typed or pasted text into the open field.
 * Returns the `SingleKey` and the refusal callback for the `Menu` component, which
 * handles its cursor keys and Enter itself.
 */
export function useKeys(ui: Ui) {
  const { state: current, drawing, update, shownFrame } = ui;
  const { waitUntilRenderFlush } = useApp();
  const singleKey = useMemo(() => new SingleKey(), []);
  const refuseSeveral = () => ui.say('Several keys came at once: none was taken.');
  const where = () => ({ context: ui.context(), on: current().at.screen, target: drawing().cursor });
  const run = (command: KeyBinding): void => {
    const label = bindingLabel(command, where());
    if (typeof label === 'object' && label !== null) ui.say(label.no);
    else command.run(ui);
  };
  /** Shows a notice for input that was ignored: a key that has no function here, or several keys that arrived together. */
  const explainIgnored = ([name = '', ...more]: readonly KeyName[]) => {
    if (more.length > 0) return refuseSeveral();
    const isAway = current().at.screen !== 'change' && ui.context().change?.run.ended === null;
    const instead = isAway ? 'w goes back to the change' : '? shows all keys';
    ui.say(`${keyLabel(name)} does nothing here. ${instead}.`);
  };
  /** Puts text into the field, or says why not. In the list of hosts to add, text is an address. */
  const type = (text: string, pasted: boolean) => {
    if (current().at.screen === 'add') askAddressToAdd(ui);
    const { at: now } = current();
    const isPaste = pasted || [...text].length > maxTypedAtOnce;
    if (now.screen === 'dialog' && now.dialog.yes) return ui.say(onlyYes);
    if (now.screen === 'dialog' && now.dialog.word !== undefined && isPaste)
      return update(updateDialog(() => ({ text: '', wrong: 'Pasted text is not taken here: type it.' })));
    if (![...inputScreens, ...filteredMenus].includes(now.screen))
      return ui.say('Pasted text is not taken here: no field is open.');
    const room = fieldLength[now.screen === 'dialog' ? 'dialog' : 'filter'];
    const added = printable(text);
    if (/\S\s*[\r\n]\s*\S/.test(text.slice(0, 2 * room)))
      ui.say('The text was not taken: it has several lines. Paste one line.');
    else if (fieldText(current()).length + added.length > room)
      ui.say(`The text was not taken: this field holds at most ${room} characters.`);
    else update(editField((before) => before + added));
  };

  useInput((input, key) => {
    singleKey.count();
    shownFrame.keyed();
    const { at: now, cursor } = current();
    // From the first key on, only keys move the cursor.
    if (now.screen === 'dashboard' && cursor === null)
      update(() => ({ ...current(), cursor: drawing().cursor }));
    const names = parseKeys(input, key);
    const isTyping = inputScreens.includes(now.screen);
    const wantsYes = now.screen === 'dialog' && now.dialog.yes === true;
    const isText = !key.ctrl && names.every((name) => name.length === 1);
    // Not every terminal marks a paste, and an address may be typed straight into the list of hosts. There j and k move.
    const mostKeys = now.screen === 'add' ? 0 : maxTypedAtOnce;
    const isUnmarkedText = printable(input).length > mostKeys && /[^jk]/.test(input);
    // In a menu, j and k move until something else was typed.
    const isFiltering =
      filteredMenus.includes(now.screen) &&
      names.length > 0 &&
      (fieldText(current()) !== '' || /[^jk]/.test(input));
    if (isText && ((isTyping && !wantsYes) || isUnmarkedText || isFiltering)) {
      type(input, false);
    } else {
      const found = findBindings(names, where());
      for (const command of found) {
        if (command.decides) singleKey.whenAlone(() => run(command), refuseSeveral);
        else run(command);
      }
      if (found.length === 0 && names.length > 0) {
        if (wantsYes) ui.say(onlyYes);
        else if (!menuScreens.includes(now.screen) && !isTyping) explainIgnored(names);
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
