import * as z from 'zod';
import { hostStages } from '../../cluster/members/stages.ts';
import { driftRules } from '../../cluster/rules/consistency-rules.ts';
import { problemKinds } from '../../host/connection-problem.ts';
import { gapCauses } from '../../host/facts/known.ts';
import { peerStates } from '../../host/peer-state.ts';
import { ipamPhases } from '../../weave/peer-report.ts';
import { fixKinds } from '../finding.ts';

const ids = z.array(z.string());
const count = z.int().nonnegative();

const trouble = z
  .object({
    kind: z.enum(problemKinds),
    text: z.string(),
    layer: z.enum(['ssh', 'weave']).describe('Whether SSH itself failed, or weave did not answer behind it'),
  })
  .describe('Why the peer could not be asked');

const peer = z.object({
  address: z.string().describe('As it stands in PEERS'),
  nickname: z.string().nullable(),
  name: z.string().nullable().describe('The weave peer name'),
  state: z.enum(peerStates).describe('How the peer stands, in one word'),
  stage: z.enum(hostStages).describe('How far it has come into the cluster, or out of it'),
  observer: z.boolean().describe('It is linked with the peers, and meant to be in no PEERS'),
  hostname: z.string().nullable(),
  // The result of the last poll: weave's report, no answer, or an unreadable answer.
  reach: z.enum(['report', 'silent', 'garbled']),
  facts: z
    .enum(['read', 'no-shell', 'none'])
    .describe(
      'Whether the host itself could be read. If not, its unit and files are not known, and an empty drift means nothing.',
    ),
  trouble: trouble.nullable(),
  // How the last poll got its answer.
  via: z.enum(['status-port', 'curl', 'weave-report', 'none']),
  ageMs: count.nullable().describe('Age of the newest look, whatever it gave; null before the first'),
  version: z.string().nullable(),
  unit: z
    .object({ active: z.string(), enabled: z.string() })
    .nullable()
    .describe('null where it is not known'),
  container: z.string().nullable().describe("docker's word, or absent; null where it is not known"),
  links: z.object({ established: count, expected: count }),
  transports: z
    .array(
      z.object({
        to: z.string(),
        name: z.enum(['fastdp', 'sleeve']),
        encrypted: z.boolean().nullable().describe('null where it was not checked'),
        mtu: count.nullable(),
      }),
    )
    .optional()
    .describe('How this peer sends on each link that is established'),
  ipam: z.object({
    phase: z.enum([...ipamPhases, 'unknown']),
    // The election that first divides the IP range needs `quorum` peers. This peer knows of `known` peers.
    quorum: count.nullable(),
    known: count.nullable(),
    owned: z
      .number()
      .nonnegative()
      .nullable()
      .describe('Addresses, by the ring that most peers hold, or by its own where rings were seeded apart'),
    share: z.number().min(0).max(1).nullable(),
  }),
  drift: z.array(z.enum(driftRules.map(({ kind }) => kind))),
  seenBy: ids.describe('Peers whose own report knows this one'),
  containers: count
    .nullable()
    .optional()
    .describe('Running containers on the weave network; null where that is not known'),
  addresses: z
    .object({ used: count.nullable(), free: count.nullable() })
    .optional()
    .describe('Addresses in use on this peer, and free ones that it owns; null where that is not known'),
});

const fix = z
  .object({
    kind: z.enum(fixKinds).describe('The procedure that fixes it'),
    target: z.string().nullable().describe('The peer it is about; null for the whole cluster'),
    args: z.array(z.string()).optional().describe('The further arguments of its command'),
  })
  .optional();

export const findingSchema = z.object({
  id: z.string(),
  severity: z.enum(['info', 'warning', 'critical']),
  peers: ids,
  title: z.string(),
  because: z.string(),
  remedy: z.string(),
  repair: z
    .array(z.object({ address: z.string(), command: z.string() }))
    .optional()
    .describe(
      'Commands that repair it, each to be run as root on the host with that address. The console never runs them',
    ),
  fix: fix.describe('Only where a procedure of this console fixes it, and its checks let it through'),
  blocked: z.string().optional().describe('Why the procedure that would fix it can not start now'),
});

const lock = z
  .object({
    state: z
      .enum(['free', 'held', 'left-behind', 'unreadable', 'unknown'])
      .describe('left-behind: a change is unfinished and nobody is at it; unreadable: a lock file is broken'),
    who: z.string().nullable().describe('Who holds it, or left it: the person and their machine'),
    own: z.boolean().nullable().describe('Whether that is who asks, on this machine'),
    procedure: z.string().nullable(),
    target: z.string().nullable(),
    step: z.object({ index: count, of: count, id: z.string() }).nullable(),
    why: z.string().nullable().describe('Why it is unknown or unreadable'),
  })
  .describe('The maintenance lock');

/**
 * The schema of `status --json`, and the source of schema/status.schema.json.
 * Fields may be added, but never removed.
 */
export const statusSchema = z
  .object({
    schema: z.literal(1),
    cluster: z.string(),
    at: z.iso.datetime(),
    peers: z.array(peer),
    quorum: z.object({
      ipam: z.object({
        phase: z.enum(['ready', 'idle', 'awaiting-consensus', 'priming', 'split', 'unknown']),
        quorum: count.nullable(),
        known: count.nullable(),
      }),
      mesh: z.object({ configured: count, connected: count, majority: count, cliques: z.array(ids) }),
    }),
    lock,
    maintenance: z
      .object({
        hosts: ids.describe('The hosts in their turn. What the change does to them is no finding'),
        title: z.string(),
        position: z.string().describe('Such as "host 2 of 5"; empty before the first step'),
        who: z.string(),
        reason: z.string(),
        since: z.string().describe('When the turn of these hosts began'),
      })
      .optional()
      .describe('The planned work; absent unless a change runs and its console is alive'),
    notChecked: z
      .array(
        z.object({
          address: z.string(),
          subject: z
            .string()
            .optional()
            .describe('Such as config or firewall; host stands for all of the host'),
          cause: z.enum(gapCauses).optional(),
          because: z.string(),
        }),
      )
      .optional()
      .describe('What was not checked on each peer, so that no finding can come from there'),
    findings: z.array(findingSchema),
    addresses: z
      .object({
        range: z.string(),
        used: count,
        free: count,
        complete: z
          .boolean()
          .describe('False if not all peers answer: used is then a lower limit, and free an upper one'),
      })
      .optional()
      .describe('Used and free addresses of the cluster; absent where they are not known'),
    traffic: z
      .object({
        at: z.iso.datetime(),
        verdict: z.enum(['ok', 'failed', 'unknown']),
        sample: z.boolean().describe('Whether only some pairs were tested'),
        stale: z
          .boolean()
          .optional()
          .describe(
            'Whether a firewall has changed since, or a host shows a fault that it did not show then',
          ),
      })
      .optional()
      .describe(
        'The last traffic test from this machine; absent if there is none. status runs one only with --traffic',
      ),
  })
  .meta({ title: 'weave-console status', description: 'What `weave-console status --json` prints' });

/** The output of `status --json`. */
export type StatusDocument = z.infer<typeof statusSchema>;
