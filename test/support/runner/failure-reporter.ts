import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Reporter } from 'vitest/node';

/** Adds a line for each failure to the file in FAILED_TESTS, which CI prints last: a viewer may keep only the end of a log. */
export const failureReporter: Reporter = {
  onTestModuleEnd(module) {
    const file = relative('.', module.moduleId);
    for (const suite of [module, ...module.children.allSuites()]) note(file, suite.errors());
    for (const test of module.children.allTests('failed'))
      note(`${file} > ${test.fullName}`, test.result().errors);
  },
  onTestRunEnd: (_, unhandled) => note('outside of a test', unhandled),
};

function note(where: string, [error]: readonly { readonly message: string }[] = []): void {
  const { FAILED_TESTS } = process.env;
  if (FAILED_TESTS && error)
    appendFileSync(FAILED_TESTS, `${where}: ${error.message.replace(/\s+/g, ' ').slice(0, 700)}\n`);
}
