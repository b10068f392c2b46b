import * as z from 'zod';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import {
  dnsResults,
  pairResults,
  type TrafficTest,
  trafficVerdict,
} from '../../cluster/traffic/traffic-test.ts';
import { collectFindings, type Finding } from '../index.ts';
import { lacksLink } from '../network/traffic.ts';
import { traitsOf } from '../table.ts';
import { type Advise, findingDocument } from './status-document.ts';
import { findingSchema } from './status-schema.ts';

/**
 * Returns the findings that bear on the traffic of containers, given this test.
 * Findings about links are included only if two hosts that lost all test packets also have no weave link.
 */
export const trafficFindings = (view: ClusterView, traffic: TrafficTest): readonly Finding[] =>
  collectFindings(view.traffic === traffic ? view : { ...view, traffic }).filter((finding) => {
    const traits = traitsOf(finding);
    if (traits.isAboutTraffic) return true;
    const explainsLinks = traits.explainsLinks ?? finding.severity === 'critical';
    const isAboutLinks = traits.isLinkFault || explainsLinks;
    return isAboutLinks && lacksLink(view, traffic);
  });

/**
 * The schema of `traffic --json`, and the source of schema/traffic.schema.json.
 * Fields may be added, but never removed.
 */
export const trafficSchema = z
  .object({
    schema: z.literal(1),
    cluster: z.string(),
    at: z.iso.datetime(),
    tookMs: z.int().nonnegative(),
    verdict: z.enum(['ok', 'failed', 'unknown']),
    sample: z.boolean().describe('Whether only some pairs were tested'),
    tcp: z.boolean().describe('Whether TCP was tested, too'),
    hosts: z.array(
      z.object({
        address: z.string(),
        nickname: z.string().nullable(),
        notTested: z.string().nullable().describe('Why its end of the test did not run; null if it ran'),
        dns: z.enum(dnsResults),
        standIn: z
          .boolean()
          .optional()
          .describe('True if its end had a link-local address, because weave had none to spare'),
      }),
    ),
    pairs: z.array(
      z.object({
        from: z.string(),
        to: z.string(),
        result: z.enum(pairResults),
        rttMs: z.number().nullable(),
        pingBlocked: z.boolean().optional().describe('True if pings are lost while TCP works'),
      }),
    ),
    findings: z.array(findingSchema),
  })
  .meta({ title: 'weave-console traffic', description: 'What `weave-console traffic --json` prints' });

/** Makes the output of `traffic --json`. */
export const trafficDocument = (
  view: ClusterView,
  test: TrafficTest,
  advise?: Advise,
): z.infer<typeof trafficSchema> => ({
  schema: 1,
  cluster: view.cluster,
  at: new Date(test.wall).toISOString(),
  tookMs: test.tookMs,
  verdict: trafficVerdict(test),
  sample: test.isSample,
  tcp: test.withTcp,
  hosts: test.hosts.map(({ id, notTested, dns, isStandIn = false }) => ({
    address: id,
    nickname: view.peers.find((peer) => peer.id === id)?.nickname ?? null,
    notTested,
    dns,
    standIn: isStandIn,
  })),
  pairs: test.pairs.map(({ from, to, result, rttMs, isPingBlocked = false }) => ({
    from,
    to,
    result,
    rttMs,
    pingBlocked: isPingBlocked,
  })),
  findings: trafficFindings(view, test).map((finding) => findingDocument(view, advise?.(finding) ?? finding)),
});
