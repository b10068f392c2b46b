import { parseArgs } from 'node:util';

/** The parts whose tables are in docs/performance.md. */
const usualParts = ['grid', 'refresh', 'idle', 'growth', 'changes', 'outage', 'footprint'] as const;
const otherParts = ['start', 'keys', 'add-growth'] as const;
const partNames = [...usualParts, ...otherParts];
export type PartName = (typeof partNames)[number];

export const usage = `Usage: npm run bench -- [PART...] [--write | --quick] [--earlier FILE] [--rounds N] [--json FILE]

  PART            by default ${usualParts.join(', ')}; also ${otherParts.join(', ')}
  --write         update docs/performance.md with this build's rows if all parts succeed; it takes no PART
  --quick         few samples of small clusters, to try the bench itself
  --earlier FILE  dist/cli.js of an earlier build, to compare with in grid, growth, changes and footprint
  --rounds N      how often each contestant of a comparison runs; by default 3
  --json FILE     write every single value there
`;

const isPartName = (word: string): word is PartName => partNames.some((name) => name === word);

/** Parses the command line. Returns null for a usage problem or --help. */
export const parseOptions = (args: readonly string[]) => {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        write: { type: 'boolean' },
        quick: { type: 'boolean' },
        earlier: { type: 'string' },
        rounds: { type: 'string' },
        json: { type: 'string' },
      },
    });
    if (!positionals.every(isPartName) || (values.write && (values.quick || positionals.length > 0)))
      return null;
    const rounds = Number(values.rounds ?? (values.quick ? 1 : 3));
    if (!Number.isInteger(rounds) || rounds < 1) return null;
    const parts: readonly PartName[] = positionals.length > 0 ? positionals : usualParts;
    return { ...values, rounds, parts };
  } catch {
    return null;
  }
};
