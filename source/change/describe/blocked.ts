import type { CheckRecord } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { currentUnresolvedChecks } from '../engine/evaluate-step.ts';
import type { Run } from '../engine/run.ts';
import type { Step } from '../steps/step.ts';
import {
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
import { formatForDisplay, fullTitle, hostName, titleOfChange } from './titles.ts';

/** Returns the names of the change's hosts whose addresses occur in `text`. */
const mentionedHostNames = (run: Run, text: string): readonly string[] =>
  run.procedure.hosts
    .filter(({ address }) => text.includes(address))
    .map(({ address }) => hostName(run, address));

/** Returns the text of a warning with `*` for each host, so that the same warning about different hosts is equal. */
const warningPattern = (run: Run, { because }: CheckRecord): string =>
  mentionedHostNames(run, because).reduce(
    (rest, name) => rest.replaceAll(name, '*'),
    formatForDisplay(run, because),
  );

/**
 * Returns the first warning of the blocked step that is not accepted yet, and those that say the same about other hosts.
 * They are accepted together. Empty if there is no such warning.
 */
export const nextWarningGroup = (run: Run): readonly CheckRecord[] => {
  const warnings = currentUnresolvedChecks(run).filter(({ level }) => level === 'warn');
  const [first] = warnings;
  return warnings.filter((one) => first && warningPattern(run, one) === warningPattern(run, first));
};

/** Counts the warnings among `checks`. Warnings that say the same about several hosts count once. */
export const countWarnings = (run: Run, checks: readonly CheckRecord[]): number =>
  new Set(checks.filter(({ level }) => level === 'warn').map((one) => warningPattern(run, one))).size;

/** Builds the panel that asks to accept the next warning. `all` includes the checks that were already accepted. */
const warningPanel = (run: Run, open: readonly CheckRecord[], all: readonly CheckRecord[]): Panel => {
  const [first, ...same] = nextWarningGroup(run);
  const count = countWarnings(run, all);
  const number = count - countWarnings(run, open) + 1;
  const others = new Set(same.flatMap(({ because }) => mentionedHostNames(run, because)));
  return panel(
    'warning',
    count === 1 ? '1 warning' : `warning ${number} of ${count}`,
    [
      ...(run.lock.kind === 'none' ? [`${fullTitle(run)}?`, ''] : []),
      line(`▲ ${first?.because ?? ''}`, { tone: 'warning' }),
      ...(others.size === 0 ? [] : ['', indentedLine(`The same is true of ${[...others].join(' ')}.`)]),
      ...lockHintLines(run, first?.because ?? '', true),
    ],
    [panelAction('accept', 'accept and continue', 'accept'), leaveAction(run)],
  );
};

/** Builds the panel of a step whose preconditions don't pass: what blocks it or, if nothing does, the next warning. */
export const blockedPanel = (run: Run, step: Step, checks: readonly CheckRecord[]): Panel => {
  const open = currentUnresolvedChecks(run);
  const isPlan = run.lock.kind === 'none';
  const leave = leaveAction(run);
  const blocks = open.filter(({ level }) => level !== 'warn');
  if (blocks.length === 0) return warningPanel(run, open, checks);
  const asksPerson = run.procedure.hosts.some(({ address }) => {
    const problem = run.context && lookUpHost(run.context, address).problem;
    return problem?.waitsFor === 'person' && blocks.some(({ because }) => because.includes(problem.text));
  });
  if (asksPerson) return panel('busy', 'logging in', ['The checks go on after the login.'], [leave]);
  // Unknown results mostly follow from failed checks, so they are shown only if no check failed.
  const certain = blocks.filter(({ level }) => level === 'block');
  const sentences = new Set((certain.length > 0 ? certain : blocks).map(({ because }) => because));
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
      ...[...sentences].slice(0, 4).map((text) => indentedLine(text)),
      ...lockHintLines(run, [...sentences].join(' ')),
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
      ...rollbackAction(run, step),
      panelAction('check', 'check now'),
      leave,
    ],
  );
};
