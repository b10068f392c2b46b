import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import type { Plugin } from 'esbuild';
import react from 'react';

export const standIn = (file: string): string => join(import.meta.dirname, 'stand-ins', file);

/** Each stand-in says why it is there. It alone gets the module that it stands in for. */
const replaced: readonly (readonly [path: RegExp, importer: string, by: string])[] = [
  [/^string-width$/, '', 'string-width.ts'],
  [/^\.\/output\.js$/, '/ink/', 'ink-output.ts'],
  [/yoga-wasm-base64-esm\.js$/, '/yoga-layout/', 'yoga-wasm.js'],
  [/^ssh2$/, '', 'ssh2.ts'],
  [/^\.\/keygen\.js$/, '/ssh2/', 'ssh2-keygen.cjs'],
  [/^quick-lru$/, '/ink/', 'quick-lru.js'],
  [/^\.\/sanitize-ansi\.js$/, '/ink/', 'ink-sanitize.ts'],
  [/^react-devtools-core$/, '/ink/', 'unused.cjs'],
  // Schemas and migrations: zod checks the config.
  [/^(ajv|semver)/, '/conf/', 'unused.cjs'],
  [/^\.\/http-agents\.js$/, '/ssh2/', 'unused.cjs'],
  [/^cpu-features$|\.node$/, '/ssh2/', 'absent.cjs'],
];

export const standIns: Plugin = {
  name: 'stand-ins',
  setup: (build) => {
    for (const [filter, from, by] of replaced)
      build.onResolve({ filter }, ({ importer }) =>
        importer.includes(from) && importer !== standIn(by) ? { path: standIn(by) } : undefined,
      );
  },
};

/** React is CommonJS, so esbuild would copy all its exports for each module that imports it. */
export const reactOnce: Plugin = {
  name: 'react',
  setup: (build) => {
    build.onResolve({ filter: /^react$/, namespace: 'file' }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace: 'once' } : undefined,
    );
    build.onLoad({ filter: /./, namespace: 'once' }, () => ({
      contents: `export { default, ${Object.keys(react).join()} } from 'react';`,
      resolveDir: import.meta.dirname,
    }));
  },
};

const atOnce = (load: string): string =>
  `const all = ${load}; const read = (name) => all[name]; export default all;`;

/** Modules that the first frame doesn't need. Only plain functions can be imported from them by name. */
const late = [
  'crypto',
  'child_process',
  'dns/promises',
  'fs/promises',
  'http',
  'readline',
  'readline/promises',
];

const onFirstCall = (load: string): string =>
  `const all = new Proxy({}, { get: (_, name) => ${load}[name] }); export default all;
   const read = (name) => (...args) => all[name](...args);`;

/** An `import` of a Node module reads all its getters, and some of these load much. This reads only what is used. */
export const builtinsByRequire: Plugin = {
  name: 'builtins',
  setup: (build) => {
    build.onResolve({ filter: /^[a-z]/ }, ({ path, kind }) =>
      isBuiltin(path) && kind !== 'require-call'
        ? { path: path.replace('node:', ''), namespace: kind === 'dynamic-import' ? 'whole' : 'builtin' }
        : undefined,
    );
    // Else one `import()` would make every name of the module used.
    build.onLoad({ filter: /./, namespace: 'whole' }, ({ path }) => ({
      contents: `module.exports = require('node:${path}');`,
    }));
    build.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => {
      // Node 22 still lists fs.F_OK and its like. Node 24 warns when one is read.
      const names = Object.keys(process.getBuiltinModule(`node:${path}`) ?? {}).filter(
        (name) => path !== 'fs' || !name.endsWith('_OK'),
      );
      const exports = names.map(
        (name) => `const _${name} = /* @__PURE__ */ read('${name}'); export { _${name} as ${name} };`,
      );
      return {
        contents: (late.includes(path) ? onFirstCall : atOnce)(`require('node:${path}')`) + exports.join(''),
      };
    });
  },
};
