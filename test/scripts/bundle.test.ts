import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { bundleProgram } from '../../scripts/bundle.ts';
import { tunedNode, whileRunning, whileStarting } from '../../scripts/v8-settings.ts';
import { temporaryFolder } from '../support/keys.ts';

const { path, remove } = temporaryFolder();
afterAll(remove);
const { inputs } = await bundleProgram(path);
const node = (...args: string[]) =>
  execFileSync(process.execPath, args, { encoding: 'utf8', env: { HOME: path } });

it('uses every stand-in', () => {
  expect(readdirSync('scripts/stand-ins').filter((file) => !inputs[`scripts/stand-ins/${file}`])).toEqual([]);
});

it("copies React's exports once, and keeps no module under its path", () => {
  const program = readFileSync(`${path}/program.js`, 'utf8');
  expect(program.match(/__toESM\(\s*require_react\(/g)).toHaveLength(1);
  expect(program.match(/"source\/[^"]+"\(/g)).toBeNull();
});

it('keeps code that the next start accepts', () => {
  const keptByStart = () => {
    node(`${path}/cli.js`, '--version');
    return statSync(`${path}/.cache/weave-console/code-node${tunedNode}-${process.arch}`).mtimeMs;
  };
  expect(keptByStart()).toBe(keptByStart());
});

it('knows the defaults of the V8 that it ships with', () => {
  const defaults = node('--v8-options').match(/(?<=default: )--\S+/g);
  expect(Number.parseInt(process.versions.node, 10)).toBe(tunedNode);
  for (const [usual] of [...whileRunning, ...whileStarting]) expect(defaults).toContain(usual);
});
