import { describeChangeKind } from '../../change/procedures/index.ts';
import { viewNames } from '../../cluster/describe/names.ts';
import { TYPED_ID_LENGTH } from '../../lock/consent.ts';
import { hasKnownOwner, type LockView } from '../../session/change/lock-view.ts';
import type { ChangeRequest } from '../../session/change/model.ts';
import { confirmWordField, reasonField } from '../dialogs.ts';
import type { LockOperation } from '../hooks/use-change.ts';
import { isChangeOpen } from '../screen-context.ts';
import { type ClosedPlan, goHome, showChange, showScreen } from '../ui-state.ts';
import { DISABLED, goTo, type KeyBinding, NOT_ON_BAR, type Ui, watchScreens } from './key-binding.ts';
import { openChangePlan } from './open-plan.ts';
import { whyReadOnly } from './refusals.ts';

/**
 * Starts an operation that takes the lock, with `progressText` on the screen. Then shows the change that it started,
 * the lock screen if it was refused, or the dashboard after an unlock. While another lock operation runs, only shows a
 * notice.
 */
export const runLockOperation = (ui: Ui, progressText: string, work: LockOperation) => {
  const { busy } = ui.maintenance.current().lock;
  if (busy !== null) return ui.say(`${busy}: wait for it to end.`);
  ui.update((state) => ({ ...state, notice: null }));
  void ui.maintenance.withLock(progressText, work).then((outcome) => {
    if (outcome === 'started') ui.update(showChange);
    else if (outcome === 'refused') ui.update(showScreen({ screen: 'lock' }));
    else {
      ui.update(goHome);
      ui.say('The lock was removed.');
    }
  });
};

/** Whether the lock keeps this console from starting a change: it is unreadable, or belongs to another session. */
export const isLockedOut = (view: LockView | null): boolean =>
  view?.kind === 'broken' || (hasKnownOwner(view) && view.whose !== 'this-console');

/**
 * Discards the open plan and shows the lock screen, for when somebody else has locked the cluster. The plan's checks
 * would mistake that person's half-done change for faults, and advise repairing them. `shown`: what the plan is for.
 */
export const closePlanForLock = ({ maintenance, session, update }: Ui, shown: ChangeRequest) => {
  const { planned, typedRequest } = maintenance.current();
  const nameOf = viewNames(session.snapshot().view).host;
  const title = describeChangeKind(
    shown.kind,
    shown.target && nameOf(shown.target),
    shown.newHosts?.map(nameOf),
  );
  const request = planned && { ...(typedRequest ?? planned), reason: planned.reason };
  maintenance.cancelPlan();
  const showLock = showScreen({ screen: 'lock', closedPlan: { title, request } });
  update((state, viewport) => showLock(goHome({ ...state, notice: null }, viewport), viewport));
};

/**
 * Opens a new plan for the request of a closed one, so every check and confirmation starts over. If the change is no
 * longer possible, the lock screen says why.
 */
export const reopenClosedPlan = (ui: Ui, { title, request }: ClosedPlan): void => {
  if (request === null) return;
  void openChangePlan(ui, request, (refusal) => {
    if (ui.state().at.screen !== 'lock') return ui.say(refusal);
    const closedPlan = { title, request: null, refusal };
    ui.update((state) => ({ ...state, at: { screen: 'lock', closedPlan }, notice: null }));
  });
};

/** Whether the lock may be forced: its owner has left, or it is unreadable and not of a later format. */
const canUnlock = (view: LockView | null): boolean =>
  view?.kind === 'left-behind' || (view?.kind === 'broken' && !view.isNewer);

/** Asks to confirm a forced unlock: by the start of the lock's id, or the cluster's name if no id can be read. */
const askToUnlock = (ui: Ui) => {
  const { view } = ui.maintenance.current().lock;
  if (view === null || !canUnlock(view)) return;
  const word = hasKnownOwner(view)
    ? view.record.id.slice(0, TYPED_ID_LENGTH)
    : ui.session.snapshot().view.cluster;
  const remove = (reason: string) =>
    runLockOperation(ui, 'Removing the lock', (service, consent) =>
      service.breakLock(view, word, reason, consent),
    );
  const about = [
    'Force unlock? The change stays half done. If you can, resume it instead: you can give it up there.',
  ];
  const prompt =
    view.kind === 'broken' ? `Type ${word} to unlock` : `Type ${word}, the start of the lock's id, to unlock`;
  const askForReason = () =>
    ui.ask({ about: ['Force unlock: the log keeps your reason.'], ...reasonField, onAnswer: remove });
  ui.ask({ about, prompt, word, decides: true, onAnswer: askForReason });
};

/** Asks for consent to ignore the missing peers, then retries what was refused because too few peers answered. */
const askToGoOnWithoutMajority = (ui: Ui) => {
  const { refused } = ui.maintenance.current().lock;
  if (refused === null || refused.shortage === null) return;
  const { busy: progressText, retry, shortage } = refused;
  // `seen` lists the peers that were missing at the refusal. The consent carries it, with the typed cluster name.
  const { seen } = shortage;
  const { cluster } = ui.session.snapshot().view;
  ui.ask({
    about: [
      `Go on without ${[...seen.missing.keys()].join(' ')}?`,
      'Only if they are dead. If one lives and is only cut off, a console there can change the cluster at the same time.',
    ],
    ...confirmWordField(cluster, 'go on'),
    // This consent is only a default: after another refusal, the operation is called again with a newer one.
    onAnswer: (typed) =>
      runLockOperation(ui, progressText, (service, consent = { seen, typed }) => retry(service, consent)),
  });
};

/** Resumes the unfinished change, if the lock shows one. */
export const resumeChange = (ui: Ui): void => {
  const { view } = ui.maintenance.current().lock;
  if (view?.kind !== 'left-behind') return;
  runLockOperation(ui, 'Taking over the lock', (service, consent) => service.resume(view.record, consent));
};

const nothingToResume = { no: 'There is no change to resume.' };

/**
 * The key bindings for the lock: resume, force unlock, go on without a majority, and check again.
 * A label `{ no }` refuses its key with that message. A key with `decides` is ignored in a paste or a burst of keys.
 */
export const lockKeys: readonly KeyBinding[] = [
  {
    keys: ['u'],
    on: [...watchScreens, 'change'],
    help: 'show the unfinished change; there u resumes it',
    label: ({ context }) =>
      context.lock.view?.kind === 'free' || isChangeOpen(context.change) ? nothingToResume : NOT_ON_BAR,
    run: goTo({ screen: 'lock' }),
  },
  {
    keys: ['u'],
    on: ['lock'],
    help: 'resume the unfinished change',
    offer: 'resume: checks everything first, runs nothing twice',
    label: ({ context: { can, lock, model } }) => {
      if (!can.change) return { no: whyReadOnly(model) };
      if (lock.view === null) return DISABLED;
      return lock.view.kind === 'left-behind' ? 'resume' : nothingToResume;
    },
    decides: true,
    run: resumeChange,
  },
  {
    keys: ['x'],
    on: ['lock'],
    help: 'force unlock',
    offer: "force unlock: only if it can't be resumed",
    label: ({ context: { can, lock, model } }) => {
      if (!can.change) return { no: whyReadOnly(model) };
      return canUnlock(lock.view) ? 'force unlock' : DISABLED;
    },
    decides: true,
    run: askToUnlock,
  },
  {
    keys: ['o'],
    on: ['lock'],
    help: 'go on without the missing peers',
    offer: 'go on without the missing peers: only if they are dead',
    label: ({ context }) => {
      const shortage = context.lock.refused?.shortage;
      if (!shortage) return DISABLED;
      return shortage.whyNot === null ? 'go on without them' : { no: shortage.whyNot };
    },
    decides: true,
    run: askToGoOnWithoutMajority,
  },
  {
    keys: ['r'],
    on: ['lock'],
    help: 'check the lock again',
    label: 'check now',
    run: ({ maintenance, say }) => {
      void maintenance.checkLock();
      say('Checking now.');
    },
  },
];
