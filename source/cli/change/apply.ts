import { Command, CommanderError } from 'commander';
import { clean } from '../../base/text/clean.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { planContent } from '../../change/review/plan-content.ts';
import { checkText, planDifferences } from '../../change/review/plan-differences.ts';
import type { PlanDocument } from '../../change/review/plan-schema.ts';
import { viewNames } from '../../cluster/describe/names.ts';
import { loadPlan } from '../../disk/plan-file.ts';
import type { Inventory } from '../../host/inventory.ts';
import { sudoModeFor } from '../../remote/command.ts';
import { isLocked, lockLine } from '../../session/change/lock-view.ts';
import { STALE_PLAN } from '../../session/change/reviewed-plan.ts';
import { clusterForChange, loadCluster, refuseReadOnly } from '../cluster/choose-cluster.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { configuredEntries, splitClusterWord, typedOptions } from '../cluster/cluster-argument.ts';
import { withPoll, withSharedPoll } from '../cluster/connect.ts';
import { print, requireTerminal } from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';
import { needsLogin } from '../find/find-host.ts';
import {
  addCommonOptions,
  allowClusterWord,
  type CommandLine,
  type CommonOptions,
  formatCommandLine,
  parseReason,
  resumeOptions,
} from '../options.ts';
import {
  addDeclaredOptions,
  changeKindsByCommand,
  hostWords,
  kindsOfCommand,
  parseChange,
  type TypedChange,
} from './arguments.ts';
import { withPlan } from './prepare-plan.ts';

/** The arguments of a change that name a local file, which may lie elsewhere on the machine that applies the plan. */
type LocalFiles = { readonly from?: string; readonly passwordFile?: string };

type Options = CommonOptions & LocalFiles & { readonly check?: boolean; readonly reason: string };

/** Adds the `apply` command, which runs the change of a plan file if the plan still holds. */
export const applyCommand = ({ program, start }: CommandLine): void => {
  const command = addCommonOptions(program.command('apply'))
    .description('run a saved plan, if it still holds')
    .argument('<FILE>', 'a file that plan --out wrote')
    .option('--check', 'only compare the plan with the cluster')
    .option('--reason <TEXT>', 'a ticket or a reason, stored in the log and the lock', parseReason, '')
    .option('--from <FILE>', "where the plan's weave script is on this machine")
    .option('--password-file <FILE>', "where the plan's password file is on this machine")
    .addHelpText(
      'after',
      '\nExit code 2: the file is damaged, or for another cluster. 3: the plan no longer\nholds, or a check blocks it. 5: no host answers. 6: the cluster is locked.',
    );
  allowClusterWord(command).action(() =>
    start(runApply, { ...command.opts<Options>(), words: command.args }),
  );
};

const localFileOptions = [
  { key: 'from', flag: '--from' },
  { key: 'passwordFile', flag: '--password-file' },
] as const;

/**
 * Parses the command line that a plan has saved, such as `restart 10.0.0.1`. Only the options of that change are
 * allowed in it. `files` replace the local paths in it. Throws UsageProblem.
 */
const parseRequest = ({ request }: PlanDocument, files: LocalFiles): TypedChange => {
  const [word = '', ...words] = request;
  const commandLine = clean(request.join(' '), 200);
  const unknownCommand = new UsageProblem(
    `This version of weave-console doesn't know the plan's command: ${commandLine}. Nothing was changed.`,
  );
  const verb = changeKindsByCommand.get(word);
  if (verb === undefined) throw unknownCommand;
  const command = addDeclaredOptions(new Command(), kindsOfCommand(verb)).allowExcessArguments();
  try {
    command
      .helpOption(false)
      .exitOverride()
      .configureOutput({ writeErr: () => {} })
      .parse(words, { from: 'user' });
  } catch (error) {
    throw error instanceof CommanderError ? unknownCommand : error;
  }
  const args = command.opts();
  for (const { key, flag } of localFileOptions) {
    if (files[key] !== undefined && args[key] === undefined)
      throw new UsageProblem(`The plan was made without ${flag}, so leave it out.`);
    args[key] = files[key] ?? args[key];
  }
  return parseChange(verb, command.args, args);
};

/**
 * Loads the cluster of a saved plan, with the hosts in the plan's order. Throws UsageProblem if the options
 * select another one.
 */
const loadPlannedCluster = async (plan: PlanDocument, given: Options) => {
  // If the config has several clusters and the command line names none, the plan's cluster is taken.
  const explicit = typedOptions(given);
  const isClusterAmbiguous =
    explicit.cluster === undefined && explicit.peers === undefined && configuredEntries(explicit).length > 1;
  const options = isClusterAmbiguous ? { ...explicit, cluster: clean(plan.cluster, 100) } : given;
  const cluster = await loadCluster(options);
  const { cluster: name } = cluster.inventory;
  const refuse = (why: string) =>
    new UsageProblem(`The plan is for ${clean(why, 300)}. Nothing was changed.`);
  if (name !== plan.cluster) throw refuse(`the cluster ${plan.cluster}, and this is ${name}`);
  const plannedAmong = ({ hosts }: Inventory) =>
    plan.hosts.filter((host) => hosts.some(({ address }) => address === host.address)).length;
  const inventory =
    plannedAmong(cluster.inventory) === plan.hosts.length
      ? cluster.inventory
      : await withSharedPoll(cluster, (_view, _read, whole) => whole);
  if (plannedAmong(inventory) === 0)
    throw refuse(`another cluster with the name ${name}: this one has none of its hosts`);
  // The order of hosts decides where `weave prime` or `weave rmpeer` runs, and each config may have its own.
  const order = plan.hosts.map(({ address }) => address);
  const positionInPlan = (address: string) =>
    order.includes(address) ? order.indexOf(address) : order.length;
  const ordered = inventory.hosts.toSorted((a, b) => positionInPlan(a.address) - positionInPlan(b.address));
  return { cluster: { ...cluster, inventory: { ...inventory, hosts: ordered } }, options };
};

/** The result of comparing a saved plan with the cluster. */
type Verdict = {
  /** The exit code of `apply --check`. */
  readonly code: number;
  /** Set if planning again gives the same plan, even a blocked one. Only then may the console open with it. */
  readonly holds?: true;
  readonly lines: readonly string[];
};

/** Plans the change again, without the lock, and compares. */
const comparePlan = (plan: PlanDocument, typed: TypedChange, cluster: Cluster, options: Options) => {
  const stale = (differences: readonly string[]): Verdict => ({
    code: exitCode.degraded,
    lines: [
      STALE_PLAN,
      '',
      ...differences,
      '',
      'Nothing was changed. To make a new plan for review:',
      `  ${clean(formatCommandLine(['plan', ...plan.request, '--out', 'FILE'], options))}`,
    ],
  });
  return withPlan(typed, cluster, ({ procedure, context, lock }): Verdict => {
    if (isLocked(lock))
      return {
        code: exitCode.locked,
        lines: [
          `The plan can't be compared now (see ${formatCommandLine(['lock'], options)} for details):`,
          `  ${lockLine(lock, viewNames(context.view))}`,
        ],
      };
    const currentPlan = planContent(procedure, context);
    const isNoHostRead = currentPlan.hosts.every(({ weave, files }) => weave === null && files === null);
    if (isNoHostRead) {
      const why = `To see why: ${formatCommandLine(['status', '--once'], options)}`;
      return {
        code: exitCode.noAnswer,
        lines: [`The plan can't be compared, because no host answers. ${why}`],
      };
    }
    const differences = planDifferences(plan, currentPlan, context.view.naming);
    if (differences.length > 0) return stale(differences);
    if (!currentPlan.blocked) return { code: exitCode.done, holds: true, lines: ['The plan still holds.'] };
    const blocks = currentPlan.checks.filter(({ level }) => level === 'block' || level === 'unknown');
    const lines = [
      'The plan is the same, and is still blocked:',
      ...blocks.map((check) => `  ${checkText(check, context.view.naming)}`),
    ];
    return { code: exitCode.degraded, holds: true, lines };
  }).catch((error: unknown) => {
    // The request was possible when it was planned, so a refusal is a difference, too.
    return error instanceof UsageProblem ? stale([error.message]) : Promise.reject(error);
  });
};

/** Whether the hosts can be read without asking for a password or about a host key, which only the console does. */
const canReadWithoutQuestions = async ({ inventory }: Cluster): Promise<boolean> =>
  inventory.hosts.every((host) => sudoModeFor(host) !== 'password') &&
  !(await withPoll(inventory, needsLogin));

/**
 * Runs `apply`. It compares before the console opens, so that differences stay in the terminal; the console
 * does so again under the lock.
 */
const runApply = async (given: Options & { readonly words: readonly string[] }): Promise<number> => {
  const { options: optionsWithCluster, words } = splitClusterWord(given.words, given, { needed: 1 });
  const [file, ...more] = words;
  if (file === undefined || more.length > 0)
    throw new UsageProblem('apply takes one plan file: weave-console apply [CLUSTER] FILE');
  const plan = loadPlan(file);
  const { cluster: configuredCluster, options } = await loadPlannedCluster(plan, optionsWithCluster);
  const typed = parseRequest(plan, options);
  const { kind, args } = typed;
  const [target = null, ...newHosts] = hostWords(typed, configuredCluster.inventory);

  const adviceWithoutTerminal = `To compare the plan: ${formatCommandLine(['apply', file, '--check'], options)}`;
  const terminal = options.check ? null : requireTerminal(options, 'apply', adviceWithoutTerminal);
  if (terminal) refuseReadOnly(configuredCluster, options);
  const clusterWithNewHosts = await clusterForChange(kind, typed.hosts, configuredCluster);

  const isCheckOnly = terminal === null;
  if (isCheckOnly || (await canReadWithoutQuestions(clusterWithNewHosts))) {
    const { code, holds, lines } = await comparePlan(plan, typed, configuredCluster, options);
    if (isCheckOnly || !holds) {
      const made = `planned ${plan.at.slice(0, 16).replace('T', ' ')} UTC`;
      print(clean(`${plan.title} in ${plan.cluster}, ${made}`), `Checksum: ${plan.checksum}`, '', ...lines);
      return code;
    }
  }

  const { openConsole } = await import('../console/open-console.tsx');
  const request = { kind, target, newHosts, args, reason: options.reason, reviewed: plan };
  return openConsole(clusterWithNewHosts, terminal, {
    opening: { screen: 'change', request },
    clusterOptions: resumeOptions(options),
  });
};
