import { render } from '../../base/text/render.ts';
import { isOnlyWatching } from '../../change/engine/stop-rules.ts';
import { mayOnlyLook } from '../../cluster/account.ts';
import type { PeerView } from '../../cluster/cluster-view.ts';
import { displayName, type PeerStatus, peerStatus } from '../../cluster/describe/peer-status.ts';
import { polledLiveness } from '../../host/peer-state.ts';
import { firstStepAdvice } from '../../session/change/lock-advice.ts';
import { describeUnnamedHolder } from '../../session/change/lock-view.ts';
import { isReleasingOwnLock, type ScreenContext } from '../screen-context.ts';
import type { KeyContext, Label } from './key-binding.ts';

// Says why a key can't start its change to the cluster now. A key's label `{ no }` refuses it with that message. Single
// letters in the messages are the keys to press instead, as in `Restart it first: R.`

/** Returns the message that says why this console can't change anything. */
export const whyReadOnly = ({ inventory }: ScreenContext['model']): string => {
  if (inventory.copy) return 'A snapshot is read-only. To try a change on it: weave-console rehearse FILE';
  return 'This console is read-only.';
};

/** Returns why no change can be started now, or null if one can. */
export const whyChangeCannotStart = (context: ScreenContext): string | null => {
  const { can, lock, change, model } = context;
  if (!can.change) return whyReadOnly(model);
  if (mayOnlyLook(model.view)) return 'This account may only look. A change needs a shell, and root or sudo.';
  if (change?.run.ended === null)
    return isOnlyWatching(change.run) ? null : 'A change is in progress: w shows it.';
  const isReleasing = isReleasingOwnLock(context);
  // After a finished change the lock is about to be free, and the next plan waits for that.
  if (isReleasing && change?.run.ended?.how === 'finished') return null;
  if (lock.view?.kind === 'held') {
    if (lock.view.notice) return `Locked: ${describeUnnamedHolder(lock.view)}.`;
    if (isReleasing || lock.view.record === null)
      return 'Somebody is just taking or releasing the lock. Press the key again in a moment.';
    return `Locked by ${lock.view.record.who}: l shows what they do.`;
  }
  if (lock.view?.kind === 'left-behind')
    return `A change is unfinished. ${render(firstStepAdvice(lock.view, { see: 'l', resume: 'u' }))}.`;
  return null;
};

/** For each peer status that rules a change out, the message that says why. */
type Refusals = Readonly<Partial<Record<PeerStatus, string>>>;

const notChecked = 'This peer was not checked yet. Press the key again in a moment.';
const notReady: Refusals = {
  unseen: notChecked,
  'reading-ssh-config': notChecked,
  'logging-in': notChecked,
  'not-installed': 'Weave is not installed there.',
};
const noSsh = 'SSH to this peer fails, so nothing can be run there. Fix that first.';
/** The refusals of a change that runs commands on the peer. */
export const unreachable: Refusals = { ...notReady, silent: noSsh, 'login-failed': noSsh, down: noSsh };
export const restartRefusals: Refusals = {
  ...unreachable,
  'stale-data': 'This peer has stale data. Reset it first: W.',
};
const notRunning = 'This peer is not running. To start it: R. If it is gone for good: D.';
const hangs = "Weave runs there, but doesn't respond. Restart it first: R.";
export const removalRefusals: Refusals = {
  ...restartRefusals,
  down: 'This peer is down. If it is gone for good: D.',
  stopped: notRunning,
  hung: hangs,
};

/**
 * Returns why a peer can't be removed as dead, as far as polling shows. If SSH works but polling can't tell, the plan
 * decides.
 */
export const aliveRefusal = ({ host, seenBy, state }: PeerView, status: PeerStatus): string | undefined => {
  const liveness = polledLiveness(host, seenBy).state;
  if (status in notReady) return notReady[status];
  if (liveness === 'unknown' && state === 'silent') return 'This peer may be alive. Fix SSH to it first.';
  const showsLife = liveness === 'alive' || state === 'garbled';
  if (!showsLife) return undefined;
  return state === 'hung' ? hangs : 'This peer is alive: remove it with d.';
};

/** Returns the peer that a key acts on. */
export const selectedPeer = ({ context, target }: KeyContext) =>
  context.model.view.peers.find(({ id }) => id === target);

/** Builds the label function of a key that changes the selected peer: it gives `remove h1`, or why that is refused. */
export const peerChangeLabel =
  (verb: string, refuse: Refusals | typeof aliveRefusal) =>
  ({ context, target, isNameless }: KeyContext): Label => {
    const { view } = context.model;
    const peer = view.peers.find(({ id }) => id === target);
    if (peer === undefined) return null;
    const status = peerStatus(peer, view);
    const whyNot = whyChangeCannotStart(context);
    if (whyNot !== null) return { no: whyNot };
    const refusal = typeof refuse === 'function' ? refuse(peer, status) : refuse[status];
    if (refusal !== undefined) return { no: refusal };
    return isNameless ? verb : `${verb} ${displayName(view, peer.id)}`;
  };

/** Builds the label function of a key that starts a change: it gives `label`, or why no change can start now. */
export const clusterChangeLabel =
  (label: string) =>
  ({ context }: KeyContext): Label => {
    const no = whyChangeCannotStart(context);
    return no === null ? label : { no };
  };
