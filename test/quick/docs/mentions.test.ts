import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { commandsBelow } from '../../../scripts/reference/commands.ts';
import { requireDestination } from '../../../source/cli/cluster/destination.ts';
import { helpExamples } from '../../../source/cli/help.ts';
import { createProgram, parseArgv } from '../../../source/cli/program.ts';
import { pages, splitWords } from '../../support/program/manual.ts';

// The commands and options that the manual names inside its sentences and tables. pages.test.ts has those of code blocks.

const program = createProgram(
  '0',
  () => {},
  () => {},
);
const commands = [program, ...commandsBelow(program)];

/** The options of weave and Docker that the manual names without their program. */
const FOREIGN_OPTIONS = [
  '--awsvpc',
  '--conn-limit',
  '--db-prefix',
  '--expect-npc',
  '--host',
  '--ipalloc-init',
  '--ipalloc-range',
  '--name',
  '--net',
  '--nickname',
  '--no-discovery',
  '--prefix',
  '--proxy',
  '--restart',
  '--trusted-subnets',
  '--without-masquerade',
];

/** Returns the words before a command's own, such as `history` for `show`. */
const pathOf = (command: typeof program): readonly string[] =>
  command.parent ? [...pathOf(command.parent), command.name()] : [];

/** Whether the program takes these words. A sentence may leave out an argument, or have a placeholder for it. */
const isAccepted = (words: readonly string[]): boolean => {
  const {
    code,
    text = '',
    peers = [],
  } = parseArgv(words, '0').input as { code?: number; text?: string; peers?: readonly string[] };
  for (const peer of peers) requireDestination(peer, '--peers');
  return (
    !code ||
    /argument missing|missing required argument|required option|'[A-Z]+' is invalid|^Usage:/.test(text)
  );
};

/** Returns the command lines that a mention may stand for; null if it is not about this program. */
const readingsOf = (mention: string): readonly (readonly string[])[] | null => {
  const words = splitWords(mention);
  const [first = ''] = words;
  if (first === 'weave-console') return [words.slice(1)];
  if (first.startsWith('--')) {
    const flag = first.replace(/=.*/, '');
    if (FOREIGN_OPTIONS.includes(flag)) return null;
    const owners = commands.filter((one) =>
      one
        .createHelp()
        .visibleOptions(one)
        .some(({ long }) => long === flag),
    );
    return owners.map((one) => [...pathOf(one), ...words]);
  }
  const named = commands.filter((one) => one.name() === first);
  return named.length === 0 ? null : named.map((one) => [...pathOf(one), ...words.slice(1)]);
};

const isRefused = (mention: string): boolean => readingsOf(mention)?.some(isAccepted) === false;

const mentionsOn = (page: string): readonly string[] => {
  const prose = readFileSync(page, 'utf8').replace(/^ *```.*?^ *```/gms, '');
  return [...prose.matchAll(/`([^`]+)`/g)].map(([, text = '']) => text.replace(/\s+/g, ' '));
};

it('the program accepts every command and option that the manual or the help mentions', () => {
  // The reference is generated from the program.
  const written = pages.filter((page) => /^(README|docs\/(?!development|reference))/.test(page));
  const mentions = [...new Set([...written.flatMap(mentionsOn), ...helpExamples.map(([line]) => line)])];
  expect(mentions.filter(readingsOf).length).toBeGreaterThan(60);
  expect(mentions.filter(isRefused)).toEqual([]);
});

it.each([
  '--no-such-option',
  'status --back',
  'status --format yaml',
  'history show --once',
  'weave-console remove web1 --force',
])('a mention of `%s` would be found', (mention) => expect(isRefused(mention)).toBe(true));
