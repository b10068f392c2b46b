import * as z from 'zod';
import { verdicts } from '../verdict.ts';
import { statusSchema } from './status-schema.ts';

const cluster = z.object({
  cluster: z.string(),
  verdict: z
    .enum(verdicts)
    .describe('With no-answer, no-login and bad-config, nothing is known about the cluster itself'),
  exitCode: z.int().describe('That of status for this cluster alone'),
  summary: z.string().describe('Its worst problem, for people'),
  problem: z.string().nullable().describe('Why nothing is known about it; null if peers answered'),
  status: statusSchema.nullable().describe('What status --json prints for it; null with bad-config'),
});

/**
 * The schema of `status --all --json`, and the source of schema/status-all.schema.json.
 * Fields may be added, but never removed.
 */
export const statusAllSchema = z
  .object({
    schema: z.literal(1),
    at: z.iso.datetime(),
    exitCode: z.int().describe('That of the worst cluster'),
    clusters: z.array(cluster).describe('Worst first'),
  })
  .meta({
    title: 'weave-console status --all',
    description: 'What `weave-console status --all --json` prints',
  });

/** The output of `status --all --json`. */
export type StatusAllDocument = z.infer<typeof statusAllSchema>;
