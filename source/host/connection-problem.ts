import { hostRef, type Message, msg } from '../base/text/message.ts';
import { render } from '../base/text/render.ts';

/** The ways in which a connection can fail. `status --json` prints these ids. */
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
/** The id of one way in which a connection can fail, such as `auth` or `timeout`. */
export type ConnectionProblemKind = (typeof problemKinds)[number];

/** Why the key that a host showed was refused. */
export type HostKeyFault = {
  readonly is: 'changed' | 'unknown' | 'revoked';
  /** The host that showed the key, as known_hosts names it. */
  readonly name: string;
  /** The key's fingerprint, and what known_hosts says of it: the rest of a text that begins with `HOST showed`. */
  readonly evidence: string;
  /** What to run on this machine once the key has proved to be right. */
  readonly commands: readonly string[];
};

/** Why a host or its weave gave no answer. */
export type ConnectionProblem = {
  readonly kind: ConnectionProblemKind;
  /** What happened, on which host, and what to do. */
  readonly text: string;
  /** `text` for a finding, which shows the host by name and has its own advice. It is never stored. */
  readonly message?: Message;
  /** A text without the host's address. Beside a list of hosts, it lets those with the same problem share a line. */
  readonly sharedText?: string;
  /** `weave`: SSH works, but weave didn't answer. */
  readonly layer: 'ssh' | 'weave';
  /** Set if the host accepted the connection or the command, and failed only afterwards. */
  readonly answered?: true;
  /** Set if the host itself was never reached, because something on the way failed, such as a jump host. */
  readonly unasked?: true;
  /** Set if a login was refused although `kind` isn't `auth`, such as that of a ProxyCommand. */
  readonly loginRefused?: true;
  /**
   * Set if nothing has failed yet, and the login only waits: for ssh_config to be read, for the host, or for the user.
   */
  readonly waitsFor?: 'ssh_config' | 'host' | 'person';
  /** Set while the question for sudo's password is open. */
  readonly waitsForSudo?: true;
  /** The key of the host, or with `unasked` that of its jump host. It is never stored. */
  readonly hostKey?: HostKeyFault;
  /** What sudo said when it refused for a reason that no password would solve. */
  readonly sudoSaid?: string;
  /** Advice for the user, where the usual advice for this kind would mislead. */
  readonly help?: string;
  /** The time until the next attempt to connect, in ms. */
  readonly nextTryIn?: number;
};

export const WHY_KEY_CHANGES =
  'Nothing was sent. Somebody may be intercepting the connection, or the host was reinstalled.';
/** `ssh-keygen -l` takes only one file. */
export const PRINT_HOST_KEYS = 'cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -';

/**
 * Returns why a host may be alive although SSH fails, as text that follows its name: `could not be asked`.
 * Returns null if the failure is one that a dead host would cause, too.
 */
export const reasonMayBeAlive = ({ kind, answered, unasked }: ConnectionProblem): string | null => {
  if (unasked) return 'could not be asked';
  if (['host-key', 'auth', 'no-shell', 'protocol'].includes(kind)) return 'answers and lets nobody in';
  if (answered) return 'is there and does not do what it is asked';
  return kind === 'dns' ? 'could not be asked' : null;
};

/**
 * Returns the text of a problem with the countdown to the next try.
 * It changes all the time, so findings and checks omit it.
 */
export const textWithCountdown = ({ text, nextTryIn }: ConnectionProblem): string =>
  nextTryIn === undefined ? text : `${text} Next try in ${Math.max(1, Math.ceil(nextTryIn / 1000))} s.`;

/** Whether a host, or a jump host on the way to it, has refused a login. fail2ban counts these. */
export const isRefusedLogin = ({ kind, loginRefused, waitsFor }: ConnectionProblem): boolean =>
  waitsFor === undefined && (kind === 'auth' || loginRefused === true);

/** Creates the problem that weave did not answer at `endpoint` on a host that SSH has reached. */
export const weaveProblem = (
  kind: ConnectionProblemKind,
  endpoint: string,
  on: string,
  what: string,
): ConnectionProblem => {
  const message = msg`${endpoint} on ${hostRef(on)} ${what}`;
  return { kind, layer: 'weave', text: render(message), message };
};
