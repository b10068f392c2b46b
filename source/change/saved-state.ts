import type { HostAddress } from '../host/inventory.ts';
import { ROLLBACK_NOTE } from '../lock/record.ts';

/**
 * What a change remembers because nobody can read it later, such as the addresses that a removed peer owned.
 * This is the form that lock records and logs store. Code reads and writes it through `defineState`.
 */
export type SavedState = Readonly<Record<string, readonly string[]>>;

/** One value of the saved state: the key that it is stored under, and how it is converted. */
type Field<Value> = {
  readonly key: string;
  readonly decode: (stored: readonly string[]) => Value;
  readonly encode: (value: Value) => readonly string[];
};

/** Declares a field of the saved state, stored under `key`, that holds a list of texts. */
export const listField = (key: string): Field<readonly string[]> => ({
  key,
  decode: (stored) => stored,
  encode: (value) => value,
});

/** Declares a field of the saved state, stored under `key`, that holds one text, or null for "there is none". */
export const textField = (key: string): Field<string | null> => ({
  key,
  decode: ([text = null]) => text,
  encode: (value) => (value === null ? [] : [value]),
});

/** Declares a field of the saved state, stored under `key`, that holds a number. */
export const numberField = (key: string): Field<number> => ({
  key,
  decode: ([text = 0]) => Number(text),
  encode: (value) => [String(value)],
});

/** Declares a field of the saved state, stored under `key`, that is either true or missing. */
export const flagField = (key: string): Field<true> => ({ key, decode: () => true, encode: () => ['yes'] });

/** The values of some fields. A value is missing until a step saves it, and if the lock record had no room for it. */
type Values<Fields> = {
  readonly [Name in keyof Fields]?: Fields[Name] extends Field<infer Value> ? Value : never;
};

/**
 * Declares typed fields of the saved state. With a `host`, `read` and `write` use that host's own copy of them.
 *
 *     const state = defineState({ bootId: textField('boot') });
 *     const saved = state.write({ bootId: 'abc' }, 'h1'); // { 'boot:h1': ['abc'] }
 *     state.read(saved, 'h1'); // { bootId: 'abc' }
 */
export const defineState = <Fields extends Readonly<Record<string, Omit<Field<unknown>, 'encode'>>>>(
  fields: Fields,
) => {
  // The constraint omits `encode`, whose parameter type would reject every typed field. The cast brings it back.
  const entries = Object.entries(fields) as [keyof Fields, Field<unknown>][];
  const keyFor = (key: string, host?: HostAddress) => (host === undefined ? key : `${key}:${host}`);
  return {
    keys: (host?: HostAddress): readonly string[] => entries.map(([, { key }]) => keyFor(key, host)),
    read: (saved: SavedState, host?: HostAddress) => {
      const values: Partial<Record<keyof Fields, unknown>> = {};
      for (const [name, { key, decode }] of entries) {
        const stored = saved[keyFor(key, host)];
        if (stored !== undefined) values[name] = decode(stored);
      }
      return values as Values<Fields>;
    },
    write: (values: Values<Fields>, host?: HostAddress): SavedState =>
      Object.fromEntries(
        entries.flatMap(([name, { key, encode }]) =>
          values[name] === undefined ? [] : [[keyFor(key, host), encode(values[name])]],
        ),
      ),
  };
};

/** The saved state that several procedures share. Lock records store it, so a new key for a field needs a migration. */
export const changeState = defineState({
  /** The peers whose absence a person accepted. */
  absentPeers: listField('away'),
  /** Those of them that SSH lost during the change. They get no further step, even if they return. */
  leftOutHosts: listField('left-out'),
  /** What PEERS must list when the change is done. */
  peerList: listField('list'),
  /** The host whose files are copied. */
  copySource: textField('template'),
  /** The entry of the new peer in PEERS, if that is not its address. Of several new peers, each has its own copy. */
  newEntry: textField('entry'),
  /** The word that a person types to confirm a step that can't be undone. */
  confirmWord: textField('word'),
  /** The checksum of the plan file that the change was started from. */
  reviewedPlan: textField('plan'),
  /** The steps that were skipped. */
  skippedSteps: listField('skipped'),
  /** The steps that had nothing to do. */
  unchangedSteps: listField('unchanged'),
  /** The last of the steps whose commands were sent at once, ahead of their turn. */
  lastStepOfBatch: textField('batch'),
  /** Set once the units of a new cluster were seen to prime it. */
  primedByUnits: flagField('primed-by-units'),
  /** The weave versions that the restarted peers will start with. */
  nextVersions: listField('versions'),
  /** Set once a person has chosen the procedure's rollback. */
  rollingBack: flagField(ROLLBACK_NOTE),
  /** The peers that a rollback restarts, because the change has stopped their weave or given it the new files. */
  restartedPeers: listField('restarted'),
  /** Those of them whose turn had not passed its proof when the rollback was chosen. */
  unprovedPeers: listField('unproved'),
});

/** Whether a run has switched to the steps of its procedure's `rollback`. */
export const isRollingBack = ({ saved }: { readonly saved: SavedState }): boolean =>
  changeState.read(saved).rollingBack === true;

/** The saved state about the peer that a change removes. */
export const removalState = defineState({
  /** Its weave peer name. Null if it has none, or owns no addresses. */
  peerName: textField('name'),
  nickname: textField('nickname'),
  /** How the peer name was known: the source of the evidence, and the date of a record. */
  nameSource: textField('name-source'),
  nameDate: numberField('name-date'),
  /** The peer name that a person chose for the dead host `chosenFor`. Null if they said that it owns no addresses. */
  chosenName: textField('chosen-name'),
  chosenFor: textField('chosen-for'),
  /** The address ranges that it owned. */
  ownedRanges: listField('owned'),
  /** The `IP:PORT` pairs at which the other peers connected to it. */
  endpoints: listField('addresses'),
  /** The containers that were attached there. They are saved only for the record. */
  containers: listField('containers'),
  /** The running units there that would start weave again. */
  starters: listField('starters'),
  /** The peer that runs `weave rmpeer`. */
  executor: textField('executor'),
  /** Its address, if it already refused SSH at the pre-check. */
  refusedSsh: listField('refused'),
  /** Its address, if the pre-check has read the host, and found weave reset. */
  resetHost: textField('was-reset'),
});

/** The saved state of each host, which is read and written with that host's address. */
export const hostState = defineState({
  peerName: textField('name'),
  /** How many addresses it owned. */
  addressCount: numberField('share'),
  wasStopped: flagField('stopped'),
  bootId: textField('boot'),
  userspace: textField('userspace'),
  sysinit: textField('sysinit'),
  /** Its connection targets that name the peer that is removed. */
  targetsToForget: listField('targets'),
});

/** What the final check leaves to a person, as the log stores it. */
export const endState = defineState({
  trafficFaults: listField('end-traffic'),
  /** Why the traffic or the containers of some hosts are not known. */
  untested: listField('end-untested'),
  lostContainers: listField('end-containers'),
  undoneEdits: listField('end-files'),
  unreadEdits: listField('end-unread-files'),
  /** Why the last test doesn't prove that all containers can talk. It is empty if it does, and missing without a test. */
  unproved: listField('end-unproved'),
  gaps: listField('end-gaps'),
});

/** Returns the saved state without the fields that `fields` has. */
export const withoutFields = (saved: SavedState, fields: SavedState): SavedState =>
  Object.fromEntries(Object.entries(saved).filter(([key]) => !(key in fields)));

/** Merges the state that `save` returns for each host. */
export const saveEach = (ids: readonly HostAddress[], save: (id: HostAddress) => SavedState): SavedState =>
  Object.assign({}, ...ids.map(save));
