import { UsageProblem } from '../base/text/usage-problem.ts';
import { canResolveHost, chooseCluster } from './choose-cluster.ts';
import { typedOptions, withNamedTarget } from './cluster-argument.ts';
import { exitCode } from './exit-code.ts';
import { type CommonOptions, formatCommandLine, resumeCommand } from './options.ts';
import { requireTerminal } from './terminal.ts';

/**
 * Runs `weave-console` without a command: opens the console, after a menu if there are several clusters. Returns the
 * exit code.
 */
export const openCluster = async (options: CommonOptions): Promise<number> => {
  const terminal = requireTerminal(
    options,
    'The console',
    `To print the state: ${formatCommandLine(['status'], options)}`,
  );
  const choice = await chooseCluster(options);
  if (choice.kind === 'several') {
    const { chooseName } = await import('../ui/choose.tsx');
    const cluster = await chooseName(
      'Which cluster?',
      choice.config.entries.map(({ name }) => name),
      terminal,
    );
    return cluster === null ? exitCode.unfinished : openCluster({ ...options, cluster });
  }
  const { openConsole } = await import('./open-console.tsx');
  return openConsole(choice.cluster, terminal, { resume: resumeCommand(options) });
};

/** A word that is no command, and the commands that are like it. */
type UnknownWord = { readonly word: string; readonly similar: string };

/**
 * Runs `weave-console WORD`: opens a cluster of the config (`prod`), or the cluster of a host named as for ssh
 * (`ops@web1`).
 */
export const openNamed = async ({
  word,
  similar,
  ...options
}: CommonOptions & UnknownWord): Promise<number> => {
  const named = withNamedTarget(word, options);
  if (named.peers === undefined) return openCluster(named);
  if (similar !== '' || !(await canResolveHost(named)))
    throw new UsageProblem(
      `${JSON.stringify(word)} is neither a command nor a host that can be found. ` +
        (similar === ''
          ? 'To list the commands: weave-console --help'
          : `Did you mean ${similar}? If it is a host: ${formatCommandLine([], { ...typedOptions(options), peers: [word] })}`),
    );
  return openCluster(named);
};
