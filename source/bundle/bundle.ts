import { writeFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild';
import { patchPackages, replacedGlobals } from './package-patches.ts';

// Names are never minified: ssh2 asks for a class by its name, and a stack in a bug report should be readable.
const common = {
  bundle: true,
  // Ink and yoga-layout use top-level await: CommonJS output is impossible.
  format: 'esm',
  platform: 'node',
  target: 'node22',
  define: { 'process.env.NODE_ENV': '"production"' },
  plugins: [patchPackages],
  logLevel: 'warning',
} satisfies BuildOptions;

/** Bundles ES modules that tests and measurements start, with the packages patched as they ship. */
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

/** Turns each `import` of a Node module into a `require`, since the body of a function can't import. */
const requireBuiltins: Plugin = {
  name: 'builtins',
  setup: (build) => {
    build.onResolve({ filter: /^[a-z]/ }, ({ path, kind }) =>
      isBuiltin(path) && kind !== 'require-call' ? { path, namespace: 'builtin' } : undefined,
    );
    build.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
  },
};

/**
 * Bundles the program as it ships, and returns esbuild's list of its inputs. `program.js` is a script with one function
 * rather than a module, so that the launcher, `cli.js`, can call it and later cache all the code that V8 has compiled.
 */
export const bundleProgram = async (outdir: string): Promise<Metafile> => {
  const { metafile } = await build({
    ...common,
    // As the entry point, cli.tsx would put its `#!` line before the function.
    stdin: { contents: "import './cli.tsx';", resolveDir: '.' },
    outfile: join(outdir, 'program.js'),
    banner: { js: "(async function (require, __filename, __dirname) {'use strict';" },
    footer: { js: '})' },
    define: { ...common.define, ...replacedGlobals, 'import.meta': '{}' },
    plugins: [...common.plugins, requireBuiltins],
    minifySyntax: true,
    minifyWhitespace: true,
    // Node prints the whole line of an uncaught error.
    lineLimit: 300,
    legalComments: 'eof',
    metafile: true,
  });
  // The main script of an executable is CommonJS, and the package uses the same launcher.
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
