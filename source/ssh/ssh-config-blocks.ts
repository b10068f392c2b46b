// Finds the hosts for which `ssh -G` would print the same, apart from their HostName.
// They can share one run of `ssh -G`, which prints the settings of a host, instead of costing a process each.
// This file only matches the `Host` lines of ssh_config. It never interprets an option: ssh does.
import { isIPv4 } from 'node:net';

/** A line of ssh_config, with its keyword in lower case. */
type Directive = { readonly keyword: string; readonly value: string };

/** The directives below a `Host` line. Those before the first one have the pattern `*`. */
type Block = {
  readonly patterns: readonly { readonly isNegated: boolean; readonly matches: (name: string) => boolean }[];
  readonly directives: Directive[];
};

/** What ssh_config says about a host: its address, and a key that hosts with otherwise equal settings share. */
export type HostProfile = { readonly hostName: string; readonly key: string };

const DIRECTIVE = /^[ \t]*([A-Za-z0-9]+)(?:[ \t]*=[ \t]*|[ \t]+)(\S.*?)[ \t\r]*$/;
/** A pattern without quotes, escapes, comments and capitals, which releases of ssh treat differently. */
const PLAIN_PATTERN = /^!?[a-z0-9*?._:/%-]+$/;

/** Whether ssh leaves this name as it is. It lowers capitals, and rewrites addresses such as `127.1`. */
const isPlainName = (name: string): boolean => isIPv4(name) || /^[a-z]([a-z0-9._-]*[a-z0-9])?$/.test(name);

const hasTokenOrVariable = (value: string): boolean => /[%$]/.test(value);

const toPattern = (word: string): Block['patterns'][number] => {
  const text = word.replace(/^!/, '');
  const isNegated = text !== word;
  if (!/[*?]/.test(text)) return { isNegated, matches: (name) => name === text };
  const pattern = new RegExp(`^${text.replaceAll('.', '\\.').replace(/\*+/g, '.*').replaceAll('?', '.')}$`);
  return { isNegated, matches: (name) => pattern.test(name) };
};

/** Splits a file into its blocks. Returns null if more than its `Host` patterns may decide what applies to a host. */
const parseBlocks = (text: string): readonly Block[] | null => {
  let block: Block = { patterns: [toPattern('*')], directives: [] };
  let appliesToAllHosts = true;
  const blocks = [block];
  for (const line of text.split('\n')) {
    const isBlankOrComment = /^[ \t\r]*(#|$)/.test(line);
    if (isBlankOrComment) continue;
    const [, word, value = ''] = DIRECTIVE.exec(line) ?? [];
    const keyword = word?.toLowerCase();
    if (keyword === undefined || keyword === 'match' || keyword.startsWith('canonical')) return null;
    if (keyword === 'include' && (!appliesToAllHosts || hasTokenOrVariable(value))) return null;
    if (keyword !== 'host') {
      block.directives.push({ keyword, value });
      continue;
    }
    const words = value.split(/[ \t]+/);
    if (!words.every((pattern) => PLAIN_PATTERN.test(pattern))) return null;
    block = { patterns: words.map(toPattern), directives: [] };
    appliesToAllHosts = value === '*';
    blocks.push(block);
  }
  return blocks;
};

const appliesTo = ({ patterns }: Block, name: string): boolean => {
  const matching = patterns.filter(({ matches }) => matches(name));
  return matching.length > 0 && matching.every(({ isNegated }) => !isNegated);
};

/**
 * Returns the function that finds the profile of a host, given the texts of all files that ssh reads.
 * The profile is null whenever there is any doubt, as with `Match`, tokens or two HostNames.
 * Then only `ssh -G` for that host can tell.
 */
export const createProfileFinder = (texts: readonly string[]): ((name: string) => HostProfile | null) => {
  const files = texts.map(parseBlocks);
  if (files.length === 0 || files.includes(null)) return () => null;
  const blocks = files.flatMap((file) => file ?? []);
  return (name) => {
    const directives: (Directive & { at: number })[] = [];
    for (const [at, block] of blocks.entries()) {
      if (!appliesTo(block, name)) continue;
      for (const directive of block.directives) directives.push({ ...directive, at });
    }
    const hostNameLines = directives.filter(({ keyword }) => keyword === 'hostname');
    const otherLines = directives.filter(({ keyword }) => keyword !== 'hostname');
    const hostName = (hostNameLines[0]?.value ?? name).replaceAll('%h', name);
    if (hostNameLines.length > 1 || !isPlainName(name) || !isPlainName(hostName)) return null;
    if (otherLines.some(({ value }) => hasTokenOrVariable(value))) return null;
    // The first value of an option wins, so equal lines must also stand in the same blocks.
    return { hostName, key: JSON.stringify(otherLines) };
  };
};
