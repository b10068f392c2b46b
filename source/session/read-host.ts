import { MAX_HOST_BYTES, MAX_LOG_BYTES } from '../base/limits.ts';
import { memoize } from '../base/memoize.ts';
import { clean, cleanLines } from '../base/text/clean.ts';
import { redactUnknownWords } from '../base/text/secret.ts';
import type { Clock, Millis } from '../base/time.ts';
import type { StepReading } from '../change/checks/check.ts';
import { serves } from '../change/checks/evidence.ts';
import { maxReadingAge } from '../change/engine/evidence.ts';
import type { Procedure, ReadPosition } from '../change/procedure.ts';
import { requireHost } from '../change/steps/step.ts';
import { allHosts, type ClusterView } from '../cluster/cluster-view.ts';
import { waitFactor } from '../cluster/slow-hosts.ts';
import { canLend, withBorrowedFacts } from '../host/borrowed-facts.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { HostFacts } from '../host/host-facts.ts';
import { currentReading, type HostReading } from '../host/host-state.ts';
import type { HostAddress, HostConfig } from '../host/inventory.ts';
import { readHostFacts, readProbeClock } from '../host/read-host-facts.ts';
import {
  formatStamps,
  isBriefPart,
  type KeptParts,
  stampedParts,
  withReusedParts,
} from '../host/reused-facts.ts';
import type { RemoteShell } from '../ports.ts';
import { type Command, type Outcome, succeeded } from '../remote/command.ts';
import { isBorrowing, readLogCommand } from '../remote/read-host.ts';
import { explainShellError, wantsPassword } from '../remote/shell-errors.ts';
import type { LogLines } from './model.ts';

/** Returns what the host behind a shell has last answered. Polling, plans and changes all use it. */
const memoryOf = memoize((_: RemoteShell): { kept: KeptParts } => ({ kept: new Map() }));

/** Runs the probe, which may leave out what has not changed, and returns its whole output. */
async function runProbe(
  shell: RemoteShell,
  command: Command<'reads'>,
  now: Millis,
  since: Millis,
): Promise<Outcome> {
  const memory = memoryOf(shell);
  // Another reading may end meanwhile, so the output is completed from what this one was told.
  const kept = new Map(
    [...memory.kept].filter(([name, part]) => !isBriefPart(name) || serves(part, { since })),
  );
  const variables = { ...command.variables, known_stamps: formatStamps(kept) };
  const told = kept.size > 0 ? { ...command, variables } : command;
  const outcome = await shell.read(told, { maxBytes: MAX_HOST_BYTES });
  if (outcome.kind !== 'exited') return outcome;
  memory.kept = new Map([...memory.kept, ...stampedParts(outcome.stdout, now)]);
  return { ...outcome, stdout: withReusedParts(outcome.stdout, kept) };
}

type ReadOptions = {
  /** An output parameter: `raw.facts` is set to the script's unparsed output, for a snapshot. */
  readonly raw?: { facts: string };
  readonly parse?: typeof readHostFacts;
  /** Set for a pre-check, which may use what a plan has read of Docker and the kernel from then on. */
  readonly planSince?: Millis;
};

/**
 * Runs the script that prints the facts of a host, and parses its output. The problem `no-shell` means that this
 * account can't run commands, because of a restricted key, a forced command or its login shell. That says nothing about
 * weave.
 */
export const readHost = async (
  shell: RemoteShell,
  peer: HostConfig,
  command: Command<'reads'>,
  clock: Clock,
  { raw, parse = readHostFacts, planSince = Number.POSITIVE_INFINITY }: ReadOptions = {},
): Promise<HostReading> => {
  const outcome = await runProbe(shell, command, clock.now(), planSince);
  const wallTimeAtEnd = clock.wall();
  const at = clock.now();
  const problem = (kind: ConnectionProblem['kind'], text: string): HostReading => ({
    kind: 'none',
    at,
    why: { kind, layer: 'ssh', text: `${peer.host}: ${text}`, sharedText: text, answered: true },
  });
  if ('why' in outcome) return { kind: 'none', at, why: outcome.why };
  if (outcome.kind === 'killed')
    return problem('closed', `the command that reads the host was killed by ${clean(outcome.signal, 40)}.`);
  if (raw) raw.facts = outcome.stdout;
  const read = parse(outcome.stdout, peer.environmentFile);
  // If sudo timed out, the script went on without it. Its facts would wrongly say that this account lacks the rights.
  if (read.kind === 'facts' && read.facts.timedOut?.includes('sudo'))
    return problem('timeout', 'sudo ran out of time.');
  if (read.kind === 'facts') {
    const hostClock = readProbeClock(outcome.stdout);
    // `skew` is how far the host's clock is ahead of ours. The script reads it last, so it compares with our end time.
    const skew = hostClock.known ? Math.round(hostClock.value - wallTimeAtEnd) : null;
    return { kind: 'facts', at, facts: read.facts, skew };
  }
  // The output has no usable facts, although the script has started.
  if (read.began) return problem('protocol', `${read.why}.`);
  // The script did not even start.
  const excerpt = read.excerpt || clean(outcome.stderr.slice(0, 400), 200);
  const output = redactUnknownWords(excerpt) || 'nothing';
  const reason = explainShellError(outcome.stderr) ?? `exit code ${outcome.code}; it said: ${output}`;
  return problem('no-shell', `this account can't run commands (${reason}), so the host can't be read.`);
};

/**
 * Reads the facts of a host like `readHost`. Only if sudo wanted a password there, runs the whole script again by sudo,
 * so that the console asks for the password. If that second run fails, returns the first reading.
 */
export const readHostAsRoot = async (
  shell: RemoteShell,
  peer: HostConfig,
  command: Command<'reads'>,
  clock: Clock,
  options?: ReadOptions,
): Promise<HostReading> => {
  const first = await readHost(shell, peer, command, clock, options);
  if (first.kind !== 'facts' || first.facts.isSudoLimited || !wantsPassword(first.facts.sudoRefusal ?? ''))
    return first;
  const second = await readHost(shell, peer, { ...command, privileged: true }, clock, options);
  if (second.kind === 'facts') return second;
  const { sudoSaid } = second.why;
  return sudoSaid ? { ...first, facts: { ...first.facts, sudoRefusal: sudoSaid } } : first;
};

/**
 * Returns a function that reads a host for a step of this procedure. A reading is dated at its start, since it may not
 * show what happened later.
 */
export const createHostReader =
  (procedure: Procedure, shellOf: (host: HostAddress) => RemoteShell, clock: Clock) =>
  async (host: HostAddress, position?: ReadPosition): Promise<StepReading> => {
    const peer = requireHost(procedure.hosts, host);
    const startedAt = clock.now();
    const command = procedure.readHost(host, position);
    const planSince = position?.isStarted && position.at === 0 ? startedAt - maxReadingAge : undefined;
    const reading = await readHostAsRoot(shellOf(host), peer, command, clock, { planSince });
    return { ...reading, at: startedAt, options: procedure.readOptions(host, position) };
  };

/** The age up to which a plan borrows from polling, on quick hosts. */
const maxLendingAge: Millis = 10_000;

/** Returns the facts that polling has read of a host a moment ago, if a plan may borrow from them. */
function findLender(view: ClusterView, host: HostAddress, now: Millis): HostFacts | null {
  const state = allHosts(view).find(({ peer }) => peer.address === host);
  const reading = state && currentReading(state);
  if (reading?.kind !== 'facts' || now - reading.at > maxLendingAge * waitFactor(view)) return null;
  return canLend(reading.facts) ? reading.facts : null;
}

/**
 * Like `createHostReader`, for a plan that a person will see. Its first reading of a host borrows what polling has just
 * read. Nothing is decided by such a reading: a change reads all again under its lock.
 */
export function createPlanReader(
  ...parts: Parameters<typeof createHostReader>
): ReturnType<typeof createHostReader> {
  const [procedure, , clock] = parts;
  const read = createHostReader(...parts);
  const readBefore = new Set<HostAddress>();
  return async (host, position) => {
    const view = readBefore.has(host) ? undefined : position?.view;
    readBefore.add(host);
    const lender = view && findLender(view, host, clock.now());
    const borrowing = { ...position, mayBorrow: true };
    if (!lender || !isBorrowing(procedure.readHost(host, borrowing))) return read(host, position);
    const reading = await read(host, borrowing);
    if (reading.kind !== 'facts') return reading;
    const facts = withBorrowedFacts(reading.facts, lender);
    return facts ? { ...reading, facts } : read(host, position);
  };
}

/** Reads the last lines that weave's unit logged. */
export const readHostLog = async (shell: RemoteShell, peer: HostConfig, lines: number): Promise<LogLines> => {
  const outcome = await shell.read(readLogCommand(peer, lines), { maxBytes: MAX_LOG_BYTES });
  if (succeeded(outcome))
    return {
      kind: 'there',
      lines: cleanLines(outcome.stdout, lines, 500).map((line) =>
        redactUnknownWords(line, [peer.host, peer.address]),
      ),
    };
  if ('why' in outcome) return { kind: 'failed', why: outcome.why.text };
  const end =
    outcome.kind === 'exited'
      ? `ended with exit code ${outcome.code}: ${redactUnknownWords(clean(outcome.stderr.slice(0, 600), 300))}`
      : `was killed by ${clean(outcome.signal, 40)}.`;
  return { kind: 'failed', why: `journalctl on ${peer.host} ${end}` };
};
