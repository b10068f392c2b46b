import packageJson from '../../package.json' with { type: 'json' };
import { clean } from '../base/text/clean.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { exitCode } from './exit-code.ts';
import { parseArgv } from './program.ts';
import { isPluginCall, pluginResult, printPluginResult } from './status/nagios.ts';

/** Runs a command line and returns the exit code. */
export const main = async (argv: readonly string[]): Promise<number> => {
  // A few bytes that a connection keeps would hold a whole slab of the pool: 64 kB in Node 26.
  Buffer.poolSize = 2048;
  let outputError: NodeJS.ErrnoException | null = null;
  process.stdout.on('error', (error) => {
    outputError ??= error;
  });
  process.stderr.on('error', () => {});
  const fail = (text: string, code: number = exitCode.failed): number => {
    if (isPluginCall(argv)) return printPluginResult(pluginResult('UNKNOWN', text));
    process.stderr.write(`weave-console: ${text}\n`);
    return code;
  };
  try {
    const code = await parseArgv(argv, packageJson.version).run();
    await new Promise<void>((flushed) => process.stdout.write('', () => flushed()));
    const problem = outputError as NodeJS.ErrnoException | null;
    // EPIPE: the reader has seen enough, as in `| head -1`.
    if (problem === null || problem.code === 'EPIPE') return code;
    return fail(`The output could not be written: ${problem.message}.`);
  } catch (error) {
    if (error instanceof UsageProblem) return fail(error.message, exitCode.usage);
    const code = fail(
      'This is a bug in weave-console. Nothing more is sent to any peer. To see what was done: weave-console history',
    );
    const { stack } = error instanceof Error ? error : new Error(String(error));
    process.stderr.write(`${clean(stack ?? '', 4000)}\n`);
    return code;
  }
};
