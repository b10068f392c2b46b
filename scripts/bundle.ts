import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type BuildOptions, build, type Metafile } from 'esbuild';
import { builtinsByRequire, reactOnce, standIn, standIns } from './plugins.ts';

// Names are never minified: ssh2 asks for a class by its name, and a stack in a bug report should be readable.
const common = {
  bundle: true,
  // Ink and yoga-layout use top-level await: CommonJS output is impossible.
  format: 'esm',
  platform: 'node',
  target: 'node22',
  // With DEV, Ink looks for files of its package.
  define: { 'process.env.NODE_ENV': '"production"', 'process.env.DEV': '""' },
  inject: [standIn('segmenter.ts')],
  plugins: [standIns, builtinsByRequire, reactOnce],
  logLevel: 'warning',
} satisfies BuildOptions;

/** Modules that tests and measurements start, with the packages as they ship. */
export const bundle = (
  entryPoints: Readonly<Record<string, string>>,
  outdir: string,
  options: BuildOptions = {},
) =>
  build({
    ...common,
    entryPoints: { ...entryPoints },
    outdir,
    banner: {
      js: "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url); const __filename = import.meta.filename; const __dirname = import.meta.dirname;",
    },
    ...options,
    plugins: [...(options.plugins ?? []), ...common.plugins],
  });

/** esbuild leaves other characters in regular expressions. A single one would double the text in memory. */
const inAscii = (code: string): string =>
  code.replace(/[^\0-\x7f]/g, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** esbuild puts each module into an object, under its path. V8 would work out a new shape for each of them. */
const withoutPaths = (code: string): string =>
  code.replace(/(?<=\b__(?:esm|commonJS)\(\s*\{\s*(?:async)?)\s*"[^"]+"(?=\()/g, ' load');

/** The program as it ships: `program.js` is one function, which `cli.js` calls. Returns what is in it. */
export const bundleProgram = async (outdir: string, entry = 'cli.tsx'): Promise<Metafile> => {
  const { outputFiles, metafile } = await build({
    ...common,
    entryPoints: [entry],
    define: { ...common.define, 'import.meta': '{}' },
    minifySyntax: true,
    minifyWhitespace: true,
    // Node prints the whole line of an uncaught error.
    lineLimit: 300,
    legalComments: 'eof',
    metafile: true,
    write: false,
  });
  const code = inAscii(outputFiles.map(({ text }) => withoutPaths(text.replace(/^#!.*/, ''))).join(''));
  await mkdir(outdir, { recursive: true });
  await writeFile(
    join(outdir, 'program.js'),
    `(async function (require, __filename, __dirname) {'use strict';${code}})`,
  );
  // Node starts CommonJS sooner than a module.
  await writeFile(join(outdir, 'package.json'), '{ "type": "commonjs" }\n');
  await build({
    entryPoints: { cli: join(import.meta.dirname, 'launcher.ts') },
    outdir,
    bundle: true,
    platform: 'node',
    format: 'cjs',
  });
  return metafile;
};
