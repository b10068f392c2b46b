/** Splits golden plans into the steps of each title. A step is its own line and the deeper ones below it. */
const stepsByTitle = (plans: string): readonly (readonly [title: string, steps: readonly string[]])[] =>
  plans
    .trimEnd()
    .split('\n\n')
    .map((plan) => {
      const [title = '', ...steps] = plan.split(/\n(?= {2}\S)/);
      return [title, steps];
    });

const idOf = (step: string): string => step.trimStart().split(' ', 1).join();

/** Shortens each run of steps that `usual` has too, in the same order, to a line that names its first and last step. */
const shorten = (steps: readonly string[], usual: readonly string[]): readonly string[] => {
  const runs: string[][] = [];
  for (const step of steps) {
    const [run, index] = [runs.at(-1), usual.indexOf(step)];
    if (run && index > 0 && run.at(-1) === usual[index - 1]) run.push(step);
    else runs.push([step]);
  }
  return runs.map(([first = '', ...rest]) => {
    if (!usual.includes(first)) return first;
    return `  = ${[first, ...rest.slice(-1)].map(idOf).join(' .. ')}`;
  });
};

/** Returns the plans of a scenario without what the healthy cluster has too. Both texts together give them back. */
export const planDifferences = (plans: string, healthy: string): string => {
  const usual = new Map(stepsByTitle(healthy));
  const shortened = stepsByTitle(plans).map(([title, steps]) => {
    const usualSteps = usual.get(title) ?? [];
    const isSame = steps.join('\n') === usualSteps.join('\n');
    return isSame ? `= ${title}` : [title, ...shorten(steps, usualSteps)].join('\n');
  });
  return `# "=" marks a plan, a step or a range of steps that is as in healthy.txt.\n${shortened.join('\n')}\n`;
};
