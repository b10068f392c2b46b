import { commandLine, inputWords, needsSudo } from '../../commands/command.ts';
import type { CheckRecord, Notes, World } from '../checks/check.ts';
import type { Procedure, Step } from '../procedures/procedure.ts';
import { checkStep, commandOf } from '../run/evaluate-step.ts';
import { openPlan } from '../run/open-run.ts';
import type { Run } from '../run/run.ts';
import { stagesOf } from '../run/stages.ts';
import { effects, hasEffect } from './effects.ts';
import { fullTitle, withNames } from './titles.ts';

/** The notes that the first step would take now. They decide what the other steps do. */
export const plannedNotes = (procedure: Procedure, world: World | null): Notes =>
  world === null ? {} : { ...procedure.steps(world.notes)[0]?.takesNotes?.(world), ...world.notes };

export const withPlannedNotes = (run: Run): Run => {
  const notes = plannedNotes(run.procedure, run.world);
  return { ...run, notes, world: run.world && { ...run.world, notes } };
};

/** The exact command of a step, as its host would run it. */
const commandLines = ({ hosts }: Procedure, step: Step, world: World | null): readonly string[] => {
  const { action } = step;
  if (action.kind === 'look') return ['Nothing runs: this step only checks.'];
  if (action.kind === 'human') return [`By hand: ${action.instruction}`];
  const command = world === null ? null : commandOf(step, world);
  if (command === null) return [`Not known yet: it depends on what ${step.on} says then.`];
  const host = hosts.find(({ address }) => address === step.on);
  return [
    ...commandLine(command, { sudo: host !== undefined && needsSudo(host) }).split('\n'),
    ...inputWords(command),
  ];
};

const checkLines = (checks: readonly CheckRecord[]): readonly string[] => {
  const sentences = (level: CheckRecord['level'], sign: string): readonly string[] =>
    [...new Set(checks.filter((one) => one.level === level).map(({ because }) => because))].map(
      (because) => `${sign} ${because}`,
    );
  const passed = checks.filter(({ level }) => level === 'pass').length;
  return [
    ...sentences('block', '✖ blocked:'),
    ...sentences('unknown', '? not known:'),
    ...sentences('warn', '▲ warning:'),
    `✔ ${passed === checks.length ? '' : `${passed} of `}${checks.length} checks passed`,
  ];
};

/** A plan for people: what blocks it now, and what each step does. */
export const planPage = (procedure: Procedure, world: World): readonly string[] => {
  const run = withPlannedNotes({ ...openPlan(procedure, world.now)[0], world });
  const steps = procedure.steps(run.notes);
  const stages = stagesOf(run, steps);
  const shown = stages.flatMap((stage) => stage.steps);
  const skipped = steps.filter((step) => step.on !== null && !shown.includes(step)).length;
  // The first step is checked without its own notes: nobody has accepted them yet.
  const checks = steps.slice(0, 1).flatMap((first) => checkLines(checkStep(first, world)));
  return [
    `${fullTitle(run)}?`,
    ...(procedure.about ?? []).map((line) => `  ${withNames(run, line)}`),
    '',
    ...checks.map((line) => withNames(run, line)),
    '',
    ...stages.flatMap(({ title, note, steps: own }, index) => [
      `${index + 1}  ${withNames(run, title)}${note && ` (${note})`}`,
      ...effects(
        run,
        own.filter((step) => hasEffect(run, step)),
      )
        .filter(({ text }) => text !== '')
        .map(({ text, keep }) => `     ${keep ? `  ${text}` : withNames(run, text)}`.trimEnd()),
      ...own.flatMap(({ confirm }) =>
        confirm.kind === 'type' ? [`     You type ${confirm.word} to confirm.`] : [],
      ),
    ]),
    ...(skipped === 0
      ? []
      : ['', `No change needed for ${skipped} more ${skipped === 1 ? 'step' : 'steps'}.`]),
  ];
};

/** The scripts of all steps, exactly as they would be sent now. */
export const planScripts = (procedure: Procedure, world: World): readonly string[] => {
  const notes = plannedNotes(procedure, world);
  return procedure
    .steps(notes)
    .flatMap((step, index, { length }) => [
      `# ${index + 1}/${length} ${step.title}${step.on === null ? '' : ` [on ${step.on}]`}`,
      ...commandLines(procedure, step, { ...world, notes }),
      '',
    ]);
};

/** Whether a check keeps the first step from starting now. */
export const isBlocked = (procedure: Procedure, world: World): boolean => {
  const [first] = procedure.steps(plannedNotes(procedure, world));
  return (
    first !== undefined &&
    checkStep(first, world).some(({ level }) => level === 'block' || level === 'unknown')
  );
};
