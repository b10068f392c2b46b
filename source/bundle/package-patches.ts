// Everything in which the bundled packages differ from the installed ones.
// test/slow/bundle/bundle.test.ts fails if an update of a package bypasses one of them.
import type { Plugin } from 'esbuild';

/** Code that stands in for a module. The code itself can import the module that it replaces. */
type Patch = {
  /** Matches the path in the `import` or `require`. */
  readonly module: RegExp;
  /** Part of the path of the importing files; without it, all files get the patch. */
  readonly importer?: string;
  readonly code: string;
};

const unused = 'module.exports = {};';

/** All patches, by name. esbuild lists each one that was used as the input `patch:NAME`. */
export const patches: Readonly<Record<string, Patch>> = {
  // Features that this program never turns on. Leaving them out makes the bundle smaller.
  'ink-devtools': { module: /^react-devtools-core$/, importer: '/ink/', code: unused },
  // With DEV=true in the environment, Ink would look for files of its package.
  'ink-dev': {
    module: /^node:process$/,
    importer: '/ink/build/reconciler',
    code: 'export default { env: {} };',
  },
  'conf-schemas': { module: /^ajv/, importer: '/conf/', code: unused },
  'conf-migrations': { module: /^semver/, importer: '/conf/', code: unused },
  'ssh2-http-agents': { module: /^\.\/http-agents\.js$/, importer: '/ssh2/', code: unused },

  // Its main file is UMD, whose imports esbuild can't follow.
  'jsonc-parser': { module: /^jsonc-parser$/, code: "export * from 'jsonc-parser/lib/esm/main.js';" },

  // `atomically` takes one `write` for the whole. On a disk that is nearly full, half a file would replace the old one.
  'atomically-short-write': {
    module: /^node:fs$/,
    importer: '/stubborn-fs/',
    code: `import fs from 'node:fs';
      export default Object.create(fs, { writeSync: { value: (file, data) => fs.writeFileSync(file, data) } });`,
  },

  // ssh2 works without its native parts. With this it doesn't search for them outside the bundle.
  'ssh2-native': {
    module: /^cpu-features$|\.node$/,
    importer: '/ssh2/',
    code: "throw new Error('not in the bundle');",
  },

  // Ink's caches keep thousands of texts. Ages and times make ever new ones, so a console's memory would grow for hours,
  // by 3 MB or more for each cache. The soak test can't tell that from any other leak.
  'ink-caches': {
    module: /^quick-lru$/,
    importer: '/ink/',
    code: `import QuickLRU from 'quick-lru';
      export default class extends QuickLRU { constructor() { super({ maxSize: 128 }); } }`,
  },

  // string-width compiles a pattern of all emoji, and splits each text into graphemes: 0.13 s of CPU time before the first
  // grid of 25 peers. Most lines have only characters that are one column wide.
  'string-width': {
    module: /^string-width$/,
    code: String.raw`import { isNarrow } from '../base/text/narrow.ts';
      export default (text, options) => {
        const plain = options?.countAnsiEscapeCodes ? text : text.replace(/\u001B\[[\d;]*m/g, '');
        const isSimple = options?.ambiguousIsNarrow !== false && isNarrow(plain);
        return isSimple ? plain.length : require('string-width').default(text, options);
      };`,
  },
};

/** The esbuild plugin that applies the patches. */
export const patchPackages: Plugin = {
  name: 'patches',
  setup: (build) => {
    for (const [name, { module, importer = '' }] of Object.entries(patches))
      build.onResolve({ filter: module, namespace: 'file' }, (found) =>
        found.importer.includes(importer) ? { path: name, namespace: 'patch' } : undefined,
      );
    build.onLoad({ filter: /./, namespace: 'patch' }, ({ path }) => ({
      contents: patches[path]?.code,
      resolveDir: import.meta.dirname,
    }));
  },
};

/** Globals that esbuild replaces in the shipped program. */
export const replacedGlobals = {
  // Yoga would `fetch` its own code from a data URL, which loads Node's HTTP client: 0.1 s or more of CPU time before the
  // first grid of 100 peers. Without `fetch` it decodes the URL itself. The program fetches nothing.
  fetch: 'undefined',
};
