#!/usr/bin/env node
// Starts the bundled program from compiled code. It is `dist/cli.js` of the package, and the main script of the executable.
import { readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { compile, fromCache, fromFile, intoFile } from './code-cache.ts';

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
const script =
  (builtIn && fromCache(source, builtIn)) ??
  (mayKeep ? (fromFile(source, kept) ?? intoFile(source, kept)) : null) ??
  compile(source);

script.runInThisContext()(require, __filename, __dirname);
