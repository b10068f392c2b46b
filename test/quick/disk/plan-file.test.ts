import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { formatPlan, loadPlan, savePlan, withChecksum } from '../../../source/disk/plan-file.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(folder.remove);

const plan = withChecksum({
  schema: 1,
  title: 'Restart zürich-1',
  cluster: 'prod',
  request: ['restart', '10.0.0.1'],
  procedure: 'restart-peer',
  at: '2026-11-22T12:00:00.000Z',
  version: '0.2.0',
  about: [],
  blocked: false,
  locked: false,
  warnings: [],
  outages: [],
  steps: [],
  checks: [],
  hosts: [],
});
const text = formatPlan(plan);

const load = (content: string | Buffer) => {
  const path = join(folder.path, 'plan.json');
  writeFileSync(path, content);
  return loadPlan(path);
};

it.each([
  ['CR LF and a byte order mark', `\ufeff${text.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['tabs', JSON.stringify(plan, null, '\t')],
  ['no-break spaces', text.replace(/^ +/gm, '\u00a0')],
  ['its keys in another order', JSON.stringify(Object.fromEntries(Object.entries(plan).reverse()))],
  ['a Markdown fence', `\`\`\`json\n${text}\n\`\`\`\n`],
])('reads the same plan with %s', (_, content) => {
  expect(load(content)).toEqual(plan);
});

it.each([
  ['empty', '', 'it is empty'],
  ['cut off', text.slice(0, 90), 'it is cut off'],
  ['other JSON', '{"schema": 1}', 'it is not a plan'],
  ['without a field', text.replace('"steps"', '"stops"'), 'its field steps is missing'],
  ['edited', text.replace('10.0.0.1', '10.0.0.2'), 'its checksum does not match'],
  [
    'full of wrong rows',
    JSON.stringify({ ...plan, steps: Array(300_000).fill({}) }),
    'its field steps[0].id is missing',
  ],
  [
    'deeply nested',
    text.replace('{', `{"more":${'['.repeat(50_000)}${']'.repeat(50_000)},`),
    'nested too deeply',
  ],
  ['of a later format', text.replace('"schema": 1', '"schema": 2'), 'a newer weave-console'],
])('refuses a file that is %s', (_, content, reason) => {
  expect(() => load(content)).toThrow(reason);
});

it('writes nothing in place of a folder', () => {
  const before = readdirSync(folder.path);
  expect(() => savePlan(folder.path, plan)).toThrow('not a regular file');
  expect(readdirSync(folder.path)).toEqual(before);
});

it.each([
  ['a config', '{"schema": 2, "clusters": {}}'],
  ['a password file', 'secret\n'],
  ['a ticket with a plan in it', `Please review:\n~~~\n${text}\n~~~\n`],
])('does not replace %s', (_, content) => {
  const path = join(folder.path, 'other');
  writeFileSync(path, content);
  expect(() => savePlan(path, plan)).toThrow(`Can't write ${path}: it exists, and is not a plan`);
  expect(readFileSync(path, 'utf8')).toBe(content);
});

it.each([
  ['an earlier plan', text.replace('Restart', 'Start')],
  ['an empty file', ''],
])('replaces %s', (_, content) => {
  const path = join(folder.path, 'earlier');
  writeFileSync(path, content);
  savePlan(path, plan);
  expect(loadPlan(path)).toEqual(plan);
});
