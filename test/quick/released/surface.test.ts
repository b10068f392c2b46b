import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { changeKindsByCommand } from '../../../source/cli/change/arguments.ts';
import { exitCode } from '../../../source/cli/exit-code.ts';
import { createProgram } from '../../../source/cli/program.ts';
import { configSchema } from '../../../source/disk/config-schema.ts';
import { statusSchema } from '../../../source/findings/json/status-schema.ts';
import { journalEntry } from '../../../source/journal/entry.ts';
import { surfaceOf } from './surface.ts';

const recorded = 'test/fixtures/surface.txt';
const ignore = () => {};

const today = surfaceOf({
  program: createProgram('0', ignore, ignore),
  planWords: [...changeKindsByCommand.keys()],
  schemas: { config: configSchema, status: statusSchema, log: journalEntry },
  exitCodes: Object.values(exitCode),
  sourceFolder: 'source',
});

if (process.env.NEW_RELEASE) writeFileSync(recorded, `${today.join('\n')}\n`);

it('offers all that the recorded surface has', () => {
  const promised = readFileSync(recorded, 'utf8').trim().split('\n');
  expect(promised.filter((entry) => !today.includes(entry))).toEqual([]);
});
