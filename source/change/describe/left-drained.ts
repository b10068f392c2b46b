import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { isUnreachable } from '../engine/absence.ts';
import { currentPreparation, preparedHosts } from '../engine/preparation.ts';
import type { Run } from '../engine/run.ts';
import { currentStep } from '../engine/run-update.ts';
import { owesByChange } from '../history/debts.ts';
import { stepHosts } from '../steps/step.ts';
import { type DraftPanel, panelAction, warningLine, withNotices } from './panel.ts';

// A drain that was broken off leaves its host out of service. After a reboot, no watchdog puts it back.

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
