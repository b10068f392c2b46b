import type { Reporter, TestModule } from 'vitest/node';
import { type RequirementName, requirements } from './requirements.ts';

/** Returns one line about the skipped tests, given what each one lacks; null if none lacks anything. */
export const describeSkips = (tests: readonly (readonly RequirementName[])[]): string | null => {
  const skipped = tests.filter((missing) => missing.length > 0);
  if (skipped.length === 0) return null;
  const reasons = [...Map.groupBy(skipped.flat(), (name) => name)].map(
    ([name, { length }]) => `${length} without ${name} (${requirements[name].remedy})`,
  );
  return `Left out ${skipped.length} ${skipped.length === 1 ? 'test' : 'tests'}: ${reasons.join('; ')}.`;
};

/** Ends a run with one line that says which tests were left out, and what to install for them. */
export const skipReporter: Reporter = {
  onTestRunEnd: (modules: readonly TestModule[]) => {
    const tests = modules.flatMap(({ children }) => [...children.allTests('skipped')]);
    const line = describeSkips(tests.map((test) => test.meta().missing ?? []));
    if (line !== null) console.log(line);
  },
};
