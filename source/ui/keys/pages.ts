import { reconcileRecord } from '../../change/history/reconcile.ts';
import { buildChangeRecord } from '../../change/history/record.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { collectFindings } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { hasKnownOwner, type LockView } from '../../session/change/lock-view.ts';
import type { ChangeState } from '../../session/change/model.ts';
import { recordSubject } from '../drawing.ts';
import { isChangeOpen, watchedEvidence } from '../screen-context.ts';
import { goHome, showChange, showScreen, toEnd } from '../ui-state.ts';
import { connectionKey } from './connection.ts';
import {
  browseScreens,
  DISABLED,
  goTo,
  type KeyBinding,
  NOT_ON_BAR,
  type Ui,
  watchScreens,
} from './key-binding.ts';
import { trafficKey } from './traffic.ts';

/** Returns a `run` that acts on the peer that is shown or under the cursor, if there is one. */
const withPeer = (run: (ui: Ui, id: HostAddress) => void) => (ui: Ui) => {
  const { cursor } = ui.drawing();
  if (cursor !== null) run(ui, cursor);
};

/** Copies the content of the screen to the clipboard. On the change screen that is the change's record, as Markdown. */
export const copyShown = ({ drawing, copy, say, state, maintenance, context }: Ui) => {
  const { change } = maintenance.current();
  const record = state().at.screen === 'change' && buildChangeRecord(change?.snapshot().log ?? []);
  // The record from this console's log is first checked against the lock and the audit logs on the peers.
  const subject = record
    ? recordSubject(reconcileRecord(record, watchedEvidence(context())))
    : drawing().subject;
  say(subject === null ? 'Nothing to copy here.' : `${subject.name}: ${copy(subject.text())}`);
};

/** Whether the latest change belongs to another console. Only its lock is known here. */
const isOtherConsolesChange = (change: ChangeState | null, lock: LockView | null): boolean =>
  !isChangeOpen(change) && hasKnownOwner(lock) && lock.whose !== 'this-console';

const showLastChange = ({ maintenance, update }: Ui) => {
  const { change, lock } = maintenance.current();
  if (isOtherConsolesChange(change?.snapshot() ?? null, lock.view)) update(showScreen({ screen: 'lock' }));
  // This console has run no change, so the record of an earlier one is shown.
  else if (change === null) update(showScreen({ screen: 'record' }));
  else update((state, viewport) => showChange(goHome(state, viewport), viewport));
};

/**
 * The key bindings that change nothing in the cluster by themselves: open a screen, test traffic, poll, copy,
 * filter, open a shell.
 * `label` gives the text on the key bar. With `NOT_ON_BAR` the key works but isn't listed, with `DISABLED` it does
 * nothing, and with `{ no }` it is refused with that message.
 */
export const pageKeys: readonly KeyBinding[] = [
  {
    keys: ['P'],
    on: ['dashboard', 'peer', 'findings'],
    help: 'what weave prime waits for',
    label: ({ context }) => {
      const { space, quorum } = context.model.view;
      // `weave prime` waits for the peers to agree on a ring, which divides the addresses among them.
      if (space.rings.length > 0) return { no: 'The cluster is primed. To see its addresses: i.' };
      if (quorum.ipam.phase === 'unknown') return DISABLED;
      return quorum.ipam.phase === 'awaiting-consensus' ? 'why prime waits' : 'prime';
    },
    run: goTo({ screen: 'prime' }),
  },
  {
    keys: ['f'],
    on: watchScreens,
    help: 'findings: what is wrong, and what to do',
    label: ({ context, on }) =>
      on !== 'findings' && collectFindings(context.model.view).length > 0 ? 'findings' : NOT_ON_BAR,
    run: goTo({ screen: 'findings' }),
  },
  {
    keys: ['w'],
    on: [...watchScreens, 'lock', 'command'],
    help: 'the change in progress, or the last one',
    label: ({ context: { change, earlier, lock }, on }) => {
      if (isOtherConsolesChange(change, lock.view) || on === 'record' || on === 'command') return NOT_ON_BAR;
      if (isChangeOpen(change)) return 'back to change';
      if (change !== null || earlier.length > 0) return 'last change';
      return { no: 'No change of this cluster was made from this machine yet.' };
    },
    run: showLastChange,
  },
  trafficKey,
  connectionKey,
  {
    keys: ['m'],
    on: watchScreens,
    help: 'links between all peers',
    label: ({ on }) => (on === 'links' ? NOT_ON_BAR : 'links'),
    run: goTo({ screen: 'links' }),
  },
  {
    keys: ['A'],
    on: ['dashboard', 'peer', 'findings'],
    help: 'config differences, and sync',
    label: 'config',
    run: goTo({ screen: 'config' }),
  },
  { keys: ['i'], on: watchScreens, help: 'who owns which addresses', run: goTo({ screen: 'addresses' }) },
  {
    keys: ['e'],
    on: watchScreens,
    help: 'the timeline: what happened, also before you opened the console',
    run: goTo({ screen: 'events' }),
  },
  {
    keys: ['l'],
    on: [...watchScreens, 'change'],
    help: 'the lock: who is changing the cluster',
    label: ({ context: { lock } }) => {
      if (lock.view === null || lock.view.kind === 'free') return NOT_ON_BAR;
      return lock.view.kind === 'left-behind' ? 'unfinished change' : 'lock';
    },
    run: goTo({ screen: 'lock' }),
  },
  {
    keys: ['r'],
    on: watchScreens,
    help: 'check all peers now',
    run: ({ state, session, say }) => {
      const { at } = state();
      session.pollNow(at.screen === 'peer' ? [at.id] : undefined, { isManual: true });
      say('Checking now.');
    },
  },
  {
    keys: ['s'],
    on: ['dashboard', 'peer'],
    help: 'open an ssh shell on the peer',
    label: ({ on, target }) => {
      if (target === null) return DISABLED;
      return on === 'peer' ? 'shell' : NOT_ON_BAR;
    },
    run: withPeer(({ shell }, id) => shell(id)),
  },
  {
    keys: ['o'],
    on: ['peer'],
    help: 'the last log lines of the peer',
    label: 'log',
    run: withPeer(({ session, update }, id) => {
      session.readLog(id);
      update(toEnd);
    }),
  },
  { keys: ['c'], on: browseScreens, help: 'copy what is shown', run: copyShown },
  {
    keys: ['/'],
    on: ['dashboard'],
    help: 'find a container, or filter the peers',
    label: 'find',
    run: ({ state, update }) => update(showScreen({ screen: 'filter', former: state().filter })),
  },
  {
    keys: ['!'],
    on: [...watchScreens, 'change'],
    help: 'demo: break or repair something',
    requires: 'faults',
    label: ({ context, on }) => {
      if (!context.can.faults) return DISABLED;
      return on === 'dashboard' ? 'break something' : NOT_ON_BAR;
    },
    run: goTo({ screen: 'faults' }),
  },
];

/** The key bindings of the dashboard that open the selected peer, and save the hosts as a cluster. */
export const dashboardKeys: readonly KeyBinding[] = [
  {
    keys: ['enter'],
    on: ['dashboard'],
    help: 'details of the peer',
    label: ({ context, target, isNameless }) => {
      if (target === null) return DISABLED;
      // The key bar sets `isNameless` if it has no room for the peer's name.
      return isNameless ? 'details' : `${displayName(context.model.view, target)} details`;
    },
    run: withPeer(({ update }, id) => {
      update((state, viewport) => showScreen({ screen: 'peer', id })({ ...state, cursor: id }, viewport));
    }),
  },
  {
    keys: ['S'],
    on: ['dashboard'],
    help: 'save these hosts as a cluster',
    requires: 'save',
    label: ({ context }) => (context.can.save ? 'save cluster' : DISABLED),
    run: ({ save, say }) => say(save()),
  },
];
