import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cleanup } from './cleanup.ts';
import { programs } from './console.ts';
import { describeMachine } from './machine.ts';
import { withSection } from './markdown.ts';
import { type PartName, parseOptions, usage } from './options.ts';
import { addGrowth } from './parts/add-growth.ts';
import { changes } from './parts/changes.ts';
import { footprint } from './parts/footprint.ts';
import { grid } from './parts/grid.ts';
import { growth } from './parts/growth.ts';
import { idle } from './parts/idle.ts';
import { keys } from './parts/keys.ts';
import { outage } from './parts/outage.ts';
import type { Bench, Build, Part } from './parts/part.ts';
import { refresh } from './parts/refresh.ts';
import { start } from './parts/start.ts';
import { CannotMeasure, run } from './processes.ts';
import { withSite } from './site/site.ts';

const parts: Readonly<Record<PartName, Part>> = {
  grid,
  refresh,
  start,
  keys,
  idle,
  growth,
  changes,
  outage,
  footprint,
  'add-growth': addGrowth,
};
const inCheckout = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));
const page = inCheckout('docs/performance.md');

const note = (text: string): void => {
  process.stderr.write(`bench: ${text}\n`);
};

const build = async (script: string, argument: string): Promise<void> => {
  const { code, stderr } = await run(process.execPath, [inCheckout(script), argument], { limit: 300_000 });
  if (code !== 0) throw new CannotMeasure(`${script} failed: ${stderr.trim()}`);
};

const earlierBuild = async (file: string): Promise<Build> => {
  const path = resolve(file);
  const { code, stdout } = await run(process.execPath, [path, '--version'], { limit: 30_000 });
  if (code !== 0)
    throw new CannotMeasure(`${file} does not start. Give dist/cli.js of a checkout that is built.`);
  return { name: `earlier build (${stdout.trim()})`, program: [process.execPath, path] };
};

/** The manual describes only this build. */
const withoutRowsOf = (others: readonly Build[], tables: string): string =>
  tables
    .split('\n')
    .filter((row) => others.every(({ name }) => !row.includes(name)))
    .join('\n');

const writePage = (sections: ReadonlyMap<string, string>): void => {
  let text = readFileSync(page, 'utf8');
  for (const [name, section] of sections) text = withSection(text, name, section);
  writeFileSync(page, text);
};

const main = async (argv: readonly string[], cleanup: Cleanup): Promise<number> => {
  const options = parseOptions(argv);
  if (options === null) {
    process.stderr.write(usage);
    return 2;
  }
  // Later, the load is the bench's own.
  const machine = describeMachine();
  const builds: Build[] = [{ name: 'weave-console', program: programs.package }];
  if (options.earlier !== undefined) builds.push(await earlierBuild(options.earlier));
  await build('scripts/build.ts', inCheckout('dist'));
  if (options.parts.includes('start')) await build('scripts/build-binary.ts', process.arch);
  const bench: Bench = {
    isQuick: options.quick ?? false,
    rounds: options.rounds,
    builds,
    cleanup,
    withSite: (size, work) => withSite(size, cleanup, work),
  };
  const results: Record<string, unknown> = { machine };
  const caption = `Measured in one run of \`npm run bench\` on ${machine}.`;
  const sections = new Map([['machine', caption]]);
  let code = 0;
  for (const name of options.parts) {
    const began = performance.now();
    try {
      const { values, text } = await parts[name](bench);
      process.stdout.write(`${text}\n\n`);
      sections.set(name, withoutRowsOf(builds.slice(1), text));
      results[name] = values;
      if (options.json !== undefined) writeFileSync(options.json, JSON.stringify(results, null, 2));
      note(`${name} took ${Math.round((performance.now() - began) / 1000)} s`);
    } catch (error) {
      if (stopping || !(error instanceof CannotMeasure)) throw error;
      note(`${name} could not be measured: ${error.message}`);
      code = 1;
      // The page takes only a whole run.
      if (options.write) break;
    }
  }
  process.stdout.write(`${caption}\n`);
  if (options.write && code === 0) writePage(sections);
  return code;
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
  note('not done in an hour: the machine is too busy to measure anything');
  void cleanup.run().finally(() => process.exit(1));
}, 3_600_000);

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
