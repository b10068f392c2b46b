import * as z from 'zod';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import {
  attemptResults,
  type ConnectionTest,
  lookupResults,
} from '../../cluster/connection/connection-test.ts';
import { type ConnectionReport, connectionAnswers } from '../connection/report.ts';
import { findingDocument } from './status-document.ts';
import { findingSchema } from './status-schema.ts';

/**
 * The schema of `traffic FROM TO --json`, and the source of schema/connection.schema.json.
 * Fields may be added, but never removed.
 */
export const connectionSchema = z
  .object({
    schema: z.literal(1),
    cluster: z.string(),
    at: z.iso.datetime(),
    from: z.object({
      host: z.string().describe('The address of its peer'),
      id: z.string(),
      name: z.string(),
    }),
    to: z.string(),
    port: z.int().nullable().describe('null if the target was pinged'),
    verdict: z.enum(['ok', 'failed', 'unknown']),
    answer: z.enum(connectionAnswers),
    lookup: z
      .object({
        result: z.enum(lookupResults),
        server: z.string().nullable().describe('null for /etc/hosts'),
      })
      .nullable()
      .describe('null if no name was looked up'),
    attempts: z.array(z.object({ address: z.string(), result: z.enum(attemptResults) })),
    pings: z
      .array(z.object({ address: z.string(), sent: z.int(), lost: z.int() }))
      .describe('The packet loss to the addresses at which it could be measured'),
    steps: z.array(z.string()).describe('What was tried, in sentences'),
    findings: z.array(findingSchema),
  })
  .meta({
    title: 'weave-console traffic FROM TO',
    description: 'What `weave-console traffic FROM TO --json` prints',
  });

/** Makes the output of `traffic FROM TO --json`. `at` is the time of the test in ISO 8601. */
export const connectionDocument = (
  view: ClusterView,
  { request: { from, name, port }, lookup, attempts = [], losses = [] }: ConnectionTest,
  { verdict, answer, steps, findings }: ConnectionReport,
  at: string,
): z.infer<typeof connectionSchema> => ({
  schema: 1,
  cluster: view.cluster,
  at,
  from: { host: from.host, id: from.container.id, name: from.container.name },
  to: name,
  port,
  verdict,
  answer,
  lookup: lookup ? { result: lookup.result, server: lookup.server } : null,
  attempts: attempts.map(({ address, result }) => ({ address, result })),
  pings: losses.map(({ address, pings }) => ({ address, ...pings })),
  steps: [...steps],
  findings: findings.map((finding) => findingDocument(view, finding)),
});
