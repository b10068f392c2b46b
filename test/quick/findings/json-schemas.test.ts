import { expect, it } from 'vitest';
import { z } from 'zod';
import { planSchema } from '../../../source/change/review/plan-schema.ts';
import { findContainers } from '../../../source/cluster/containers/search.ts';
import { connectionSchema } from '../../../source/findings/json/connection-document.ts';
import { findDocument, findSchema } from '../../../source/findings/json/find-document.ts';
import { historySchema } from '../../../source/findings/json/history-document.ts';
import { statusAllSchema } from '../../../source/findings/json/status-all-schema.ts';
import { statusDocument } from '../../../source/findings/json/status-document.ts';
import { statusSchema } from '../../../source/findings/json/status-schema.ts';
import { trafficDocument, trafficSchema } from '../../../source/findings/json/traffic-document.ts';
import { freeLock } from '../../support/lock/lock-record.ts';
import { violations } from '../../support/program/json-schema.ts';
import { cutOff, lastTest, withContainers } from '../../support/screens/traffic-samples.ts';

const at = '2026-11-22T12:00:00.000Z';
const { view, now } = withContainers(lastTest());
const failed = cutOff();
const status = statusDocument(view, { at, now, lock: freeLock });
const jsonSchema = (schema: z.ZodType) => z.toJSONSchema(schema, { target: 'draft-2020-12', io: 'input' });

it.each([
  ['connection', connectionSchema],
  ['find', findSchema],
  ['history', historySchema],
  ['plan', planSchema],
  ['status-all', statusAllSchema],
  ['traffic', trafficSchema],
])('%s has a JSON Schema in the package', async (name, schema) => {
  await expect(`${JSON.stringify(jsonSchema(schema), null, 2)}\n`).toMatchFileSnapshot(
    `../../../schema/${name}.schema.json`,
  );
});

it.each([
  ['status with a last test', statusSchema, status],
  ['find with a match', findSchema, findDocument(view, findContainers(view, '10.32.0.7'), at)],
  ['find without one', findSchema, findDocument(view, findContainers(view, 'nothing'), at)],
  ['traffic that fails', trafficSchema, trafficDocument(failed.view, failed.view.traffic ?? lastTest())],
])('the output of %s keeps to its schema', (_, schema, document) => {
  const printed: unknown = JSON.parse(JSON.stringify(document));
  expect(violations(printed, jsonSchema(schema), 'output')).toEqual([]);
});

it('status tells no containers from containers that are not known, and has the last test', () => {
  expect(status.peers.map(({ containers }) => containers)).toEqual([4, 1, 0, 0, null]);
  expect(status.traffic).toMatchObject({ verdict: 'ok', sample: false });
});

it('refuses a field that the schema does not declare, at any depth', () => {
  const schema = { type: 'array', items: { type: 'object', properties: { name: { type: 'string' } } } };
  expect(violations([{ name: 'h1', port: 22 }], schema, 'hosts')).toEqual([
    expect.stringMatching(/^hosts\/0 .*"port"/),
  ]);
});
