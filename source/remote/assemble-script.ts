import { quote } from './quote.ts';

const COMMENT_OR_EMPTY_LINE = /^ *(?:#.*)?\n/gm;
/** `. ./PATH` */
const SOURCED = /^ *\. \.\/(\S+)\n/gm;
/** `NAME=$(cat ./PATH)` */
const EMBEDDED = /(?<=^\w+=)\$\(cat \.\/(\S+)\)$/gm;

/**
 * Turns a file of `scripts/` into one text that needs no other file on the host.
 * It drops comment lines and empty lines, and replaces a line `. ./PATH` by that file, and `NAME=$(cat ./PATH)` by
 * an assignment of that file's text. Throws if `includes` lacks a file.
 */
export const assembleScript = (text: string, includes: Readonly<Record<string, string>>): string => {
  const include = (path: string): string => {
    const included = includes[path];
    if (included === undefined) throw new Error(`${path} is not among the includes in remote/scripts.ts`);
    return assembleScript(included, includes);
  };
  return text
    .replace(COMMENT_OR_EMPTY_LINE, '')
    .replace(SOURCED, (_, path: string) => include(path))
    .replace(EMBEDDED, (_, path: string) => quote(include(path).trimEnd()));
};
