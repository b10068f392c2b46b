import { changeMarkdown } from '../../change/describe/record.ts';
import { recordNow, recordOf } from '../../change/history/record.ts';
import { displayName } from '../../cluster/describe/describe.ts';
import { findingsOf } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isOwned, type LockView } from '../../session/change/lock-view.ts';
import type { ChangeState } from '../../session/change/model.ts';
import { home, show, showChange, toEnd } from '../ui-state.ts';
import { always, go, type KeyBinding, reading, type Ui, watching } from './key-binding.ts';

/** Returns a `run` that acts on the peer that is shown or under the cursor, if there is one. */
const withPeer = (run: (ui: Ui, id: HostAddress) => void) => (ui: Ui) => {
  const { cursor } = ui.drawing();
  if (cursor !== null) run(ui, cursor);
};

const startFilter = ({ state, update }: Ui) => {
  update(show({ screen: 'filter', former: state().filter }));
};

/** Copies the content of the screen to the clipboard. On the change screen that is the change's record, as Markdown. */
export const copyShown = ({ drawing, copy, say, state, maintenance }: Ui) => {
  const log = state().at.screen === 'change' ? maintenance.current().change?.snapshot().log : undefined;
  const record = recordOf(log ?? []);
  const subject = record
    ? {
        name: 'the change',
        text: changeMarkdown(recordNow(record, maintenance.current().lock.view)).join('\n'),
      }
    : drawing().subject;
  say(subject === null ? 'Nothing to copy here.' : `${subject.name}: ${copy(subject.text)}`);
};

/** Whether the latest change belongs to another console. Only its lock is known here. */
const isOtherConsolesChange = (change: ChangeState | null, lock: LockView | null): boolean =>
  change?.run.ended !== null && isOwned(lock) && lock.whose !== 'this-console';

const showLastChange = ({ maintenance, update }: Ui) => {
  const { change, lock } = maintenance.current();
  if (isOtherConsolesChange(change?.snapshot() ?? null, lock.view)) update(show({ screen: 'lock' }));
  else if (change === null) update(show({ screen: 'record' }));
  else update((state, reach) => showChange(home(state, reach), reach));
};

/** The key bindings that change nothing in the cluster by themselves: open a screen, poll, copy, filter, open a shell. */
export const pageCommands: readonly KeyBinding[] = [
  {
    keys: ['P'],
    on: ['grid', 'peer', 'findings'],
    help: 'what weave prime waits for',
    label: ({ scene }) => {
      const { space, quorum } = scene.model.view;
      if (space.rings.length > 0) return { no: 'The cluster is primed. To see its addresses: i.' };
      if (quorum.ipam.phase === 'unknown') return null;
      return quorum.ipam.phase === 'awaiting-consensus' ? 'why prime waits' : 'prime';
    },
    run: go({ screen: 'prime' }),
  },
  {
    keys: ['f'],
    on: watching,
    help: 'findings: what is wrong, and what to do',
    label: ({ scene, on }) =>
      on !== 'findings' && findingsOf(scene.model.view).length > 0 ? 'findings' : '',
    run: go({ screen: 'findings' }),
  },
  {
    keys: ['w'],
    on: [...watching, 'lock', 'command'],
    help: 'the change in progress, or the last one',
    label: ({ scene: { change, earlier, lock }, on }) => {
      if (isOtherConsolesChange(change, lock.view) || on === 'record' || on === 'command') return '';
      if (change?.run.ended === null) return 'back to change';
      return change !== null || earlier.length > 0
        ? 'last change'
        : { no: 'No change of this cluster was made from this machine yet.' };
    },
    run: showLastChange,
  },
  {
    keys: ['m'],
    on: watching,
    help: 'links between all peers',
    label: ({ on }) => (on === 'links' ? '' : 'links'),
    run: go({ screen: 'links' }),
  },
  {
    keys: ['A'],
    on: ['grid', 'peer', 'findings'],
    help: 'config differences',
    label: always('config'),
    run: go({ screen: 'config' }),
  },
  { keys: ['i'], on: watching, help: 'who owns which addresses', run: go({ screen: 'addresses' }) },
  {
    keys: ['e'],
    on: watching,
    help: 'what happened lately, and the steps of your changes',
    run: go({ screen: 'events' }),
  },
  {
    keys: ['l'],
    on: [...watching, 'change'],
    help: 'the lock: who is changing the cluster',
    label: ({ scene: { lock } }) =>
      lock.view === null || lock.view.kind === 'free'
        ? ''
        : lock.view.kind === 'left-behind'
          ? 'unfinished change'
          : 'lock',
    run: go({ screen: 'lock' }),
  },
  {
    keys: ['r'],
    on: watching,
    help: 'check all peers now',
    run: ({ state, session, say }) => {
      const { at } = state();
      session.pollNow(at.screen === 'peer' ? [at.id] : undefined);
      say('Checking now.');
    },
  },
  {
    keys: ['s'],
    on: ['grid', 'peer'],
    help: 'open an ssh shell on the peer',
    label: ({ on, target }) => (target === null ? null : on === 'peer' ? 'shell' : ''),
    run: withPeer(({ shell }, id) => shell(id)),
  },
  {
    keys: ['o'],
    on: ['peer'],
    help: 'the last log lines of the peer',
    label: always('log'),
    run: withPeer(({ session, update }, id) => {
      session.readLog(id);
      update(toEnd);
    }),
  },
  { keys: ['c'], on: reading, help: 'copy what is shown', run: copyShown },
  { keys: ['/'], on: ['grid'], help: 'filter the peers', run: startFilter },
  {
    keys: ['!'],
    on: [...watching, 'change'],
    help: 'demo: break or repair something',
    requires: 'faults',
    label: ({ scene, on }) => (!scene.can.faults ? null : on === 'grid' ? 'break something' : ''),
    run: go({ screen: 'faults' }),
  },
];

/** The key bindings of the grid that open the selected peer, and save the hosts as a cluster. */
export const gridCommands: readonly KeyBinding[] = [
  {
    keys: ['enter'],
    on: ['grid'],
    help: 'details of the peer',
    label: ({ scene, target }) =>
      target === null ? null : `${displayName(scene.model.view, target)} details`,
    run: withPeer(({ update }, id) => {
      update((state, reach) => show({ screen: 'peer', id })({ ...state, cursor: id }, reach));
    }),
  },
  {
    keys: ['S'],
    on: ['grid'],
    help: 'save these hosts as a cluster',
    requires: 'save',
    label: ({ scene }) => (scene.can.save ? 'save cluster' : null),
    run: ({ save, say }) => say(save()),
  },
];
