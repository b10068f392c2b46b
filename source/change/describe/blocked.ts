import { hasPart, hostRef, hostsIn, type Message, messageKey, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { dockerOutageOf } from '../../host/docker-outage.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { type CheckRecord, resultTexts } from '../checks/result.ts';
import { currentUnresolvedChecks } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { provedHost, type Step } from '../steps/step.ts';
import { titleOfChange } from '../tasks/titles.ts';
import { detailLines } from './effects.ts';
import { fallbackReasonLines, verbToRepeat } from './fallback.ts';
import { networkWait } from './held-hosts.ts';
import {
  choiceAction,
  criticalLine,
  indentedLine,
  isPlan,
  leaveAction,
  lockHintLines,
  type PanelAction,
  panel,
  panelAction,
  rollbackAction,
  skipAction,
} from './panel.ts';
import { distinctReasons } from './reasons.ts';
import type { StepState, Wait } from './wait.ts';
import { applicationsWait } from './waiting.ts';
import { warningPanel } from './warnings.ts';

// Builds the panel for a step of a change that can't start. `blocks` are the results of the checks that stop it: those
// that failed, or could not be made.

/** How many failed checks the panel shows. */
const MAX_SHOWN_CHECKS = 4;

/** Returns one result for each different explanation. */
export const distinctResults = (checks: readonly CheckRecord[]): readonly CheckRecord[] => [
  ...new Map(checks.map((result) => [messageKey(result.because), result])).values(),
];

/**
 * Whether a blocking check already tells the user what to run: a weave-console command, or shell commands for
 * a host.
 */
export const hasOwnAdvice = (blocks: readonly CheckRecord[]): boolean =>
  blocks.some(({ because, details }) => details !== undefined || hasPart(because, 'command'));

/** A function that returns lines about the known problem of the cluster that explains these blocks, if any. */
export type LikelyCause = (blocks: readonly CheckRecord[]) => readonly Message[];

/** Returns the wait for the logins of the hosts that blocking checks name, if they ask a person; otherwise null. */
function loginWait(run: Run, blocks: readonly CheckRecord[], since: Millis): Wait | null {
  const { context } = run;
  const named = new Set(blocks.flatMap(({ because }) => hostsIn(because)));
  const hosts = [...named].filter((id) => context && lookUpHost(context, id).problem?.waitsFor === 'person');
  if (hosts.length === 0) return null;
  const awaited = 'The checks go on after the login.';
  return {
    title: 'logging in',
    awaited,
    since,
    hosts,
    needs: 'login',
    usualTime: 0,
    actions: [leaveAction(run)],
  };
}

function headline(run: Run, step: Step): Message {
  // A step that tests the traffic of only one peer follows the start of that peer.
  const startedPeer = provedHost(step);
  if (startedPeer) return msg`Weave runs on ${hostRef(startedPeer)}, but its traffic is not proved`;
  const title = isPlan(run) ? titleOfChange(run) : step.title;
  return msg`${title}: not possible now`;
}

/** Returns the panel's text: what is blocked, why, and what happens next. */
function blockedLines(run: Run, step: Step, blocks: readonly CheckRecord[], likelyCause?: LikelyCause) {
  const reasons = distinctReasons(blocks, run.context);
  const shown = reasons.slice(0, MAX_SHOWN_CHECKS);
  const lines = [
    criticalLine(headline(run, step)),
    '',
    ...detailLines([...fallbackReasonLines(run, [step]), ...shown.flatMap(resultTexts)]),
  ];
  if (isPlan(run) && likelyCause && !hasOwnAdvice(shown)) {
    const cause = likelyCause(reasons);
    if (cause.length > 0) lines.push('', ...detailLines(cause));
  }
  lines.push(...lockHintLines(run, reasons.flatMap(resultTexts)));
  const next = isPlan(run) ? 'Nothing runs before you start it.' : 'When it is fixed, you are asked again.';
  const verb = verbToRepeat(run, step);
  lines.push('', `Checked every few seconds. ${verb ? `To ${verb} again, press r.` : next}`);
  return lines;
}

function blockedActions(run: Run, step: Step, blocks: readonly CheckRecord[]): readonly PanelAction[] {
  const actions: PanelAction[] = [];
  const canOverride = blocks.some(({ mandatory }) => !mandatory);
  if (canOverride)
    actions.push(panelAction('override', 'override (asks for a reason and the cluster name)', 'override'));
  if (!isPlan(run)) actions.push(...skipAction(run, step));
  actions.push(...choiceAction(run), ...rollbackAction(run, step));
  const verb = verbToRepeat(run, step);
  actions.push(panelAction('check', verb ? `${verb} again` : 'check now'), leaveAction(run));
  return actions;
}

/** Returns the wait of a step whose host is starting Docker; null for any other. That ends by itself, and so offers no override. */
function dockerWait(run: Run, { on }: Step, since: Millis): Wait | null {
  if (!on || !run.context || isPlan(run)) return null;
  const { facts } = lookUpHost(run.context, on);
  const outage = facts && dockerOutageOf(facts);
  if (outage?.kind !== 'starting') return null;
  return {
    title: 'waiting',
    awaited: msg`Waiting for Docker to start on ${hostRef(on)}.`,
    since,
    hosts: [on],
    needs: 'docker',
    seen: [indentedLine(outage.detail)],
    outlook: 'The checks go on when Docker runs.',
    actions: [leaveAction(run)],
  };
}

/** Says why the preconditions of a step don't pass: what it waits for, what blocks it or, if nothing does, its warnings. */
export const blockedState = (
  run: Run,
  step: Step,
  since: Millis,
  now: Millis,
  likelyCause?: LikelyCause,
): StepState => {
  const blocks = currentUnresolvedChecks(run).filter(({ level }) => level !== 'warn');
  if (blocks.length === 0) return warningPanel(run);
  const wait =
    dockerWait(run, step, since) ??
    networkWait(run, step, since) ??
    applicationsWait(run, step, since, now) ??
    loginWait(run, blocks, since);
  if (wait !== null) return wait;
  return panel(
    'bad',
    isPlan(run) ? ['blocked', 'nothing was changed'] : 'blocked',
    blockedLines(run, step, blocks, likelyCause),
    blockedActions(run, step, blocks),
  );
};
