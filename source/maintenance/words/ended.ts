import type { Run, StepPhase } from '../run.ts';
import { changedNothing, needsNoResume } from '../run-steps.ts';
import { confirmedStages, stageAt, stagesOf, titleOf } from '../stages.ts';
import type { Step } from '../step.ts';
import { acceptedWords, shownTitle, titleOfChange } from '../titles.ts';
import type { Panel } from './panel.ts';
import { act, inside, line, panel } from './panel.ts';

export const endedPanel = (
  run: Run,
  steps: readonly Step[],
  how: NonNullable<Run['ended']>['how'],
): Panel => {
  const title = titleOfChange(run);
  const log = inside(`Log        weave-console history show ${run.id}`);
  const close = [act('copy', 'copy this for the ticket', 'copy'), act('close', 'back to the grid', 'grid')];
  if (how === 'finished') {
    const titlesOf = (holds: (phase: StepPhase | undefined, step: Step) => boolean) =>
      confirmedStages(stagesOf(run, steps)).flatMap((stage) => {
        const found = stage.steps.filter((step) => holds(run.phases[steps.indexOf(step)], step));
        return found.length === 0 ? [] : titleOf(found, steps);
      });
    const changed = titlesOf((phase, { on }) => phase?.phase === 'done' && !phase.already && on !== null);
    const skipped = titlesOf((phase) => phase?.phase === 'skipped');
    const warnings = [...new Set([...run.acknowledged.values()].map(acceptedWords))];
    return panel(
      'good',
      'done',
      [
        line(`✔ ${title}: done.`, { tone: 'good' }),
        '',
        inside(`Changed    ${changed.join(', ') || 'nothing'}`),
        inside(`Warnings   ${warnings.join(' ') || 'none accepted'}`),
        inside(`Skipped    ${skipped.join(', ') || 'none'}`),
        ...(run.procedure.afterwards === undefined ? [] : [inside(`Remember   ${run.procedure.afterwards}`)]),
        log,
      ],
      close,
    );
  }
  if (how === 'paused' && needsNoResume(run))
    return panel(
      'good',
      'stopped',
      [
        `${title}: stopped ${changedNothing(run) ? 'before anything was changed' : 'watching'}.`,
        '',
        inside('The lock was released. There is nothing to resume.'),
      ],
      close,
    );
  const isPaused = how === 'paused';
  const stage = stageAt(stagesOf(run, steps), run.at)?.steps ?? [];
  const isUntouched = stage.every(({ id }) => !run.sent.has(id));
  return panel(
    isPaused ? 'warning' : 'bad',
    isPaused ? 'paused' : 'lock lost',
    [
      `${title}: stopped ${isUntouched ? 'before' : 'at'} "${shownTitle(run)}"${isUntouched ? ', which has not run' : ''}.`,
      '',
      inside(
        isPaused
          ? 'Anyone can resume it: l, then u; or weave-console resume. Until then nobody can start another change.'
          : 'Somebody else may be changing the cluster now. Nothing more was run from here.',
      ),
      '',
      log,
    ],
    close,
  );
};
