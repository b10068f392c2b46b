import { expect, it } from 'vitest';
import { addPeer } from '../../../source/change/procedures/add.ts';
import { changeKinds, procedures } from '../../../source/change/procedures/index.ts';
import { primePeer } from '../../../source/change/procedures/prime.ts';
import { syncConfig } from '../../../source/change/procedures/sync.ts';
import { draw } from '../../../source/ui/draw.ts';
import { bindingLabel, findBindings, keyBindings } from '../../../source/ui/keys/index.ts';
import { keyLabel } from '../../../source/ui/keys/key-names.ts';
import { pendingQuestionKey } from '../../../source/ui/keys/pending-question.ts';
import { currentDialog } from '../../../source/ui/screen-context.ts';
import { ShownFrame } from '../../../source/ui/shown-frame.ts';
import { sampleSession } from '../../support/screens/models.ts';
import { screens } from '../../support/screens/samples.ts';
import type { Shown } from '../../support/screens/scenes.ts';
import { frame, plain, screenContextFor } from '../../support/screens/scenes.ts';

/** Presses a key on this screen, and returns what came of it. */
const press = (shown: Shown, label: string): readonly string[] => {
  const context = screenContextFor(shown, 200, 60);
  const drawing = draw(context);
  const { at } = context.state;
  const where = { context, on: at.screen, target: drawing.cursor };
  const key = keyBindings.flatMap(({ keys }) => keys).find((one) => keyLabel(one) === label) ?? label;
  const [command] = findBindings([key], where);
  if (command === undefined) return [];
  const state = bindingLabel(command, where);
  if (typeof state === 'object') return [`refused: ${state?.no}`];
  const did: string[] = [];
  const note = (what: string) => () => {
    did.push(what);
    return new Promise<never>(() => {});
  };
  const change = shown.change ? { ...shown.change, send: note('send') } : null;
  const planned =
    context.change?.run.lock.kind === 'none'
      ? ({ kind: 'add-peer', target: null, reason: '' } as const)
      : null;
  const now = { change, planned, lock: context.lock, earlier: context.earlier };
  const shownFrame = new ShownFrame(() => 0, 0);
  shownFrame.drawn({
    questionKey: context.change && pendingQuestionKey(context.change, context.panel),
    ask: currentDialog(context),
  });
  shownFrame.written();
  command.run({
    session: sampleSession(shown.model),
    maintenance: {
      state: now,
      current: () => now,
      plan: note('plan'),
      afterLogins: (read) => read(),
      setTicket: note('ticket'),
      cancelPlan: note('cancel'),
      withLock: note('lock'),
      checkLock: note('check'),
    },
    shownFrame,
    state: () => context.state,
    context: () => context,
    testTraffic: note('test'),
    drawing: () => drawing,
    update: (update) => {
      const next = update(context.state, drawing);
      if (next.at !== at) did.push(`show ${next.at.screen}`);
      if (next.filter !== context.state.filter) did.push('filter');
    },
    // After a change, `q` says that it waits for the release of the lock.
    say: () => key === 'q' && did.push('say'),
    ask: note('ask'),
    copy: () => String(did.push('copy')),
    save: () => String(did.push('save')),
    shell: note('shell'),
    suspend: note('suspend'),
    redraw: note('redraw'),
    showClusters: note('clusters'),
    quit: note('quit'),
  });
  return did;
};

it.each(Object.entries(screens))('every key that %s offers works, and is in its help', (_, sample) => {
  const shown = sample();
  const context = screenContextFor(shown, 200, 60);
  const { body, keys } = draw(context);
  const panes = body.kind === 'dashboard' ? body.top : [body.pane];
  const inPanes = panes.flatMap((pane) => (pane?.frame === 'heavy' ? pane.lines.flat() : []));
  const offered = [
    ...keys.flatMap(({ key }) => (key === 'Space' ? [] : key)),
    ...inPanes.flatMap(({ text, tone }) => (tone === 'key' ? text.trim() || [] : [])),
  ];
  expect(offered.length).toBeGreaterThan(1);
  const [help] = plain(
    frame({ ...shown, at: { screen: 'help' }, back: [context.state.at] }, 200, 99).join('\n'),
  ).split('STATES');
  for (const key of new Set(offered)) {
    expect(press(shown, key).join(), key).toMatch(/^(?!refused)./);
    expect(help).toContain(`\n │ ${key} `);
  }
});

it.each([
  ['w', 'dashboard', 'refused: No change of this cluster was made from this machine yet.'],
  ['w', 'dashboard-last-change', 'show record'],
  ['w', 'dashboard-locked', 'show lock'],
  ['w', 'group-command', 'show change'],
  ['u', 'dashboard', 'refused: There is no change to resume.'],
  ['u', 'dashboard-unfinished', 'show lock'],
  ['u', 'lock-unfinished', 'lock'],
])('%s on %s: %s', (key, name, did) => {
  const shown = screens[name]?.();
  expect(shown && press(shown, key)).toEqual([did]);
});

it.each(changeKinds.filter((kind) => procedures[kind].key))(
  'the key of %s is not taken on the dashboard',
  (kind) => {
    const name = procedures[kind].key?.name ?? '';
    const uses = keyBindings.filter(({ keys, on }) => keys.includes(name) && on.includes('dashboard'));
    // P and A first open a screen, on which the same key starts the change.
    const opensScreen = [primePeer.kind, syncConfig.kind].some((one) => one === kind);
    expect(uses.length).toBe(1);
    if (!opensScreen && kind !== addPeer.kind) expect(uses[0]?.starts).toBe(kind);
  },
);
