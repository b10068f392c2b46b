import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { decodeFile } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { errorMessage } from '../base/text/formatting.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import {
  ConfigUnchanged,
  configPath,
  loadConfig,
  loadConfigEntries,
  readConfigFile,
} from '../disk/config.ts';
import { type ClusterConfig, colors, normalizeColor } from '../disk/config-schema.ts';
import { addCluster, removeCluster, replaceConfig } from '../disk/save-config.ts';
import { describeFileError } from '../input/read-file.ts';
import { entryForDestination } from './cluster/destination.ts';
import { printAndSucceed, requireTerminal } from './console/terminal.ts';
import { addSshOptions, type CommandLine, formatCommandLine, parseList } from './options.ts';

function colorOption(): Option {
  const option = new Option('--color <COLOR>', 'the colour of its name on the screen').choices(colors);
  const requireChoice = option.parseArg;
  return option.argParser((text) => requireChoice?.(normalizeColor(text), ''));
}

const NEW_CONFIG_TEMPLATE = `{
  "schema": 1,
  "clusters": {
    "prod": {
      "hosts": [
        { "address": "10.0.0.11" },
        { "address": "10.0.0.12" },
        { "address": "10.0.0.13" }
      ]
    }
  }
}
`;

type FileOption = { readonly config?: string };
type NewCluster = FileOption & {
  readonly name: string;
  readonly hosts: readonly string[];
  readonly settings: Omit<ClusterConfig, 'hosts'>;
};

/** Registers `config` with its subcommands `list`, `path`, `edit`, `add` and `remove`. */
export const configCommand = ({ program, start }: CommandLine): void => {
  const group = program.command('config').description('manage the clusters in the config file');
  const subcommand = (name: string): Command =>
    group.command(name).option('--config <FILE>', 'use this config file');
  subcommand('list')
    .description('list the clusters and their hosts')
    .action((file: FileOption) => start((input) => printAndSucceed(...listClusters(input)), file));
  subcommand('path')
    .description('print the path of the config file')
    .action((file: FileOption) =>
      start(({ config }) => printAndSucceed(loadConfigEntries(config)?.path ?? configPath()), file),
    );
  subcommand('edit')
    .description('open the config file in your editor, and save it only if it is valid')
    .action((file: FileOption) =>
      start(({ config }) => {
        const instead = `To add a cluster: ${formatCommandLine(['config', 'add'], { config })}`;
        requireTerminal({ color: true }, 'config edit', instead);
        return printAndSucceed(editConfig(config, process.env.VISUAL || process.env.EDITOR || 'vi'));
      }, file),
    );
  addSshOptions(subcommand('add'))
    .description('save a cluster in the config file; connects to no host')
    .argument('<NAME>', 'a name for the cluster')
    .requiredOption('--hosts <LIST>', 'its peers and spares, each as [USER@]HOST; comma-separated', parseList)
    .addOption(colorOption())
    .option('--read-only', 'refuse all changes to this cluster')
    .action((name: string, { config, hosts, ...settings }: FileOption & Pick<NewCluster, 'hosts'>) => {
      const added = { name, hosts, settings, ...(config && { config }) };
      start((input) => printAndSucceed(...addToConfig(input)), added);
    });
  subcommand('remove')
    .description('take a cluster out of the config file; connects to no host')
    .argument('<CLUSTER>', 'its name')
    .action((name: string, file: FileOption) =>
      start((input) => printAndSucceed(...removeFromConfig(name, input)), { ...file, name }),
    );
};

/** Returns the output of `config list`: one line for each cluster, with its hosts. */
export const listClusters = ({ config }: FileOption): readonly string[] => {
  const loaded = loadConfig(config);
  if (loaded === null)
    return ['No cluster is configured yet. To add one: weave-console config add NAME --hosts 10.0.0.11,...'];
  return Object.entries(loaded.config.clusters).map(([name, { hosts }]) => {
    const addresses = hosts.map(({ address }) => address).join(' ');
    return `${name}: ${addresses}`;
  });
};

/** Saves a new cluster in the config file, and returns the lines to print. */
export const addToConfig = ({ name, hosts, settings, config }: NewCluster): readonly string[] => {
  const { path } = addCluster(name, { ...settings, hosts: hosts.map(entryForDestination) }, config);
  const saved = [
    `Saved ${name} in ${path}. To open it:`,
    `  ${formatCommandLine([], { cluster: name, config })}`,
  ];
  if (hosts.length !== 1) return saved;
  // Elsewhere, one host stands for its whole cluster.
  return [
    ...saved,
    'It has only this host. If the cluster has more peers, let the dashboard find them, and press S there:',
    `  ${formatCommandLine(['config', 'remove', name], { config })}`,
    `  ${formatCommandLine([], { ...settings, peers: hosts, cluster: name, config })}`,
  ];
};

/**
 * Removes a cluster from the config file, and returns the lines to print. They have its entry, so that
 * nothing is lost.
 */
const removeFromConfig = (name: string, { config }: FileOption): readonly string[] => {
  const { path, entry } = removeCluster(name, config);
  const json = clean(`${JSON.stringify(name)}: ${JSON.stringify(entry)}`);
  return [
    clean(`Removed ${name} from ${path}. No host was changed, and its history stays.`),
    `To get it back, run ${formatCommandLine(['config', 'edit'], { config })} and paste this into "clusters":`,
    `  ${json}`,
  ];
};

/** Puts a copy for the editor into a folder of its own, and returns its path. Throws UsageProblem. */
const temporaryCopy = (content: Uint8Array): string => {
  try {
    const copy = join(mkdtempSync(join(tmpdir(), 'weave-console-')), 'config.json');
    writeFileSync(copy, content, { mode: 0o600 });
    return copy;
  } catch (error) {
    const advice = 'Set TMPDIR to another folder.';
    throw new UsageProblem(
      `The copy for the editor can't be written in ${tmpdir()}: ${describeFileError(error)}. Nothing was changed. ${advice}`,
    );
  }
};

/** Replaces the config file with `after`. Throws if that is invalid, or the file no longer holds `before`. */
function saveIfValid(path: string, before: Buffer | null, after: Buffer): void {
  if (!replaceConfig(path, decodeFile(after), before && decodeFile(before)))
    throw new UsageProblem(`${path} was changed by somebody else.`);
}

/**
 * Lets a person edit a copy of the config file with `editor`, a command line as in $EDITOR, and saves the copy if it is
 * valid. Returns the message to print. Throws UsageProblem if the editor fails, the text is invalid, or somebody else
 * changed the file meanwhile.
 */
export const editConfig = (file: string | undefined, editor: string): string => {
  const path = file === undefined ? configPath() : resolve(file);
  const before = readConfigFile(path);
  const shown = before ?? Buffer.from(NEW_CONFIG_TEMPLATE);
  const copy = temporaryCopy(shown);
  const { status } = spawnSync('sh', ['-c', `${editor} "$1"`, 'sh', copy], { stdio: 'inherit' });
  const hasEditorFailed = status !== 0;
  const after = readConfigFile(copy) ?? shown;
  const isChanged = !after.equals(shown);
  if (isChanged) {
    try {
      if (hasEditorFailed) throw new UsageProblem(`The editor (${clean(editor)}) failed.`);
      saveIfValid(path, before, after);
    } catch (problem) {
      // The copy is kept, so that the edits are not lost. A ConfigUnchanged says by itself that nothing was changed.
      const unchanged = problem instanceof ConfigUnchanged ? '' : 'Nothing was changed. ';
      throw new UsageProblem(`${unchanged}${errorMessage(problem)}\nYour text is in ${copy}.`);
    }
  }
  rmSync(dirname(copy), { recursive: true, force: true });
  if (hasEditorFailed)
    throw new UsageProblem(
      `Nothing was changed: the editor (${clean(editor)}) failed. Set EDITOR to use another one.`,
    );
  return isChanged ? `Saved ${path}.` : `Nothing was changed in ${path}.`;
};
