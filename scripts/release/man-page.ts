import type { Command, Option } from 'commander';
import { commandsBelow } from '../reference/commands.ts';
import { environment, examples, localFiles, peerFiles } from '../reference/environment.ts';
import { exitCodeRows } from '../reference/exit-codes.ts';
import type { Definition } from '../reference/markdown.ts';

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

/** Formats a row of the reference as an item, without its Markdown. */
const plainItem = ([term, text]: Definition): string => item(term, text.replaceAll('`', ''));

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

/** Renders the help of all commands, and the lists of the reference, as one man page. */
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
    '.SH "EXIT STATUS"',
    ...exitCodeRows.map(plainItem),
    '.SH ENVIRONMENT',
    ...environment.map(plainItem),
    '.SH FILES',
    ...localFiles.map(plainItem),
    '.PP\nOn each peer, after the first change:',
    ...peerFiles.map(plainItem),
    '.SH EXAMPLES',
    ...examples.map(plainItem),
    '',
  ].join('\n');
};
