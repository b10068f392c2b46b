/** `status --json` uses these words. */
export const problemKinds = [
  'refused',
  'timeout',
  'unreachable',
  'dns',
  'host-key',
  'auth',
  'no-shell',
  'closed',
  'protocol',
] as const;
export type ConnectionProblemKind = (typeof problemKinds)[number];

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
export const reasonMayBeAlive = ({ kind, answered, unasked }: ConnectionProblem): string | null => {
  if (unasked) return 'could not be asked';
  if (['host-key', 'auth', 'no-shell', 'protocol'].includes(kind)) return 'answers and lets nobody in';
  if (answered) return 'is there and does not do what it is asked';
  return kind === 'dns' ? 'could not be asked' : null;
};

/** Drops the countdown to the next try, which changes all the time. */
export const withoutRetry = (text: string): string => text.replace(/ Next try in \d+ s\.$/, '');

/** The messages by which `ssh` reports a refused login. */
export const loginRefusal = /permission denied \(|too many authentication failures/i;

/** Whether a host, or a jump host on the way to it, has refused a login. fail2ban counts these. */
export const isRefusedLogin = ({ kind, text, waitsFor }: ConnectionProblem): boolean =>
  waitsFor === undefined && (kind === 'auth' || loginRefusal.test(text));
