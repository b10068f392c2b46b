import { useApp, useInput, usePaste } from 'ink';
import { useMemo } from 'react';
import { bindingLabel, findBindings } from '../keys/index.ts';
import {
  filteredMenus,
  inputScreens,
  type KeyBinding,
  type KeyContext,
  menuScreens,
  type Ui,
} from '../keys/key-binding.ts';
import {
  type KeyName,
  keyLabel,
  maxTypedAtOnce,
  parseKeys,
  printable,
  SingleKey,
} from '../keys/key-names.ts';
import { askAddressToAdd } from '../keys/open-plan.ts';
import { isChangeOpen } from '../screen-context.ts';
import { editField, fieldLength, fieldText, type Screen, type UiState, updateDialog } from '../ui-state.ts';

const yesOrEscNotice = 'Only y and Esc answer this.';
const severalKeysNotice = 'Several keys came at once: none was taken.';

const isYesNoDialog = (at: Screen): boolean => at.screen === 'dialog' && at.dialog.yes === true;

const keyContext = (ui: Ui): KeyContext => ({
  context: ui.context(),
  on: ui.state().at.screen,
  target: ui.drawing().cursor,
});

/** Runs a binding, or shows why it is refused. */
function runBinding(ui: Ui, binding: KeyBinding): void {
  const label = bindingLabel(binding, keyContext(ui));
  const isRefused = typeof label === 'object' && label !== null;
  if (isRefused) ui.say(label.no);
  else binding.run(ui);
}

/** Returns the notice for keys that match no binding; null if they need none. */
function ignoredKeysNotice(ui: Ui, names: readonly KeyName[]): string | null {
  const { at } = ui.state();
  const [name] = names;
  if (name === undefined) return null;
  if (isYesNoDialog(at)) return yesOrEscNotice;
  if (menuScreens.includes(at.screen) || inputScreens.includes(at.screen)) return null;
  if (names.length > 1) return severalKeysNotice;
  const isAwayFromChange = at.screen !== 'change' && isChangeOpen(ui.context().change);
  const instead = isAwayFromChange ? 'w goes back to the change' : '? shows all keys';
  return `${keyLabel(name)} does nothing here. ${instead}.`;
}

/** Puts text into the open field, or says why not. In the list of hosts to add, text is an address. */
function enterText(ui: Ui, text: string, source: 'typed' | 'pasted') {
  if (ui.state().at.screen === 'add') askAddressToAdd(ui);
  const { at } = ui.state();
  if (isYesNoDialog(at)) return ui.say(yesOrEscNotice);

  const isPaste = source === 'pasted' || [...text].length > maxTypedAtOnce;
  // A dialog with a `word` confirms a dangerous step by having that word typed.
  if (at.screen === 'dialog' && at.dialog.word !== undefined && isPaste)
    return ui.update(updateDialog(() => ({ text: '', wrong: 'Pasted text is not taken here: type it.' })));
  const hasField = inputScreens.includes(at.screen) || filteredMenus.includes(at.screen);
  if (!hasField) return ui.say('Pasted text is not taken here: no field is open.');

  const maxLength = at.screen === 'dialog' ? fieldLength.dialog : fieldLength.filter;
  const hasSeveralLines = /\S\s*[\r\n]\s*\S/.test(text.slice(0, 2 * maxLength));
  if (hasSeveralLines) return ui.say('The text was not taken: it has several lines. Paste one line.');
  const added = printable(text);
  if (fieldText(ui.state()).length + added.length > maxLength)
    return ui.say(`The text was not taken: this field holds at most ${maxLength} characters.`);
  ui.update(editField((before) => before + added));
}

/** Whether characters are meant as text for a field, and not as commands. */
function isMeantAsText(state: UiState, input: string, names: readonly KeyName[]): boolean {
  const { at } = state;
  if (inputScreens.includes(at.screen) && !isYesNoDialog(at)) return true;

  const hasOnlyJOrK = !/[^jk]/.test(input);
  // Many characters at once are text, since not every terminal marks a paste. In the list of hosts to add, even one
  // character begins an address. A run of j and k is the exception: it moves the cursor.
  const maxCommandKeys = at.screen === 'add' ? 0 : maxTypedAtOnce;
  if (printable(input).length > maxCommandKeys && !hasOnlyJOrK) return true;

  if (!filteredMenus.includes(at.screen) || names.length === 0) return false;
  // In a menu, j and k move until something else was typed.
  return fieldText(state) !== '' || !hasOnlyJOrK;
}

/**
 * Handles the console's keyboard input: runs key bindings, and puts typed or pasted text into the open field.
 * Returns what the `Menu` component needs, which handles its cursor keys and Enter itself.
 */
export function useKeys(ui: Ui) {
  const { waitUntilRenderFlush } = useApp();
  const singleKey = useMemo(() => new SingleKey(), []);
  const refuseSeveral = () => ui.say(severalKeysNotice);

  const runKeys = (names: readonly KeyName[]): void => {
    const bindings = findBindings(names, keyContext(ui));
    for (const binding of bindings) {
      // A key that decides something counts only if it comes alone, and not in a burst.
      if (binding.decides) singleKey.whenAlone(() => runBinding(ui, binding), refuseSeveral);
      else runBinding(ui, binding);
    }
    if (bindings.length > 0) return;
    const notice = ignoredKeysNotice(ui, names);
    if (notice !== null) ui.say(notice);
  };

  /** Records a key press for the two guards: against bursts of keys, and against answers that come too soon. */
  const noteKeyPress = (): void => {
    singleKey.count();
    ui.shownFrame.keyed();
  };

  useInput((input, key) => {
    noteKeyPress();
    const { at, cursor } = ui.state();
    // Until the first key the dashboard chooses the selected peer. This pins it, so that only keys move it from now on.
    if (at.screen === 'dashboard' && cursor === null)
      ui.update(() => ({ ...ui.state(), cursor: ui.drawing().cursor }));

    const names = parseKeys(input, key);
    const isCharacters = !key.ctrl && names.every((name) => name.length === 1);
    if (isCharacters && isMeantAsText(ui.state(), input, names)) enterText(ui, input, 'typed');
    else runKeys(names);
    // A key is answered at once, not at the next turn of the frame clock.
    void waitUntilRenderFlush();
  });
  usePaste((text) => {
    noteKeyPress();
    enterText(ui, text, 'pasted');
  });

  return { singleKey, refuseSeveral };
}
