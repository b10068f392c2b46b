import { Argument } from 'commander';
import { attempt } from '../../base/attempt.ts';
import { expandHome } from '../../disk/files.ts';
import { journalFolder, readHeadings } from '../../disk/journal.ts';
import { configuredEntries } from '../cluster/cluster-argument.ts';
import { printAndSucceed } from '../console/terminal.ts';
import type { CommandLine } from '../options.ts';
import { complete, type LocalNames } from './complete.ts';

/**
 * The completion script for each shell. It asks this program what may follow; the shell itself completes file
 * names.
 */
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
  const offer = (words: readonly string[]) =>
    printAndSucceed(...complete(program, words, localNames, process.env.WEAVE_CONSOLE_CLUSTER || undefined));
  program
    .command('complete', { hidden: true })
    .argument('[WORDS...]')
    .action((words: string[]) => start(() => offer(words), { words }));
};

/** Tab must never print an error, so what can't be read has no names. */
const localNames: LocalNames = {
  clusters: (config) => attempt(() => configuredEntries({ config: config && expandHome(config) })) ?? [],
  logs: () => attempt(() => readHeadings(journalFolder())) ?? [],
};
