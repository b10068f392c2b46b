import { clean } from '../base/text/clean.ts';
import type { Secret } from '../base/text/secret.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import type { HostReading } from '../host/host-state.ts';
import type { AddressChange, HostAddress, HostConfig, Inventory } from '../host/inventory.ts';
import type { Release } from '../host/release.ts';
import type { Command } from '../remote/command.ts';
import type { ProbeOptions } from '../remote/read-host.ts';
import type { SavedState } from './saved-state.ts';

// How a procedure declares the parameters of its changes. They pass through three forms:
//
//   Arguments (as typed) --resolve--> StoredParams --restore--> Params (the procedure's own type)
//
// The middle form is saved in the record of the cluster's maintenance lock, so that another console can resume.

/** One positional argument or option of a procedure's command. */
export type ArgumentSpec = {
  /**
   * Its form in the help: `<NAME>`, `[NAME]`, `<NAME...>`, `--name` or `--name <VALUE>`. An option's key is
   * its name in camel case.
   */
  readonly syntax: string;
  readonly description: string;
  /** The options that can't be given together with this one. */
  readonly conflicts?: readonly string[];
  /** The option that can be given in place of this required argument. */
  readonly replacedBy?: string;
};

type ArgumentSpecs = Readonly<Record<string, ArgumentSpec>>;

/** Arguments as a person typed them, by their keys. A secret is the answer to a prompt, and no declared argument. */
export type Arguments = Readonly<Record<string, string | readonly string[] | boolean | Secret | undefined>>;

/**
 * The type of an argument's value, by its syntax. The cases, in order: `<NAME...>` is a list, `--name <VALUE>` an
 * optional string, `--name` a boolean, `<NAME>` a string, and `[NAME]` an optional string.
 */
type ValueOf<Syntax> = Syntax extends `${string}...${string}`
  ? readonly string[]
  : Syntax extends `--${string} <${string}>`
    ? string | undefined
    : Syntax extends `--${string}`
      ? boolean
      : Syntax extends `<${string}>`
        ? string
        : string | undefined;

/** The resolved parameters of one change. Only `saved` goes into the lock record; the rest stays in memory. */
export type StoredParams = {
  readonly saved: SavedState;
  /** A value that must not be saved, such as a password. A resumed change therefore lacks it. */
  readonly secret?: Secret;
  /** A password that is generated on resume, to stand in for the lost `secret`. */
  readonly substitute?: Secret;
  /** The text of a weave script, for a change that needs both a script and a password. */
  readonly script?: Secret;
  /** A host outside the cluster that the change only reads. */
  readonly sourceHost?: HostConfig;
};

/** Where a new password comes from. `readFile` throws UsageProblem if the file can't be read. */
export type PasswordSource = { readonly generate: () => Secret; readonly readFile: (path: string) => Secret };

/** A question that the console asks for arguments. `toArguments` throws UsageProblem for a wrong answer. */
export type Prompt = {
  /** Whether to ask at all. By default the console always asks. */
  readonly isNeeded?: (view: ClusterView) => boolean;
  readonly about: (view: ClusterView) => readonly string[];
  readonly label: string;
  readonly isHidden?: true;
  readonly toArguments: (answer: string) => Arguments;
};

/**
 * Reads and identifies the weave scripts that arguments name. Both functions throw UsageProblem for any other
 * content.
 */
export type ScriptReader = {
  /** Reads the script at this path. Returns null if the word is no path. */
  readonly readFile: (
    word: string,
  ) => { readonly release: Release; readonly path: string; readonly text: Secret } | null;
  readonly identify: (text: string, name: string) => Release;
};

/** What a procedure may look up to turn arguments into parameters. None of it changes a host. */
export type Lookups = {
  readonly inventory: Inventory;
  readonly view: ClusterView;
  readonly scripts: ScriptReader;
  readonly passwords: PasswordSource;
  /** Finds a host by its address or name. Throws UsageProblem if there is none. */
  readonly findHost: (word: string) => HostConfig;
  /**
   * Makes `[USER@]HOST` readable without adding it to the cluster. It is missing where no other host can be
   * reached.
   */
  readonly reachHost?: (destination: string) => Promise<HostConfig>;
  readonly readHost: (host: HostConfig, options: ProbeOptions) => Promise<HostReading>;
  /** Runs a command that prints a script, and returns that text or why it failed. */
  readonly fetchScript: (
    host: HostAddress,
    command: Command<'reads'>,
  ) => Promise<{ text: string } | { problem: string }>;
};

/**
 * How a procedure gets its parameters. Functions throw UsageProblem for bad input. Most procedures use
 * `defineParams`.
 */
export type ParamsSpec<Params> = {
  readonly args: ArgumentSpecs;
  /** A sentence that lists the forms of the command, for the error about a surplus word. */
  readonly usage?: string;
  /** Set if a surplus word may be a secret, so that the error must not repeat it. */
  readonly hidesWords?: true;
  /** Valid arguments, with which tests build the procedure. */
  readonly example: Arguments;

  // Checking the arguments

  /** Rejects what is wrong without asking a host. Files are checked only if their readers are given. */
  readonly validate?: (args: Arguments, scripts?: ScriptReader, passwords?: PasswordSource) => void;
  /** Rejects arguments that don't fit this number of new hosts. */
  readonly checkNewHostCount?: (args: Arguments, count: number) => void;
  /** Rejects arguments that name an unknown host, before the console opens. */
  readonly checkHostNames?: (
    args: Arguments,
    scripts: ScriptReader,
    findHost: (word: string) => Promise<unknown>,
  ) => Promise<void>;

  // Converting between the three forms

  /** Returns the arguments that follow from the word by which a person named the target. */
  readonly impliedBy?: (word: string, view: ClusterView) => Arguments;
  readonly resolve: (args: Arguments, lookups: Lookups) => StoredParams | Promise<StoredParams>;
  /** Like `resolve`, but asks no host. It serves to pre-check a change that is suggested as the fix of a problem. */
  readonly resolveFromView?: (args: Arguments, view: ClusterView) => StoredParams;
  /** Returns the parameters, or undefined if a lock record doesn't have valid ones. */
  readonly restore: (stored: StoredParams) => Params | undefined;
  /** For a change that moves a host: returns its change of address, so that even planning connects to the new one. */
  readonly addressChange?: (stored: StoredParams) => AddressChange | undefined;
  /** Returns the arguments that would start the same change again. */
  readonly toArguments: (saved: SavedState) => Arguments;

  // Asking for arguments

  /** The question that the console asks for the arguments. By default it asks for the required ones. */
  readonly prompt?: Prompt;
  /** Returns the question that these arguments leave open, which the console asks before it opens the plan. */
  readonly openQuestion?: (args: Arguments) => Prompt | undefined;

  // Recovering on resume what was not saved

  /** Arguments that make `resolve` generate a password, such as `{ encrypt: true }`. It becomes the `substitute`. */
  readonly substituteFrom?: Arguments;
  /** Returns arguments that make `resolve` find the `sourceHost` again, if the change may have one. */
  readonly sourceHostFrom?: (saved: SavedState) => Arguments | undefined;
};

const isOption = ({ syntax }: ArgumentSpec): boolean => syntax.startsWith('--');
const isList = ({ syntax }: ArgumentSpec): boolean => syntax.includes('...');

/** Returns the options among these arguments, with their keys. */
export const optionSpecs = (specs: ArgumentSpecs = {}) =>
  Object.entries(specs).filter(([, spec]) => isOption(spec));

/** Returns the positional ones among these arguments, with their keys. */
export const positionalSpecs = (specs: ArgumentSpecs = {}) =>
  Object.entries(specs).filter(([, spec]) => !isOption(spec));

/** Assigns words to the positional arguments in their order, and returns the words that are left over. */
export const assignWords = (
  specs: ArgumentSpecs | undefined,
  words: readonly string[],
): { args: Arguments; rest: string[] } => {
  const rest = [...words];
  const assigned: Record<string, Arguments[string]> = {};
  for (const [key, spec] of positionalSpecs(specs)) {
    // A list takes all remaining words.
    assigned[key] = isList(spec) ? rest.splice(0) : rest.shift();
  }
  return { args: assigned, rest };
};

/** Returns the value of an argument as a list of texts. It is empty if the argument was not given. */
function toWords(value: Arguments[string]): readonly string[] {
  if (value === undefined || value === false) return [];
  return Array.isArray(value) ? value.map(String) : [String(value)];
}

/** Returns the value of an argument from what `toWords` has made of it. */
function fromWords(spec: ArgumentSpec, words: readonly string[]): Arguments[string] {
  const isFlag = isOption(spec) && !spec.syntax.includes(' ');
  if (isFlag) return words.length > 0;
  return isList(spec) ? words : words[0];
}

/** Returns arguments as the words of a command line. */
export const formatArguments = (specs: ArgumentSpecs | undefined, args: Arguments): readonly string[] =>
  Object.entries(specs ?? {}).flatMap(([key, spec]) => {
    const value = args[key];
    if (value === undefined || value === false) return [];
    const flag = isOption(spec) ? spec.syntax.split(' ', 1) : [];
    if (value === true) return flag;
    const words = toWords(value);
    return words.length === 0 ? [] : [...flag, ...words];
  });

/** Returns the bare name in a syntax: `--from` for `--from <FILE>`, and `HOST` for `<HOST...>`. */
const argumentName = (syntax: string): string => syntax.replace(/ .*|[<>[\].]/g, '');

/** Returns the key under which the saved state has the words of an argument. */
const savedKey = (argumentKey: string): string => `arg:${argumentKey}`;

/** The longest value that a lock record keeps whole. */
const MAX_LENGTH = 255;

/** Throws UsageProblem if a required argument is missing, or if a lock record can't store a value as it is. */
function validateWords({ syntax }: ArgumentSpec, words: readonly string[]): void {
  const isRequired = syntax.startsWith('<');
  if (isRequired && words.length === 0)
    throw new UsageProblem(`The argument ${syntax.slice(1, -1)} is missing.`);
  const wrong = words.find((word) => clean(word, MAX_LENGTH) !== word);
  if (wrong === undefined) return;
  const fault =
    wrong.length > MAX_LENGTH
      ? `more than ${MAX_LENGTH} characters`
      : 'a line break or another control character';
  // Only the name is shown: what follows `=` may be a secret that was given to the wrong command.
  const variableName = /^(\w{1,64})=/.exec(wrong)?.[1];
  const name = variableName ?? argumentName(syntax);
  throw new UsageProblem(`The value of ${name} has ${fault}. Nothing was changed.`);
}

/**
 * Declares parameters that follow from the arguments alone. The arguments are saved in the log and the lock record, so
 * none may be a secret, and `parse` checks them again when a change is resumed.
 */
export const defineParams = <const Specs extends ArgumentSpecs, Params>(declared: {
  readonly args: Specs;
  readonly example: Arguments;
  readonly parse: (args: { readonly [Key in keyof Specs]: ValueOf<Specs[Key]['syntax']> }) => Params;
}): ParamsSpec<Params> => {
  const specs = Object.entries(declared.args);
  const save = (args: Arguments): SavedState =>
    Object.fromEntries(specs.map(([key]) => [savedKey(key), toWords(args[key])]));
  const toArguments = (saved: SavedState): Arguments =>
    Object.fromEntries(specs.map(([key, spec]) => [key, fromWords(spec, saved[savedKey(key)] ?? [])]));
  const parse = (saved: SavedState): Params => {
    for (const [key, spec] of specs) validateWords(spec, saved[savedKey(key)] ?? []);
    return declared.parse(toArguments(saved) as Parameters<typeof declared.parse>[0]);
  };
  const resolve = (args: Arguments): StoredParams => {
    // Parsing throws if the arguments are invalid. Its result is not needed until `restore`.
    parse(save(args));
    return { saved: save(args) };
  };
  const restore = ({ saved }: StoredParams): Params | undefined => {
    // A lock record drops values for which it has no room. A missing option must not read as one that was not given.
    if (specs.some(([key]) => saved[savedKey(key)] === undefined)) return undefined;
    try {
      return parse(saved);
    } catch (error) {
      if (error instanceof UsageProblem) return undefined;
      throw error;
    }
  };
  const { args, example } = declared;
  return { args, example, validate: resolve, resolve, resolveFromView: resolve, restore, toArguments };
};
