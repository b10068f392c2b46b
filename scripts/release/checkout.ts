import { UsageProblem } from '../../source/base/text/usage-problem.ts';
import { run } from './build-steps.ts';

const runOrRefuse = (why: string, program: string, ...args: string[]): string => {
  try {
    return run(program, args);
  } catch {
    throw new UsageProblem(why);
  }
};

/** Returns the hash and time of the last commit. Throws unless files and packages are those of that commit. */
export const requireCleanCommit = (): { readonly commit: string; readonly time: string } => {
  const git = (...args: string[]) =>
    runOrRefuse('A release is made in a clone, and git finds none here.', 'git', ...args);
  const changed = git('status', '--porcelain', '--untracked-files=normal');
  if (changed !== '')
    throw new UsageProblem(`A release needs a clean checkout. Commit or remove:\n${changed}`);
  runOrRefuse("node_modules doesn't match package.json. Run: npm ci", 'npm', 'ls');
  return { commit: git('rev-parse', 'HEAD'), time: git('log', '-1', '--no-show-signature', '--format=%cI') };
};
