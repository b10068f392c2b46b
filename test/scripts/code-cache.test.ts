import { chmodSync, chownSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { compile, fromFile, intoFile } from '../../scripts/code-cache.ts';
import { temporaryFolder } from '../support/keys.ts';

const source = Buffer.from('(() => 6 * 7)()');

const keep = (text: Buffer, file: string) => {
  intoFile(text, { script: compile(text), parts: 5 }, file);
  return fromFile(text, file);
};

const kept = () => {
  const { path: home, remove } = temporaryFolder();
  onTestFinished(remove);
  const file = `${home}/cache/code`;
  keep(source, file);
  return { home, file };
};

it('keeps compiled code where only the user gets at it, and runs it', () => {
  const { file } = kept();
  expect([statSync(file).mode & 0o777, fromFile(source, file)?.script.runInThisContext()]).toEqual([
    0o600, 42,
  ]);
  expect(fromFile(source, file)?.parts).toBe(5);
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
  expect(fromFile(source, file)).toBeNull();
  keep(source, file);
  expect(fromFile(source, file)?.script.runInThisContext()).toBe(42);
});

it('does without where nothing can be written', () => {
  expect(keep(source, `${kept().file}/below/a/file`)).toBeNull();
});

it.runIf(process.getuid?.() === 0)(
  'as root, neither runs nor leaves code in the home of another user',
  () => {
    const { home, file } = kept();
    for (const path of [home, file]) chownSync(path, 65534, 65534);
    expect([fromFile(source, file), keep(source, `${home}/new/code`), readdirSync(home)]).toEqual([
      null,
      null,
      ['cache'],
    ]);
  },
);
