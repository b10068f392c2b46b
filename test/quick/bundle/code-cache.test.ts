import { chmodSync, chownSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { readCodeCache, writeCodeCache } from '../../../source/bundle/code-cache.ts';
import { needs } from '../../support/runner/requirements.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const source = Buffer.from('(() => 6 * 7)()');
const code = Buffer.alloc(200, 'compiled');

const keep = (text: Buffer, file: string) => {
  writeCodeCache(file, text, code);
  return readCodeCache(file, text);
};

const kept = () => {
  const { path: home, remove } = temporaryFolder();
  onTestFinished(remove);
  const file = `${home}/cache/code`;
  keep(source, file);
  return { home, file };
};

it('keeps compiled code where only the user gets at it', () => {
  const { file } = kept();
  expect([statSync(file).mode & 0o777, readCodeCache(file, source)]).toEqual([0o600, code]);
});

it.each<[string, (file: string) => unknown]>([
  ['is empty', (file) => writeFileSync(file, '')],
  ['is cut off', (file) => writeFileSync(file, readFileSync(file).subarray(0, 100))],
  [
    'has a wrong bit',
    (file) =>
      writeFileSync(
        file,
        readFileSync(file).map((byte, at) => (at === 99 ? byte ^ 1 : byte)),
      ),
  ],
  ['is of another program of the same length', (file) => keep(Buffer.from('(() => 6 * 9)()'), file)],
  ['others may write', (file) => chmodSync(file, 0o620)],
])('replaces code that %s', (_, spoil) => {
  const { file } = kept();
  spoil(file);
  expect(readCodeCache(file, source)).toBeUndefined();
  expect(keep(source, file)).toEqual(code);
});

it('does without where nothing can be written', () => {
  expect(keep(source, `${kept().file}/below/a/file`)).toBeUndefined();
});

it('as root, neither runs nor leaves code in the home of another user', needs('root'), () => {
  const { home, file } = kept();
  for (const path of [home, file]) chownSync(path, 65534, 65534);
  expect([readCodeCache(file, source), keep(source, `${home}/new/code`), readdirSync(home)]).toEqual([
    undefined,
    undefined,
    ['cache'],
  ]);
});
