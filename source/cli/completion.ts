import { Argument, type Command } from 'commander';
import { loadConfig } from '../disk/config.ts';
import type { CommandLine } from './options.ts';
import { printAndSucceed } from './terminal.ts';

/** The completion script for each shell. It asks this program what may follow; the shell itself completes file names. */
export const completionScripts = {
  bash: `_weave_console() {
  local IFS=$'\\n'
  COMPREPLY=($(weave-console complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _weave_console weave-console`,
  zsh: `(( $+functions[compdef] )) || { autoload -U compinit && compinit; }
_weave_console() {
  local -a offered
  offered=(\${(f)"$(weave-console complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  (( $#offered )) && compadd -a offered || _files
}
compdef _weave_console weave-console`,
  fish: `complete -c weave-console -f -a '(weave-console complete -- (commandline -opc)[2..] (commandline -ct) 2>/dev/null)'
complete -c weave-console -l config -r -F
complete -c weave-console -l identity -r -F`,
} as const;

/** Registers `completion`, and the hidden command `complete` that the scripts call. */
export const completionCommand = ({ program, start }: CommandLine): void => {
  program
    .command('completion')
    .description('print the completion script for your shell')
    .addArgument(new Argument('<SHELL>', 'which shell').choices(Object.keys(completionScripts)))
    .action((shell: keyof typeof completionScripts) =>
      start(() => printAndSucceed(completionScripts[shell]), { shell }),
    );
  program
    .command('complete', { hidden: true })
    .argument('[WORDS...]')
    .action((words: string[]) =>
      start(() => printAndSucceed(...complete(program, words, clusterNames)), { words }),
    );
};

/** Returns the names of the configured clusters, except those with characters that a shell could interpret. */
const clusterNames = (): readonly string[] =>
  Object.keys(loadConfig()?.config.clusters ?? {}).filter((name) => /^[\w.-]+$/.test(name));

/** Returns the completions for the last of `words`, which may be incomplete. */
export const complete = (
  program: Command,
  words: readonly string[],
  clusters: () => readonly string[],
): readonly string[] => {
  let command = program;
  let open: Command['options'][number] | undefined;
  for (const word of words.slice(0, -1)) {
    const option = open ? undefined : command.options.find(({ short, long }) => [short, long].includes(word));
    const next = command.commands.find((one) => [one.name(), ...one.aliases()].includes(word));
    if (!open && !option && next) command = next;
    open = option?.required ? option : undefined;
  }
  const help = command.createHelp();
  const offered =
    open === undefined
      ? [
          ...help.visibleCommands(command).map((one) => one.name()),
          ...command.registeredArguments.flatMap(({ argChoices = [] }) => argChoices),
          ...help.visibleOptions(command).map(({ long }) => long ?? ''),
        ]
      : open.long === '--cluster'
        ? clusters()
        : (open.argChoices ?? []);
  return offered.filter((word) => word.startsWith(words.at(-1) ?? ''));
};
