import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { configPath, loadConfig, parseConfig } from '../disk/config.ts';
import { type ClusterConfig, colors } from '../disk/config-schema.ts';
import { textAt } from '../disk/files.ts';
import { addCluster, replaceConfig } from '../disk/save-config.ts';
import { clean } from '../text/clean.ts';
import { UsageProblem } from '../text/problem.ts';
import { type CommandLine, list, sameCluster, sshOptions } from './options.ts';
import { doneWith, needTerminal } from './terminal.ts';

const example = `{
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

type File = { readonly config?: string };
type Added = File & {
  readonly name: string;
  readonly hosts: readonly string[];
  readonly settings: Omit<ClusterConfig, 'hosts'>;
};

type Lists = { readonly [list in 'hosts' | 'peers' | 'spares']?: readonly string[] };

const formerList = (flags: string): Option => new Option(flags).argParser(list).conflicts('hosts').hideHelp();

export const configCommand = ({ program, start }: CommandLine): void => {
  const group = program.command('config').description('the clusters that this console knows');
  const add = (name: string): Command => group.command(name).option('--config <FILE>', 'another config file');
  add('list')
    .description('each cluster and its hosts')
    .action((file: File) => start((input) => doneWith(...listClusters(input)), file));
  add('path')
    .description('where the config file is')
    .action((file: File) => start(({ config }) => doneWith(loadConfig(config)?.path ?? configPath()), file));
  add('edit')
    .description('open the config file in your editor, and save it only if it is valid')
    .action((file: File) =>
      start(({ config }) => {
        needTerminal({ color: true }, 'config edit', 'To add a cluster: weave-console config add');
        return doneWith(editConfig(config, process.env.VISUAL || process.env.EDITOR || 'vi'));
      }, file),
    );
  sshOptions(add('add'))
    .description('save a cluster in the config file; connects to no host')
    .argument('<NAME>', 'a name for the cluster')
    .option('--hosts <LIST>', 'addresses as in PEERS, with commas; also of hosts to add later', list)
    .addOption(formerList('--peers <LIST>'))
    .addOption(formerList('--spares <LIST>'))
    .addOption(new Option('--color <COLOR>', 'the colour of its name on the screen').choices(colors))
    .option('--read-only', 'this console can only look at it')
    .action((name: string, options: File & Lists, command: Command) => {
      const { config, peers, spares = [], hosts = peers, ...settings } = options;
      if (hosts === undefined) command.error("error: required option '--hosts <LIST>' not specified");
      const added = { name, hosts: [...hosts, ...spares], settings, ...(config && { config }) };
      start((input) => doneWith(...addToConfig(input)), added);
    });
};

export const listClusters = ({ config }: File): readonly string[] => {
  const loaded = loadConfig(config);
  return loaded === null
    ? ['No cluster is configured yet. To add one: weave-console config add NAME --hosts 10.0.0.11,...']
    : Object.entries(loaded.config.clusters).map(
        ([name, { hosts }]) => `${name}: ${hosts.map(({ address }) => address).join(' ')}`,
      );
};

export const addToConfig = ({ name, hosts, settings, config }: Added): readonly string[] => {
  const { path } = addCluster(name, { ...settings, hosts: hosts.map((address) => ({ address })) }, config);
  return [`Saved ${name} in ${path}. To open it:`, `  ${sameCluster([], { cluster: name, config })}`];
};

/** Edits a copy with `editor`, a command line as in $EDITOR. Throws UsageProblem if the new text is not valid. */
export const editConfig = (file: string | undefined, editor: string): string => {
  const path = file === undefined ? configPath() : resolve(file);
  const before = textAt(path);
  const folder = mkdtempSync(join(tmpdir(), 'weave-console-'));
  const copy = join(folder, 'config.json');
  writeFileSync(copy, before ?? example, { mode: 0o600 });
  const { status } = spawnSync('sh', ['-c', `${editor} "$1"`, 'sh', copy], { stdio: 'inherit' });
  const after = readFileSync(copy, 'utf8');
  const isChanged = after !== (before ?? example);
  if (status === 0 && isChanged) {
    try {
      parseConfig(after, path);
      if (!replaceConfig(path, after, before))
        throw new UsageProblem(`${path} was changed by somebody else.`);
    } catch (problem) {
      throw new UsageProblem(`Nothing was changed. ${(problem as Error).message}\nYour text is in ${copy}.`);
    }
  }
  rmSync(folder, { recursive: true });
  if (status !== 0)
    throw new UsageProblem(
      `Nothing was changed: the editor (${clean(editor)}) failed. Set EDITOR to use another one.`,
    );
  return isChanged ? `Saved ${path}.` : `Nothing was changed in ${path}.`;
};
