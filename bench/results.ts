import { readFileSync, statSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { programs } from './console.ts';
import {
  type Bench,
  compare,
  measureGrowth,
  measureIdle,
  measureKeys,
  measurePrimes,
  measureStarts,
} from './measure.ts';
import { each } from './stats.ts';

const sizeOf = (file: string) => ({ plain: statSync(file).size, gzip: gzipSync(readFileSync(file)).length });

export const measureAll = async (bench: Bench, note: (text: string) => void) => {
  const { plan } = bench;
  const told = <Result>(what: string, work: Promise<Result>): Promise<Result> => {
    note(what);
    return work;
  };
  const machine = `Node.js ${process.version}, ${cpus().length} cores of ${cpus()[0]?.model}, load ${loadavg()[0]?.toFixed(1)} before the run`;
  // A virtual machine is slow for a minute at a time, so these are spread over the run.
  const someStarts = () => told('starts', measureStarts(bench));
  const early = await someStarts();
  const idle = await told('idle', measureIdle(bench));
  const keys = await told('keys', measureKeys(bench));
  const primes = await told('primes', measurePrimes(bench));
  const later = await someStarts();
  return {
    plan,
    machine,
    idle,
    keys,
    primes,
    compared: await each(plan.compared, (size) =>
      told(`${size} peers, beside the other tools`, compare(bench, size)),
    ),
    grown: await each(plan.grown, (size) =>
      told(`${size} peers, time and memory`, measureGrowth(bench, size)),
    ),
    starts: [...early, ...later, ...(await someStarts())],
    sizes: {
      executable: sizeOf(programs.executable[0]),
      package: sizeOf(join(dirname(programs.package[1]), 'program.js')),
    },
  };
};

export type Results = Awaited<ReturnType<typeof measureAll>>;
