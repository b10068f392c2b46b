import { clean } from '../text/clean.ts';
import type { Mark } from './host-facts.ts';
import type { HostState } from './host-state.ts';
import type { HostByEntry } from './hosts-by-entry.ts';
import type { PeerId } from './inventory.ts';
import { majorityOf } from './majority.ts';
import { agreementOf, answering, type Reported } from './owners.ts';
import { sees } from './peer-report.ts';
import { runsWeave } from './peer-state.ts';
import { peersOf } from './startup.ts';

/** The address in the mark of an old peer name. With its former address, the host that has it now would count as stale. */
export const NO_HOST = 'no-host.invalid';

/** A peer that was removed as dead. Its host still has the old data, so weave must not run there before a reset. */
export type Removed = Omit<Mark, 'executor' | 'begun'> & {
  /** Peers that have the mark. */
  readonly marked: readonly PeerId[];
};

const MARK =
  /^((?:[0-9a-f]{2}:){5}[0-9a-f]{2}) (\S+) ([\w.-]+) (\d{1,12}) ([\w-]+)(?: (\S+) (marked|begun))?$/;

/** Reads `NAME ADDRESS NICKNAME SECONDS RUN [EXECUTOR marked|begun]`; null for anything else. */
export const readMark = (line: string): Mark | null => {
  const [, name, address = '', nickname = '', seconds, run = '', executor, state = 'begun'] =
    MARK.exec(line.trim().replace(/\s+/g, ' ')) ?? [];
  if (name === undefined) return null;
  return {
    name,
    address: clean(address, 300),
    nickname: nickname === '-' ? '' : nickname,
    at: seconds === '0' ? null : Number(seconds) * 1000,
    run,
    executor: executor === undefined ? null : clean(executor, 300),
    begun: state === 'begun',
  };
};

/**
 * Whether rmpeer surely never started for a mark. The executor's own mark must say so, and no other mark may name another
 * executor. Anything unknown counts as started.
 */
export const neverBegun = (
  marksByHost: ReadonlyMap<PeerId, readonly Mark[]>,
  { name, run, executor }: Mark,
): boolean => {
  const same = [...marksByHost].flatMap(([on, marks]) =>
    marks.filter((mark) => mark.name === name && mark.run === run).map((mark) => ({ on, ...mark })),
  );
  return (
    executor !== null &&
    same.every((mark) => mark.executor === executor && !mark.begun) &&
    same.some(({ on }) => on === executor)
  );
};

const marksIn = (reading: HostState['reading']): readonly Mark[] | null =>
  reading?.kind === 'facts' && reading.facts.reclaimed.known ? reading.facts.reclaimed.value : null;

/**
 * Whether a removed peer was added again. That deletes its marks, except on hosts that were down then, so the files of most
 * hosts decide.
 */
const addedAgain = (hosts: readonly HostState[], address: PeerId, hostOf: HostByEntry): boolean => {
  const listing = hosts.filter(({ lastReading }) => peersOf(lastReading?.facts)?.length !== 0);
  const accepting = hosts.filter(
    ({ peer, lastReading }) =>
      peer.address !== address &&
      marksIn(lastReading)?.every((mark) => mark.address !== address) &&
      peersOf(lastReading?.facts)?.some((entry) => hostOf(entry) === address),
  );
  return accepting.length >= majorityOf(listing.length);
};

/** All removed peers, by the marks on the hosts. */
export const removedPeers = (hosts: readonly HostState[], hostOf: HostByEntry): readonly Removed[] => {
  // Marks on a host that doesn't answer now may be out of date, so they don't prove that rmpeer never started.
  const now = new Map(hosts.map(({ peer, reading }) => [peer.address, marksIn(reading) ?? []]));
  const found = new Map<string, Removed>();
  for (const { peer, lastReading } of hosts)
    for (const mark of marksIn(lastReading) ?? []) {
      if (neverBegun(now, mark)) continue;
      const key = `${mark.name} ${mark.run}`;
      const { executor: _, begun: __, ...removed } = mark;
      found.set(key, { ...removed, marked: [...(found.get(key)?.marked ?? []), peer.address] });
    }
  return [...found.values()].filter(({ address }) => !addedAgain(hosts, address, hostOf));
};

/** A removed peer that runs again. */
export type Returned = Removed & {
  readonly isMember: boolean;
  readonly seenBy: readonly PeerId[];
  /** False if it agrees with all others: rmpeer never ran, or the peer was reset since. */
  readonly isStale: boolean;
};

/** `reports`: of the members. The address of each result is where the peer runs now. */
export const returnedPeers = (
  removed: readonly Removed[],
  reports: readonly Reported[],
  hosts: readonly HostState[],
): readonly Returned[] =>
  lastMarks(removed).flatMap((mark) => {
    const isIt = ({ report }: Reported) => report.name === mark.name;
    const member = reports.find(isIt);
    const address = (member ?? answering(hosts).find(isIt))?.id ?? mark.address;
    const seenBy = reports.filter((one) => one !== member && sees(one.report, mark.name)).map(({ id }) => id);
    const runs = hosts.some((host) => host.peer.address === address && runsWeave(host));
    if (!runs && seenBy.length === 0) return [];
    const [most = [], other] = agreementOf(reports).sides;
    const isMember = member !== undefined;
    const isStale = !isMember || other !== undefined || most.length < 2;
    return { ...mark, address, isMember, seenBy, isStale };
  });

export const lastMarks = (removed: readonly Removed[]): readonly Removed[] => [
  ...new Map(removed.map((mark) => [mark.name, mark])).values(),
];

export const hasStaleData = ({ returned }: { readonly returned: readonly Returned[] }, id: PeerId): boolean =>
  returned.some(({ address, isStale }) => isStale && address === id);
