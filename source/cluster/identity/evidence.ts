import type { RecordSource } from '../../host/identity-record.ts';
import type { HostAddress } from '../../host/inventory.ts';

/** How something is known of a host. `wall` is the date of a record. */
export type Evidence = {
  readonly source:
    | RecordSource
    /** The host says so now, or the config does. */
    | 'host'
    /** The other peers are linked with it now. */
    | 'link'
    /** A person has said so. */
    | 'choice'
    /** The ring has one peer with the host's fully qualified name as its nickname. */
    | 'nickname'
    | 'guess';
  readonly wall?: number;
};

/**
 * Lower is better. A session and a log have been kept up to now, so they would show that an address has passed to
 * another peer. The sources after them would not, and a person may overrule those.
 */
const RANKS: Readonly<Record<Evidence['source'], number>> = {
  host: 0,
  link: 1,
  session: 2,
  log: 2,
  choice: 3,
  state: 4,
  change: 4,
  nickname: 5,
  guess: 6,
};

export const isEvidenceSource = (word: string): word is Evidence['source'] => Object.hasOwn(RANKS, word);

export const SEEN: Evidence = { source: 'host' };
export const GUESSED: Evidence = { source: 'guess' };

export type Certainty = 'seen' | 'recorded' | 'guessed';

export const certaintyOf = ({ source }: Evidence): Certainty => {
  if (source === 'guess') return 'guessed';
  return RANKS[source] <= RANKS.link ? 'seen' : 'recorded';
};

/** Whether nothing can have happened since without leaving a trace. */
export const isProof = ({ source }: Evidence): boolean => RANKS[source] < RANKS.choice;

/** Returns the evidence for a conclusion that needs both of these. */
export const weakerOf = (a: Evidence, b: Evidence): Evidence => (RANKS[a.source] > RANKS[b.source] ? a : b);

/** The answer to the question which host something means. */
export type Lookup =
  | { readonly kind: Certainty; readonly id: HostAddress; readonly evidence: Evidence }
  | { readonly kind: 'ambiguous'; readonly id: null; readonly candidates: readonly HostAddress[] }
  | { readonly kind: 'unknown'; readonly id: null };

/** Returns the answer that exactly these hosts fit. */
export const lookupOf = (ids: Iterable<HostAddress>, evidence: Evidence): Lookup => {
  const candidates = [...new Set(ids)];
  const [id] = candidates;
  if (id === undefined) return { kind: 'unknown', id: null };
  if (candidates.length > 1) return { kind: 'ambiguous', id: null, candidates };
  return { kind: certaintyOf(evidence), id, evidence };
};

export const UNKNOWN = lookupOf([], GUESSED);

/** Returns the first answer that is one host, or else the first that is ambiguous. */
export const firstMatch = (lookups: readonly Lookup[]): Lookup =>
  lookups.find(({ id }) => id !== null) ?? lookups.find(({ kind }) => kind === 'ambiguous') ?? UNKNOWN;

/** Returns all hosts that an answer leaves possible. */
export const possibleHosts = (lookup: Lookup): readonly HostAddress[] => {
  if (lookup.kind === 'ambiguous') return lookup.candidates;
  return lookup.id === null ? [] : [lookup.id];
};

/** That the host `id` has `key`, something that only one host can have: a peer name, or an entry of PEERS. */
export type Claim = { readonly id: HostAddress; readonly key: string; readonly evidence: Evidence };

/** Returns the newest of a host's claims; none if another key is as new. */
function newestClaim<Kind extends Claim>(claims: readonly Kind[]): readonly Kind[] {
  const wallOf = ({ evidence }: Claim) => evidence.wall ?? 0;
  const newest = Math.max(...claims.map(wallOf));
  const best = claims.filter((claim) => wallOf(claim) === newest);
  return new Set(best.map(({ key }) => key)).size === 1 ? best.slice(0, 1) : [];
}

/**
 * Grants claims to the hosts that have none in `granted` yet, best evidence first. A host gets one key, and a key one
 * host. Equally good claims that contradict each other are all refused, since a wrong match is worse than none.
 */
export function grantClaims<Kind extends Claim>(
  granted: Map<HostAddress, Kind>,
  claims: readonly Kind[],
): void {
  const byRank = Map.groupBy(claims, ({ evidence }) => RANKS[evidence.source]);
  for (const [, round] of [...byRank].sort(([a], [b]) => a - b)) {
    const taken = new Set([...granted.values()].map(({ key }) => key));
    const open = round.filter(({ id, key }) => !granted.has(id) && !taken.has(key));
    const onePerHost = [...Map.groupBy(open, ({ id }) => id).values()].flatMap(newestClaim);
    for (const [claim, rival] of Map.groupBy(onePerHost, ({ key }) => key).values())
      if (claim && !rival) granted.set(claim.id, claim);
  }
}
