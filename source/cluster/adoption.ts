import { withPeerList, withVariable } from '../host/files/environment-edit.ts';
import {
  applyEdits,
  type Directive,
  formatLocation,
  referencedVariable,
  splitUnitWords,
  type TextEdit,
  type WeaveCall,
  type Word,
} from '../host/files/unit-directives.ts';
import type { HostFacts } from '../host/host-facts.ts';
import { unitTexts, withSystemdFile, withUnitFile } from '../host/predicted-facts.ts';
import { type RunningLaunch, reconstructLaunch } from '../host/startup/container-launch.ts';
import { canRestartAfterCrash } from '../host/startup/crash-restart.ts';
import { analyzeStartup, launchOption } from '../host/startup/startup.ts';
import { DEFAULT_VARIABLE, type Startup } from '../host/startup/startup-model.ts';
import { PLAIN_WORD, parseArguments } from '../weave/launch-arguments.ts';
import { pathOnHost } from './host-layout.ts';

// Plans the file edits after which a host launches weave with the complete list of peers from an environment file.
// - In an existing systemd unit, `weave launch 10.0.0.1` becomes `weave launch $PEERS`, and the file gets `PEERS="…"`.
// - A host without a unit gets the one from weave's guide, and a file with the running container's settings.
// All facts here must come from `withSecretsRevealed`, or redacted passwords would be written into the files.

/** The new contents of the files that `adopt` writes on one host. */
export type Adoption = {
  /** The new text of the environment file that has the list. */
  readonly environment: string;
  /** The unit or drop-in with its new text; `guide` to install the unit of weave's guide; null if no unit changes. */
  readonly unit: { readonly name: string; readonly text: string } | 'guide' | null;
};

/**
 * The result if `adopt` can't edit a host's files: what the user must do by hand, as text that continues "on HOST, ".
 */
export type ByHand = { readonly byHand: string };

/**
 * Returns the arguments and variables that weave's container runs with, secrets included; null if they were not read.
 */
export const containerLaunch = ({
  setup,
  hostname,
}: HostFacts): (RunningLaunch & { readonly environment: ReadonlyMap<string, string> }) | null => {
  const lines = setup?.containerLaunch?.reveal().split('\n') ?? [];
  // Each line is `- ARGUMENT` or `NAME=VALUE`.
  const words = lines.filter((line) => /^-(?: |$)/.test(line)).map((line) => ({ text: line.slice(2) }));
  if (words.length === 0) return null;
  const environment = new Map<string, string>();
  for (const line of lines) {
    const [, name, value = ''] = /^(\w+)=(.*)$/.exec(line) ?? [];
    if (name) environment.set(name, value);
  }
  return { ...reconstructLaunch(words, hostname), environment };
};

/** The variables of the container that the weave script passes on as they are. */
const PASSED_VARIABLES = ['WEAVE_PASSWORD', 'CHECKPOINT_DISABLE', 'WEAVE_DEBUG', 'DOCKER_HOST'];
/** The variables that the script or the image sets by itself. */
const AUTOMATIC_VARIABLES = ['PATH', 'HOME', 'EXEC_IMAGE', 'DOCKER_BRIDGE', 'WEAVE_HTTP_ADDR'];

/** The Docker Hub accounts of the original weave and of its fork. The script of each uses its own by default. */
const DEFAULT_IMAGE_OWNERS = ['weaveworks', 'rajchaudhuri'];

/** Returns the variables that make the weave script choose this image, where it would not by default. */
const imageVariables = (image: string, { scriptVersion }: HostFacts): Readonly<Record<string, string>> => {
  const [, owner, tag] = /^(.+)\/weaveexec:(.+)$/.exec(image) ?? [];
  const variables: Record<string, string> = {};
  if (owner && !DEFAULT_IMAGE_OWNERS.includes(owner)) variables.DOCKERHUB_USER = owner;
  if (tag && scriptVersion.known && tag !== scriptVersion.value) variables.WEAVE_VERSION = tag;
  return variables;
};

/** Formats an option as one argument of `weave launch`. */
const formatOption = ({ option, value }: RunningLaunch['options'][number]): string => {
  // `-H`, the address on which weave's Docker proxy listens, is written with one dash.
  if (option === 'H') return `-H=${value}`;
  // `--ipalloc-range` takes a value, even if that is empty.
  const isSwitch = value === '' && option !== 'ipalloc-range';
  return isSwitch ? `--${option}` : `--${option}=${value}`;
};

/** Plans the adoption of a host without a unit: its environment file gets the settings of the running container. */
const adoptFromContainer = (facts: HostFacts, list: readonly string[]): Adoption | ByHand => {
  const running = containerLaunch(facts);
  if (running === null)
    return { byHand: "Docker doesn't tell the arguments of the container weave. Write the unit by hand" };
  const { options, variables, environment } = running;
  const siteVariables = [...environment].filter(
    ([name, value]) => value !== '' && !AUTOMATIC_VARIABLES.includes(name),
  );
  const dockerArguments = siteVariables.flatMap(([name, value]) =>
    PASSED_VARIABLES.includes(name) ? [] : ['-e', `${name}=${value}`],
  );
  const words = options.map(formatOption);
  const usesTls = options.some(({ option }) => option.startsWith('tls'));
  const hasSpecialCharacters = [...words, ...dockerArguments].some((word) => !PLAIN_WORD.test(word));
  if (usesTls || hasSpecialCharacters)
    return {
      byHand:
        "weave runs with TLS files or special characters, which its container doesn't tell in full. " +
        'Write the unit by hand',
    };
  const assignments: Record<string, string> = {
    [DEFAULT_VARIABLE]: [...words, ...list].join(' '),
    ...variables,
    ...Object.fromEntries(siteVariables.filter(([name]) => PASSED_VARIABLES.includes(name))),
    ...imageVariables(environment.get('EXEC_IMAGE') ?? '', facts),
  };
  if (dockerArguments.length > 0) assignments.WEAVE_DOCKER_ARGS = dockerArguments.join(' ');
  let text = facts.file.content?.reveal() ?? '';
  for (const [name, value] of Object.entries(assignments)) text = withVariable(text, name, value);
  return { environment: text, unit: 'guide' };
};

/** Returns the offsets in its file at which a directive starts, its value starts, and it ends. */
const offsetsOf = ({ at }: Directive) => at ?? { start: 0, value: 0, end: 0 };
const valueOffset = (directive: Directive): number => offsetsOf(directive).value;
const insertion = (start: number, text: string): TextEdit => ({ start, end: start, text });
const removal = (directive: Directive): TextEdit => ({
  start: offsetsOf(directive).start,
  end: offsetsOf(directive).end,
  text: '',
});

/** Returns the edit that deletes a word, and the blank in front of it. */
const withoutWord = (directive: Directive, { start, end }: Word): TextEdit => ({
  start: valueOffset(directive) + Math.max(0, start - 1),
  end: valueOffset(directive) + end,
  text: '',
});

/**
 * Returns the edits that keep a unit active ("attached") while weave runs, so that systemd starts weave again with
 * Docker. Each `ExecStart` becomes an `ExecStartPre`, and `docker attach weave` becomes the main process.
 */
const attachEdits = (
  { directives, stops: stopsWeave }: Startup,
  launch: WeaveCall,
  docker: string,
): readonly TextEdit[] => {
  const edits = directives.filter(({ key }) => key === 'Type').map(removal);
  const starts = directives.filter(({ key }) => key === 'ExecStart');
  for (const directive of starts)
    edits.push({ start: offsetsOf(directive).start, end: valueOffset(directive), text: 'ExecStartPre=' });

  const lastStart = starts.at(-1);
  if (lastStart === undefined) return edits;
  // systemd allows prefixes such as `-` before a command.
  const script = launch.script.text.replace(/^[-@:+!]+/, '');
  let added = `\nExecStart=${docker} attach weave`;
  if (!stopsWeave) added += `\nExecStop=${script} stop`;
  edits.push(insertion(valueOffset(lastStart) + lastStart.value.length, added));
  return edits;
};

/** Returns the launch arguments that `variable` replaces: literal peers, and other variables that hold only peers. */
const replacedPeerWords = ({ variables }: Startup, launch: WeaveCall, variable: string): readonly Word[] => {
  const holdsOnlyPeers = (name: string): boolean => {
    const value = variables.get(name)?.value ?? '';
    return value !== '' && parseArguments(splitUnitWords(value)).every(({ option }) => option === null);
  };
  const isReplaced = (argument: string): boolean => {
    const name = referencedVariable(argument);
    const isLiteralPeer = name === undefined;
    return isLiteralPeer || (name !== variable && holdsOnlyPeers(name));
  };
  return parseArguments(launch.words)
    .filter(({ option, value }) => option === null && isReplaced(value))
    .flatMap((argument) => argument.words);
};

/**
 * Whether a unit gets the `attachEdits`. It needs them if it ends after `weave launch`. Only the file with the launch
 * line is edited, so all `ExecStart` and `Type` lines must be in that file.
 */
const shouldAttach = ({ mode, directives }: Startup, launch: WeaveCall): boolean =>
  mode === 'ended' &&
  directives
    .filter(({ key }) => key === 'ExecStart' || key === 'Type')
    .every(({ path }) => path === launch.directive.path);

const insertionAfter = ({ directive }: WeaveCall, word: Word, text: string): TextEdit =>
  insertion(valueOffset(directive) + word.end, text);

/** Returns the edits that pass `variable` to `weave launch` in place of the peers. */
const listEdits = (startup: Startup, launch: WeaveCall, variable: string): readonly TextEdit[] => {
  const { directive, verb, words } = launch;
  const edits = replacedPeerWords(startup, launch, variable).map((word) => withoutWord(directive, word));
  if (startup.holders.includes(variable)) return edits;
  return [...edits, insertionAfter(launch, words.at(-1) ?? verb, ` $${variable}`)];
};

/** Returns the edit that turns `docker logs -f` or `docker wait`, which end with 0 after a crash, into `docker attach`. */
const exitCodeEdits = ({ directives }: Startup, launch: WeaveCall): readonly TextEdit[] =>
  directives
    .filter(({ key, path }) => key === 'ExecStart' && path === launch.directive.path)
    .flatMap((directive) => {
      const [, program, follows] =
        /^(\S*docker )(logs -f|logs --follow|wait) \S+$/.exec(directive.value) ?? [];
      if (!program || !follows) return [];
      const start = valueOffset(directive) + program.length;
      return { start, end: start + follows.length, text: 'attach' };
    });

/** The edits that delete a variable from an `Environment=` line, so that only the environment file sets it. */
const assignmentEdits = (directive: Directive, variable: string): readonly TextEdit[] => {
  const words = splitUnitWords(directive.value);
  const assignments = words.filter(({ text }) => text.startsWith(`${variable}=`));
  return assignments.length === words.length
    ? [removal(directive)]
    : assignments.map((word) => withoutWord(directive, word));
};

/** The variable that will hold the list of peers. */
type ListVariable = {
  readonly variable: string;
  /** Whether the host's current list comes from this variable. */
  readonly holdsCurrentList: boolean;
  /** Whether it holds the current list and is set by the unit itself, as in `Environment=PEERS=10.0.0.1`. */
  readonly isListSetInUnit: boolean;
};

/** Keeps the variable that has the host's list. If there is none, prefers `usualVariable` if the launch line has it. */
const chooseListVariable = (
  { variables, holders: launchVariables }: Startup,
  currentVariable: string | null,
  usualVariable: string | null,
): ListVariable => {
  const fallback =
    usualVariable && launchVariables.includes(usualVariable) ? usualVariable : DEFAULT_VARIABLE;
  return {
    variable: currentVariable ?? fallback,
    holdsCurrentList: currentVariable !== null,
    isListSetInUnit: Boolean(currentVariable && variables.get(currentVariable)?.place),
  };
};

/** Finds the `Environment=` line of the unit or a drop-in that gives a variable its value. */
const findEnvironmentLine = ({ directives, variables }: Startup, variable: string): Directive | undefined => {
  const place = variables.get(variable)?.place;
  return directives.find(
    ({ key, path, line }) => key === 'Environment' && path === place?.path && line === place.line,
  );
};

/**
 * Returns the unit or drop-in, edited to load the environment file, to stop setting the variable itself, and to pass it
 * to weave; null if the place to edit is not found.
 */
const editUnit = (
  facts: HostFacts,
  startup: Startup,
  launch: WeaveCall,
  { variable, holdsCurrentList, isListSetInUnit }: ListVariable,
) => {
  const { file, setup } = facts;
  const environmentLine = findEnvironmentLine(startup, variable);
  // Of the unit and its drop-ins, only one file is edited: the one that sets the current list with `Environment=`, or
  // else the one that launches weave.
  const listLine = holdsCurrentList && environmentLine ? environmentLine : launch.directive;
  const unit = unitTexts(facts).find(({ name }) => name === listLine.path);
  if (unit === undefined || (isListSetInUnit && !environmentLine)) return null;

  const edits: TextEdit[] = [];
  if (!startup.files.includes(file))
    edits.push(
      insertion(offsetsOf(listLine).start, `EnvironmentFile=${pathOnHost(file.name, setup?.root)}\n`),
    );
  if (environmentLine?.path === listLine.path) edits.push(...assignmentEdits(environmentLine, variable));
  if (launch.directive.path !== listLine.path) return { name: unit.name, text: applyEdits(unit.text, edits) };

  const edited = (more: readonly TextEdit[]) => ({
    name: unit.name,
    text: applyEdits(unit.text, [...edits, ...more]),
  });
  const passesList = listEdits(startup, launch, variable);
  const docker = pathOnHost(setup?.dockerPath ?? '/usr/bin/docker', setup?.root);
  const attaches = shouldAttach(startup, launch) ? attachEdits(startup, launch, docker) : [];
  if (launchOption(facts, 'no-restart') !== null) return edited([...passesList, ...attaches]);

  const noRestart = insertionAfter(launch, launch.verb, ' --no-restart');
  const handedOver = edited([noRestart, ...passesList, ...attaches, ...exitCodeEdits(startup, launch)]);
  const isMainFile = unit.name === facts.unitFile.path;
  const after = (isMainFile ? withUnitFile : withSystemdFile)(facts, unit.name, handedOver.text);
  // Docker stays in charge unless the unit can restart weave in its place.
  return canRestartAfterCrash(analyzeStartup(after)) ? handedOver : edited(passesList);
};

/** Returns the text of the environment file with `list` in the variable; null if its value can't be edited. */
const editEnvironmentFile = (
  { file }: HostFacts,
  { variables }: Startup,
  { variable, isListSetInUnit }: ListVariable,
  list: readonly string[],
): string | null => {
  let text = file.content?.reveal() ?? '';
  // The unit's value may have options besides the peers. Copy it to the file first, so that they are kept.
  if (isListSetInUnit) text = withVariable(text, variable, variables.get(variable)?.value ?? '');
  return withPeerList(text, list, variable);
};

/**
 * Returns the files with which a host takes the peers in `list` from its environment file, or what the user must do by
 * hand. `usualVariable` is the variable that has the list on the other hosts.
 */
export const planAdoption = (
  facts: HostFacts,
  list: readonly string[],
  usualVariable: string | null,
): Adoption | ByHand => {
  const startup = analyzeStartup(facts);
  const { list: listSource, launch, files } = startup;
  const { file } = facts;
  if (listSource.kind === 'no-unit') return adoptFromContainer(facts, list);
  if (listSource.kind === 'unclear' || launch === null) return { byHand: 'the unit is not understood' };

  const listVariable = chooseListVariable(startup, listSource.variable, usualVariable);
  const { variable } = listVariable;
  const environment = editEnvironmentFile(facts, startup, listVariable, list);
  if (environment === null)
    return { byHand: `${variable} has special characters. Write the list into ${file.name} by hand` };
  const isFileLoaded = files.includes(file);
  if (listSource.kind === 'file' && isFileLoaded) return { environment, unit: null };

  const unit = editUnit(facts, startup, launch, listVariable);
  if (unit === null)
    return {
      byHand:
        `${formatLocation(launch.directive)} must pass $${variable} from an environment file to weave launch. ` +
        'Change that by hand',
    };
  return { environment, unit };
};
