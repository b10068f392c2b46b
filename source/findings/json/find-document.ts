import * as z from 'zod';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ContainerSearch } from '../../cluster/containers/search.ts';
import { findExposed } from '../../cluster/containers/search.ts';
import { findAddressOwner } from '../../cluster/ipam/address-use.ts';
import { attachMethods } from '../../host/containers.ts';

/** The schema of `find --json`, and the source of schema/find.schema.json. Fields may be added, but never removed. */
export const findSchema = z
  .object({
    schema: z.literal(1),
    cluster: z.string(),
    at: z.iso.datetime(),
    query: z.string(),
    result: z
      .enum(['found', 'not-found', 'unknown'])
      .describe('unknown: nothing was found, but not all peers could be searched'),
    exact: z.boolean().describe('False if the containers only contain the query, or if there are none'),
    containers: z.array(
      z.object({
        host: z.string().describe('The address of its peer, as it stands in PEERS'),
        nickname: z.string().nullable().describe('The nickname of its peer'),
        id: z.string().describe("The first 12 digits of Docker's id"),
        name: z.string(),
        addresses: z.array(z.string()).describe('Each with its prefix length'),
        dnsNames: z.array(z.string()).nullable().describe('null where they are not known'),
        attachedBy: z
          .enum(attachMethods)
          .nullable()
          .describe('sidecar: it shares the link of another container. null if it has lost its link'),
        cutOff: z.boolean().describe('Whether its link is gone, down, or not on the bridge'),
        state: z
          .enum(['running', 'waiting', 'failed'])
          .describe('waiting: for an address. failed: Docker could not start it'),
        nameServers: z
          .array(z.string())
          .nullable()
          .describe("null for Docker's default, and where they are not known"),
      }),
    ),
    exposed: z
      .array(
        z.object({
          host: z.string(),
          address: z.string(),
          lost: z.boolean().describe('Whether the host no longer has it'),
        }),
      )
      .describe('The addresses of weave expose that match'),
    owner: z
      .object({
        host: z.string().nullable().describe('null if it is not among the peers'),
        name: z.string().describe('The weave peer name'),
        nickname: z.string(),
      })
      .nullable()
      .describe('The peer whose range has the address; null if the query is no address in such a range'),
    notKnown: z
      .array(z.object({ address: z.string(), because: z.string() }))
      .describe('Peers that could not be searched'),
  })
  .meta({ title: 'weave-console find', description: 'What `weave-console find --json` prints' });

/** The output of `find --json`. */
export type FindDocument = z.infer<typeof findSchema>;

/** Returns the result of a search. A container is "not found" only if all peers were searched. */
export const searchResult = ({ matches, unknown }: ContainerSearch): FindDocument['result'] => {
  if (matches.length > 0) return 'found';
  return unknown.length > 0 ? 'unknown' : 'not-found';
};

/** Makes the output of `find --json`. `at` is the current time in ISO 8601. */
export const findDocument = (view: ClusterView, search: ContainerSearch, at: string): FindDocument => {
  const nicknames = new Map(view.peers.map(({ id, nickname }) => [id, nickname]));
  const owner = search.address === null ? null : findAddressOwner(view, search.address);
  return {
    schema: 1,
    cluster: view.cluster,
    at,
    query: search.query,
    result: searchResult(search),
    exact: search.isExact,
    containers: search.matches.map(({ host, container }) => ({
      host,
      nickname: nicknames.get(host) ?? null,
      id: container.id,
      name: container.name,
      addresses: [...container.addresses],
      dnsNames: container.dnsNames && [...container.dnsNames],
      attachedBy: container.method,
      cutOff: container.isCutOff,
      state: container.unstarted?.state ?? 'running',
      nameServers: container.nameServers ? [...container.nameServers] : null,
    })),
    exposed: findExposed(view, search.query).map(({ host, cidr, isLost }) => ({
      host,
      address: cidr,
      lost: isLost,
    })),
    owner: owner && { host: owner.id, name: owner.name, nickname: owner.nickname },
    notKnown: search.unknown.map(({ id, because }) => ({ address: id, because })),
  };
};
