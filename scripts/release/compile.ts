// Runs the bundle in this folder up to its first frame, and keeps the code of that as `code`.
// Nothing connects, and no timer has fired by then, so each build gets the same bytes.
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { cacheOf, compile } from '../code-cache.ts';
import { parts } from '../parts.ts';

const source = readFileSync('program.js');
const script = compile(source);

const cluster = {
  user: 'nobody',
  port: 22,
  identity: ['/dev/null'],
  knownHosts: ['/dev/null'],
  hosts: [{ address: '127.0.0.1' }, { address: '127.0.0.2' }],
};
writeFileSync('config.json', JSON.stringify({ schema: 1, clusters: { cluster } }));
process.argv.push('--config', 'config.json');
process.env.HOME = process.cwd();

const nothing = () => {};
const write = (text: string): void => {
  if (!text.includes('127.0.0.2')) return;
  writeFileSync('code', cacheOf(source, { script, parts: parts.command | parts.screens }));
  process.exit(0);
};
const terminal = {
  isTTY: true,
  columns: 140,
  rows: 40,
  write,
  setRawMode: nothing,
  ref: nothing,
  unref: nothing,
};
for (const name of ['stdin', 'stdout'])
  Object.defineProperty(process, name, { value: Object.assign(new PassThrough(), terminal) });
Object.assign(Socket.prototype, { connect: nothing });
setTimeout(() => {
  throw new Error('The console drew no grid.');
}, 60_000);

script.runInThisContext()(createRequire(import.meta.url), import.meta.filename, import.meta.dirname);
