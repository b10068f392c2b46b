// Builds the executables into `release/`, for the named architectures or for all.
import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { UsageProblem } from '../source/base/text/usage-problem.ts';
import { bundleProgram } from '../source/bundle/bundle.ts';
import { inScratch, releaseFolder } from './release/build-steps.ts';
import { buildExecutable } from './release/executable.ts';
import { architectures } from './release/node.ts';

await inScratch(async (scratch) => {
  const asked = process.argv.slice(2);
  const wanted = architectures.filter((one) => asked.length === 0 || asked.includes(one));
  if (wanted.length < new Set(asked).size)
    throw new UsageProblem(`Usage: npm run build:binary -- [${architectures.join(' | ')}]`);

  await bundleProgram(scratch);
  const names = wanted.map((architecture) => buildExecutable(architecture, scratch));
  mkdirSync(releaseFolder, { recursive: true });
  for (const name of names) {
    renameSync(join(scratch, name), join(releaseFolder, name));
    console.log(join(releaseFolder, name));
  }
});
