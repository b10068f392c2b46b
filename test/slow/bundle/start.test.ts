import { execFile } from 'node:child_process';
import { cpSync, readdirSync, rmSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../../support/ssh/keys.ts';

/** A checkout whose program prints a word, followed by its arguments. */
const openCheckout = () => {
  const { path, remove } = temporaryFolder();
  onTestFinished(remove);
  for (const name of ['source/bundle', 'package.json']) cpSync(name, `${path}/${name}`, { recursive: true });
  symlinkSync(resolve('node_modules'), `${path}/node_modules`);
  writeFileSync(`${path}/cli.tsx`, "import './source/word.ts';");
  const setWord = (word: string) => {
    writeFileSync(`${path}/source/word.ts`, `console.log('${word}', ...process.argv.slice(2));`);
    utimesSync(`${path}/source/word.ts`, 0, 0);
  };
  const start = async (...args: string[]) => {
    const { stdout } = await promisify(execFile)(process.execPath, ['source/bundle/start.ts', ...args], {
      cwd: path,
      env: { HOME: path },
    });
    return stdout.trim();
  };
  setWord('one');
  return { path, setWord, start };
};

it('builds once, and again after an edit that keeps the size and the time of a file', async () => {
  const { path, setWord, start } = openCheckout();
  const buildTime = () => statSync(`${path}/dist/program.js`).mtimeMs;
  expect(await start('--help')).toBe('one --help');
  const first = buildTime();
  await start();
  expect(buildTime()).toBe(first);
  setWord('two');
  expect(await start()).toBe('two');
});

it('does not run the last build if the next one fails', async () => {
  const { path, start } = openCheckout();
  await start();
  rmSync(`${path}/source/word.ts`);
  await expect(start()).rejects.toMatchObject({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('could not be built'),
  });
});

it('lets several consoles build and start at once', async () => {
  const { path, start } = openCheckout();
  expect(await Promise.all([start(), start(), start()])).toEqual(['one', 'one', 'one']);
  expect(readdirSync(`${path}/dist`)).toEqual(['.inputs', 'cli.js', 'package.json', 'program.js']);
});
