import type { Message } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ContainerMatch } from '../containers.ts';
import type { DropSearch } from '../traffic/drop.ts';
import type { ConnectionRequest } from './request.ts';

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
 * How an attempt to reach an address ends. `no-large`: it answered, but not to a large ping.
 * In a test without a port, `open`, `refused` and `lost` are the result of TCP after lost pings.
 */
export const attemptResults = ['pinged', 'open', 'no-large', 'refused', 'lost', 'unknown'] as const;

/** An attempt to reach one address. */
export type Attempt = {
  readonly address: string;
  readonly result: (typeof attemptResults)[number];
  /** Null if ARP was not tried. No IP filter sees ARP, so an answer proves that there is a path. */
  readonly answersArp: boolean | null;
  readonly source: string | null;
};

/** Whether the target accepted the TCP connection, or answered a small ping in a test without a port. */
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
 * How many packets to an address were lost. TCP connections are counted only after lost pings, in a test with a port.
 */
export type Loss = { readonly address: string; readonly pings: Count; readonly connections?: Count };

/** All that a connection test has seen. `findings/connection/` draws the conclusion. */
export type ConnectionTest = {
  readonly request: ConnectionRequest;
  /** Why the test could not run or finish, as a clause. */
  readonly notTested?: Message;
  readonly lookup?: Lookup;
  readonly attempts?: readonly Attempt[];
  /**
   * The addresses of the name that were not tried, because they are in other subnets, and the name has a nearer one.
   */
  readonly farAddresses?: readonly string[];
  readonly losses?: readonly Loss[];
  readonly suspect?: Suspect;
  /** The search on each host for the rule that stops the lookup, or the packets to the suspect. */
  readonly searches?: ReadonlyMap<HostAddress, DropSearch>;
};
