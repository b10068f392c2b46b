import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './build-steps.ts';
import { fillLastPage, strip } from './elf.ts';
import { type Architecture, readNodeBinary } from './node.ts';

/** Adds an executable to the folder that `bundleProgram` has filled. Returns its name. */
export const buildExecutable = (architecture: Architecture, folder: string): string => {
  const name = `weave-console-linux-${architecture}`;
  const base = strip(readNodeBinary(architecture, folder));
  fillLastPage(base);
  writeFileSync(join(folder, 'node'), base);
  const settings = {
    // Relative, because this path ends up in the file.
    main: 'cli.js',
    executable: 'node',
    output: name,
    assets: { 'program.js': 'program.js' },
    // NODE_OPTIONS on a bastion is meant for other programs.
    execArgvExtension: 'none',
    disableExperimentalSEAWarning: true,
  };
  writeFileSync(join(folder, 'sea.json'), JSON.stringify(settings));
  run(process.execPath, ['--build-sea', 'sea.json'], { cwd: folder, env: {} });
  chmodSync(join(folder, name), 0o755);
  return name;
};
