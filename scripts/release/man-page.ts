import type { Command, Option } from 'commander';

const signs: Readonly<Record<string, string>> = {
  '\\': '\\e',
  '-': '\\-',
  "'": '\\(aq',
  '`': '\\(ga',
  '~': '\\(ti',
  '^': '\\(ha',
  '"': '\\(dq',
};

/** Escapes text so that man prints it as it is, and it can be copied to a shell. */
export const escapeRoff = (text: string): string =>
  text
    .replace(
      /[-\\'`~^"]|[^\0-\x7f]/gu,
      (sign) => signs[sign] ?? `\\[u${sign.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}]`,
    )
    .replace(/^\./gm, '\\&.');

const item = (term: string, text: string): string => `.TP\n\\fB${escapeRoff(term)}\\fR\n${escapeRoff(text)}`;

const optionItem = (command: Command, option: Option): string =>
  item(option.flags, command.createHelp().optionDescription(option));

/** Returns the text that `addHelpText` puts after the help of a command. Commander gives it only to an output. */
const afterHelp = (command: Command): string => {
  const output = { ...command.configureOutput() };
  const written: string[] = [];
  command.configureOutput({ writeOut: (text) => written.push(text) }).outputHelp();
  command.configureOutput(output);
  return written.slice(1).join('').trim();
};

/** Lists all subcommands at any depth, without `help`, which commander adds by itself. */
const commandsBelow = (parent: Command): readonly Command[] =>
  parent
    .createHelp()
    .visibleCommands(parent)
    .filter((command) => parent.commands.includes(command))
    .flatMap((command) => [command, ...commandsBelow(command)]);

const commandSection = (command: Command, common: readonly string[]): readonly string[] => {
  const help = command.createHelp();
  const options = command.options.filter(({ hidden }) => !hidden);
  const shared = options.filter((option) => common.includes(optionItem(command, option)));
  const paragraphs = [
    shared.length > 0 ? `From OPTIONS: ${shared.map(({ long }) => long).join(', ')}.` : '',
    afterHelp(command),
  ];
  return [
    `.SS "${escapeRoff(help.commandUsage(command))}"`,
    escapeRoff(command.description()),
    ...help.visibleArguments(command).map((one) => item(one.name(), help.argumentDescription(one))),
    ...options.filter((option) => !shared.includes(option)).map((option) => optionItem(command, option)),
    ...paragraphs.filter(Boolean).map((text) => `.PP\n${escapeRoff(text)}`),
  ];
};

/** Renders the help of all commands as one man page. */
export const manPage = (program: Command, date: string): string => {
  const help = program.createHelp();
  const name = escapeRoff(program.name());
  const options = help.visibleOptions(program).map((option) => optionItem(program, option));
  return [
    `.TH ${name.toUpperCase()} 1 ${date} "${name} ${program.version()}"`,
    '.nh\n.ad l',
    `.SH NAME\n${name} \\- ${escapeRoff(program.description())}`,
    `.SH SYNOPSIS\n.B ${name}\n${escapeRoff(program.usage())}`,
    '.SH OPTIONS',
    ...options,
    '.SH COMMANDS',
    ...commandsBelow(program).flatMap((command) => commandSection(command, options)),
    `.SH "EXIT STATUS"\n.nf\n${escapeRoff(afterHelp(program).replace(/^.*:\n/, ''))}\n.fi\n`,
  ].join('\n');
};
