import { Argument, Option } from 'commander';
import packageJson from '../../../package.json' with { type: 'json' };
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { wrapMessage } from '../../base/text/wrap-message.ts';
import { isPlanBlocked, planPage, planScripts } from '../../change/describe/plan.ts';
import { type ChangeKind, changeKinds, procedures } from '../../change/procedures/index.ts';
import { planContent } from '../../change/review/plan-content.ts';
import { withLabels } from '../../cluster/describe/labels.ts';
import { lastingName, viewNames } from '../../cluster/describe/names.ts';
import { systemClock } from '../../disk/clock.ts';
import { formatPlan, savePlan, withChecksum } from '../../disk/plan-file.ts';
import { loadSnapshot } from '../../disk/snapshot-file.ts';
import { describeLikelyCause } from '../../findings/likely-cause.ts';
import { describeOpenFindings, openFindings } from '../../findings/open-findings.ts';
import type { Inventory } from '../../host/inventory.ts';
import { firstStepAdvice, lockCommands } from '../../session/change/lock-advice.ts';
import { isLocked, lockLine } from '../../session/change/lock-view.ts';
import { loadCluster, optionsForChange } from '../cluster/choose-cluster.ts';
import { splitClusterWord } from '../cluster/cluster-argument.ts';
import { print } from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';
import { addCommonOptions, type CommandLine, type CommonOptions, formatCommandLine } from '../options.ts';
import { differencesSince } from '../snapshot/differences.ts';
import {
  addDeclaredOptions,
  changeKindsByCommand,
  commandKinds,
  declaredOptions,
  kindsOfCommand,
  parseChange,
  splitClusterFromChange,
  type TypedChange,
  typedWords,
} from './arguments.ts';
import { type PlanWithLock, withPlan } from './prepare-plan.ts';

// The `plan` command shows what a change would do. `runPlanCommand` parses the command line, `withPlan` reads the
// cluster and builds the plan, and `outputPlan` prints and saves it. A `TypedChange` is a change as the user typed it:
// its kind, hosts and arguments.

const changeCommandNames = commandKinds.map((kind) => procedures[kind].command);

type Options = CommonOptions & {
  readonly commands?: boolean;
  readonly since?: string;
  readonly json?: boolean;
  readonly out?: string;
};

/** Adds the `plan` command, which prints what a change would do and changes nothing. */
export const planCommand = ({ program, start }: CommandLine): void => {
  const change = new Argument('<CHANGE>', 'which change');
  // Unlike `choices()`, this only serves completion and doesn't validate: a cluster may stand before the change.
  change.argChoices = changeCommandNames;
  addDeclaredOptions(addCommonOptions(program.command('plan')), changeKinds)
    .description('print what a change would do; changes nothing')
    .usage('[options] <CHANGE> [CLUSTER] [HOST...]')
    .addArgument(change)
    .argument('[HOST...]', 'address or name, or the arguments of that change')
    .option('--commands', 'print the scripts exactly as they are sent')
    .addOption(new Option('--json', 'as JSON (schema/plan.schema.json)').conflicts(['commands', 'since']))
    .option('--out <FILE>', 'also save the plan, for a review and for apply')
    .addOption(
      new Option('--since <FILE>', 'also print what has changed since this snapshot').conflicts('commands'),
    )
    .addHelpText('after', '\nExit code 3: a check blocks the change now. 6: the cluster is locked.')
    .action((word: string, hosts: string[], options: Options) =>
      start(runPlanCommand, { ...options, word, hosts }),
    );
};

/** Throws UsageProblem for an option that belongs to another change than `commandKind`. */
const refuseForeignOptions = (commandKind: ChangeKind, options: object): void => {
  const allowed = declaredOptions(kindsOfCommand(commandKind));
  for (const kind of changeKinds) {
    for (const [key, { syntax }] of declaredOptions([kind])) {
      const [flag] = syntax.split(' ');
      if (key in options && !allowed.has(key))
        throw new UsageProblem(`${flag} is only for ${procedures[kind].command}.`);
    }
  }
};

/** The options of `plan`. `word` is its first positional argument, and `hosts` are all further ones. */
type PlanOptions = Options & { readonly word: string; readonly hosts: readonly string[] };

/**
 * Parses the words after `plan`, where a cluster may stand before or after the change: `prod restart h2`, or
 * `restart prod h2`. Both give the `commandKind` of restart, the remaining `words` [h2], and `options` that select prod.
 */
const readPlanWords = (given: PlanOptions) => {
  const allWords = [given.word, ...given.hosts];
  // Take off a cluster that stands before the change.
  const startsWithChange = changeKindsByCommand.has(given.word);
  const { options, words } = startsWithChange
    ? { options: given, words: allWords }
    : splitClusterWord(allWords, given);
  const [commandName = given.word, ...rest] = words;
  const commandKind = changeKindsByCommand.get(commandName);
  if (commandKind === undefined)
    throw new UsageProblem(
      `There is no change "${commandName}". The changes are: ${changeCommandNames.join(', ')}.`,
    );
  // Take off a cluster that stands after the change.
  return { commandKind, ...splitClusterFromChange(commandKind, rest, options) };
};

function planExitCode({ procedure, context, lock }: PlanWithLock): number {
  if (isLocked(lock)) return exitCode.locked;
  return isPlanBlocked(procedure, context) ? exitCode.degraded : exitCode.done;
}

/** Returns a plan as `--json` prints it and `--out` saves it. */
const planDocument = ({ procedure, context, lock, request }: PlanWithLock) =>
  withChecksum({
    schema: 1,
    request,
    at: new Date(systemClock.wall()).toISOString(),
    version: packageJson.version,
    locked: isLocked(lock),
    ...planContent(procedure, context),
    criticalFindings: openFindings(context.view, procedure).map(({ id, title }) => ({ id, title })),
  });

/** Returns the lines of a plan as people read it. */
function planLines({ procedure, context, lock }: PlanWithLock) {
  const view = withLabels(context.view);
  // The checks would judge a half-changed cluster, and advise repairs that undo a part of that change.
  if (isLocked(lock)) {
    const advice =
      lock.kind === 'left-behind'
        ? firstStepAdvice(lock, lockCommands)
        : 'Until that has ended, no other change can be planned.';
    return [lockLine(lock, viewNames(view)), advice].flatMap((text) =>
      wrapMessage(text, viewNames(view), process.stdout.columns),
    );
  }
  return planPage(
    procedure,
    { ...context, view },
    {
      likelyCause: (blocks) => describeLikelyCause(view, procedure, blocks),
      openFindings: describeOpenFindings(view, procedure),
    },
    process.stdout.columns,
  );
}

/** Returns the advice that ends a plan, and the line below it: the command to run next. */
function closingAdvice(
  { procedure, context, lock }: PlanWithLock,
  typed: TypedChange,
  { naming: clusterOptions }: Inventory,
  options: Options,
): { readonly advice: string; readonly line: string } {
  const { view } = context;
  if (isLocked(lock))
    return {
      advice: "This can't start now. For details of the lock, run:",
      line: formatCommandLine(['lock'], options),
    };

  const command = (words: readonly string[]) => {
    const line = formatCommandLine(words, {});
    return clusterOptions === undefined ? line : `${line} ${clusterOptions}`;
  };
  const { out } = options;
  const change = typedWords({ ...typed, hosts: typed.hosts.map((word) => lastingName(view, word)) });
  if (!isPlanBlocked(procedure, context)) {
    const words = out === undefined ? change : ['apply', out];
    return { advice: 'You confirm each step when you run it:', line: command(words) };
  }
  if (out === undefined)
    return { advice: 'The change is blocked. Once that is fixed, run:', line: command(change) };
  return {
    advice: 'The change is blocked. Once that is fixed, plan it again:',
    line: command(['plan', ...typedWords(typed), '--out', out]),
  };
}

/** Saves the plan if `--out` is given, and prints it if `--json` is. Returns the lines that say where it is saved. */
function outputDocument(plan: PlanWithLock, { json, out }: Options): readonly string[] {
  if (!json && out === undefined) return [];
  const document = planDocument(plan);
  if (out !== undefined) savePlan(out, document);
  if (json) print(formatPlan(document));
  return out === undefined ? [] : [`The plan is saved in ${out}.`, `Checksum: ${document.checksum}`, ''];
}

type OutputRequest = {
  readonly typed: TypedChange;
  readonly inventory: Inventory;
  readonly options: Options;
  /** The snapshot that `--since` names. */
  readonly snapshot: ReturnType<typeof loadSnapshot> | null;
};

/** Saves and prints a plan as the options ask: as JSON, as its scripts, or as text for people. */
async function outputPlan(
  plan: PlanWithLock,
  { typed, inventory, options, snapshot }: OutputRequest,
): Promise<void> {
  const savedLines = outputDocument(plan, options);
  if (options.json) return;

  if (snapshot) print(...(await differencesSince(snapshot, plan.context.view)), '');
  if (options.commands) {
    print(...planScripts(plan.procedure, plan.context));
    return;
  }
  const { advice, line } = closingAdvice(plan, typed, inventory, options);
  const untried = inventory.readOnly
    ? ['This console is read-only, so it has run no trial on the hosts.']
    : [];
  print(...planLines(plan), '', ...savedLines, ...untried, `Nothing was changed. ${advice}`, `  ${line}`);
}

/** Runs `plan`: reads the hosts and the lock once, and prints the plan. Returns the exit code. */
const runPlanCommand = async (given: PlanOptions): Promise<number> => {
  const { commandKind, options, words: changeWords } = readPlanWords(given);
  refuseForeignOptions(commandKind, options);
  const typed = parseChange(commandKind, changeWords, options);
  const snapshot = options.since === undefined ? null : loadSnapshot(options.since);
  const cluster = await loadCluster(optionsForChange(typed.kind, typed.hosts, options));
  return withPlan(typed, cluster, async (plan) => {
    const code = planExitCode(plan);
    await outputPlan(plan, { typed, inventory: cluster.inventory, options, snapshot });
    return code;
  });
};
