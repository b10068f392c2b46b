import { chmodSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fillLastPage, strip } from './elf.ts';
import { type Architecture, nodeFor, runsHere } from './node.ts';
import { run } from './script.ts';

/** Adds an executable to the folder that `bundleProgram` has filled. Returns its name. */
export const buildExecutable = (architecture: Architecture, folder: string): string => {
  const name = `weave-console-linux-${architecture}`;
  // V8 refuses code that was compiled under other flags, so NODE_OPTIONS stays out.
  const node = (...args: string[]) => run(process.execPath, args, { cwd: folder, env: {} });
  const hasCode = runsHere(architecture);

  const base = strip(nodeFor(architecture, folder));
  fillLastPage(base);
  writeFileSync(join(folder, 'node'), base);
  // The seed orders the hash tables in the code. The executable reorders them by a random seed of its own.
  if (hasCode) node('--random-seed=1', join(import.meta.dirname, 'compile.ts'));
  const settings = {
    // Relative, because this path ends up in the file.
    main: 'cli.js',
    executable: 'node',
    output: name,
    assets: { 'program.js': 'program.js', ...(hasCode && { code: 'code' }) },
    // V8 begins with less, and collects garbage several times before the first frame.
    execArgv: ['--min-semi-space-size=16'],
    // NODE_OPTIONS on a bastion is meant for other programs.
    execArgvExtension: 'none',
    disableExperimentalSEAWarning: true,
  };
  writeFileSync(join(folder, 'sea.json'), JSON.stringify(settings));
  node('--build-sea', 'sea.json');
  chmodSync(join(folder, name), 0o755);

  if (hasCode) {
    const cache = join(folder, 'cache');
    run(join(folder, name), ['--version'], { env: { XDG_CACHE_HOME: cache } });
    if (existsSync(cache)) throw new Error(`${name} refuses its built-in code, and would start slowly.`);
  }
  return name;
};
