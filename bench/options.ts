import { parseArgs } from 'node:util';

export const partNames = ['grid', 'refresh', 'start', 'keys', 'idle', 'growth'] as const;
export type PartName = (typeof partNames)[number];

export const usage = `Usage: npm run bench -- [PART...] [--write | --quick] [--json FILE]

  PART         ${partNames.join(', ')}; by default all
  --write      put the figures of each part into docs/performance.md
  --quick      few samples of 25 peers at most, to try the bench itself
  --json FILE  write every single value there
`;

const isPartName = (word: string): word is PartName => partNames.some((name) => name === word);

/** Parses the command line. Returns null for a usage problem or --help. */
export const parseOptions = (args: readonly string[]) => {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: { write: { type: 'boolean' }, quick: { type: 'boolean' }, json: { type: 'string' } },
    });
    if (!positionals.every(isPartName) || (values.write && values.quick)) return null;
    return { ...values, parts: positionals.length > 0 ? positionals : partNames };
  } catch {
    return null;
  }
};
