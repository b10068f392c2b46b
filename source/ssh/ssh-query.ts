import { type ExecFileException, execFile } from 'node:child_process';
import { userInfo } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { clean } from '../base/text/clean.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { fileLimits } from '../input/limits.ts';
import { checkFile, describeFileError, readBytes, systemErrorCode } from '../input/read-file.ts';
import { createProfileFinder, type HostProfile } from './ssh-config-blocks.ts';

// `ssh -G HOST` prints the settings that the user's ssh_config gives a host. This file runs it, and lets hosts with
// equal settings share one run, since a cluster may have hundreds of hosts.

/** Returns what `ssh -G` prints for these arguments; null if ssh isn't installed. A host comes last, after `--`. */
export type SshQuery = (args: readonly string[]) => Promise<string | null>;

/** The error for an `ssh -G` that did not end in time. */
export class SlowSshConfig extends UsageProblem {}

/** The longest time that other lookups wait for one `ssh -G`, in ms. A slower one is stuck on, say, `Match exec`. */
export const busyTime = 250;

/**
 * The settings that `ssh -G` prints, and the paths of the config files that ssh read.
 * `files` is empty unless ssh ran with `-v`.
 */
type SshAnswer = { readonly output: string; readonly files: readonly string[] };

/** Runs `ssh -G` with these arguments; null if ssh isn't installed. */
export type RunSsh = (args: readonly string[]) => Promise<SshAnswer | null>;

/** Returns the error for an `ssh -G` that failed, or was killed after `timeout` ms. */
const queryProblem = (
  args: readonly string[],
  error: ExecFileException,
  stderrLines: readonly string[],
  timeout: number,
): UsageProblem => {
  const complaints = stderrLines.filter(
    (line) => !/^(Pseudo-|OpenSSH_|debug\d: )|: terminating, /.test(line),
  );
  const why = error.killed
    ? `it did not end within ${timeout / 1000} s (Match exec?)`
    : clean(complaints.join(' ').trim(), 300);
  const host = args.at(-1);
  const text =
    `ssh can't say how it reaches ${host}: ${why}\n` +
    `Nothing was changed. Fix your ssh_config; \`ssh -G ${host}\` shows the same.`;
  return error.killed ? new SlowSshConfig(text) : new UsageProblem(text);
};

const NO_CONFIG = '/dev/null';

const readConfig = (file: string): string =>
  file === NO_CONFIG ? '' : readBytes(file, fileLimits.sshConfig).toString();

/** Returns the problem of the first file at which ssh would hang or fill the memory. It reports other faults itself. */
function findUnusableConfig(files: Iterable<string>): UsageProblem | undefined {
  for (const file of files) {
    try {
      if (file !== NO_CONFIG) checkFile(file, fileLimits.sshConfig);
    } catch (error) {
      if (systemErrorCode(error) !== undefined) continue;
      return new UsageProblem(
        `${clean(file, 200)} can't be used as ssh_config: ${describeFileError(error)}. Nothing was changed.`,
      );
    }
  }
  return undefined;
}

/** Returns the files that ssh reads by default. It takes the home folder from the account, and not from HOME. */
function defaultConfigs(): readonly string[] {
  try {
    return [`${userInfo().homedir}/.ssh/config`, '/etc/ssh/ssh_config'];
  } catch {
    return [];
  }
}

const namedConfigs = (stderr: string): readonly string[] =>
  [...stderr.matchAll(/^debug1: Reading configuration data ([^\r\n]+)\r?\n/gm)].map(([, file = '']) => file);

/**
 * Creates the function that runs `ssh -G`. `options` are more options for ssh, such as `-F FILE`. `timeout` is in ms:
 * `Match exec` in ssh_config may run anything.
 */
export const createSshRunner = (options: readonly string[] = [], timeout = 30_000): RunSsh => {
  // With `-v`, ssh names each included file before it reads it.
  const configs = new Set(options[0] === '-F' ? options.slice(1, 2) : defaultConfigs());
  return (args) =>
    new Promise((resolve, reject) => {
      const known = findUnusableConfig(configs);
      if (known) return reject(known);
      const child = execFile('ssh', [...options, '-G', ...args], { timeout }, (error, output, stderr) => {
        const problem = findUnusableConfig(namedConfigs(stderr));
        if (problem) return reject(problem);
        if (error === null) return resolve({ output, files: namedConfigs(stderr) });
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return resolve(null);
        reject(queryProblem(args, error, stderr.split(/\r?\n/), timeout));
      });
      child.stderr?.on('data', (piece: string) => {
        const named = namedConfigs(piece);
        for (const file of named) configs.add(file);
        if (findUnusableConfig(named)) child.kill();
      });
    });
};

const HOSTNAME_LINE = /^hostname (.+)$/m;

/**
 * The hosts that are looked up together. Hosts have the same profile if ssh_config gives them the same lines, apart
 * from HostName.
 */
type Batch = {
  /** Resolves once the config files are read. A host without a profile needs an `ssh -G` of its own. */
  readonly profileFinder: Promise<(name: string) => HostProfile | null>;
  /** The output of `ssh -G` for the first host with each profile; null if other hosts can't reuse it. */
  readonly outputByProfile: Map<string, Promise<string | null>>;
  /** The query that started the batch, kept so that it doesn't run twice. */
  readonly first: { readonly args: readonly string[]; readonly answer: ReturnType<RunSsh> };
};

/** Starts a batch with the query of its first host, which also tells which files make up ssh_config. */
const startBatch = (run: RunSsh, args: readonly string[], patience: number): Batch => {
  const answer = run(['-v', ...args]);
  const profileFinder = Promise.race([answer, pause(patience, null, { ref: false })])
    .then((found) => createProfileFinder((found?.files ?? []).map(readConfig)))
    // After a failure no host has a profile, so each gets its own `ssh -G`.
    .catch(() => () => null);
  return { profileFinder, outputByProfile: new Map(), first: { args, answer } };
};

/** Answers a query from that of an earlier host with the same profile, or else by running ssh. */
const askInBatch = async (
  run: RunSsh,
  { profileFinder, outputByProfile, first }: Batch,
  args: readonly string[],
) => {
  const askSsh = async () => {
    const answer = await (args === first.args ? first.answer : run(args));
    return answer?.output ?? null;
  };
  const findProfile = await profileFinder;
  const host = args.at(-1) ?? '';
  const options = args.slice(0, -1);
  const profile = findProfile(host);
  if (profile === null) return askSsh();
  const key = JSON.stringify([options, profile.key]);
  const shared = outputByProfile.get(key);
  if (shared !== undefined) {
    const sharedOutput = await shared;
    if (sharedOutput === null) return askSsh();
    return sharedOutput.replace(HOSTNAME_LINE, `hostname ${profile.hostName}`);
  }
  // This is the first host with its profile. Later ones reuse its output, but only if ssh prints the HostName that
  // the profile predicts: otherwise the profile can't be trusted.
  const ownOutput = askSsh();
  const reusableOutput = ownOutput.then((output) =>
    HOSTNAME_LINE.exec(output ?? '')?.[1] === profile.hostName ? output : null,
  );
  outputByProfile.set(
    key,
    reusableOutput.catch(() => null),
  );
  return ownOutput;
};

/**
 * Creates the function that asks ssh about hosts. Hosts that are asked for together share one `ssh -G` if
 * ssh_config gives them the same lines apart from HostName. Nothing is kept for later, since the files may change.
 * The others wait for the first host for `patience` ms at most.
 */
export const createSshQuery = (run: RunSsh = createSshRunner(), patience = busyTime): SshQuery => {
  let batch: Batch | null = null;
  let pending = 0;
  const endIfIdle = () => {
    if (pending === 0) batch = null;
  };
  return async (args) => {
    const namesHost = args.at(-2) === '--';
    if (!namesHost) return (await run(args))?.output ?? null;
    batch ??= startBatch(run, args, patience);
    pending += 1;
    try {
      return await askInBatch(run, batch, args);
    } finally {
      pending -= 1;
      // The batch stays open until the next turn of the event loop, so that queued hosts and jump hosts can join it.
      setImmediate(endIfIdle);
    }
  };
};
