import type { Command, Option } from 'commander';
import { code, table } from './markdown.ts';

/** Lists all subcommands at any depth, without `help`, which commander adds by itself. */
export const commandsBelow = (parent: Command): readonly Command[] =>
  parent
    .createHelp()
    .visibleCommands(parent)
    .filter((command) => parent.commands.includes(command))
    .flatMap((command) => [command, ...commandsBelow(command)]);

const commandName = (command: Command): string =>
  command.parent?.parent ? `${commandName(command.parent)} ${command.name()}` : command.name();

const withArguments = (command: Command): string =>
  [
    commandName(command),
    ...command.registeredArguments.map((one) => {
      const name = `${one.name()}${one.variadic ? '...' : ''}`;
      return one.required ? name : `[${name}]`;
    }),
  ].join(' ');

/** The table of all commands. */
export const commandTable = (program: Command): string =>
  table(
    ['Command', 'What it does'],
    commandsBelow(program).map((command) => [code(withArguments(command)), command.description()]),
  );

/** An option with few choices lists them. The scenarios and colours have their own tables. */
const optionCells = ({ flags, description, argChoices = [] }: Option): readonly string[] => [
  code(flags.replace(/[<>]/g, '')),
  argChoices.length > 0 && argChoices.length < 5
    ? `${description}: ${argChoices.map(code).join(', ')}`
    : description,
];

/** The table of the options that the console and the commands for a cluster share. */
export const commonOptionTable = (program: Command): string =>
  table(['Option', 'What it does'], program.createHelp().visibleOptions(program).map(optionCells));

/** The table of all other options. One that several commands have in the same meaning is listed once. */
export const commandOptionTable = (program: Command): string => {
  const identify = (option: Option) => optionCells(option).join(' ');
  const common = new Set(program.options.map(identify));
  const uses = commandsBelow(program).flatMap((command) =>
    command.options
      .filter((option) => !option.hidden && !common.has(identify(option)))
      .map((option) => ({ option, name: commandName(command) })),
  );
  return table(
    ['Commands', 'Option', 'What it does'],
    [...Map.groupBy(uses, ({ option }) => identify(option)).values()].flatMap((same) =>
      same
        .slice(0, 1)
        .map(({ option }) => [same.map(({ name }) => code(name)).join(', '), ...optionCells(option)]),
    ),
  );
};
