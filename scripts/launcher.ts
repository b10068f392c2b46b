#!/usr/bin/env node
// Starts the bundled program from compiled code. It is `dist/cli.js` of the package, and the main script of the executable.
import { readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { compile, fromCache, fromFile, intoFile } from './code-cache.ts';
import { onLoaded, parts } from './parts.ts';
import { tuneV8 } from './v8-settings.ts';

// A Node that is too old has neither: the program itself says so.
const sea = process.getBuiltinModule?.('node:sea');
const asset = (name: string): Buffer | null =>
  sea?.isSea() && sea.getAssetKeys().includes(name) ? Buffer.from(sea.getRawAsset(name)) : null;

const { XDG_CACHE_HOME, HOME = '', NODE_DISABLE_COMPILE_CACHE } = process.env;
const node = `node${Number.parseInt(process.versions.node, 10)}-${process.arch}`;
const kept = join(XDG_CACHE_HOME || join(HOME, '.cache'), 'weave-console', `code-${node}`);
const mayKeep = isAbsolute(kept) && !NODE_DISABLE_COMPILE_CACHE;

const source = asset('program.js') ?? readFileSync(join(__dirname, 'program.js'));
const builtIn = asset('code');
const cached = (mayKeep ? fromFile(source, kept) : null) ?? (builtIn && fromCache(source, builtIn));
const script = cached?.script ?? compile(source);
const asUsual = tuneV8();

let saved = cached?.parts ?? 0;
let loaded: number = parts.command;
const save = (used: number): void => {
  if (!mayKeep || (saved | used) === saved) return;
  saved |= used;
  asUsual(() => intoFile(source, { script, parts: saved }, kept));
};
/** In ms. The first frame is drawn in the turn that loads the screens. */
const loginTime = 2000;
onLoaded((part) => {
  if ((loaded & part) === 0)
    setTimeout(save, part === parts.ssh ? loginTime : 0, part | parts.command).unref();
  loaded |= part;
});
process.on('exit', () => save(loaded));

const modules = new Map<string, unknown>();
const load = (name: string): unknown => {
  if (!modules.has(name))
    modules.set(
      name,
      asUsual(() => require(name)),
    );
  return modules.get(name);
};
script.runInThisContext()(load, __filename, __dirname);
