import { memoize } from '../../../source/base/memoize.ts';
import type { Host } from '../world/host.ts';

export type Change = { readonly id: string; readonly kind: string; readonly target: string | null };

const CHANGE_MEMBERS = ['add-peer', 'remove-peer', 'reclaim-peer'];

/** What people asked for and were told, and what has run. Nothing in it comes from the console's view. */
export class History {
  /** Changes of which a command has run, and that nobody has finished or given up. */
  readonly inFlight = new Map<string, Change>();
  readonly #ended = new Set<string>();
  /** The peers for certain, by address. */
  readonly members: Set<string>;
  /** Hosts whose adding or removal has begun and was not finished. */
  readonly halfway = new Set<string>();
  /** Hosts that a person has reset for a removal, or declared dead. */
  readonly removed = new Set<string>();

  constructor(hosts: readonly Host[]) {
    this.members = new Set(hosts.flatMap(({ weaver, address }) => (weaver ? address : [])));
  }

  started(change: Change): void {
    const { id, kind, target } = change;
    if (this.#ended.has(id)) return;
    this.inFlight.set(id, change);
    if (target === null || !CHANGE_MEMBERS.includes(kind)) return;
    this.members.delete(target);
    this.halfway.add(target);
  }

  finished({ id, kind, target }: Change): void {
    this.end(id);
    if (target === null || !CHANGE_MEMBERS.includes(kind)) return;
    this.halfway.delete(target);
    if (kind !== 'add-peer') return;
    this.members.add(target);
    this.removed.delete(target);
  }

  end(id: string): void {
    this.inFlight.delete(id);
    this.#ended.add(id);
  }

  /** A host that is halfway in or out may count as a peer or not. */
  isMajority(hosts: readonly Host[]): boolean {
    const among = (set: ReadonlySet<string>) => hosts.filter(({ address }) => set.has(address)).length;
    return 2 * among(this.members) + among(this.halfway) > this.members.size;
  }
}

type LockFile = {
  readonly id: string;
  readonly session: string;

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
