import { formatClock, formatDuration } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { dockerOutageOf, isDockerIn } from '../../host/docker-outage.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isWeaveStopped, lookUpHost } from '../checks/host-lookup.ts';
import { isUnreachable } from '../engine/absence.ts';
import { canEndWork, rebootStage, WORK_IS_DONE } from '../engine/maintenance.ts';
import type { Run } from '../engine/run.ts';
import { currentStep } from '../engine/run-update.ts';
import { maintenanceOf, type Step } from '../steps/step.ts';
import {
  type DraftPanel,
  indentedLine,
  leaveAction,
  line,
  type PanelAction,
  panel,
  panelAction,
  rollbackAction,
  skipAction,
} from './panel.ts';
import { withWaysOut } from './ways-out.ts';

// The panels of the time in which a person patches or reboots a host.

/** A server with much memory and many disks may take this long to boot. */
const USUAL_REBOOT: Millis = 600_000;

/** The work on a host, and for how long it has been at its stage. */
type HostWork = {
  readonly host: HostAddress;
  readonly stage: 'stopped' | 'away' | 'overdue' | 'booted';
  readonly elapsed: Millis;
};

/** Returns the work that the current step waits for; null if it waits for none. */
export function currentWork(run: Run, now: Millis): HostWork | null {
  const { context, phases, at, skipping, saved, ended } = run;
  const [step, phase] = [currentStep(run), phases[at]];
  const host = maintenanceOf(step)?.host;
  if (!step || !host || !context || !phase || !('since' in phase) || ended) return null;
  if (skipping.has(step.id) || step.autoSkipReason?.(saved)) return null;
  const stage = rebootStage(context, host) ?? 'stopped';
  if (stage !== 'away') return { host, stage, elapsed: now - phase.since };
  const { state } = lookUpHost(context, host);
  const elapsed = now - Math.max(phase.since, state?.lastReading?.at ?? 0);
  return { host, stage: elapsed > USUAL_REBOOT ? 'overdue' : stage, elapsed };
}

const onlyInKeyBar = (action: PanelAction): PanelAction => ({ ...action, does: '' });

function workPanel(run: Run, step: Step, { host, elapsed }: HostWork): DraftPanel {
  const { caution, mustReboot } = maintenanceOf(step) ?? {};
  const isAsking = run.phases[run.at]?.phase === 'ready';
  // While the change waits, it doesn't ask Docker.
  const isStopped =
    run.context !== null &&
    (isWeaveStopped(run.context, host) ??
      run.context.view.peers.some(({ id, state }) => id === host && state === 'stopped'));
  const headline = isAsking ? msg`${step.title}?` : msg`Waiting for ${hostRef(host)} to reboot.`;
  const advice = mustReboot
    ? msg`Reboot ${hostRef(host)} now. The console notices that, and goes on by itself.`
    : msg`Do your work on ${hostRef(host)} now. After a reboot, the change goes on by itself.`;
  return panel(
    isAsking ? 'decision' : 'busy',
    isAsking ? 'your decision' : 'maintenance',
    [
      line(headline, { right: isAsking ? '' : formatClock(elapsed) }),
      '',
      ...(isStopped ? [indentedLine(step.why)] : []),
      indentedLine(advice),
      ...(caution ? [indentedLine(caution)] : []),
    ],
    [
      ...(isAsking ? [panelAction('yes', '', 'wait for reboot')] : []),
      ...(canEndWork(run, step)
        ? [panelAction('work-done', `${WORK_IS_DONE}, and no reboot is needed`, 'work is done')]
        : []),
      ...(isAsking ? rollbackAction(run, step) : []),
      ...skipAction(run, step).map((skip) => (mustReboot ? skip : onlyInKeyBar(skip))),
      onlyInKeyBar(leaveAction(run)),
    ],
  );
}

function rebootPanel(run: Run, step: Step, { host, stage, elapsed }: HostWork): DraftPanel {
  const facts = stage === 'booted' && run.context ? lookUpHost(run.context, host).facts : null;
  const docker = facts && isDockerIn(facts, 'starting') ? dockerOutageOf(facts) : undefined;
  const headline =
    stage === 'booted'
      ? msg`${hostRef(host)} has rebooted. Waiting for ${docker ? 'Docker' : 'weave'} to start.`
      : msg`Waiting for ${hostRef(host)} to reboot.`;
  return panel(
    'busy',
    'rebooting',
    [
      line(headline, { right: formatClock(elapsed) }),
      '',
      ...(docker ? [docker.detail] : []),
      ...(stage === 'overdue'
        ? [`That has taken more than ${formatDuration(USUAL_REBOOT)}. Look at the host's console.`]
        : []),
      ...(run.lock.kind === 'suspended'
        ? [msg`The lock needs ${hostRef(host)} for its majority, so nothing runs until it is back.`]
        : []),
      'No action needed. The change goes on by itself.',
    ],
    [...(run.lock.kind === 'held' && !docker ? skipAction(run, step) : []), leaveAction(run)],
  );
}

/** Whether the lock is held, or lacks only the vote of the rebooting host, as it must among one or two peers. */
function isLockAsExpected({ lock, context, procedure: { hosts } }: Run, { host, stage }: HostWork): boolean {
  if (lock.kind === 'held') return true;
  if (lock.kind !== 'suspended' || !context || hosts.length > 2 || stage === 'overdue' || stage === 'stopped')
    return false;
  return hosts.every(({ address }) =>
    address === host
      ? context.unlocked?.has(host)
      : !isUnreachable(context, address) && !context.unlocked?.has(address),
  );
}

/**
 * Builds the panel of the work on a host; null if there is none, or something else needs a person first.
 * `expectedAway` is the host whose absence needs no warning.
 */
export function maintenancePanel(
  run: Run,
  now: Millis,
): { readonly shown: DraftPanel; readonly expectedAway?: HostAddress } | null {
  const [step, work] = [currentStep(run), currentWork(run, now)];
  if (!step || !work || !isLockAsExpected(run, work)) return null;
  if (work.stage === 'stopped') {
    const isOpen = ['ready', 'verifying'].includes(run.phases[run.at]?.phase ?? '');
    return isOpen ? { shown: withWaysOut(run, workPanel(run, step, work)) } : null;
  }
  const calm = rebootPanel(run, step, work);
  const alarmed = withWaysOut(run, calm);
  if (work.stage === 'overdue') return { shown: alarmed };
  return { shown: { ...calm, actions: alarmed.actions.map(onlyInKeyBar) }, expectedAway: work.host };
}
