import { memoize } from '../../base/memoize.ts';
import { REDACTED } from '../../base/text/secret.ts';
import { SECRET_NAME } from '../../weave/harmless-patterns.ts';
import { mayHoldPassword, parseArguments, parsePeers, splitArguments } from '../../weave/launch-arguments.ts';
import { shortName } from '../address.ts';
import { matchesFilePattern, parseEnvironmentPaths } from '../files/environment-paths.ts';
import { type PassedVariables, referencedVariables } from '../files/redaction.ts';
import {
  type Directive,
  effectiveDirectives,
  type FileLocation,
  findWeaveCalls,
  parseCommands,
  parseDirectives,
  referencedVariable,
  splitUnitWords,
  type WeaveCall,
} from '../files/unit-directives.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { reconstructLaunch } from './container-launch.ts';

// Works out how a host starts weave, from its systemd unit and environment files. For example:
//
//   ExecStartPre=weave launch --port $PORT $PEERS      with PORT=7000 and PEERS="--no-dns 10.0.0.1"
//
// has three `Argument`s: the option `port`, whose `valueFrom` is PORT, and the option `no-dns` and the peer 10.0.0.1,
// whose `holder` is PEERS. The entry point is `analyzeStartup`.
//
// The facts come from the probe, a script run on the host. It replaces each secret by `(removed)`, and reports a digest
// of it in `hidden`. If the unit runs a shell script, the probe reports its lines as directives with made-up keys:
// `Script` for a command, and `ScriptSets` for a line that may set the arguments of `weave launch`.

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

/** Returns all environment files that the probe looked for on a host, including missing and unreadable ones. */
export const environmentFiles = ({ file, setup }: HostFacts): readonly FileState[] => [
  file,
  ...(setup?.otherFiles ?? []),
];

/**
 * Returns the unit of weave's guide.
 * A host without a unit will get it, and hosts in older snapshots are taken to have it.
 */
const guideDirectives = ({ variable }: FileState): readonly Directive[] => {
  const lines = [
    '[Service]',
    `ExecStartPre=weave launch --no-restart $${variable || DEFAULT_VARIABLE}`,
    'ExecStart=docker attach weave',
    'ExecStop=weave stop',
    '[Install]',
    'WantedBy=multi-user.target',
  ];
  return parseDirectives(lines.join('\n'), 'the unit');
};

/**
 * Returns the directives in effect, and the environment files that they name.
 * If the unit is not known, that of weave's guide is assumed.
 */
const resolveUnit = (facts: HostFacts): Pick<Startup, 'directives' | 'files'> => {
  const { setup, file, unitFile, hostname } = facts;
  // Older snapshots lack `setup`, so the text of the unit file is parsed instead.
  const unitText = setup ? undefined : unitFile.content?.reveal();
  let directives = setup?.directives ?? null;
  if (unitText !== undefined) directives = parseDirectives(unitText, unitFile.path);
  if (directives === null) return { directives: guideDirectives(file), files: [file] };
  const patterns = setup?.patterns ?? parseEnvironmentPaths(unitText ?? '', 'weave.service', hostname);
  const all = environmentFiles(facts);
  return {
    directives: effectiveDirectives(directives),
    files: patterns.flatMap(({ path }) => all.filter(({ name }) => matchesFilePattern(path, name))),
  };
};

/**
 * Collects the variables for weave.
 * As in systemd, files override `Environment=`, and `NAME=VALUE weave` overrides both.
 */
const collectVariables = (
  { directives, files, launch }: Pick<Startup, 'directives' | 'files' | 'launch'>,
  hidden: Readonly<Record<string, string>>,
): ReadonlyMap<string, Variable> => {
  const variables = new Map<string, Variable>();
  const addAssignments = (place: FileLocation, words: readonly { readonly text: string }[]) => {
    for (const { text } of words) {
      const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? [];
      if (name) variables.set(name, { value, digest: hidden[name.toUpperCase()] ?? null, place });
    }
  };
  const addFile = (file: FileState) => {
    for (const [name, text] of Object.entries(file.settings)) {
      // The variable with the list is stored in two parts: its options in `settings`, and its peers in `peers`.
      const value = name === file.variable ? [text, ...(file.peers ?? [])].join(' ').trim() : text;
      const digest = name === 'WEAVE_PASSWORD' ? file.passwordDigest : file.hidden[name.toUpperCase()];
      variables.set(name, { value, digest: digest ?? null, file });
    }
  };

  for (const directive of directives)
    if (directive.key === 'Environment') addAssignments(directive, splitUnitWords(directive.value));
  for (const file of files) addFile(file);
  // A variable that has only peers may be missing from `settings`.
  for (const file of files)
    if (file.peers && !(file.variable in file.settings))
      variables.set(file.variable, { value: file.peers.join(' '), digest: null, file });
  if (launch) addAssignments(launch.directive, launch.before);
  return variables;
};

type ExpandedWord = Pick<Argument, 'holder' | 'valueFrom'> & { readonly text: string };

/**
 * Expands the variables in the arguments of a launch. `$NAME` and `${NAME}` are treated alike: systemd splits only the
 * first into words, but the weave script then splits the second.
 */
const expandArguments = (launch: WeaveCall, variables: Startup['variables']) => {
  const holders: string[] = [];
  const expand = (text: string) =>
    text.replace(/\$\{?([A-Za-z_]\w*)\}?/g, (_, name: string) => variables.get(name)?.value ?? '');
  const words: ExpandedWord[] = [];
  for (const argument of parseArguments(launch.words)) {
    const variable = referencedVariable(argument.value);
    const standsAlone = argument.option === null && variable !== undefined;
    if (standsAlone) {
      // Such as `$PEERS`, which expands to any number of arguments.
      holders.push(variable);
      for (const { text } of splitArguments(expand(argument.value))) words.push({ text, holder: variable });
    } else {
      for (const { text } of argument.words) words.push({ text: expand(text), valueFrom: variable });
    }
  }
  // The expanded words are parsed again, since a variable may have brought in options.
  const all = parseArguments(words).map(({ option, value, words: [first] }): Argument => {
    return { option, value, holder: first?.holder, valueFrom: first?.valueFrom };
  });
  return { holders, all };
};

/** Returns the names of the options that follow a peer. */
export const namesAfterPeers = (all: readonly Argument[]): readonly string[] => {
  const first = all.findIndex(({ option, value }) => option === null && value !== '');
  return first < 0 ? [] : all.slice(first).flatMap(({ option }) => option ?? []);
};

/** Whether a peer argument is not literal: it still has `$` or a backtick after expansion, or was redacted. */
const isComputed = ({ option, value }: Argument): boolean =>
  option === null && /[$`]|^\(removed\)$/.test(value);

/** Returns why the unit's launch of weave is not understood; null if it is. */
const whyUnclear = (
  directives: readonly Directive[],
  all: readonly Argument[],
  path: string,
): Extract<ListSource, { kind: 'unclear' }> | null => {
  const unclear = (place: FileLocation, why: string) => ({ kind: 'unclear', place, why }) as const;
  const [launch, second] = findWeaveCalls(directives, 'launch');
  const scriptAssignment = directives.find(({ key }) => key === 'ScriptSets');
  const main = directives.find(({ key }) => key === 'ExecStart') ?? { path, line: 1 };
  if (!launch) return unclear(main, "doesn't run weave launch");
  if (second) return unclear(second.directive, 'runs weave launch a second time');
  if (scriptAssignment) return unclear(scriptAssignment, 'may set the arguments of weave launch in a script');
  const hasListInScript =
    launch.directive.key === 'Script' && all.some((argument) => argument.option === null && !argument.holder);
  // An odd word inside PEERS still leaves it clear where the list is.
  const hasComputedPeer = all.filter(isComputed).some(({ holder }) => holder !== DEFAULT_VARIABLE);
  if (hasComputedPeer) return unclear(launch.directive, 'computes the arguments of weave launch');
  return hasListInScript ? unclear(launch.directive, 'has the list of peers in a script') : null;
};

/** Returns the one variable that holds all peers, or would hold them; undefined if there is none. */
const findListVariable = (
  { variables, holders }: Pick<Startup, 'variables' | 'holders'>,
  peers: readonly Argument[],
): string | undefined => {
  const peerHolders = [...new Set(peers.map(({ holder }) => holder))];
  if (peerHolders.length > 1) return undefined;
  if (peerHolders.length === 1) return peerHolders[0];
  // There are no peers yet: prefer a variable that is named for them, then one that is empty.
  const namedForPeers = holders.findLast((name) => /PEER/i.test(name));
  return namedForPeers ?? holders.findLast((name) => !variables.get(name)?.value);
};

/** Chooses the environment file for a list variable that no readable file sets. `files` are those the unit reads. */
const chooseListFile = (facts: HostFacts, files: readonly FileState[]): FileState | undefined => {
  const isNamedByConfig = facts.setup?.isFileConfigured !== false;
  if (isNamedByConfig) return facts.file;
  // An unreadable file may set the variable.
  const unreadable = files.findLast(({ state }) => state === 'unreadable');
  if (unreadable) return unreadable;
  const notHostSpecific = files.filter(({ name }) => !name.includes(`.${facts.hostname}`));
  return notHostSpecific.find(({ name }) => name === facts.file.name) ?? notHostSpecific[0];
};

/** Finds the file or the place in the unit that the list of peers comes from. */
const findListSource = (
  facts: HostFacts,
  { files, variables, holders }: Pick<Startup, 'files' | 'variables' | 'holders'>,
  peers: readonly Argument[],
  place: FileLocation,
): ListSource => {
  const variable = findListVariable({ variables, holders }, peers);
  if (variable === undefined) return { kind: 'unit', variable: null, place };
  const definition = variables.get(variable);
  const hasUnreadableFile = files.some(({ state }) => state === 'unreadable');
  // Files override `Environment=`, so peers that the unit sets count only if no unreadable file may replace them.
  if (definition?.place && peers.length > 0 && !hasUnreadableFile)
    return { kind: 'unit', variable, place: definition.place };
  const file = definition?.file ?? chooseListFile(facts, files);
  return file ? { kind: 'file', variable, file } : { kind: 'unit', variable, place };
};

/**
 * Tells what the unit does after launching weave: it stays attached to it, remains active without a
 * process, or ends.
 */
const detectUnitMode = (directives: readonly Directive[], launch: WeaveCall | null): Startup['mode'] => {
  const last = (name: string) => directives.findLast(({ key }) => key === name)?.value ?? '';
  if (/^(?:yes|true|on|1)$/i.test(last('RemainAfterExit'))) return 'remains';
  if (['oneshot', 'forking'].includes(last('Type'))) return 'ended';
  const main = directives.filter(({ key }) => key === 'ExecStart' || key === 'Script').flatMap(parseCommands);
  const hasBlockingCommand = main.some((words) =>
    words.some(({ text }) => /^(?:attach|logs|wait)$|(?:sleep|tail)$/.test(text)),
  );
  // It is not known which directive runs a script. Without an `ExecStartPre=`, it is taken to be `ExecStart=`.
  const isLaunchMainProcess =
    launch?.directive.key === 'Script' ? !last('ExecStartPre') : launch?.directive.key === 'ExecStart';
  return isLaunchMainProcess && !hasBlockingCommand ? 'ended' : 'attached';
};

const stopsWeave = (directives: readonly Directive[]): boolean =>
  directives
    .filter(({ key }) => key.startsWith('ExecStop'))
    .flatMap(parseCommands)
    .some((words) => words.some(({ text }) => /^(?:stop|reset|kill|rm)$/.test(text)));

/** Finds the password of weave. `--password` overrides the variable, and weave takes an empty password for none. */
const findPassword = (
  { options, variables }: Pick<Startup, 'options' | 'variables'>,
  hidden: Readonly<Record<string, string>>,
): NonNullable<Startup['password']> => {
  const option = options.findLast((argument) => argument.option === 'password');
  const fromVariable = (name: string) => {
    const variable = variables.get(name);
    return { value: variable?.value ?? '', digest: variable?.digest ?? null };
  };
  if (option === undefined) return fromVariable('WEAVE_PASSWORD');
  if (option.valueFrom !== undefined) return fromVariable(option.valueFrom);
  // The option has a literal value. Its digest is kept with the file that has the option, or else with the unit.
  const fileWithOption = variables.get(option.holder ?? '')?.file;
  const digests = fileWithOption?.hidden ?? hidden;
  return { value: option.value, digest: digests['--password'] ?? null };
};

/** Returns the peers in the file that has the list, even if the unit doesn't read it. A missing file lists none. */
const peersInFile = ({ file, variable }: Extract<ListSource, { kind: 'file' }>): readonly string[] | null => {
  if (file.state === 'unreadable') return null;
  return file.variable === variable ? (file.peers ?? []) : parsePeers(file.settings[variable] ?? '');
};

/** Works out from the facts of a host how it starts weave: its launch line, variables, password and list of peers. */
export const analyzeStartup = memoize((facts: HostFacts): Startup => {
  const { setup, unit, container, file } = facts;
  const hidden = setup?.hidden ?? {};
  const { directives, files } = resolveUnit(facts);
  const launch = findWeaveCalls(directives, 'launch')[0] ?? null;
  const variables = collectVariables({ directives, files, launch }, hidden);
  const { holders, all } = launch ? expandArguments(launch, variables) : { holders: [], all: [] };
  const options = all.filter((argument) => argument.option !== null);
  const peerArguments = all.filter((argument) => argument.option === null);
  const common = {
    directives,
    files,
    launch,
    mode: detectUnitMode(directives, launch),
    stops: stopsWeave(directives),
    resets: findWeaveCalls(directives, 'reset')[0]?.directive ?? null,
    variables,
    holders,
    options,
    optionsAfterPeers: namesAfterPeers(all),
  };
  const hasContainerButNoUnit =
    unit.known && unit.value.load === 'not-found' && container.known && container.value.status !== 'absent';
  // Null if the unit shows how weave is launched.
  const opaqueSource =
    setup && hasContainerButNoUnit
      ? ({ kind: 'no-unit' } as const)
      : whyUnclear(directives, all, facts.unitFile.path);
  if (opaqueSource === null && launch !== null) {
    const list = findListSource(facts, common, peerArguments, launch.directive);
    const areFilesReadable = files.every(({ state }) => state !== 'unreadable');
    const peersInUnit = areFilesReadable ? peerArguments.map(({ value }) => value) : null;
    return {
      ...common,
      list,
      peers: list.kind === 'file' ? peersInFile(list) : peersInUnit,
      password: areFilesReadable ? findPassword(common, hidden) : null,
    };
  }
  // The unit is missing or not understood, so the arguments of the container stand in for it.
  const running = setup?.runningArguments
    ? reconstructLaunch(splitArguments(setup.runningArguments), facts.hostname)
    : null;
  const digest = file.runningPasswordDigest;
  return {
    ...common,
    options: running?.options ?? options,
    list: opaqueSource ?? { kind: 'no-unit' },
    peers: running?.peers ?? file.peers,
    password: digest === null ? null : { value: REDACTED, digest },
  };
});

type Facts = HostFacts | null | undefined;

/** Returns the peers that weave is launched with on a host; null if that is not known. */
export const launchPeers = (facts: Facts): readonly string[] | null =>
  facts ? analyzeStartup(facts).peers : null;

/** Returns the value of an option of `weave launch` on a host, such as `port`; null if it isn't given. */
export const launchOption = (facts: Facts, name: string): string | null => {
  if (!facts) return null;
  const given = analyzeStartup(facts).options.findLast(({ option }) => option === name);
  if (!given) return null;
  // systemd expands %H to the host name, and %l to the host name without its domain.
  return given.value.replace(/%[Hl]/g, (specifier) =>
    specifier === '%l' ? shortName(facts.hostname) : facts.hostname,
  );
};

/** Returns the value of an environment variable that weave gets on a host; null if it is not set, or empty. */
export const launchVariable = (facts: HostFacts, name: string): string | null =>
  analyzeStartup(facts).variables.get(name)?.value || facts.start.unitVariables[name] || null;

/** Returns the variables that the unit of a host passes to weave. They decide what may be shown of its files. */
export const passedVariables = (facts: HostFacts): PassedVariables => {
  const { holders, options, directives } = analyzeStartup(facts);
  const isHarmless = (name: string) =>
    name === facts.file.variable || !new RegExp(SECRET_NAME, 'i').test(name);
  return {
    names: referencedVariables(directives),
    holders: [DEFAULT_VARIABLE, facts.file.variable, ...holders].filter(isHarmless),
    values: options.flatMap(({ option, valueFrom }) =>
      valueFrom && !mayHoldPassword(`--${option}`) ? valueFrom : [],
    ),
  };
};
