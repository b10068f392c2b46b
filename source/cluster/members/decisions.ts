import { groupsBy, majorityOf } from '../../base/majority.ts';
import { hostPart } from '../../host/address.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import { currentHost, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { LoggedHost } from '../../host/logged-change.ts';
import type { LocatedHosts } from '../identity/locate-hosts.ts';
import { livePeerName } from '../identity/peer-names.ts';
import { isFollowed, latestOf } from './change-order.ts';
import { type MergedLogs, mergeLogs, type WitnessedChange } from './logged-changes.ts';
import { peerListOf } from './peer-lists.ts';
import { NO_HOST, type RemovedPeer } from './removed-peers.ts';

// What people have decided about each host, according to the audit logs and the marks, and whether that still holds.
// People also work by hand, so what the hosts show overrules a record. `stages.ts` draws the conclusions.

/** The last record of a change that was to add or to remove a host. */
type HostRecord = Pick<WitnessedChange, 'id' | 'ending' | 'witnesses'> &
  Omit<LoggedHost, 'word'> & {
    readonly host: HostAddress;
    readonly intent: 'join' | 'leave';
    readonly source: 'log' | 'mark';
  };

type Verdict =
  | { readonly state: 'running' | 'given-up' | 'finished'; readonly by?: undefined }
  | {
      readonly state: 'overruled';
      /** `other-peer`: the host is another installation now. `other-record`: one that may be later says the opposite. */
      readonly by: 'other-peer' | 'other-record' | 'listed-again' | 'later-work';
    };

export type Decision = HostRecord & Verdict;

export type Decisions = {
  /** It also has hosts that the config lacks. */
  readonly byHost: ReadonlyMap<HostAddress, Decision>;
  /** What this console calls the hosts that the logs name. */
  readonly hostsByWord: ReadonlyMap<string, HostAddress>;
  readonly logs: MergedLogs;
};

type Evidence = {
  readonly located: LocatedHosts;
  /** The members by PEERS alone. The log of any other host may be that of another cluster. */
  readonly members: readonly HostState[];
  readonly marks: readonly RemovedPeer[];
};

/** Counts the peers that saw a removal, and those of them that list its host. Any other peer may just have missed it. */
function askWitnesses({ host, address, witnesses }: HostRecord, { members, located }: Evidence) {
  const lists = members
    .filter(({ peer }) => peer.address !== host && witnesses.includes(peer.address))
    .map((witness) => peerListOf(witness) ?? [])
    .filter(({ length }) => length > 0);
  const isHost = (entry: string) => {
    const id = located.hostOf(entry);
    return id === null ? hostPart(entry) === host || located.index.keyOf(entry) === address : id === host;
  };
  return { asked: lists.length, listing: lists.filter((list) => list.some(isHost)).length };
}

const unfinished = (record: HostRecord, { changes, order }: MergedLogs): Verdict => ({
  state: record.ending === 'given-up' || isFollowed(order, record, changes) ? 'given-up' : 'running',
});

/** Whether the host has taken part in a later change to its end, as a member does. */
const hasWorkedSince = (record: HostRecord, { finished, order }: MergedLogs): boolean =>
  isFollowed(
    order,
    record,
    finished.filter(({ witnesses }) => witnesses.includes(record.host)),
  );

function judgeJoin(record: HostRecord, logs: MergedLogs): Verdict {
  if (record.ending === 'finished') return { state: 'finished' };
  return hasWorkedSince(record, logs) ? { state: 'overruled', by: 'later-work' } : unfinished(record, logs);
}

function judgeRemoval(record: HostRecord, logs: MergedLogs, evidence: Evidence): Verdict {
  const { host, address, peerName, ending } = record;
  const nameNow = peerName && livePeerName(evidence.located, host, address);
  if (nameNow && nameNow !== peerName) return { state: 'overruled', by: 'other-peer' };

  const member = evidence.members.find(({ peer }) => peer.address === host);
  const { asked, listing } = askWitnesses(record, evidence);
  if (ending === 'finished') {
    const isListedAgain = asked === 0 ? member !== undefined : listing >= majorityOf(asked);
    return isListedAgain ? { state: 'overruled', by: 'listed-again' } : { state: 'finished' };
  }
  if (asked > 0 && listing === 0) return { state: 'finished' };

  // A removal first disables the unit, so with an enabled one nothing is left of it.
  const unit = member && currentHost(member).unit;
  const hasStayed =
    unit && unit.load !== 'not-found'
      ? startsAtBoot(unit.enabled)
      : isFollowed(logs.order, record, logs.finished);
  const verdict = unfinished(record, logs);
  return verdict.state === 'given-up' && listing === asked && hasStayed
    ? { state: 'overruled', by: 'later-work' }
    : verdict;
}

/** Judges the last of the records about one host. */
function decide(records: readonly HostRecord[], logs: MergedLogs, evidence: Evidence): Decision | [] {
  const { log: logged = [], mark: marks = [] } = Object.groupBy(records, ({ source }) => source);
  const latest = latestOf(logs.order, logged);
  // Logs that contradict each other leave no latest record.
  const candidates = latest.length > 0 ? latest : logged;
  const isContested = new Set(candidates.map(({ intent }) => intent)).size > 1;
  const last = candidates.find(({ ending }) => ending === 'finished') ?? candidates[0];
  // A finished `add` deletes the marks on its witnesses. If one of them has a mark, the removal came later.
  const isAfterAdds = ({ witnesses }: HostRecord) =>
    candidates.every(
      (one) =>
        one.intent === 'leave' ||
        (one.ending === 'finished' && one.witnesses.some((id) => witnesses.includes(id))),
    );
  const mark = isContested || last?.intent !== 'leave' ? marks.findLast(isAfterAdds) : undefined;
  const record = mark ?? last;
  if (record === undefined) return [];
  if (isContested && !mark) return { ...record, state: 'overruled', by: 'other-record' };
  return {
    ...record,
    ...(record.intent === 'join' ? judgeJoin(record, logs) : judgeRemoval(record, logs, evidence)),
  };
}

export function readDecisions(evidence: Evidence): Decisions {
  const {
    members,
    marks,
    located: { hostOnRecord },
  } = evidence;
  const logs = mergeLogs(members);
  const logged = logs.changes.flatMap(({ joining, leaving }) => [...leaving, ...joining]);
  const wordsByAddress = new Map(logged.map(({ word, address }) => [address, word]));
  // A host that the config lacks gets one word, whichever console has named it.
  const locate = ({ word, address }: LoggedHost) =>
    hostOnRecord(word) ?? hostOnRecord(address) ?? wordsByAddress.get(address) ?? word;
  const hostsByWord = new Map(logged.map((host) => [host.word, locate(host)]));

  const fromLogs = logs.changes.flatMap(({ joining, leaving, ...change }) =>
    [...new Map([...leaving, ...joining].map((one) => [locate(one), one]))].map(
      ([host, one]): HostRecord => ({
        ...change,
        host,
        address: one.address,
        // If the note of a removal has no peer name, its marks have.
        peerName: one.peerName ?? marks.find(({ run }) => run === change.id)?.name,
        intent: joining.includes(one) ? 'join' : 'leave',
        source: 'log',
      }),
    ),
  );
  const fromMarks = marks
    .filter(({ address }) => address !== NO_HOST)
    .map(
      ({ run, address, name, marked }): HostRecord => ({
        id: run,
        ending: 'given-up',
        witnesses: marked,
        host: hostsByWord.get(address) ?? locate({ word: address, address }),
        address,
        peerName: name,
        intent: 'leave',
        source: 'mark',
      }),
    );
  const decisions = groupsBy([...fromLogs, ...fromMarks], ({ host }) => host).flatMap((records) =>
    decide(records, logs, evidence),
  );
  return { byHost: new Map(decisions.map((one) => [one.host, one])), hostsByWord, logs };
}

/** Finds the decision about a host, or about whichever host the peers dialled at this address. */
export function findDecision({ byHost, logs }: Decisions, word: string): Decision | undefined {
  if (byHost.has(word)) return byHost.get(word);
  const [last, ...unordered] = latestOf(
    logs.order,
    [...byHost.values()].filter(({ address }) => address === word),
  );
  return unordered.every(({ intent }) => intent === last?.intent) ? last : undefined;
}

/** Whether a change was to add or remove hosts, and no decision about any of them holds any more. */
export function isOverruled({ byHost, hostsByWord, logs }: Decisions, changeId: string): boolean {
  const { joining = [], leaving = [] } = logs.changes.find(({ id }) => id === changeId) ?? {};
  const decisions = [...joining, ...leaving].map(({ word }) => byHost.get(hostsByWord.get(word) ?? word));
  return decisions.length > 0 && decisions.every((decision) => decision?.state === 'overruled');
}
