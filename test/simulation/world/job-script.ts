import type { Machine } from '../../../source/demo/machine/machine.ts';
import { type Result, result } from '../../../source/demo/programs/command.ts';
import { EXIT_JOB_NOT_BEGUN, JOB_WORD } from '../../../source/remote/job.ts';
import { keepUnits } from './application-scripts.ts';
import { changeScripts } from './change-scripts.ts';
import { runAround } from './hook-scripts.ts';
import { linesOf } from './programs.ts';

/** A command as its script gets it. */
export type Call = { readonly name: string; readonly args: readonly string[]; readonly input: string };

/** Is told when a command that changes the cluster is past its fence, when each script begins, and when each of a job has ended. */
export type Watcher = {
  started(): void;
  begins?: (name: string) => void;
  ranInJob?(at: number, ended: Result): void;
};

/** Returns the commands in the arguments of a job. */
export const callsOfJob = ({ args, input }: Call) => {
  const calls: (Call & { step: string; when: string })[] = [];
  for (let rest = args.slice(2); rest.length > 0; ) {
    const [step = '', when = '', , count, name = '', , ...more] = rest;
    const prefix = `${calls.length + 1} `;
    const own = linesOf(input).flatMap((line) =>
      line.startsWith(prefix) ? `${line.slice(prefix.length)}\n` : [],
    );
    calls.push({ step, when, name, args: more.slice(0, Number(count)), input: own.join('') });
    rest = more.slice(Number(count));
  }
  return calls;
};

/** Returns the stop that `keep-units.sh` runs, or else the call itself. That script gets the stop's name. */
export const withoutKeeping = (call: Call): Call =>
  call.args[1] === call.name ? { name: call.name, args: call.args.slice(3), input: '' } : call;

/** Returns the command that `hooks/around.sh` runs, or else the call itself. */
export const withoutHooks = (call: Call): Call =>
  ['stays', 'leaves'].includes(call.args[9] ?? '') ? { ...call, args: call.args.slice(12) } : call;

/** `onBegin` is told when the script itself begins, after all that is wrapped around it. */
export const runCall = (
  machine: Machine,
  call: Call,
  onBegin?: Watcher['begins'],
): Promise<Result> | Result => {
  const inner = withoutHooks(call);
  if (inner !== call) return runAround(machine, call.args, () => runCall(machine, inner, onBegin));
  const { name, args, input } = withoutKeeping(call);
  if (args !== call.args) keepUnits(machine, call.args[0] ?? '', call.input);
  const script = changeScripts[name];
  if (script === undefined) throw new Error(`The simulation has no model of the command ${name}.`);
  onBegin?.(name);
  return script(machine, args, input);
};

/** Models `job/run.sh`. */
export const runJob = async (machine: Machine, job: Call, watcher?: Watcher) => {
  const { files, host, world } = machine;
  const { bootId } = host;
  const lines: string[] = [];
  const note = (...more: string[]) => {
    lines.push(...more);
    files.write(`${job.args[0]}/job`, `${lines.join('\n')}\n`);
  };
  const time = () => Math.floor(world.wallAt(world.now) / 1000);
  note(`change ${job.args[1]}`);
  let hasFailed = false;
  for (const [at, call] of callsOfJob(job).entries()) {
    if (hasFailed && call.when !== 'always') continue;
    note(`begin ${call.step} ${time()}`);
    const ended = await runCall(machine, call, watcher?.begins);
    watcher?.ranInJob?.(at, ended);
    await machine.sleep(10);
    if (!host.up || host.bootId !== bootId) return result(137);
    const output = linesOf(ended.stdout + ended.stderr).map((line) => `output ${call.step} ${line}`);
    note(...output, `end ${call.step} ${time()} ${ended.code}`);
    if (at === 0 && ended.code === EXIT_JOB_NOT_BEGUN) break;
    hasFailed = ended.code !== 0;
  }
  return result(0, lines.map((line) => `${JOB_WORD} ${line}\n`).join(''));
};
