import { parseArgs } from 'node:util';

/** How much is measured. Sizes are numbers of peers, times ms. */
const full = {
  /** Clusters on which the other tools run, too. */
  compared: [25, 100],
  grown: [5, 25, 100, 200, 500],
  rounds: 5,
  /** Refreshes of ours for each refresh of the tools. */
  refreshes: 12,
  /** At each of three moments. */
  starts: 9,
  idleSize: 25,
  idleTime: 30_000,
  keySize: 100,
  keys: 600,
  primeSize: 60,
  primes: 10,
};

const quick = {
  ...full,
  compared: [25],
  grown: [5, 25],
  rounds: 1,
  starts: 1,
  idleTime: 4000,
  keys: 40,
  primes: 2,
};

export type Plan = Readonly<typeof full> & { readonly quick?: boolean; readonly json?: string };

export const usage = `Usage: npm run bench -- [--quick] [--json FILE]

  --quick      fewer peers and rounds; leaves docs/performance.md as it is
  --json FILE  write every single value there
`;

/** Null for a usage problem or --help. */
export const planOf = (argv: readonly string[]): Plan | null => {
  try {
    const { values } = parseArgs({
      args: [...argv],
      options: { quick: { type: 'boolean' }, json: { type: 'string' } },
    });
    return { ...(values.quick ? quick : full), ...values };
  } catch {
    return null;
  }
};
