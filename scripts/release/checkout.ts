import { UsageProblem } from '../../source/base/text/problem.ts';
import { run } from './script.ts';

const orRefuse = (why: string, program: string, ...args: string[]): string => {
  try {
    return run(program, args);
  } catch {
    throw new UsageProblem(why);
  }
};

/** Throws unless files and packages are those of the last commit. */
export const cleanCommit = (): { readonly commit: string; readonly time: string } => {
  const git = (...args: string[]) =>
    orRefuse('A release is made in a clone, and git finds none here.', 'git', ...args);
  const changed = git('status', '--porcelain', '--untracked-files=normal');
  if (changed !== '')
    throw new UsageProblem(`A release needs a clean checkout. Commit or remove:\n${changed}`);
  orRefuse("node_modules doesn't match package.json. Run: npm ci", 'npm', 'ls');
  return { commit: git('rev-parse', 'HEAD'), time: git('log', '-1', '--no-show-signature', '--format=%cI') };
};
