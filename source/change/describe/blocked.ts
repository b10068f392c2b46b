import { lookUpHost } from '../checks/host-lookup.ts';
import { currentUnresolvedChecks } from '../engine/evaluate-step.ts';
import type { Run } from '../engine/run.ts';
import type { Step } from '../steps/step.ts';
import { detailLines } from './effects.ts';
import {
  choiceAction,
  indentedLine,
  leaveAction,
  line,
  lockHintLines,
  type Panel,
  panel,
  panelAction,
  rollbackAction,
  skipAction,
} from './panel.ts';
import { titleOfChange } from './titles.ts';
import { warningsPanel } from './warnings.ts';

/** Builds the panel of a step whose preconditions don't pass: what blocks it or, if nothing does, its warnings. */
export const blockedPanel = (run: Run, step: Step, fits?: (panel: Panel) => boolean): Panel => {
  const open = currentUnresolvedChecks(run);
  const isPlan = run.lock.kind === 'none';
  const leave = leaveAction(run);
  const blocks = open.filter(({ level }) => level !== 'warn');
  if (blocks.length === 0) return warningsPanel(run, fits);
  const asksPerson = run.procedure.hosts.some(({ address }) => {
    const problem = run.context && lookUpHost(run.context, address).problem;
    return problem?.waitsFor === 'person' && blocks.some(({ because }) => because.includes(problem.text));
  });
  if (asksPerson) return panel('busy', 'logging in', ['The checks go on after the login.'], [leave]);
  // Unknown results mostly follow from failed checks, so they are shown only if no check failed.
  const certain = blocks.filter(({ level }) => level === 'block');
  const sentences = new Map((certain.length > 0 ? certain : blocks).map((one) => [one.because, one.details]));
  const started = step.traffic?.only;
  const headline = started
    ? `Weave runs on ${started}, but its traffic is not proved`
    : `${isPlan ? titleOfChange(run) : step.title}: not possible now`;
  return panel(
    'bad',
    isPlan ? 'blocked: nothing was changed' : 'blocked',
    [
      line(`✖ ${headline}`, { tone: 'critical' }),
      '',
      ...[...sentences]
        .slice(0, 4)
        .flatMap(([text, details]) => [indentedLine(text), ...detailLines(details)]),
      ...lockHintLines(run, [...sentences].flat(2).join(' ')),
      '',
      isPlan
        ? 'Checked every few seconds. Nothing runs before you start it.'
        : 'Checked every few seconds. When it is fixed, you are asked again.',
    ],
    [
      ...(blocks.some(({ mandatory }) => !mandatory)
        ? [panelAction('override', 'override (asks for a reason and the cluster name)', 'override')]
        : []),
      ...(isPlan ? [] : skipAction(run, step)),
      ...choiceAction(run),
      ...rollbackAction(run, step),
      panelAction('check', 'check now'),
      leave,
    ],
  );
};
