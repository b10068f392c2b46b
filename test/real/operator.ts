import { ok } from 'node:assert';
import { appendFileSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Lab } from '../../scripts/lab/lab.ts';
import { attempt, type Result, run } from '../../scripts/lab/processes.ts';
import { labHome } from '../../scripts/lab/releases.ts';
import type { JournalEntry } from '../../source/journal/entry.ts';
import { parseJournal } from '../../source/journal/parse.ts';
import { openTerminal, type Screen } from '../support/program/pty.ts';
import { built, sharedCache } from '../support/runner/programs.ts';

/** The parts of schema/status.schema.json that the tests read. */
export type Finding = {
  readonly id: string;
  readonly severity: string;
  readonly peers: readonly string[];
  readonly title: string;
  readonly because: string;
  readonly remedy: string;
  readonly fix?: { readonly kind: string; readonly target: string | null };
  readonly repair?: readonly { readonly address: string; readonly command: string }[];
};

export const describeFinding = ({ severity, id, title, because, remedy, repair = [] }: Finding): string =>
  [severity, id, title, because, remedy, ...repair.map(({ command }) => command)].join(' | ');

/** The person at a lab's workstation, who runs the built program. All that they see goes into a log. */
export class Operator {
  lastScreen = '';
  readonly logFile: string;
  readonly #lab: Lab;
  #clusterOptions: readonly string[];
  readonly #since = Date.now();

  constructor(lab: Lab, clusterOptions: readonly string[]) {
    this.#lab = lab;
    this.#clusterOptions = clusterOptions;
    this.logFile = `${labHome}/logs/${lab.name}.log`;
    mkdirSync(dirname(this.logFile), { recursive: true });
    writeFileSync(this.logFile, '');
  }

  /** Prints a line of progress, and logs it with its details. */
  note(event: string, details = ''): void {
    const line = `${this.#lab.name}, ${Math.round((Date.now() - this.#since) / 1000)} s: ${event}`;
    console.log(line);
    appendFileSync(this.logFile, `== ${line}\n${details}\n`);
  }

  see(screen: string): void {
    this.lastScreen = screen.replaceAll(/\n{3,}/g, '\n\n');
    appendFileSync(this.logFile, `${this.lastScreen}\n\n`);
  }

  async saveCluster(addresses: readonly string[]): Promise<void> {
    await run(this.#command(['config', 'add', 'prod', '--hosts', addresses.join(',')]));
  }

  /** Goes on as a colleague would, with no config and no state, who knows the address of one peer. */
  startOver(address: string): void {
    for (const folder of ['.config', '.local/state'])
      rmSync(`${this.#lab.home}/${folder}`, { recursive: true, force: true });
    this.#clusterOptions = ['--peers', address];
  }

  /** Runs a command without a terminal. */
  async ask(...args: readonly string[]): Promise<Result> {
    const result = await this.#run(args);
    this.see(result.stdout + result.stderr);
    return result;
  }

  /** Runs a command with --json, and returns its answer with the exit code. */
  async json<Answer>(...args: readonly string[]): Promise<Answer & Pick<Result, 'code'>> {
    const { code, stdout, stderr } = await this.#run([...args, '--json']);
    ok(stdout, `${args.join(' ')} ended with ${code}: ${stderr}`);
    return { ...JSON.parse(stdout), code };
  }

  /** Runs `status` or `traffic`, and returns its findings. */
  async findings(...args: readonly string[]): Promise<{ code: number | null; findings: Finding[] }> {
    const { code, findings } = await this.json<{ findings: Finding[] }>(...args);
    this.see([...findings.map(describeFinding), `exit code ${code}`].join('\n'));
    return { code, findings };
  }

  /** Starts a command in a terminal. */
  open(args: readonly string[]): Screen {
    this.note(args.join(' '));
    return openTerminal(this.#command(args), { columns: 140, rows: 50 }, {});
  }

  /** The entries of all changes so far, oldest first. */
  journal(): JournalEntry[] {
    return globSync(`${this.#lab.home}/.local/state/weave-console/journal/**/*.jsonl`)
      .flatMap((file) => parseJournal(readFileSync(file, 'utf8')).entries)
      .toSorted((one, other) => one.at.localeCompare(other.at));
  }

  #run(args: readonly string[]): Promise<Result> {
    this.note(args.join(' '));
    return attempt(this.#command(args));
  }

  #command(args: readonly string[]): string[] {
    const program = resolve(process.env.PROGRAM ?? built('cli'));
    const cache = `XDG_CACHE_HOME=${sharedCache().XDG_CACHE_HOME}`;
    return this.#lab.onWorkstation([
      'env',
      cache,
      process.execPath,
      program,
      ...args,
      ...this.#clusterOptions,
    ]);
  }
}
