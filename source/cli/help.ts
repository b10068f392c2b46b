import { type Command, Help } from 'commander';
import { helpGroupOf, helpGroupTitles, placeInHelpGroup } from '../base/text/help-groups.ts';

/** The examples at the top of `--help`, each with what it does. */
export const helpExamples = [
  ['weave-console ops@h1', 'open a cluster by naming one of its hosts'],
  ['weave-console add 10.0.0.16', 'add a host, one confirmed step at a time'],
  ['weave-console plan remove h3', 'print what a removal would do'],
] as const;

type Row = readonly [term: string, description: string];

/**
 * Formats the help of a command. That of the program itself has examples, then the commands by purpose, and
 * the options last.
 */
export const formatHelp = (command: Command, help: Help): string => {
  if (command.parent !== null) return Help.prototype.formatHelp.call(help, command, help);
  const section = (title: string, rows: readonly Row[], alignedWith = rows): string => {
    const width = Math.max(...alignedWith.map(([term]) => term.length));
    return [`${title}:`, ...rows.map(([term, text]) => help.formatItem(term, width, text, help))].join('\n');
  };
  const commands = help
    .visibleCommands(command)
    .map((subcommand): Row => [subcommand.name(), help.subcommandDescription(subcommand)])
    .sort(([a], [b]) => placeInHelpGroup(a) - placeInHelpGroup(b));
  const options = help
    .visibleOptions(command)
    .map((option): Row => [help.optionTerm(option), help.optionDescription(option)]);
  return [
    `Usage: ${help.commandUsage(command)}`,
    help.boxWrap(command.description(), help.helpWidth ?? 80),
    section('Examples', helpExamples),
    ...helpGroupTitles.map((title) =>
      section(
        title,
        commands.filter(([name]) => helpGroupOf(name) === title),
        commands,
      ),
    ),
    section('Options', options),
    'For the arguments and options of a command: weave-console COMMAND --help\n',
  ].join('\n\n');
};
