import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { buildProcedure } from '../../../source/change/build-procedure.ts';
import { changeKinds, procedures } from '../../../source/change/procedures/index.ts';
import { changeKindsByCommand } from '../../../source/cli/change/arguments.ts';
import { exitCode } from '../../../source/cli/exit-code.ts';
import { createProgram } from '../../../source/cli/program.ts';
import { configSchema } from '../../../source/disk/config-schema.ts';
import { statusSchema } from '../../../source/findings/json/status-schema.ts';
import { journalEntry } from '../../../source/journal/entry.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { peer } from '../../support/cluster/world.ts';
import { exampleNewHosts, exampleParams, five } from '../../support/plans/steps.ts';
import { surfaceOf } from './surface.ts';

const released = 'test/fixtures/released';
const target = inventoryPeer({ address: 'TARGET' });
const members = [inventoryPeer({ address: 'PEER' }), target];
const ignore = () => {};

const today = surfaceOf({
  program: createProgram('0', ignore, ignore),
  planWords: [...changeKindsByCommand.keys()],
  schemas: { config: configSchema, status: statusSchema, log: journalEntry },
  exitCodes: Object.values(exitCode),
  steps: changeKinds.flatMap((kind) =>
    buildProcedure(procedures[kind], members, target, 'run', {
      // The lock records of releases have no parameters for a change that got some later.
      ...(procedures[kind].params?.restore({ saved: {} }) ? {} : exampleParams(kind)),
      knownHosts: [...members, ...five.map(peer)],
      newHosts: exampleNewHosts(kind, 'TARGET').map((address) => inventoryPeer({ address })),
    })
      .steps({})
      .map(({ id }) => `${kind} ${id}`),
  ),
  sourceFolder: 'source',
});

const { NEW_RELEASE } = process.env;
if (NEW_RELEASE) {
  mkdirSync(`${released}/${NEW_RELEASE}`);
  writeFileSync(`${released}/${NEW_RELEASE}/surface.txt`, `${today.join('\n')}\n`);
}

it.each(readdirSync(released))('offers all that release %s offered', (release) => {
  const then = readFileSync(`${released}/${release}/surface.txt`, 'utf8').trim().split('\n');
  expect(then.filter((entry) => !today.includes(entry))).toEqual([]);
});
