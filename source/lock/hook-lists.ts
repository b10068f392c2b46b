import { HOOK_NAMES } from '../host/hooks.ts';

// A change saves on which hosts it runs each hook. Whoever resumes without these lists would drain no host and put none
// back, so a lock record never drops them. Long ones are packed.

type Notes = Readonly<Record<string, readonly string[]>>;

/** The most JSON that the lists take as they are. */
export const PLAIN_HOOK_LISTS = 2_048;

const isHookList = (key: string): boolean => [...HOOK_NAMES, 'owed'].some((name) => key === `hook-${name}`);

/** Splits saved state into the lists of hooks, and the rest. */
export function splitHookLists(notes: Notes): readonly [Notes, Notes] {
  const select = (isWanted: boolean) =>
    Object.fromEntries(Object.entries(notes).filter(([key]) => isHookList(key) === isWanted));
  return [select(true), select(false)];
}

/** Writes each list as a word with a 1 or 0 for each of the `peers`, and then its other hosts. */
export const packHookLists = (lists: Notes, peers: readonly string[]): Notes =>
  Object.fromEntries(
    Object.entries(lists).map(([key, ids]) => [
      key,
      [peers.map((peer) => Number(ids.includes(peer))).join(''), ...ids.filter((id) => !peers.includes(id))],
    ]),
  );

export const unpackHookLists = (packed: Notes, peers: readonly string[]): Notes =>
  Object.fromEntries(
    Object.entries(packed).map(([key, [bits = '', ...others]]) => [
      key,
      [...peers.filter((_, at) => bits[at] === '1'), ...others],
    ]),
  );
