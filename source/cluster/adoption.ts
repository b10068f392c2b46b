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
import { unitTexts } from '../host/predicted-facts.ts';
import { type RunningLaunch, reconstructLaunch } from '../host/startup/container-launch.ts';
import { analyzeStartup, DEFAULT_VARIABLE, type Startup } from '../host/startup/startup.ts';
import { PLAIN_WORD, parseArguments } from '../weave/launch-arguments.ts';
import { pathOnHost } from './host-layout.ts';

// Plans the file edits after which a host launches weave with the complete list of peers from an environment file. All facts
// here must come from `withSecretsRevealed`.

/** The new contents of the files that `adopt` writes on one host. */
export type Adoption = {
  /** The new text of the environment file that has the list. */
  readonly environment: string;
  /** The unit or drop-in with its new text; `guide` to install the unit of weave's guide; null if no unit changes. */
  readonly unit: { readonly name: string; readonly text: string } | 'guide' | null;
};

/** The result if `adopt` can't edit a host's files: what the user must do by hand, as text that continues "on HOST, ". */
export type ByHand = { readonly byHand: string };

/** Returns the arguments and variables that weave's container runs with, secrets included; null if they were not read. */
export const containerLaunch = ({
  setup,
  hostname,
}: HostFacts): (RunningLaunch & { readonly environment: ReadonlyMap<string, string> }) | null => {
  const lines = setup?.containerLaunch?.reveal().split('\n') ?? [];
  const words = lines.flatMap((line) => (/^-(?: |$)/.test(line) ? { text: line.slice(2) } : []));
  const environment = lines.flatMap((line) => {
    const [, name, value = ''] = /^(\w+)=(.*)$/.exec(line) ?? [];
    return name ? [[name, value] as const] : [];
  });
  return words.length === 0
    ? null
    : { ...reconstructLaunch(words, hostname), environment: new Map(environment) };
};

/** The variables of the container that the weave script passes on as they are. */
const PASSED = ['WEAVE_PASSWORD', 'CHECKPOINT_DISABLE', 'WEAVE_DEBUG', 'DOCKER_HOST'];
/** The variables that the script or the image sets by itself. */
const MADE = ['PATH', 'HOME', 'EXEC_IMAGE', 'DOCKER_BRIDGE', 'WEAVE_HTTP_ADDR'];

const imageVariables = (image: string, { scriptVersion }: HostFacts): Readonly<Record<string, string>> => {
  const [, owner, tag] = /^(.+)\/weaveexec:(.+)$/.exec(image) ?? [];
  return {
    ...(owner && owner !== 'weaveworks' && owner !== 'rajchaudhuri' && { DOCKERHUB_USER: owner }),
    ...(tag && scriptVersion.known && tag !== scriptVersion.value && { WEAVE_VERSION: tag }),
  };
};

/** Plans the adoption of a host without a unit: its environment file gets the settings of the running container. */
const adoptFromContainer = (facts: HostFacts, list: readonly string[]): Adoption | ByHand => {
  const running = containerLaunch(facts);
  if (running === null)
    return { byHand: "Docker doesn't tell the arguments of the container weave. Write the unit by hand" };
  const { options, variables, environment } = running;
  const set = [...environment].filter(([name, value]) => value !== '' && !MADE.includes(name));
  const more = set.flatMap(([name, value]) => (PASSED.includes(name) ? [] : ['-e', `${name}=${value}`]));
  const words = options.map(({ option, value }) => {
    if (option === 'H') return `-H=${value}`;
    return value === '' && option !== 'ipalloc-range' ? `--${option}` : `--${option}=${value}`;
  });
  if (
    options.some(({ option }) => option.startsWith('tls')) ||
    ![...words, ...more].every((word) => PLAIN_WORD.test(word))
  )
    return {
      byHand:
        "weave runs with TLS files or special characters, which its container doesn't tell in full. Write the unit by hand",
    };
  const all = {
    [DEFAULT_VARIABLE]: [...words, ...list].join(' '),
    ...variables,
    ...Object.fromEntries(set.filter(([name]) => PASSED.includes(name))),
    ...imageVariables(environment.get('EXEC_IMAGE') ?? '', facts),
    ...(more.length > 0 && { WEAVE_DOCKER_ARGS: more.join(' ') }),
  };
  const text = facts.file.content?.reveal() ?? '';
  return {
    environment: Object.entries(all).reduce((rest, [name, value]) => withVariable(rest, name, value), text),
    unit: 'guide',
  };
};

const offsetsOf = ({ at }: Directive) => at ?? { start: 0, value: 0, end: 0 };
const insertion = (start: number, text: string): TextEdit => ({ start, end: start, text });
const removal = (directive: Directive): TextEdit => ({
  start: offsetsOf(directive).start,
  end: offsetsOf(directive).end,
  text: '',
});

/** Returns the edit that deletes a word, and the blank in front of it. */
const withoutWord = (directive: Directive, { start, end }: Word): TextEdit => ({
  start: offsetsOf(directive).value + Math.max(0, start - 1),
  end: offsetsOf(directive).value + end,
  text: '',
});

/** Returns edits that keep a unit attached after `weave launch`, so that systemd starts weave again with Docker. */
const attachEdits = (
  { directives, stops }: Startup,
  launch: WeaveCall,
  docker: string,
): readonly TextEdit[] => {
  const main = directives.filter(({ key }) => key === 'ExecStart');
  const script = launch.script.text.replace(/^[-@:+!]+/, '');
  const added = [`ExecStart=${docker} attach weave`, ...(stops ? [] : [`ExecStop=${script} stop`])];
  return [
    ...directives.filter(({ key }) => key === 'Type').map(removal),
    ...main.map((one) => ({ start: offsetsOf(one).start, end: offsetsOf(one).value, text: 'ExecStartPre=' })),
    ...main
      .slice(-1)
      .map((one) => insertion(offsetsOf(one).value + one.value.length, `\n${added.join('\n')}`)),
  ];
};

/** Returns the edits that replace the peers in the launch line by the variable. */
const launchEdits = (
  facts: HostFacts,
  startup: Startup,
  launch: WeaveCall,
  variable: string,
): readonly TextEdit[] => {
  const { directive, verb, words } = launch;
  const { mode, options, variables, holders, directives } = startup;
  const holdsPeers = (name: string) =>
    parseArguments(splitUnitWords(variables.get(name)?.value ?? '')).every(({ option }) => option === null) &&
    variables.get(name)?.value;
  const peers = parseArguments(words).flatMap(({ option, value, words: own }) => {
    const name = referencedVariable(value);
    return option === null && (name === undefined || (name !== variable && holdsPeers(name))) ? own : [];
  });
  const inOneFile = directives.every(
    ({ key, path }) => !/^(?:ExecStart|Type)$/.test(key) || path === directive.path,
  );
  const attaches = mode === 'ended' && inOneFile;
  const isRestarted = options.every(({ option }) => option !== 'no-restart');
  const { value } = offsetsOf(directive);
  return [
    ...peers.map((word) => withoutWord(directive, word)),
    ...(isRestarted && (mode === 'attached' || attaches)
      ? [insertion(value + verb.end, ' --no-restart')]
      : []),
    ...(holders.includes(variable) ? [] : [insertion(value + (words.at(-1) ?? verb).end, ` $${variable}`)]),
    ...(attaches ? attachEdits(startup, launch, facts.setup?.dockerPath ?? '/usr/bin/docker') : []),
  ];
};

/** The edits that delete a variable from an `Environment=` line, so that only the environment file sets it. */
const assignmentEdits = (directive: Directive, variable: string): readonly TextEdit[] => {
  const words = splitUnitWords(directive.value);
  const own = words.filter(({ text }) => text.startsWith(`${variable}=`));
  return own.length === words.length ? [removal(directive)] : own.map((word) => withoutWord(directive, word));
};

/**
 * Returns the files with which a host takes the peers in `list` from its environment file, or what the user must do by
 * hand. `usual` is the variable that has the list on the other hosts.
 */
export const planAdoption = (
  facts: HostFacts,
  list: readonly string[],
  usual: string | null,
): Adoption | ByHand => {
  const startup = analyzeStartup(facts);
  const { list: source, launch, directives, files, variables, holders } = startup;
  const { file, setup } = facts;
  if (source.kind === 'no-unit') return adoptFromContainer(facts, list);
  if (source.kind === 'unclear' || launch === null) return { byHand: 'the unit is not understood' };
  const variable = source.variable ?? (usual && holders.includes(usual) ? usual : DEFAULT_VARIABLE);
  const inUnit = variables.get(variable)?.place;
  const text = file.content?.reveal() ?? '';
  const moved =
    inUnit && source.variable ? withVariable(text, variable, variables.get(variable)?.value ?? '') : text;
  const environment = withPeerList(moved, list, variable);
  if (environment === null)
    return { byHand: `${variable} has special characters. Write the list into ${file.name} by hand` };
  const isRead = files.includes(file);
  if (source.kind === 'file' && isRead) return { environment, unit: null };

  const assigned = directives.find(
    ({ key, path, line }) => key === 'Environment' && path === inUnit?.path && line === inUnit.line,
  );
  const anchor = source.variable === null ? launch.directive : (assigned ?? launch.directive);
  const unit = unitTexts(facts).find(({ name }) => name === anchor.path);
  if (unit === undefined || (inUnit && source.variable && !assigned))
    return {
      byHand: `${formatLocation(launch.directive)} must pass $${variable} from an environment file to weave launch. Change that by hand`,
    };
  const edits = [
    ...(isRead
      ? []
      : [insertion(offsetsOf(anchor).start, `EnvironmentFile=${pathOnHost(file.name, setup?.root)}\n`)]),
    ...(assigned?.path === anchor.path ? assignmentEdits(assigned, variable) : []),
    ...(launch.directive.path === anchor.path ? launchEdits(facts, startup, launch, variable) : []),
  ];
  return { environment, unit: { name: unit.name, text: applyEdits(unit.text, edits) } };
};
