import type { PollResult } from './host-state.ts';

/** A duration, or a time on a monotonic clock, in milliseconds. */
export type Millis = number;

/** `status --json` uses these words. */
export type ConnectionProblemKind =
  | 'refused'
  | 'timeout'
  | 'unreachable'
  | 'dns'
  | 'host-key'
  | 'auth'
  | 'no-shell'
  | 'closed'
  | 'protocol';

/** Why a host or its weave gave no answer. */
export type ConnectionProblem = {
  readonly kind: ConnectionProblemKind;
  /** What happened, on which host, and what to do. */
  readonly text: string;
  /** `weave`: SSH works, but weave didn't answer. */
  readonly layer: 'ssh' | 'weave';
  /** The host accepted the connection or the command, and then failed. */
  readonly answered?: true;
  /** Something on the way failed, such as a jump host. */
  readonly unasked?: true;
  /** Nothing has failed: the login waits for this. */
  readonly waitsFor?: 'ssh_config' | 'host' | 'person';
  /** What to do, if the usual help for this kind would mislead. */
  readonly help?: string;
};

/** Why a host may be alive although SSH fails, as in `could not be asked`; null if it may be dead. */
export const notDeadBy = ({ kind, answered, unasked }: ConnectionProblem): string | null => {
  if (unasked) return 'could not be asked';
  if (['host-key', 'auth', 'no-shell', 'protocol'].includes(kind)) return 'answers and lets nobody in';
  if (answered) return 'is there and does not do what it is asked';
  return kind === 'dns' ? 'could not be asked' : null;
};

/** Drops the countdown to the next try, which changes all the time. */
export const withoutRetry = (text: string): string => text.replace(/ Next try in \d+ s\.$/, '');

const HELP: Readonly<Record<ConnectionProblemKind | 'garbled', string>> = {
  'host-key': 'Compare its host key with the host itself before you accept it.',
  auth: 'Check user and identity in the config, and authorized_keys there.',
  dns: 'Check host in the config, and that the name resolves from here.',
  refused: 'Check host and port in the config, and that sshd runs there.',
  timeout: 'Check that the host is up, and the firewalls on the way.',
  unreachable: 'Check routes and VPN from here, and host in the config.',
  'no-shell': 'Allow this account a shell there, or to forward the status port (permitopen).',
  closed: 'Read the log of sshd there.',
  protocol: 'Check that host and port in the config lead to sshd.',
  garbled: 'Check what listens on the status port there, and statusAddress in the config.',
};

/** What to do about failed polls, the most frequent problem first. */
export function helpFor(polls: readonly (PollResult | null)[]): string {
  const counts = new Map<string, number>();
  for (const poll of polls) {
    const help =
      poll?.kind === 'silent'
        ? (poll.why.help ?? HELP[poll.why.kind])
        : poll?.kind === 'garbled'
          ? HELP.garbled
          : null;
    if (help) counts.set(help, (counts.get(help) ?? 0) + 1);
  }
  return [...counts]
    .sort((a, b) => b[1] - a[1])
    .map(([help]) => help)
    .join(' ');
}

/** What the login to a host waits for; undefined if it doesn't wait. */
export const loginWaitsFor = (poll: PollResult | null): ConnectionProblem['waitsFor'] =>
  poll?.kind === 'silent' ? poll.why.waitsFor : undefined;
