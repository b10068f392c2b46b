// `npm start` and `npm run console`: runs the program as it ships, and builds it first if the checkout has changed.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { isBuildCurrent, updateBuild } from './current-build.ts';

if (!isBuildCurrent('dist')) {
  try {
    await updateBuild('dist');
  } catch (error) {
    process.stderr.write(`weave-console: The program could not be built into dist/. ${error}\n`);
    process.exit(2);
  }
  // The bundler's process would stay for as long as the console is open.
  const esbuild = await import('esbuild');
  await esbuild.stop();
}

const program = resolve('dist/cli.js');
// The demo starts its cluster by running this path again.
process.argv[1] = program;
createRequire(import.meta.url)(program);
