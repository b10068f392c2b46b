import type { Millis } from '../../cluster/connection-problem.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { endSentence } from '../../text/words.ts';
import type { Step } from '../procedures/procedure.ts';
import { recordOf } from '../record/record.ts';
import { standing } from '../run/evaluate-step.ts';
import type { Run } from '../run/run.ts';
import { hostCount, stageAt, stagesOf } from '../run/stages.ts';
import { blockedPanel } from './blocked.ts';
import { endedPanel } from './ended.ts';
import { leaving, line, type Panel, panel } from './panel.ts';
import { planPanel } from './plan.ts';
import { withPlannedNotes } from './plan-page.ts';
import { failedPanel, runningPanel, uncertainPanel, verifyingPanel } from './progress.ts';
import { questionPanel } from './question.ts';
import { lower, withNames } from './titles.ts';

const panelOf = (before: Run, steps: readonly Step[], now: Millis, ticket: string | null): Panel => {
  const run = before.lock.kind === 'none' ? withPlannedNotes(before) : before;
  const step = steps[run.at];
  const phase = run.phases[run.at];
  const isPlan = run.lock.kind === 'none';
  const leave = leaving(run);
  if (step === undefined || phase === undefined) return panel('busy', 'checking', ['Finishing.'], [leave]);
  if (run.lock.kind === 'suspended')
    return panel(
      'warning',
      'lock not confirmed',
      [
        `The lock is not confirmed: ${endSentence(run.lock.why)} ${phase.phase === 'running' ? 'The command that was sent may still run.' : 'Nothing runs until it is.'}`,
      ],
      [leave],
    );
  const stage = stageAt(stagesOf(run, steps), run.at);
  const checking = (): Panel => {
    // While a group is confirmed, the picture stays the same from host to host.
    if (run.confirmedGroup !== null && stage && run.at > stage.first && hostCount(stage.steps) > 1)
      return runningPanel(run, steps, step, stage, null);
    const text = isPlan
      ? 'Checking whether this is possible. Nothing is changed.'
      : run.at === 0
        ? 'Checking all hosts once more before the first step.'
        : `Checking before the next step: ${lower(stage?.title ?? step.title)}`;
    return panel('busy', 'checking', [text], [leave]);
  };
  switch (phase.phase) {
    case 'ready':
      return isPlan ? planPanel(run, ticket) : questionPanel(run, steps, step, phase);
    case 'blocked': {
      const open = standing(run, step, phase.checks);
      return open.length === 0 ? checking() : blockedPanel(run, step, phase.checks, open);
    }
    case 'running':
      return runningPanel(run, steps, step, stage, now - phase.since);
    case 'verifying':
      return run.confirmedGroup !== null && phase.checks.length === 0
        ? runningPanel(run, steps, step, stage, now - phase.since)
        : verifyingPanel(run, step, phase, now);
    case 'uncertain':
      return uncertainPanel(run, step, phase);
    case 'failed':
      return failedPanel(run, step, phase);
    default:
      return checking();
  }
};

/** `ticket` and `starting`: of a plan, its ticket (null while it is typed) and what is in progress to start it. */
export const describeChange = (
  run: Run,
  steps: readonly Step[],
  now: Millis,
  {
    ticket = '',
    starting = null,
    log = [],
  }: { ticket?: string | null; starting?: string | null; log?: readonly JournalEntry[] } = {},
): Panel => {
  const record = run.ended && recordOf(log);
  if (record !== null) return endedPanel(record);
  const shown = panelOf(run, steps, now, ticket);
  // It can't be confirmed twice.
  const { kind, title, lines, actions, below }: Panel =
    starting === null
      ? shown
      : { ...shown, kind: 'busy', lines: [...shown.lines.slice(0, -1), line(`${starting}…`)], actions: [] };
  const say = (text: string): string => withNames(run, text);
  return {
    kind,
    title: say(title),
    lines: lines.map((one) => (one.keep ? one : { ...one, text: say(one.text) })),
    actions: actions.map((one) => ({ ...one, does: say(one.does), label: say(one.label) })),
    below: below.map((one) => ({ ...one, text: say(one.text) })),
  };
};
