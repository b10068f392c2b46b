import type { Message } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ContainerMatch } from '../containers/search.ts';
import type { DropSearch } from '../traffic/drop.ts';
import type { ConnectionRequest } from './request.ts';

// A connection test finds out whether a container reaches a target. It looks up the target's name, and tries the
// addresses: by TCP if the user gave a port, and otherwise by ping. These types hold what it observes.

/**
 * How a lookup ends. `missing`: there is no such name. `failed`: the server answers with an error.
 * `silent`: it doesn't answer.
 */
export const lookupResults = ['found', 'missing', 'failed', 'silent'] as const;

/** The lookup of a name, as a container makes it. */
export type Lookup = {
  readonly result: (typeof lookupResults)[number];
  /** The name server; null if the name is in the container's /etc/hosts. */
  readonly server: string | null;
  /** The address from which a failed lookup was sent. */
  readonly source: string | null;
  readonly addresses: readonly string[];
};

/**
 * How an attempt to reach an address ends:
 * - `pinged`: a ping was answered.
 * - `open`, `refused`, `lost`: the result of a TCP connection. A test without a port tries TCP only if its pings fail.
 * - `no-large`: the address was reached, but large pings get lost.
 */
export const attemptResults = ['pinged', 'open', 'no-large', 'refused', 'lost', 'unknown'] as const;

/** An attempt to reach one address. */
export type Attempt = {
  readonly address: string;
  readonly result: (typeof attemptResults)[number];
  /** Null if ARP was not tried. No IP filter sees ARP, so an answer proves that there is a path. */
  readonly answersArp: boolean | null;
  /** The address from which the container sent. */
  readonly source: string | null;
};

/** Whether the requested test passed, at least with small packets: TCP if there is a port, and otherwise the ping. */
export const reachedTarget = (result: Attempt['result'], port: number | null): boolean =>
  result === 'no-large' || result === (port === null ? 'pinged' : 'open');

/** What was found out about an attempt that did not simply work. */
export type Suspect = Attempt & {
  /** The container that has the address. */
  readonly owner: ContainerMatch | undefined;
  /** The peer that has the address itself, by `weave expose`. */
  readonly exposedBy?: HostAddress;
  /** The TCP ports on which the container listens; null if they are not known. */
  readonly listeners: readonly { readonly address: string; readonly port: number }[] | null;
};

type Count = { readonly sent: number; readonly lost: number };

/**
 * The packet loss to an address, measured with a series of pings. A firewall may limit pings alone, so a test with a
 * port confirms their loss with a series of TCP `connections`.
 */
export type Loss = { readonly address: string; readonly pings: Count; readonly connections?: Count };

/** All that a connection test has seen. `findings/connection/` draws the conclusion. */
export type ConnectionTest = {
  readonly request: ConnectionRequest;
  /** Why the test could not run or finish, as a clause. */
  readonly notTested?: Message;
  readonly lookup?: Lookup;
  readonly attempts?: readonly Attempt[];
  /** The target's addresses in other subnets, which were skipped because it also has a nearer one. */
  readonly farAddresses?: readonly string[];
  readonly losses?: readonly Loss[];
  readonly suspect?: Suspect;
  /** The search on each host for the rule that stops the lookup, or the packets to the suspect. */
  readonly searches?: ReadonlyMap<HostAddress, DropSearch>;
};
