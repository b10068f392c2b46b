import type { Directive, FileLocation, WeaveCall } from '../files/unit-directives.ts';
import type { FileState } from '../host-facts.ts';

// The model of how a host starts weave, which `analyzeStartup` builds. For example:
//
//   ExecStartPre=weave launch --port $PORT $PEERS      with PORT=7000 and PEERS="--no-dns 10.0.0.1"
//
// has three `Argument`s: the option `port`, whose `valueFrom` is PORT, and the option `no-dns` and the peer 10.0.0.1,
// whose `holder` is PEERS.

/**
 * A variable that the unit gives to weave, with the environment `file` or the `place` in the unit that sets it.
 * `digest` is a salted digest of a value that is hidden.
 */
export type Variable = { readonly value: string; readonly digest: string | null } & (
  | { readonly file: FileState; readonly place?: undefined }
  | { readonly file?: undefined; readonly place: FileLocation }
);

/** One peer, or one option with its value, as `weave launch` gets it. */
export type Argument = {
  /** The name of the option without dashes; null for a peer. */
  readonly option: string | null;
  readonly value: string;
  /** The variable that holds the whole argument, such as PEERS. */
  readonly holder?: string;
  /** The variable that holds only the option's value. */
  readonly valueFrom?: string;
};

/**
 * Where a host's list of peers comes from: an environment file, the unit itself, the container of a host without a
 * unit, or a place that is not understood. Changes can edit the list only in a `file`.
 */
export type ListSource =
  | { readonly kind: 'file'; readonly variable: string; readonly file: FileState }
  | { readonly kind: 'unit'; readonly variable: string | null; readonly place: FileLocation }
  | { readonly kind: 'no-unit' }
  /** `why` continues a sentence that begins with the place: "/etc/x:3 runs ...". */
  | { readonly kind: 'unclear'; readonly place: FileLocation; readonly why: string };

/** The model of how a host starts weave. All code that depends on the unit or its files reads this model. */
export type Startup = {
  /** The directives of the unit and its drop-ins that take effect. */
  readonly directives: readonly Directive[];
  /** The environment files that the unit reads, in its order. */
  readonly files: readonly FileState[];
  /** The call of `weave launch`; null if the unit has none. */
  readonly launch: WeaveCall | null;
  /**
   * What the unit does once `weave launch` has started the container and returned.
   * - `attached`: it keeps a process running, such as `docker attach weave`.
   * - `remains`: it stays active without a process, by `RemainAfterExit=`.
   * - `ended`: it has nothing more to run.
   */
  readonly mode: 'attached' | 'remains' | 'ended';
  /** Whether a stop of the unit stops weave. */
  readonly stops: boolean;
  /** Where the unit runs `weave reset`, so that a restart deletes weave's data. */
  readonly resets: FileLocation | null;
  readonly variables: ReadonlyMap<string, Variable>;
  /** The variables that stand for whole arguments of `weave launch`, such as PEERS. */
  readonly holders: readonly string[];
  readonly options: readonly Argument[];
  /** The names of the options that follow a peer. Within the variable that has the list, the order is not known. */
  readonly optionsAfterPeers: readonly string[];
  readonly list: ListSource;
  /** The peers that weave is launched with; null if that is not known. */
  readonly peers: readonly string[] | null;
  /**
   * The password, which is empty if none is set; null if not known.
   * It is redacted, except after `withSecretsRevealed`.
   */
  readonly password: { readonly value: string; readonly digest: string | null } | null;
};

/** The name of the environment variable that holds the list of peers in Weave's guide for systemd. */
export const DEFAULT_VARIABLE = 'PEERS';
