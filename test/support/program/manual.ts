import { globSync, readFileSync } from 'node:fs';

/** All Markdown pages of the project. */
export const pages = globSync(['*.md', 'docs/**/*.md']).toSorted();

/** A command in a code block of the manual. */
export type Example = {
  readonly page: string;
  /** The command as it is written, without its comment. */
  readonly line: string;
  /** The arguments of weave-console, up to the first pipe or redirection. */
  readonly args: readonly string[];
  /** The lines that the page shows as its output. */
  readonly output: readonly string[];
};

/** Splits a command line into words as a shell would, as far as the manual needs it. */
export const splitWords = (line: string): readonly string[] =>
  [...line.replace(/ (?:\||2?>|&).*/, '').matchAll(/'([^']*)'|"([^"]*)"|\S+/g)].map(
    ([word, single, double]) => single ?? double ?? word,
  );

const examplesOn = (page: string): readonly Example[] => {
  const found: Example[] = [];
  let fence: string | null = null;
  let output: string[] = [];
  for (const text of readFileSync(page, 'utf8').split('\n')) {
    const language = /^ *```(\w*)/.exec(text)?.[1];
    if (language !== undefined) fence = fence === null ? language : null;
    const isCode = fence === null ? text.startsWith('    ') : fence !== 'text';
    const line = /^ *(?:\$ )?(weave-console(?: .*)?)$/.exec(text.replace(/ +#.*/, ''))?.[1];
    if (isCode && line !== undefined) {
      output = [];
      found.push({ page, line, args: splitWords(line).slice(1), output });
    } else if (language !== undefined) output = [];
    else if (fence === 'console') output.push(text);
  }
  return found;
};

/** The commands in the code blocks of all pages for users. */
export const examples = pages.filter((page) => !page.startsWith('docs/development/')).flatMap(examplesOn);
