import { formatClock, hostsWithVerb, listHosts } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { HOOK_TIME } from '../../remote/hooks.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { isUnreachable } from '../engine/absence.ts';
import { currentPreparation, openJointOutage, preparedHosts, slowHosts } from '../engine/preparation.ts';
import type { Run } from '../engine/run.ts';
import { currentStep } from '../engine/run-update.ts';
import { owesByChange } from '../history/debts.ts';
import { hookOfDetour, TIME_LIMIT } from '../hooks/describe.ts';
import { nobodyOf } from '../outages/describe.ts';
import { stepHosts } from '../steps/step.ts';
import { type DraftPanel, indentedLine, line, panelAction, warningLine, withNotices } from './panel.ts';
import type { Wait } from './wait.ts';

// What the screens say between the beginning of a drain and the stop of weave.

/** Returns the wait for a drain, or for the hook that takes it back; null if neither runs. */
export function drainWait({ phases, at, pausing, lock }: Run): Wait | null {
  if (lock.kind === 'suspended') return null;
  const phase = phases[at];
  if (phase?.phase === 'checking' && phase.leaving) {
    const { since, leaving } = phase;
    const awaited = msg`Checking that ${hostsWithVerb(leaving.hosts, 'is', 'are')} back in service.`;
    return { title: 'checking', awaited, since, hosts: leaving.hosts, needs: 'login', actions: [] };
  }
  if (phase?.phase !== 'running' || !phase.detour) return null;
  const { step, hosts, purpose } = phase.detour;
  const name = hookOfDetour(step.stage);
  const names = listHosts(hosts);
  const seen = [indentedLine(`The hook ${name} may take up to ${TIME_LIMIT}.`)];
  const common = { since: phase.since, hosts, needs: 'login', seen } as const;
  if (name === 'after-start') {
    const awaited = msg`Putting ${names} back into service.${purpose.kind === 'early' ? '' : ' Weave was not stopped.'}`;
    return { ...common, title: 'putting back', awaited, actions: [] };
  }
  return {
    ...common,
    title: 'draining',
    awaited: msg`Draining ${names}. Weave still runs there.`,
    // A drain lasts as long as the requests that it waits for.
    usualTime: HOOK_TIME,
    outlook: pausing
      ? msg`After the drain, the change puts ${names} back and pauses. Weave is not stopped.`
      : 'After the drain, the peers are checked again, and then weave stops.',
    actions: pausing ? [] : [panelAction('pause', 'call the stop off, and pause', 'call off')],
  };
}

/** Begins the panel of a step with the hosts that wait for their stop, and says that a pause puts them back. */
export function withDrainedHosts(run: Run, shown: DraftPanel): DraftPanel {
  const hosts = preparedHosts(run);
  const phase = run.phases[run.at]?.phase;
  if (hosts.length === 0 || phase === 'running' || phase === 'verifying') return shown;
  const notice = msg`${hostsWithVerb(hosts, 'is', 'are')} drained, and weave still runs there.${phase === 'checking' ? '' : ' The hook before-stop runs again before the stop.'}`;
  const putBack = panelAction('pause', msg`put ${listHosts(hosts)} back into service, and pause`, 'put back');
  const canPutBack = run.lock.kind === 'held';
  return {
    ...withNotices(shown, [shown.kind === 'busy' ? line(notice) : warningLine(notice)]),
    actions: shown.actions.map((one) => (one.action === 'pause' && canPutBack ? putBack : one)),
  };
}

/** Says what becomes of the drained hosts if the console leaves now; null if there are none. */
export function describeLeftDrain({ prepared: drained }: Run): Message | null {
  if (drained.length === 0) return null;
  const hosts = listHosts(drained.map(({ on }) => on));
  return msg`Weave is not stopped on ${hosts}. Once its drain has ended, the host runs after-start by itself.`;
}

/** A drain that was broken off leaves its host out of service. After a reboot, no watchdog puts it back. */
function describeLeftHost(run: Run, context: CheckContext, id: HostAddress): Message | null {
  const drain = run.prepared.find(({ on }) => on === id);
  if (isUnreachable(context, id)) return drain ? msg`${hostRef(id)} may still be drained.` : null;
  if (!owesByChange(context, id, run.id)) return null;
  const bootId = knownValue(lookUpHost(context, id).state?.lastReading?.facts.bootId);
  const hasRebooted = bootId && drain?.bootId && bootId !== drain.bootId;
  return msg`${hostRef(id)} ${hasRebooted ? 'has rebooted, and ' : ''}is still drained. It stays out of service until its hook after-start runs.`;
}

/** Begins the panel of a stop that has not happened with the hosts that an earlier attempt has left drained. */
export function withHostsLeftDrained(run: Run, shown: DraftPanel): DraftPanel {
  const [step, { context }] = [currentStep(run), run];
  const isIdle = ['failed', 'blocked', 'ready'].includes(run.phases[run.at]?.phase ?? '');
  if (!step || !context || !isIdle || !currentPreparation(run) || run.sent.has(step.id)) return shown;
  const left = stepHosts(step).flatMap((id) => {
    const text = preparedHosts(run).includes(id) ? null : describeLeftHost(run, context, id);
    return text === null ? [] : { id, text };
  });
  if (left.length === 0) return shown;
  const canPutBack = ({ id }: (typeof left)[number]) =>
    run.lock.kind === 'held' && run.prepared.some(({ on }) => on === id) && !isUnreachable(context, id);
  const notices = left.map(({ text }) => warningLine(text));
  const putBack = panelAction('pause', msg`put ${listHosts(left)} back into service, and pause`, 'put back');
  return {
    ...withNotices(shown, notices),
    actions: shown.actions.map((one) => (one.action === 'pause' && left.every(canPutBack) ? putBack : one)),
  };
}

// What the screens say while hosts that were drained at once serve nobody.

/** A drain that takes longer costs more than the restart that it prepares. */
const SLOW_DRAIN: Millis = 10_000;

/** Returns the wait for such a drain, with the ways to end it. Any other wait stays as it is. */
export function withSlowDrains(run: Run, wait: Wait, now: Millis): Wait {
  const hosts = slowHosts(run);
  if (hosts.length === 0 || run.lock.kind !== 'held') return wait;
  const text = msg`The restart waits for before-stop on ${listHosts(hosts)}, for up to ${TIME_LIMIT}.`;
  const isSlow = now - wait.since >= SLOW_DRAIN;
  return {
    ...wait,
    ...(isSlow ? { obstacles: [{ text }], seen: [] } : { seen: [indentedLine(text)] }),
    actions: [
      panelAction('stop-waiting', 'stop waiting, and restart now', 'stop waiting'),
      panelAction('pause', 'stop waiting, put all back into service, and pause', 'put back'),
    ],
  };
}

/** Begins a panel with the time that the outage has lasted. */
export function withOutageClock(run: Run, shown: DraftPanel, now: Millis): DraftPanel {
  const outage = openJointOutage(run);
  if (outage === undefined) return shown;
  const text = msg`${nobodyOf(outage)} has served for ${formatClock(now - outage.since)}, since the first drain.`;
  return withNotices(shown, [warningLine(text)]);
}

/** Returns the question whether to stop waiting, and what to know before answering it. */
export const describeInterruption = (run: Run): readonly Message[] => [
  msg`Stop waiting for the drain of ${listHosts(slowHosts(run))}, and restart now?`,
  'This kills before-stop there. What it was waiting for, such as an open request, may fail in the restart. The log keeps your decision.',
];
