#!/usr/bin/env node
// Starts the bundled program, from cached compiled code if there is any. Node's own cache holds only the top level of a
// module; this one holds every function that has run, which saves 0.2 s of CPU time before the first grid of 25 peers.
// This file is `dist/cli.js`, and the main script of the executable.
import { readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { Script } from 'node:vm';
import { readCodeCache, writeCodeCache } from './code-cache.ts';

/** A run that ends within so many ms has compiled too little to be worth a comparison with the cache. */
const shortRunTime = 2000;
/** The time in ms by which a large cluster or a plan is open. Saving the code holds up everything for a moment. */
const settledTime = 15_000;

// A Node that is too old lacks both. The program itself then tells the user.
const sea = process.getBuiltinModule?.('node:sea');
const source = sea?.isSea()
  ? Buffer.from(sea.getRawAsset('program.js'))
  : readFileSync(join(__dirname, 'program.js'));

const { XDG_CACHE_HOME, HOME = '', NODE_DISABLE_COMPILE_CACHE } = process.env;
const node = `node${Number.parseInt(process.versions.node, 10)}-${process.arch}`;
const cacheFile = join(XDG_CACHE_HOME || join(HOME, '.cache'), 'weave-console', `code-${node}`);
const usesCache = isAbsolute(cacheFile) && !NODE_DISABLE_COMPILE_CACHE;

const cachedData = usesCache ? readCodeCache(cacheFile, source) : undefined;
const script = new Script(source.toString(), { filename: 'weave-console', cachedData });
let cachedBytes = script.cachedDataRejected ? 0 : (cachedData?.length ?? 0);

/** Saves the compiled code if this run has added a tenth to it, as a console does to the code of `--version`. */
const saveIfGrown = (): void => {
  const code = script.createCachedData();
  if (code.length < cachedBytes * 1.1) return;
  cachedBytes = code.length;
  writeCodeCache(cacheFile, source, code);
};

if (usesCache) {
  setTimeout(saveIfGrown, settledTime).unref();
  process.on('exit', () => (cachedBytes === 0 || performance.now() > shortRunTime) && saveIfGrown());
}
script.runInThisContext()(require, __filename, __dirname);
