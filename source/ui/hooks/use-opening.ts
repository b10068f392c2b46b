import { useEffect, useRef } from 'react';
import { errorMessage, listNames } from '../../base/text/formatting.ts';
import type { ChangeKind } from '../../change/procedures/index.ts';
import { allHosts, changedHosts } from '../../cluster/cluster-view.ts';
import { type HostState, loginWaitsFor } from '../../host/host-state.ts';
import type { ChangeRequest } from '../../session/change/model.ts';
import { waitUntil } from '../../session/emitter.ts';
import type { Ui } from '../keys/key-binding.ts';
import { closePlanForLock, isLockedOut, resumeChange } from '../keys/lock.ts';
import { openChangePlan } from '../keys/open-plan.ts';
import { goHome, initialUiState, type Opening } from '../ui-state.ts';
import type { ChangeSources } from './use-change.ts';

// Carries out the "opening": what the command line asks the console to do at its start. That is either to show the plan
// of a change, as for `restart h2`, or to resume an unfinished change. SSH logins may still be under way at that time.

export type OpeningSources = Pick<ChangeSources, 'service' | 'questions'> & {
  /** The first screen. The default is the dashboard. */
  readonly opening?: Opening;
  /** Resolves a name from the command line to the target of a change. Throws if there is none. */
  readonly findTarget?: (kind: ChangeKind, word: string) => string;
  /** Is told each try to open the requested plan, with the hosts that were found. The exit code depends on it. */
  readonly onOpeningTried?: (request: ChangeRequest, wasRefused: boolean) => void;
};

/** The result by which a callback of `waitUntil` asks to be called again. */
const KEEP_WAITING = null;

/** Whether the first SSH login to a host is still under way. */
const isLoggingIn = ({ poll }: HostState): boolean => {
  const awaited = loginWaitsFor(poll);
  return awaited === 'host' || awaited === 'ssh_config';
};

/** Resolves the host names of a request and opens its plan. Resolves with why that failed, or with null. */
const tryToOpen = async (ui: Ui, sources: OpeningSources, request: ChangeRequest) => {
  const { service, findTarget, onOpeningTried } = sources;
  const { kind, target, newHosts = [] } = request;
  let refusal: string | null = null;
  let resolved = request;
  try {
    const [host = null, ...otherHosts] = await ui.maintenance.afterLogins(async () => {
      // Without a target, `prepare` only waits until it is known which hosts are peers.
      await service?.prepare(null);
      const words = target === null ? newHosts : [target, ...newHosts];
      return words.map((word) => findTarget?.(kind, word) ?? word);
    });
    const onRefused = (text: string) => {
      refusal = text;
    };
    resolved = { ...request, target: host, newHosts: otherHosts };
    await openChangePlan(ui, resolved, onRefused);
  } catch (error) {
    refusal = errorMessage(error);
  }
  onOpeningTried?.(resolved, refusal !== null);
  return refusal;
};

const hostsWhere = ({ session }: Ui, matches: (host: HostState) => boolean) =>
  allHosts(session.snapshot().view)
    .filter(matches)
    .map((host) => host.peer.address);

const unreadHosts = (ui: Ui) => hostsWhere(ui, ({ lastReading }) => lastReading === null);

const loggingInNotice = (ids: readonly string[]) =>
  `Still logging in to ${listNames(ids)}. The plan opens after that.`;

/** Waits until the logins to the hosts that a change names have ended. */
async function waitForTargets(ui: Ui, request: ChangeRequest): Promise<void> {
  const pending = () => hostsWhere(ui, isLoggingIn).filter((id) => changedHosts(request).includes(id));
  if (pending().length > 0) ui.say(loggingInNotice(pending()), { stays: true });
  await waitUntil(ui.session, () => (pending().length === 0 ? true : KEEP_WAITING));
}

/** The hosts that had yet to answer when a plan was tried. */
type PendingHosts = { readonly unread: readonly string[]; readonly loggingIn: readonly string[] };

/** Leaves the screen of a refused plan, and says why it was refused or which logins it waits for. */
function showRefusal(ui: Ui, refusal: string, { unread, loggingIn }: PendingHosts): void {
  if (ui.state().at.screen === 'change') ui.update(goHome);
  const retry = unread.length === 0 ? '' : ` It is tried again if ${listNames(unread)} can be read.`;
  const notice = loggingIn.length > 0 ? loggingInNotice(loggingIn) : `Not started: ${refusal}${retry}`;
  ui.say(notice, { stays: true });
}

/**
 * Waits after a refused plan. Resolves with true once a login asks or ends, or another host was read; with false if a
 * key dismisses the refusal.
 */
function waitForRetry(ui: Ui, { questions }: OpeningSources, before: PendingHosts) {
  const { notice } = ui.state();
  return waitUntil(ui.session, () => {
    const hasLoginEnded = hostsWhere(ui, isLoggingIn).length < before.loggingIn.length;
    if (questions?.current() || hasLoginEnded) return true;
    // A key dismisses a refusal, but doesn't end the wait for a login.
    if (before.loggingIn.length === 0 && ui.state().notice !== notice) return false;
    if (unreadHosts(ui).length < before.unread.length) return true;
    return KEEP_WAITING;
  });
}

/**
 * Opens the plan of the requested change once the logins to its hosts have ended. A refused plan is tried again
 * whenever another host has been read, until a key press dismisses the refusal.
 */
const openRequest = async (ui: Ui, sources: OpeningSources, request: ChangeRequest): Promise<void> => {
  const { maintenance } = ui;
  ui.say('Checking the hosts.');
  await sources.service?.prepare(null);
  await waitForTargets(ui, request);

  // A person may have opened another plan meanwhile.
  while (maintenance.current().change === null) {
    const unread = unreadHosts(ui);
    const loggingIn = hostsWhere(ui, isLoggingIn);
    const refusal = await tryToOpen(ui, sources, request);
    if (refusal === null) {
      // Without a refusal or a plan, a dialog asks for arguments. Esc must lead from it to the dashboard.
      const isAskingForArguments = maintenance.current().change === null;
      if (isAskingForArguments) ui.update((state) => ({ ...state, back: [initialUiState.at] }));
      return;
    }
    // Another, half-done change may make this one look impossible.
    await maintenance.checkLock();
    if (isLockedOut(maintenance.current().lock.view)) return closePlanForLock(ui, request);

    showRefusal(ui, refusal, { unread, loggingIn });
    const shouldRetry = await waitForRetry(ui, sources, { unread, loggingIn });
    if (!shouldRetry) return;
  }
};

/** Does what the command line asks for, once: it opens the plan of a change, or resumes the unfinished one. */
export function useOpening(ui: Ui, sources: OpeningSources): void {
  const { request, resumes = false } = sources.opening ?? {};
  // biome-ignore lint/correctness/useExhaustiveDependencies: what the command line asked for is done once.
  useEffect(() => {
    if (request)
      openRequest(ui, sources, request).catch((error) => ui.say(errorMessage(error), { stays: true }));
  }, []);

  // Only the first definite lock state is resumed. A change that a colleague pauses later must not be taken over
  // without a key press.
  const shouldResume = useRef(resumes);
  const { kind: lockKind = 'unknown' } = ui.maintenance.state.lock.view ?? {};
  const { screen } = ui.state().at;
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new lock state or screen counts.
  useEffect(() => {
    if (!shouldResume.current || screen === 'dialog') return;
    if (screen !== 'lock') {
      shouldResume.current = false;
      return;
    }
    // Keep trying only while the lock's state is unknown, or too few peers answer to tell it.
    shouldResume.current = ['unknown', 'too-few'].includes(lockKind);
    // This does nothing unless the lock shows an unfinished change.
    resumeChange(ui);
  }, [lockKind, screen]);
}
