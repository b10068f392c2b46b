import { formatIpv4 } from '../../host/address.ts';
import type { PeerName, PeerRef } from '../../weave/peer-report.ts';

/** A block of IPv4 addresses; `start` as a number. */
export type Range = { readonly cidr: string; readonly start: number; readonly size: number };

/** Parses a CIDR block such as `10.32.0.0/12`. Throws for text of another form, but doesn't check the numbers. */
export const parseRange = (cidr: string): Range => {
  const [, address = '', bits = ''] = /^(\d+\.\d+\.\d+\.\d+)\/(\d+)$/.exec(cidr) ?? [];
  if (address === '') throw new Error(`not a range: ${cidr}`);
  const size = 2 ** (32 - Number(bits));
  const start = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  return { cidr, start: start - (start % size), size };
};

/**
 * An entry of the ring: `owner` has the addresses from `start` up to the next token.
 * The higher `version` wins in a merge.
 */
export type Token = { readonly start: number; readonly owner: PeerName; readonly version: number };

/**
 * The ring, which says who owns which addresses (weave's `ipam/ring`).
 * It is immutable, and its tokens are sorted by `start`.
 */
export type Ring = {
  readonly range: Range;
  /** The peers that got a share in the first election. */
  readonly seeds: readonly PeerRef[];
  readonly tokens: readonly Token[];
  readonly nicknames: ReadonlyMap<PeerName, string>;
};

/** Returns the ring of a peer before the first peers have divided the range in an election. */
export const emptyRing = (range: Range): Ring => ({ range, seeds: [], tokens: [], nicknames: new Map() });

/** Whether a ring has no tokens, so that no peer owns addresses yet. */
export const isEmpty = (ring: Ring): boolean => ring.tokens.length === 0;

/** Makes the first ring: halves the range again and again among the seeds, sorted by name. */
export const seedRing = (range: Range, electorate: readonly PeerRef[]): Ring => {
  const seeds = electorate.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const tokens: Token[] = [];
  const divide = (start: number, size: number, part: readonly PeerRef[]): void => {
    const first = part[0];
    if (first === undefined) return;
    if (part.length === 1) {
      tokens.push({ start, owner: first.name, version: 0 });
      return;
    }
    const middle = Math.floor(part.length / 2);
    divide(start, size / 2, part.slice(0, middle));
    divide(start + size / 2, size / 2, part.slice(middle));
  };
  divide(range.start, range.size, seeds);
  return { range, seeds, tokens, nicknames: new Map(seeds.map(({ name, nickname }) => [name, nickname])) };
};

export const tokensWithSize = (ring: Ring): readonly (Token & { readonly size: number })[] =>
  ring.tokens.map((token, index) => {
    const next = ring.tokens[index + 1]?.start ?? ring.range.start + ring.range.size;
    return { ...token, size: next - token.start };
  });

/** Returns how many addresses a peer owns. */
export const countAddressesInRing = (ring: Ring, name: PeerName): number =>
  tokensWithSize(ring).reduce((sum, { owner, size }) => (owner === name ? sum + size : sum), 0);

/** Returns the ring in which `to` owns all that `from` had. As in weave, that adds 100 to the versions. */
export const transfer = (ring: Ring, from: PeerName, to: PeerRef): Ring => ({
  ...ring,
  tokens: ring.tokens.map((token) =>
    token.owner === from ? { ...token, owner: to.name, version: token.version + 100 } : token,
  ),
  nicknames: new Map([...ring.nicknames, [to.name, to.nickname]]),
});

/** Returns the ring with the version of the token at `start` raised by 1, as an allocation does. */
export const bumpTokenVersion = (ring: Ring, start: number): Ring => ({
  ...ring,
  tokens: ring.tokens.map((token) =>
    token.start === start ? { ...token, version: token.version + 1 } : token,
  ),
});

/** Returns the largest CIDR block from `from` to just before `end`. It halves `size` until an aligned block fits. */
const largestBlock = (from: number, end: number, size = 2 ** 32): { start: number; size: number } => {
  const start = Math.ceil(from / size) * size;
  return start + size <= end || size <= 1 ? { start, size } : largestBlock(from, end, size / 2);
};

/**
 * Returns the donor's largest free CIDR block, with the `share` (token) that contains it. Only the space after a
 * share's last used address counts as free. `isShareInUse`: the share has addresses in use.
 */
const largestFreeBlock = (ring: Ring, donor: PeerName, used: readonly number[]) => {
  const shares = tokensWithSize(ring).filter(({ owner }) => owner === donor);
  const blocks = shares.map((share) => {
    const end = share.start + share.size;
    const afterUsed = used.filter((address) => address < end).map((address) => address + 1);
    const firstFree = Math.max(share.start, ...afterUsed);
    return { ...largestBlock(firstFree, end), share, isShareInUse: firstFree > share.start };
  });
  return blocks.sort((a, b) => b.size - a.size || b.start - a.start)[0];
};

/**
 * Returns the ring after the donor has given `to` its largest free block, but at most half of its free space.
 * Null if it has too little. `used` are the donor's allocated addresses.
 */
export const donate = (
  ring: Ring,
  donor: PeerName,
  to: PeerRef,
  used: readonly number[] = [],
): Ring | null => {
  const block = largestFreeBlock(ring, donor, used);
  if (block === undefined || block.size < 2) return null;
  const { size: shareSize, ...donorToken } = block.share;
  const end = block.start + block.size;
  const freeSpace = countAddressesInRing(ring, donor) - used.length;
  const givesOnlyUpperHalf = block.size > freeSpace / 2;
  const start = givesOnlyUpperHalf ? end - block.size / 2 : block.start;

  const tokens = ring.tokens.filter((token) => token.start !== donorToken.start);
  // The donor keeps what its share has before and after the block.
  if (start > donorToken.start) {
    tokens.push({ ...donorToken, version: donorToken.version + (block.isShareInUse ? 2 : 1) });
    tokens.push({ start, owner: to.name, version: 0 });
  } else {
    // The gift starts where the share does, so its token replaces the donor's and must win in a merge.
    tokens.push({ start, owner: to.name, version: donorToken.version + 1 });
  }
  if (end < donorToken.start + shareSize) tokens.push({ start: end, owner: donor, version: 0 });
  tokens.sort((a, b) => a.start - b.start);
  return { ...ring, tokens, nicknames: new Map([...ring.nicknames, [to.name, to.nickname]]) };
};

const seedList = (seeds: readonly PeerRef[]): string => {
  const peers = seeds.map(({ name, nickname }) => `${name}(${nickname})`);
  return `[${peers.join(' ')}]`;
};

/** The merged ring, or the error with which weave drops the connection. */
type Merge = { readonly ring: Ring } | { readonly conflict: string };

/**
 * Merges a ring received by gossip into the ring of the peer `self`, as weave's `ring.Merge` does. Returns the merged
 * ring, or weave's error text as `conflict` if the rings are incompatible.
 */
export const mergeRings = (mine: Ring, theirs: Ring, self: PeerName): Merge => {
  if (theirs === mine || isEmpty(theirs)) return { ring: mine };
  if (theirs.range.cidr !== mine.range.cidr)
    return {
      conflict: `Incompatible IP allocation ranges (received: ${theirs.range.cidr}, ours: ${mine.range.cidr})`,
    };
  if (isEmpty(mine)) return { ring: theirs };
  const seedNames = (ring: Ring) => ring.seeds.map(({ name }) => name).join();
  if (seedNames(mine) !== seedNames(theirs))
    return {
      conflict:
        `IP allocation was seeded by different peers (received: ${seedList(theirs.seeds)}, ours: ` +
        `${seedList(mine.seeds)})`,
    };
  return mergeTokens(mine, theirs, self);
};

/** Returns weave's error if the peer `self` can't accept a received token in place of its own copy; otherwise null. */
const tokenConflict = (myToken: Token, token: Token, self: PeerName): string | null => {
  // A peer expects to be the only one that updates its own tokens.
  if (myToken.version < token.version && myToken.owner === self)
    return (
      `Received update for IP range I own at ${formatIpv4(token.start)} v${myToken.version}: ` +
      `incoming message says owner ${token.owner} v${token.version}`
    );
  if (myToken.version === token.version && myToken.owner !== token.owner)
    return (
      `Inconsistent entries for ${formatIpv4(token.start)}: ` +
      `owned by ${myToken.owner} but incoming message says ${token.owner}`
    );
  return null;
};

/** Merges the tokens of two rings that have the same range and seeds. */
const mergeTokens = (mine: Ring, theirs: Ring, self: PeerName): Merge => {
  const merged = new Map(mine.tokens.map((token) => [token.start, token]));
  let isUnchanged = true;
  for (const token of theirs.tokens) {
    const myToken = merged.get(token.start);
    const conflict = myToken && tokenConflict(myToken, token, self);
    if (conflict) return { conflict };
    if (myToken === undefined || myToken.version < token.version) {
      merged.set(token.start, token);
      isUnchanged = false;
    }
  }
  if (isUnchanged) return { ring: mine };
  const tokens = [...merged.values()].sort((a, b) => a.start - b.start);
  // Share equal rings between peers, so that most later merges end at `theirs === mine`.
  const equalsTheirs =
    tokens.length === theirs.tokens.length && tokens.every((token, at) => token === theirs.tokens[at]);
  return {
    ring: equalsTheirs
      ? theirs
      : { ...mine, tokens, nicknames: new Map([...mine.nicknames, ...theirs.nicknames]) },
  };
};
