import { type Command, Option } from 'commander';
import { listNames } from '../../base/text/formatting.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import {
  type ArgumentSpec,
  type Arguments,
  assignWords,
  formatArguments,
  optionSpecs,
  positionalSpecs,
} from '../../change/params.ts';
import { takesNewHosts } from '../../change/procedure.ts';
import { type ChangeKind, changeKinds, procedures } from '../../change/procedures/index.ts';
import { passwordSource } from '../../disk/password.ts';
import { parseDestination } from '../../host/address.ts';
import type { Inventory } from '../../host/inventory.ts';
import { splitClusterWord } from '../cluster/cluster-argument.ts';
import type { CommonOptions } from '../options.ts';
import { scriptReader } from './resolve-params.ts';

// Parses the command line of a change. Each kind of change has a procedure, and several may share a command: `restart`
// restarts one peer (its `defaultKind`), and `--all` selects a variant. A procedure's `scope` says what it acts on: the
// whole `cluster`, a `member`, a `spare` (a host that is no peer yet), or any `host`.

/** A change as it was typed on the command line. */
export type TypedChange = {
  readonly kind: ChangeKind;
  /** The words that name its target, or the hosts of a new cluster. */
  readonly hosts: readonly string[];
  readonly args: Arguments;
};

/**
 * The procedures that have a command of their own. The others are selected by a flag of such a command
 * (`variant`), or by the hosts that it names (`isChosen`).
 */
export const commandKinds = changeKinds.filter(
  (kind) => !procedures[kind].variant && !procedures[kind].isChosen,
);

export const changeKindsByCommand = new Map(commandKinds.map((kind) => [procedures[kind].command, kind]));

const createsCluster = (kind: ChangeKind): boolean => procedures[kind].members === 'new';

/** Returns all kinds of change that have the same CLI command as `kind`, including `kind` itself. */
export const kindsOfCommand = (kind: ChangeKind): readonly ChangeKind[] =>
  changeKinds.filter((other) => procedures[other].command === procedures[kind].command);

/** Whether any procedure with the command of `kind` takes `count` hosts after its target: 1 in `replace OLD NEW`. */
const commandTakesNewHosts = (kind: ChangeKind, count: number): boolean =>
  kindsOfCommand(kind).some((candidate) => takesNewHosts(procedures[candidate], count));

/** Returns the syntax of a change's target: one word, or none if it is for the whole cluster. */
const targetSyntax = (kind: ChangeKind): readonly string[] =>
  procedures[kind].scope === 'cluster' ? [] : ['<PEER>'];

/** Returns the options that these procedures declare, by their keys, with the flags that select variants. */
export const declaredOptions = (kinds: readonly ChangeKind[]): ReadonlyMap<string, ArgumentSpec> => {
  const options = new Map<string, ArgumentSpec>();
  for (const kind of kinds) {
    const { variant, params } = procedures[kind];
    if (variant) options.set(variant.flag, { ...variant, syntax: `--${variant.flag}` });
    for (const [key, spec] of optionSpecs(params?.args)) options.set(key, spec);
  }
  return options;
};

export const addDeclaredOptions = (command: Command, kinds: readonly ChangeKind[]): Command => {
  for (const { syntax, description, conflicts = [] } of declaredOptions(kinds).values()) {
    const option = new Option(syntax, description).conflicts([...conflicts]);
    // Commander would take `--no-encrypt` for a value of `--encrypt`, and see no conflict between them.
    option.negate = false;
    command.addOption(option);
  }
  return command;
};

/** Returns the variant of `defaultKind` that a flag among the options selects, or else `defaultKind`. */
const selectedKind = (defaultKind: ChangeKind, options: object): ChangeKind => {
  const isSelected = (kind: ChangeKind) => {
    const { variant } = procedures[kind];
    return variant !== undefined && Boolean((options as Arguments)[variant.flag]);
  };
  return kindsOfCommand(defaultKind).find(isSelected) ?? defaultKind;
};

/** Splits the positional words of a change's command into the cluster, if the first one names it, and the rest. */
export const splitClusterFromChange = <Options extends CommonOptions>(
  defaultKind: ChangeKind,
  words: readonly string[],
  options: Options,
) => {
  const kind = selectedKind(defaultKind, options);
  // A peer may have the same name as the cluster, so `splitClusterWord` must know how many words the command needs.
  // Optional ones count, too: taking PEER in `upgrade --back PEER` for the cluster would roll back all peers.
  const singleWordArguments = positionalSpecs(procedures[kind].params?.args).filter(
    ([, { syntax }]) => !syntax.includes('...'),
  );
  const needed = targetSyntax(kind).length + singleWordArguments.length;
  return splitClusterWord(words, options, { needed, takesHosts: needed > 0 || createsCluster(kind) });
};

/** Throws UsageProblem if a required argument, `<NAME>`, is missing, and no given option replaces it. */
const refuseMissingArgument = (kind: ChangeKind, words: readonly string[], options: Arguments): void => {
  const { command, params } = procedures[kind];
  const argumentSyntax = positionalSpecs(params?.args)
    .filter(([, { replacedBy }]) => replacedBy === undefined || options[replacedBy] === undefined)
    .map(([, { syntax }]) => syntax);
  const requiredCount = argumentSyntax.filter((syntax) => syntax.startsWith('<')).length;
  if (requiredCount > 0 && words.length < targetSyntax(kind).length + requiredCount) {
    const usage = [command, ...targetSyntax(kind), ...argumentSyntax].join(' ');
    throw new UsageProblem(`An argument is missing. Usage: ${usage}`);
  }
};

/**
 * Parses the positional words and options of a change's command. A flag may select a variant of the command.
 * Throws UsageProblem for the mistakes that can be found without connecting to a host.
 */
export const parseChange = (
  defaultKind: ChangeKind,
  words: readonly string[],
  options: object,
): TypedChange => {
  const given = options as Arguments;
  const kind = selectedKind(defaultKind, options);
  const { scope, params, command } = procedures[kind];
  if (params === undefined) return { kind, hosts: words, args: {} };

  // The hosts come first, and the other words are the procedure's own arguments.
  const takesSeveralHosts = createsCluster(kind) || commandTakesNewHosts(kind, 1);
  const hosts = takesSeveralHosts ? words : words.slice(0, targetSyntax(kind).length);
  const { args: positional, rest } = assignWords(params.args, words.slice(hosts.length));
  if (rest.length > 0) {
    const usage = params.usage ?? `${command} takes no further argument.`;
    // A procedure sets `hidesWords` if a surplus word may be a secret, which the error must not repeat.
    throw new UsageProblem(params.hidesWords ? usage : `${usage} Leave out ${rest.join(' ')}.`);
  }
  refuseMissingArgument(kind, words, given);

  const optionValues = Object.fromEntries(optionSpecs(params.args).map(([key]) => [key, given[key]]));
  const args = { ...positional, ...optionValues };
  params.validate?.(args, scriptReader, passwordSource);
  const isFirstHostPeer = scope === 'member';
  const newHostCount = isFirstHostPeer ? hosts.length - 1 : hosts.length;
  if (newHostCount > 0) params.checkNewHostCount?.(args, newHostCount);
  return { kind, hosts, args };
};

/** Returns the error text for a change that needs a host, and was given none. */
function missingHostText(
  kind: ChangeKind,
  configuredHosts: Inventory['hosts'],
  question = 'which host?',
): string {
  const { command, scope } = procedures[kind];
  const clusterWideVariant = kindsOfCommand(kind)
    .map((other) => procedures[other])
    .find((spec) => spec.scope === 'cluster');
  const sentences = [`${command}: ${question}`];
  if (clusterWideVariant?.variant) sentences.push(`Or add --${clusterWideVariant.variant.flag}.`);
  sentences.push(`The config has ${listNames(configuredHosts.map(({ address }) => address))}.`);
  if (scope === 'spare') sentences.push('Any other host that SSH reaches can be added, too.');
  return sentences.join(' ');
}

/**
 * Returns the words that name the target of a change and its new hosts; none for a change of the whole cluster. Throws
 * UsageProblem if a needed host is missing, or if too many hosts were typed.
 */
export const hostWords = (
  { kind, hosts }: TypedChange,
  { hosts: configuredHosts }: Pick<Inventory, 'hosts'>,
): readonly string[] => {
  const spec = procedures[kind];
  const { command } = spec;
  // The hosts of a new cluster are neither a target nor hosts that join one.
  const names = createsCluster(kind) ? [] : hosts.map((word) => parseDestination(word).host);
  const [target = null, ...newHosts] = names;
  if (spec.scope !== 'cluster' && target === null)
    throw new UsageProblem(missingHostText(kind, configuredHosts, spec.targetQuestion));
  if (spec.scope === 'cluster' && target !== null)
    throw new UsageProblem(`${command} is for all peers. Leave out ${target}.`);

  const isHostCountValid = commandTakesNewHosts(kind, newHosts.length);
  if (isHostCountValid) return target === null ? [] : [target, ...newHosts];
  const needsOldAndNew = takesNewHosts(spec, 1);
  if (needsOldAndNew)
    throw new UsageProblem(
      `${command} takes two hosts, the old and the new one: weave-console ${command} OLD NEW`,
    );
  throw new UsageProblem(`${command}: one host at a time. Leave out ${newHosts.join(' ')}.`);
};

/** Returns the command-line words that start this change, without `weave-console`: command, hosts and arguments. */
export const typedWords = ({ kind, hosts, args }: TypedChange): readonly string[] => {
  const { command, variant, params } = procedures[kind];
  return [
    command,
    ...(variant ? [`--${variant.flag}`] : []),
    ...hosts,
    ...formatArguments(params?.args, args),
  ];
};
