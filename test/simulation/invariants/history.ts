// The exceptions to the invariants of docs/development/simulation.md.
//
// A change is no longer half done after a force unlock, `give-up` or the loss of a host that it relies on, and neither is a paused upgrade that has started every
// weave that it stopped.
//
// - `one-change`, `resumable`: a peer that lies about its lock can hide a change that has no majority without it.
// - `peers-kept`: the PEERS of a dead peer's successor may lack that peer early, and a config manager may put any file back.
// - `rmpeer-once`: it may run again once the peer that ran it first was removed as dead.
// - `one-owner`: a finding is due 60 s after the problem began and the last fault that blinded the console, and may then be
//   missing for 2.5 s. None is due for the target of a running change.
// - `true-advice`: a host that was reset by hand is a member again if it reboots while half of the peers or more list it.
// - `service-kept`: no question is due for a replica of which Docker showed no trouble when the stop was confirmed, or that had
//   neither a container nor a unit when the change began. Going on without a host names its replicas.
// - `result`: it doesn't apply to a host on which a step was skipped. A chosen password that reached no host may be replaced
//   by a generated one, after a warning.
// - `resumable`: a resumed change may stop at a check for the reasons in `needsRepair` and `isUntestedMtuFault`,
//   and a console whose config has the old address of a moved host can't resume a change that was begun with the new one.
//   The last operator first does by hand what the change needs: she starts weave after an incomplete reset, and stops
//   one that a reboot has started.

import { memoize } from '../../../source/base/memoize.ts';
import type { Weaver } from '../../../source/demo/world/host.ts';
import type { Wish } from '../changes.ts';
import type { Host, Settings } from '../world/host.ts';

export type Change = { readonly id: string; readonly kind: string; readonly wish: Wish };

type Answer = {
  readonly change: string;
  readonly key: 'a' | 's';
  /** The id of the check whose warning was accepted. */
  readonly check?: string;
  readonly at: number;
  readonly texts: readonly string[];
};

/** What people asked for and were told, and what has run. Nothing in it comes from the console's view. */
export class History {
  /** What people asked for, by the ticket that they gave as the reason. */
  readonly wishes = new Map<string, Wish>();
  /** The wishes whose change ended as done. */
  readonly granted = new Set<Wish>();
  /** The wishes whose change a person has switched to its rollback. */
  readonly restored = new Set<Wish>();
  /** The checks whose warnings people have accepted. */
  readonly accepted = new Set<string>();
  /** The hosts on which a person has skipped a command. */
  readonly skipped = new Set<string | null>();
  /** The hosts without whose application a person has gone on. */
  readonly waivedReplicas = new Set<string>();
  /** The warnings that people have accepted by `a`, and the applications that they went on without by `s`. */
  readonly answers: Answer[] = [];
  /** When each change was begun, by its id. */
  readonly openedAt = new Map<string, number>();
  /** Each returns the last screen of a finished change that is yet to be judged. */
  readonly lastScreens: (() => readonly string[])[] = [];
  /** Returns the world's time, which no console's clock shows. */
  readonly now: () => number;
  /** Changes of which a command has run, and that nobody has finished or given up. */
  readonly inFlight = new Map<string, Change>();
  readonly #ended = new Set<string>();
  /** The peers for certain, by address. */
  readonly members: Set<string>;
  /** Hosts whose adding or removal has begun and was not finished. */
  readonly halfway = new Set<string>();
  /** Hosts that a person has reset for a removal, or declared dead. */
  readonly removed = new Set<string>();
  /** Hosts that have left for good: by `weave reset`, `weave rmpeer` or a finished removal. No advice may undo that. */
  readonly gone = new Set<string>();
  /** Hosts whose addresses `weave rmpeer` has taken. */
  readonly reclaimed = new Set<string>();
  /** Where rmpeer ran, by peer name. */
  readonly rmpeerHosts = new Map<string, Host>();
  /** By change: the hosts without which a person agreed to take the lock. */
  readonly waived = new Map<string, readonly Host[]>();
  /** The hosts on which a change stopped weave, with that weave. */
  readonly stopped = new Map<Host, Weaver | null>();

  readonly #found = new Map<Wish, ReadonlyMap<Host, Settings>>();

  constructor(peers: readonly Host[], now: () => number) {
    this.now = now;
    this.members = new Set(peers.map(({ address }) => address));
  }

  /** Returns the ticket for a wish. */
  asked(wish: Wish): string {
    const ticket = `ticket ${this.wishes.size + 1}`;
    this.wishes.set(ticket, wish);
    return ticket;
  }

  /** A person has begun or resumed the change for this wish. */
  opened(wish: Wish, hosts: readonly Host[]): void {
    if (!this.#found.has(wish)) this.#found.set(wish, new Map(hosts.map((host) => [host, host.settings])));
  }

  /** How the change for this wish found a host. An earlier change of the run may have altered it. */
  before(wish: Wish, host: Host): Settings {
    return this.#found.get(wish)?.get(host) ?? host.settings;
  }

  started(change: Change): void {
    if (this.#ended.has(change.id)) return;
    this.inFlight.set(change.id, change);
    const { joining = [], leaving = [] } = change.wish;
    for (const host of [...joining, ...leaving]) {
      this.members.delete(host);
      this.halfway.add(host);
    }
  }

  finished({ id, wish }: Change): void {
    this.end(id);
    this.granted.add(wish);
    const { joining = [], leaving = [] } = wish;
    for (const host of [...joining, ...leaving]) this.halfway.delete(host);
    for (const host of leaving) if (!joining.includes(host)) this.gone.add(host);
    for (const host of joining) {
      this.members.add(host);
      this.removed.delete(host);
    }
  }

  joinedByHand({ address, peerNames }: Host): void {
    this.members.add(address);
    for (const set of [this.gone, this.removed, this.reclaimed, this.halfway]) set.delete(address);
    for (const name of peerNames) this.rmpeerHosts.delete(name);
  }

  /** The guide leaves the host its unit and its PEERS, so it stays halfway out. */
  leftByHand({ address }: Host): void {
    this.members.delete(address);
    for (const set of [this.gone, this.removed, this.halfway]) set.add(address);
  }

  /** A person has paused. An upgrade is then not half done, if every weave that it stopped was started again. */
  paused({ id, wish }: Change): void {
    const isBack = ([{ machine, address }, old]: [Host, Weaver | null]) =>
      this.skipped.has(address) ||
      (machine.host.weaver !== null && (machine.host.weaver !== old || old.running));
    if (wish.mayRest && [...this.stopped].every(isBack)) this.end(id);
  }

  end(id: string): void {
    if (this.inFlight.delete(id)) this.stopped.clear();
    this.#ended.add(id);
  }

  /** A host that is halfway in or out may count as a peer or not. So may a removed one that is the `target` of a change. */
  isMajority(hosts: readonly Host[], target?: string | null): boolean {
    const returned = hosts
      .filter(({ address, words }) => this.gone.has(address) && words.includes(target ?? ''))
      .map(({ address }) => address);
    const among = (set: ReadonlySet<string>) => hosts.filter(({ address }) => set.has(address)).length;
    return 2 * among(this.members) + among(new Set([...this.halfway, ...returned])) > this.members.size;
  }
}

type LockFile = {
  readonly id: string;
  readonly session: string;
  readonly epoch: number;
  readonly procedure: string;
  readonly peers: readonly string[];
  readonly step: { readonly sent: string } | null;
};

const lastRead = memoize((_: Host): { text: string | null; file: LockFile | null } => ({
  text: null,
  file: null,
}));

/** `lock.json` as it is on the disk of a host. */
export const lockFileOn = (host: Host): LockFile | null => {
  const [last, text] = [lastRead(host), host.lock.record];
  if (last.text !== text) Object.assign(last, { text, file: JSON.parse(text ?? 'null') });
  return last.file;
};

export const named = (hosts: readonly Host[]): string => hosts.map(({ id }) => id).join(' ') || 'no host';
