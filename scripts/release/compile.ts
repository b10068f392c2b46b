// A process of its own, so that V8 can start with a fixed seed.
import { readFileSync, writeFileSync } from 'node:fs';
import { compileAll } from '../code-cache.ts';

writeFileSync('code', compileAll(readFileSync('program.js')).cache);
