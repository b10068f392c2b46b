import { type Command, Option } from 'commander';
import { UsageProblem } from '../disk/problem.ts';
import type { Wish } from '../maintenance/procedures/upgrade-goal.ts';
import { refuseReadOnly, theCluster } from './choose-cluster.ts';
import { withPoll } from './connect.ts';
import { fileNamed, sourceHost, versionNamed } from './find-goal.ts';
import { findTarget } from './find-host.ts';
import { type CommonOptions, resumeCommand, sameCluster } from './options.ts';
import { needTerminal, terminalOf } from './terminal.ts';

export const upgradeOptions = (command: Command): Command =>
  command
    .addOption(
      new Option('--from <FILE|HOST>', 'upgrade to the weave script in this file, or on this host').conflicts(
        'download',
      ),
    )
    .option('--download <VERSION>', 'upgrade to this release: each host downloads it')
    .addOption(
      new Option('--back', 'roll an upgrade back, on all peers or on one').conflicts(['from', 'download']),
    );

/** Throws UsageProblem for what is wrong without asking a host. */
export const wishFrom = ({ from, download, back }: Wish, hosts: readonly string[]): Wish => {
  const extra = hosts.slice(back ? 1 : 0);
  if (extra.length > 0)
    throw new UsageProblem(
      `upgrade takes --from FILE, --from HOST, --download VERSION or --back [PEER]. Leave out ${extra.join(' ')}.`,
    );
  if (from !== undefined) fileNamed(from);
  if (download !== undefined) versionNamed(download);
  return { from, download, back, only: hosts[0] };
};

export const wishWords = ({ from, download, back }: Wish): readonly string[] => [
  ...(from === undefined ? [] : ['--from', from]),
  ...(download === undefined ? [] : ['--download', download]),
  ...(back ? ['--back'] : []),
];

export const upgrade = async (
  options: Wish & CommonOptions & { readonly reason: string; readonly hosts: readonly string[] },
): Promise<number> => {
  const { from, hosts, reason } = options;
  const wish = wishFrom(options, hosts);
  const terminal = terminalOf(process, options);
  needTerminal(
    terminal,
    'upgrade',
    `To print the plan: ${sameCluster(['plan', 'upgrade', ...wishWords(wish), ...hosts], options)}`,
  );
  const cluster = await theCluster(options);
  const { inventory } = cluster;
  refuseReadOnly(cluster);
  const kind = wish.back ? 'upgrade-back' : 'upgrade';
  if (wish.only !== undefined) await findTarget(kind, wish.only, inventory);
  if (from !== undefined && !fileNamed(from) && !inventory.hosts.some(({ address }) => address === from))
    await withPoll(inventory, (view) => sourceHost(from, inventory, view));
  const { openConsole } = await import('./open-console.tsx');
  return openConsole(cluster, terminal, {
    opening: { on: 'plan', request: { kind, target: null, reason, wish } },
    resume: resumeCommand(options),
  });
};
