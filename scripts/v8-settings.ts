// V8 is set up for programs that compute. The console mostly waits, and its first second counts most.
import { isDeepStrictEqual } from 'node:util';

/** For each flag: V8's default, and what holds instead. */
export type Settings = readonly (readonly [usual: string, ours: string])[];

/** The top compilers would work and take memory for many minutes, on code that runs a few times a second. */
export const whileRunning: Settings = [
  ['--turbofan', '--no-turbofan'],
  ['--invocation-count-for-maglev=400', '--invocation-count-for-maglev=20000'],
  ['--wasm-dynamic-tiering', '--no-wasm-dynamic-tiering'],
  ['--wasm-tier-up', '--no-wasm-tier-up'],
];

/** Nearly all that is made at the start stays. With more room, V8 looks for garbage less often. */
export const whileStarting: Settings = [['--semi-space-growth-factor=2', '--semi-space-growth-factor=32']];

/** In ms. */
const startTime = 1000;

/** Flags and their defaults change with V8. Other versions of Node run as they are. */
export const tunedNode = 26;

/** Runs `work` under V8's defaults. V8 refuses compiled code, Node's own too, that was made under other flags. */
export type AsUsual = <Result>(work: () => Result) => Result;

export const tuneV8 = (): AsUsual => {
  // It is missing under --jitless, where no compiler may be turned on.
  const canCompile = 'WebAssembly' in globalThis;
  if (Number.parseInt(process.versions.node, 10) !== tunedNode || !canCompile) return (work) => work();
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  let settings = [...whileRunning, ...whileStarting];
  const asUsual: AsUsual = (work) => {
    setFlagsFromString(settings.map(([usual]) => usual).join(' '));
    try {
      return work();
    } finally {
      setFlagsFromString(settings.map(([, ours]) => ours).join(' '));
    }
  };
  // Node loads the code of these at their first use.
  asUsual(() => [process.stdout, navigator, isDeepStrictEqual(0, 0)]);
  const started = (): void => {
    settings = [...whileRunning];
  };
  setTimeout(asUsual, startTime, started).unref();
  return asUsual;
};
