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

type OpeningSources = Pick<ChangeSources, 'service' | 'questions'> & {
  readonly opening?: Opening;
  readonly findTarget?: (kind: ChangeKind, word: string) => string;
};

/** Whether the first SSH login to a host is still under way. */
const isLoggingIn = ({ poll }: HostState): boolean =>
  ['host', 'ssh_config'].includes(loginWaitsFor(poll) ?? '');

/** Tries to open the plan of a change whose hosts may be named by any word. Resolves with why that failed, or with null. */
const tryToOpen = async (ui: Ui, { service, findTarget }: OpeningSources, request: ChangeRequest) => {
  const { kind, target, newHosts = [] } = request;
  let why: string | null = null;
  try {
    const [host = null, ...more] = await ui.maintenance.afterLogins(async () => {
      await service?.prepare(null);
      return [target ?? [], newHosts].flat().map((word) => findTarget?.(kind, word) ?? word);
    });
    await openChangePlan(ui, { ...request, target: host, newHosts: more }, (text) => {
      why = text;
    });
  } catch (error) {
    why = errorMessage(error);
  }
  return why;
};

/**
 * Opens the plan of the change that the command line names. It waits for the hosts that the change names. If it is refused
 * while other hosts were not read, it is tried again with each that answers. A refusal stays on the screen until a key is pressed.
 */
const openRequest = async (ui: Ui, sources: OpeningSources, request: ChangeRequest): Promise<void> => {
  const { session, maintenance } = ui;
  const hostsThat = (holds: (host: HostState) => boolean) =>
    allHosts(session.snapshot().view).flatMap((host) => (holds(host) ? host.peer.address : []));
  const unread = () => hostsThat(({ lastReading }) => lastReading === null);
  const waitingFor = (ids: readonly string[]) =>
    `Still logging in to ${listNames(ids)}. The plan opens after that.`;
  const slowTargets = () => hostsThat(isLoggingIn).filter((id) => changedHosts(request).includes(id));
  ui.say('Checking the hosts.');
  await sources.service?.prepare(null);
  if (slowTargets().length > 0) ui.say(waitingFor(slowTargets()), true);
  await waitUntil(session, () => slowTargets().length === 0 || null);
  // A person may have opened another plan meanwhile.
  while (maintenance.current().change === null) {
    const [missing, slow] = [unread(), hostsThat(isLoggingIn)];
    const why = await tryToOpen(ui, sources, request);
    if (why === null) {
      // A question about the arguments is open, and there is no plan to go back to.
      if (maintenance.current().change === null)
        ui.update((state) => ({ ...state, back: [initialUiState.at] }));
      return;
    }
    // Half of another change may make this one look impossible.
    await maintenance.checkLock();
    if (isLockedOut(maintenance.current().lock.view)) return closePlanForLock(ui);
    const retry = missing.length === 0 ? '' : ` It is tried again if ${listNames(missing)} can be read.`;
    if (ui.state().at.screen === 'change') ui.update(goHome);
    ui.say(slow.length > 0 ? waitingFor(slow) : `Not started: ${why}${retry}`, true);
    const { notice } = ui.state();
    const isAgain = await waitUntil(session, () => {
      if (sources.questions?.current() || hostsThat(isLoggingIn).length < slow.length) return true;
      // A key dismisses a refusal, but doesn't end the wait for a login.
      if (slow.length === 0 && ui.state().notice !== notice) return false;
      return unread().length < missing.length || null;
    });
    if (!isAgain) return;
  }
};

/** Does what the command line asks for, once: it opens the plan of a change, or resumes the unfinished one. */
export function useOpening(ui: Ui, sources: OpeningSources): void {
  const { request, resumes = false } = sources.opening ?? {};
  // biome-ignore lint/correctness/useExhaustiveDependencies: what the command line asked for is done once.
  useEffect(() => {
    if (request) openRequest(ui, sources, request).catch((error) => ui.say(errorMessage(error), true));
  }, []);

  // Only the first answer counts. A change that a colleague pauses later must not be taken from them without a key.
  const shouldResume = useRef(resumes);
  const { kind = 'unknown' } = ui.maintenance.state.lock.view ?? {};
  const { screen } = ui.state().at;
  // biome-ignore lint/correctness/useExhaustiveDependencies: only that moment counts.
  useEffect(() => {
    if (!shouldResume.current || screen === 'dialog') return;
    shouldResume.current = screen === 'lock' && ['unknown', 'too-few'].includes(kind);
    if (screen === 'lock') resumeChange(ui);
  }, [kind, screen]);
}
