import type { Argument, Variable } from '../host/startup/startup-model.ts';

// Decides which text of a real host may go into the files of its simulated copy. Shell scripts read those files on the
// user's machine, so a word from a snapshot must never be able to run a command there.

/** Returns a numbered stand-in for a value, such as `value-3`. Equal values get the same number. */
export type StandIn = (value: string) => string;

/** Whether a word from a host is safe to write into the files of a simulated host. */
export const isSafeWord = (word: string | null | undefined): word is string =>
  /^\w[\w.:-]{0,252}$/.test(word ?? '');
/** Whether a word is an IPv4 range in CIDR notation, with a prefix of at most 30 bits. */
export const isCidrRange = (word: string | null | undefined): word is string =>
  /^\d{1,3}(\.\d{1,3}){3}\/([12]?\d|30)$/.test(word ?? '');
/** Removes the port from an entry of PEERS. The simulation has only weave's default port. */
export const withoutPort = (entry: string): string => entry.replace(/^([^:]+):\d+$/, '$1');
/** Returns the entries of PEERS without their ports, and drops those that are not safe words. */
export const safeEntries = (entries: readonly string[]): readonly string[] =>
  entries.map(withoutPort).filter(isSafeWord);

/** Formats a launch option for the copy, with `password` in place of the real one; null if it isn't safe to copy. */
export const copyOption = ({ option, value }: Argument, password: string): string | null => {
  if (option === null) return null;
  if (option === 'password') return value === '' ? null : `--password=${password}`;
  if (/^no-[a-z-]+$/.test(option)) return `--${option}`;
  const isSafeRange = /^ipalloc-(?:range|default-subnet)$/.test(option) && isCidrRange(value);
  const isSafeSetting = /^(?:name|nickname|mtu|conn-limit|log-level)$/.test(option) && isSafeWord(value);
  return isSafeRange || isSafeSetting ? `--${option}=${value}` : null;
};

/** Matches the variables that are copied unchanged. Others, such as PATH, could affect programs that run locally. */
const HARMLESS =
  /^(?:WEAVE_(?:MTU|NO_[A-Z_]+|DEBUG)|CHECKPOINT_DISABLE|CONN_LIMIT|DOCKER_API_VERSION)=[\w.]*$/;

/** Formats a variable as a line for the copy. A value that is not known to be harmless gets a substitute. */
export const copyVariable = (name: string, { value, digest }: Variable, serial: StandIn): string => {
  if (HARMLESS.test(`${name}=${value}`)) return `${name}=${value}\n`;
  // With the prefix COPY_OF_ the variable has no effect, but still shows where hosts differ.
  const copiedName = name === 'WEAVE_PASSWORD' ? name : `COPY_OF_${name}`;
  const standIn = value === '' ? '' : serial(digest ?? value);
  return `${copiedName}=${standIn}\n`;
};
