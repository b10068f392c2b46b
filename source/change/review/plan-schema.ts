import * as z from 'zod';
import { partsSchema } from '../../base/text/stored-message.ts';

// The format of a plan file. `weave-console plan --out` saves one for a review, and `apply` compares it with a new plan
// before it changes anything. `planSchema`, near the end, puts the parts together.

const text = z.string();
const texts = z.array(text);

const host = z.object({
  address: text,
  name: text,
  isPeer: z.boolean(),
  weave: z
    .object({ peerName: text, version: text })
    .nullable()
    .describe("What the host's weave reports; null if it doesn't answer"),
  files: z
    .array(
      z.object({
        path: text,
        lines: texts,
        linesAsUsed: texts
          .optional()
          .describe(
            'The lines, if the unit shows more of them to be no secret, as when it takes the peers from another variable than PEERS',
          ),
      }),
    )
    .nullable()
    .describe("Weave's environment files and unit, with all hidden that may be a secret; null if not read"),
  hooks: z
    .array(z.object({ name: text, checksum: text }))
    .optional()
    .describe("The site's hooks on the host. A checksum is salted, and so differs between hosts"),
  scriptLines: texts.optional().describe("What the scripts of weave's unit do with weave, without secrets"),
});

const check = z.object({
  id: text,
  level: z.enum(['pass', 'warn', 'block', 'unknown']).describe('unknown blocks the change, too'),
  notChecked: z
    .boolean()
    .optional()
    .describe('Set beside the level pass if the check could not look, and the change can do without it'),
  text,
  gaps: texts.optional().describe('What a check that warns or blocks could not look at'),
  parts: partsSchema.optional().describe('The text, with its hosts, paths and commands as data'),
  details: texts,
  varies: z
    .boolean()
    .describe('Whether it depends on the moment, as the warning about containers does. It is not compared'),
});

const affected = z.object({
  names: z
    .array(z.object({ name: text, hosts: texts, inUse: z.boolean() }))
    .describe('The names in weaveDNS all of whose hosts lose the network at the same time'),
  connections: z.array(
    z.object({
      host: text,
      container: text,
      names: texts,
      direction: z.enum(['incoming', 'outgoing']),
      protocol: z.enum(['tcp', 'udp']),
      port: z.int().describe('The port of the listening end'),
      count: z.int(),
      remote: z
        .object({ address: text, host: text.nullable(), container: text.nullable() })
        .describe('The other end. An exposed address has no container, and an unknown one no host either'),
    }),
  ),
  notChecked: z.array(z.object({ host: text, subject: text, because: text })),
});

const command = z.object({
  host: text,
  says: text
    .nullable()
    .describe('The command as people type it; null if they could not, as for the edit of a file'),
  does: text.optional().describe('A sentence about what it does besides that'),
  script: text.describe('The name of the script that is sent. `plan --commands` prints its text'),
  arguments: texts.describe('The word "plan" stands for the id of the change, as in the names of backups'),
  inputFrom: text.nullable().describe('The host from which it copies a script or images'),
});

const step = z.object({
  id: text,
  number: z.int().nullable().describe('Its number in the printed plan; null if it only checks'),
  title: text,
  kind: z.enum(['command', 'manual', 'check']),
  hosts: texts,
  commands: z.array(command).describe('Empty if the command depends on an earlier step'),
  instruction: text.nullable().describe('What a person does in a manual step'),
  file: text.nullable(),
  diff: texts.describe('The lines of the file that are removed (-) and added (+), without secrets'),
  irreversible: z.boolean().describe("Whether it can't be undone"),
  varies: z
    .boolean()
    .optional()
    .describe('Set if it depends on the containers of the moment, so that apply does not compare it'),
});

const outage = z.object({
  step: z.int().nullable().describe('The number of the step that causes it'),
  hosts: texts.describe('The hosts whose containers lose the weave network'),
  lasts: z
    .union([z.int(), z.enum(['until-started', 'for-good'])])
    .describe('A number is an estimate in seconds'),
  drain: z
    .object({
      hosts: texts.describe('The hosts that are drained at once'),
      atMost: z.int().describe('For how many seconds none of them may serve, if no check or step fails'),
    })
    .optional()
    .describe('Set if the hook before-stop takes these hosts out of service before weave stops'),
});

/** The schema of a plan, and the source of schema/plan.schema.json. Fields may be added, but never removed. */
export const planSchema = z
  .object({
    schema: z.literal(1),
    title: text,
    cluster: text,
    request: texts.describe('The command and its arguments. `apply` makes its own plan from them'),
    procedure: text.describe('The kind of change, such as add-peer'),
    at: z.iso.datetime(),
    version: text.describe('The version of weave-console that made the plan'),
    about: texts.describe('The lines below the title, with what to expect. They are not compared'),
    blocked: z.boolean().describe('Whether a check blocks the change'),
    locked: z.boolean().describe('Whether another change was running or unfinished'),
    warnings: texts.describe('The texts of the checks with the level warn'),
    criticalFindings: z
      .array(z.object({ id: text, title: text }))
      .optional()
      .describe(
        'The critical findings that were open, except those that the change is for. They are not compared',
      ),
    steps: z.array(step).describe('The steps that have something to do, in their order'),
    outages: z.array(outage).describe('The expected outages, in their order'),
    affected: affected
      .optional()
      .describe('Who depended on the hosts whose weave is stopped, as the plan was made. It is not compared'),
    checks: z.array(check).describe('The results of the pre-check'),
    hosts: z.array(host).describe('The peers, and the other hosts of the change'),
    checksum: z
      .string()
      .regex(/^[0-9a-f]{64}$/)
      .describe('The SHA-256 of all other fields, as JSON with sorted keys and without white space'),
  })
  .meta({
    title: 'weave-console plan',
    description:
      'What `weave-console plan --json` prints and `plan --out` saves. Texts name hosts by address',
  });

/** A plan as `plan --json` prints it and `apply` reads it. */
export type PlanDocument = z.infer<typeof planSchema>;

/** The part of a plan that follows from the hosts alone, and so can be made again for a comparison. */
export type PlanContent = Omit<
  PlanDocument,
  'schema' | 'request' | 'at' | 'version' | 'locked' | 'criticalFindings' | 'checksum'
>;
