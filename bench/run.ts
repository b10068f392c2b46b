import { readFileSync, writeFileSync } from 'node:fs';
import { Cleanup } from './cleanup.ts';
import { planOf, usage } from './options.ts';
import { CannotMeasure } from './processes.ts';
import { measureAll } from './results.ts';
import { startSite } from './site.ts';
import { tablesOf } from './table.ts';
import { needTools } from './tools.ts';

const note = (text: string): void => {
  process.stderr.write(`bench: ${text}\n`);
};

const writeFigures = (tables: string): void => {
  const page = new URL('../docs/performance.md', import.meta.url);
  writeFileSync(page, readFileSync(page, 'utf8').replace(/(?<=## Figures\n).*?(?=\n## )/s, `\n${tables}\n`));
};

const main = async (argv: readonly string[], cleanup: Cleanup): Promise<number> => {
  const plan = planOf(argv);
  if (plan === null) {
    process.stderr.write(usage);
    return 2;
  }
  needTools();
  const site = await startSite(
    [...new Set([...plan.grown, ...plan.compared, plan.idleSize, plan.keySize, plan.primeSize])],
    cleanup,
  );
  const results = await measureAll({ site, plan, cleanup }, note);
  process.stdout.write(`${tablesOf(results)}\n`);
  if (!plan.quick) writeFigures(tablesOf(results));
  if (plan.json !== undefined) writeFileSync(plan.json, JSON.stringify(results, null, 2));
  return 0;
};

const cleanup = new Cleanup();
// Once everything is being stopped, whatever ends early is no news.
let stopping = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
  process.once(signal, () => {
    note(`stopped by ${signal}`);
    stopping = true;
    void cleanup.run().finally(() => process.exit(130));
  });
const tooLong = setTimeout(() => {
  stopping = true;
  note('not done in 20 minutes: the machine is too busy to measure anything');
  void cleanup.run().finally(() => process.exit(1));
}, 1_200_000);

try {
  process.exitCode = await main(process.argv.slice(2), cleanup);
} catch (error) {
  if (error instanceof CannotMeasure) {
    if (!stopping) note(error.message);
  } else note(error instanceof Error ? (error.stack ?? error.message) : String(error));
  process.exitCode = 1;
} finally {
  clearTimeout(tooLong);
  await cleanup.run();
}
