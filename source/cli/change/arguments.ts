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

/** A change as it was typed on the command line. */
export type TypedChange = {
  readonly kind: ChangeKind;
  /** The words that name its target, or the hosts of a new cluster. */
  readonly hosts: readonly string[];
  readonly args: Arguments;
};

/**
 * The procedures that have a command of their own. The others are selected by a flag of one of these, or by
 * its hosts.
 */
export const commandKinds = changeKinds.filter(
  (kind) => !procedures[kind].variant && !procedures[kind].isChosen,
);

/** Returns all kinds of change that have the same CLI command as `kind`, including `kind` itself. */
export const kindsOfCommand = (kind: ChangeKind): readonly ChangeKind[] =>
  changeKinds.filter((other) => procedures[other].command === procedures[kind].command);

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

/** Adds the options of these procedures to a command. */
export const addDeclaredOptions = (command: Command, kinds: readonly ChangeKind[]): Command => {
  for (const { syntax, description, conflicts = [] } of declaredOptions(kinds).values())
    command.addOption(new Option(syntax, description).conflicts([...conflicts]));
  return command;
};

/** Returns the variant of `verb` that a flag among the options selects, or else `verb`. */
const selectedKind = (verb: ChangeKind, options: object): ChangeKind => {
  const isSelected = (kind: ChangeKind) => {
    const { variant } = procedures[kind];
    return variant !== undefined && Boolean((options as Arguments)[variant.flag]);
  };
  return kindsOfCommand(verb).find(isSelected) ?? verb;
};

/** Splits the positional words of a change's command into the cluster, if the first one names it, and the rest. */
export const splitClusterFromChange = <Options extends CommonOptions>(
  verb: ChangeKind,
  words: readonly string[],
  options: Options,
) => {
  const spec = procedures[selectedKind(verb, options)];
  // An optional peer counts as needed: `upgrade --back PEER` must never become a rollback of all peers.
  const singleWordArguments = positionalSpecs(spec.params?.args).filter(
    ([, { syntax }]) => !syntax.includes('...'),
  );
  const needed = (spec.scope === 'cluster' ? 0 : 1) + singleWordArguments.length;
  return splitClusterWord(words, options, { needed, takesHosts: needed > 0 || spec.members === 'new' });
};

/**
 * Parses the positional words and options of a change's command. A flag may select a variant of `verb` as the kind.
 * Throws UsageProblem for the mistakes that can be found without connecting to a host.
 */
export const parseChange = (verb: ChangeKind, words: readonly string[], options: object): TypedChange => {
  const given = options as Arguments;
  const kind = selectedKind(verb, options);
  const { scope, params, command, members } = procedures[kind];
  if (params === undefined) return { kind, hosts: words, args: {} };
  const takesSeveralHosts =
    members === 'new' || kindsOfCommand(kind).some((candidate) => takesNewHosts(procedures[candidate], 1));
  const peerForms = scope === 'cluster' ? [] : ['<PEER>'];
  const hosts = takesSeveralHosts ? words : words.slice(0, peerForms.length);
  const { args: positional, rest } = assignWords(params.args, words.slice(hosts.length));
  if (rest.length > 0) {
    const usage = params.usage ?? `${command} takes no further argument.`;
    throw new UsageProblem(params.hidesWords ? usage : `${usage} Leave out ${rest.join(' ')}.`);
  }

  const forms = positionalSpecs(params.args)
    .filter(([, { replacedBy }]) => replacedBy === undefined || given[replacedBy] === undefined)
    .map(([, { syntax }]) => syntax);
  // The syntax of a required argument is `<NAME>`.
  const required = forms.filter((form) => form.startsWith('<')).length;
  if (required > 0 && words.length < peerForms.length + required) {
    const usage = [command, ...peerForms, ...forms].join(' ');
    throw new UsageProblem(`An argument is missing. Usage: ${usage}`);
  }

  const args = {
    ...positional,
    ...Object.fromEntries(optionSpecs(params.args).map(([key]) => [key, given[key]])),
  };
  params.validate?.(args, scriptReader, passwordSource);
  const newHostCount = hosts.length - (scope === 'member' ? 1 : 0);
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
  const [host = null, ...more] =
    spec.members === 'new' ? [] : hosts.map((word) => parseDestination(word).host);
  if (spec.scope !== 'cluster' && host === null)
    throw new UsageProblem(missingHostText(kind, configuredHosts, spec.targetQuestion));
  if (spec.scope === 'cluster' && host !== null)
    throw new UsageProblem(`${command} is for all peers. Leave out ${host}.`);
  const acceptsHostCount = kindsOfCommand(kind).some((candidate) =>
    takesNewHosts(procedures[candidate], more.length),
  );
  if (acceptsHostCount) return host === null ? [] : [host, ...more];
  throw new UsageProblem(
    takesNewHosts(spec, 1)
      ? `${command} takes two hosts, the old and the new one: weave-console ${command} OLD NEW`
      : `${command}: one host at a time. Leave out ${more.join(' ')}.`,
  );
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
