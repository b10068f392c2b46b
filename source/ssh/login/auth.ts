import ssh2, { type AnyAuthMethod, type ParsedKey, type Prompt } from 'ssh2';
import { clean } from '../../base/text/clean.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { ConnectionProblem } from '../../host/connection-problem.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { wantsNewPassword } from '../openssh/answers.ts';
import { passwordExpiredProblem, questionCancelledProblem } from '../ssh-problems.ts';
import type { LoginKeys, Sign } from './login-keys.ts';
import { maxPasswordPrompts, notAccepted, type Passwords } from './passwords.ts';
import type { Ask } from './questions.ts';

/** The methods that the server accepts next; null if ssh2 didn't pass them on. */
type AllowedMethods = readonly string[] | null;

type Parts = {
  /** `user@host:port` */
  readonly where: string;
  readonly keys: LoginKeys;
  readonly passwords: Passwords;
  /** Asks the user. It is missing in an unattended login, which can only use remembered passwords. */
  readonly ask?: Ask;
  /** Ends the login with this problem. `needsPerson` says that a new login that asks the user could succeed. */
  readonly end: (why: ConnectionProblem, needsPerson: boolean) => void;
  /** Takes a remark that the user sees if the login fails. */
  readonly note: (text: string) => void;
};

/** The authentication methods of one login, one after the other. */
type Auth = {
  /**
   * Returns the next method; false if none is left.
   * `partial`: the last one succeeded, and the server wants another, too.
   */
  next(allowed: AllowedMethods, partial: boolean): Promise<AnyAuthMethod | false>;
  /** Whether an answer from the user could help. */
  needsPerson(): boolean;
  /** Returns why the system's `ssh` may get in where ssh2 did not. */
  fallbackReason(): string | undefined;
};

/** An agent with one key. ssh2 takes a signature that isn't ready at once only from an agent. */
class SingleKeyAgent extends ssh2.BaseAgent<ParsedKey> {
  readonly #key: ParsedKey;
  readonly #sign: Sign;

  constructor(key: ParsedKey, sign: Sign) {
    super();
    this.#key = key;
    this.#sign = sign;
  }

  getIdentities(done: ssh2.IdentityCallback<ParsedKey>): void {
    done(undefined, [this.#key]);
  }

  sign(
    _: ParsedKey,
    data: Buffer,
    options: ssh2.SigningRequestOptions | ssh2.SignCallback,
    done?: ssh2.SignCallback,
  ): void {
    // ssh2 always passes both options and callback. The callback throws if the connection has ended meanwhile.
    this.#sign(data, options as ssh2.SigningRequestOptions)
      .then((signature) => done?.(undefined, signature))
      .catch(done);
  }
}

/** Yields a method for each key while the server takes keys. Returns the methods that it accepts after the last. */
async function* keyMethods(
  username: string,
  keys: LoginKeys,
  onOffer: (name: string) => void,
): AsyncGenerator<AnyAuthMethod, AllowedMethods, AllowedMethods> {
  let allowed: AllowedMethods = null;
  for await (const { name, key, sign } of keys.offers) {
    if (allowed !== null && !allowed.includes('publickey')) break;
    onOffer(name);
    // A key without `sign` is a private key, with which ssh2 signs by itself.
    if (sign === undefined) allowed = yield { type: 'publickey', username, key };
    else {
      yield { type: 'agent', username, agent: new SingleKeyAgent(key, sign) };
      // ssh2 doesn't pass on what the server answers to an agent's key.
      allowed = null;
    }
  }
  return allowed;
}

/** Says above the first password prompt which keys the host has refused, since that may be the real fault. */
function describeRefusedKeys([first, ...others]: readonly string[]): string {
  if (first === undefined) return '';
  return `It has refused the key ${first}${others.length > 0 ? `, and ${others.length} more` : ''}.`;
}

/** The reason for falling back to the system's `ssh` when a host offers Kerberos and ssh_config enables it. */
export const wantsKerberos = 'it wants a Kerberos ticket';

/**
 * Creates the sequence of SSH authentication methods for one login: first the keys, then up to three rounds of
 * keyboard-interactive or password authentication.
 */
export const createAuth = (peer: HostConfig, { where, keys, passwords, ask, end, note }: Parts): Auth => {
  const username = peer.user;
  const isUnattended = ask === undefined;
  const cancel = () => end(questionCancelledProblem(where), isUnattended);
  let needsPerson = keys.needsPassphrase;
  let serverOffersKerberos = false;
  let lastMethodSucceeded = false;
  let hasPassedFactor = false;
  /** The password that the server checks now. */
  let pendingPassword: Secret | null = null;

  /** Gets the answers to the server's prompts, from known passwords or from the user; null if one is missing. */
  const answer = async (prompts: readonly Prompt[], hint: string): Promise<string[] | null> => {
    const about = clean(hint, 200);
    const answers: string[] = [];
    for (const prompt of prompts) {
      const text = clean(prompt.prompt, 120).replace(/:\s*$/, '');
      const hidden = prompt.echo !== true;
      let secret: Secret | null;
      if (hidden && /passw/i.test(text)) {
        // A second password prompt within one attempt means that the first password was wrong.
        if (pendingPassword !== null) passwords.refused(where, pendingPassword);
        secret = await passwords.askFor({ where, text, about }, ask);
        pendingPassword = secret;
      } else {
        const reply = await ask?.({ kind: 'text', where, text, about, hidden, sharable: false });
        secret = reply?.secret ?? null;
      }
      if (secret === null) return null;
      answers.push(secret.reveal());
    }
    return answers;
  };

  /** Returns the keyboard-interactive method. A `remark` is shown before the server's instructions. */
  const keyboardInteractive = (remark: string): AnyAuthMethod => ({
    type: 'keyboard-interactive',
    username,
    prompt: (_name, instructions, _language, prompts, finish) => {
      if (prompts.some(({ prompt }) => wantsNewPassword(prompt))) {
        const couldAnswerHelp = false;
        end(passwordExpiredProblem(peer), couldAnswerHelp);
        return;
      }
      // PAM tells in this way why it refuses an account.
      if (prompts.length === 0 && instructions.trim() !== '')
        note(`it said: ${clean(instructions.replace(/\s+/g, ' ').trim(), 200)}`);
      void answer(prompts, `${remark} ${instructions}`.trim()).then((answers) => {
        if (answers === null) cancel();
        else finish(answers);
      });
    },
  });

  /** Returns the method by which to send a password. If none can be used, it notes why and returns null. */
  const choosePasswordMethod = (allowed: AllowedMethods) => {
    const type = (['keyboard-interactive', 'password'] as const).find((method) => allowed?.includes(method));
    if (type === undefined) {
      if (!allowed?.includes('publickey')) note(`it accepts only ${allowed?.join(', ')}`);
      return null;
    }
    needsPerson = true;
    if (isUnattended && passwords.of(where) === null) {
      note(`it accepts ${type}, which only the console asks for`);
      return null;
    }
    return type;
  };

  /** Ends a try after which the server still wants a method: the password was wrong, or one of several factors. */
  const settlePendingPassword = (): void => {
    if (pendingPassword !== null && !lastMethodSucceeded) {
      passwords.refused(where, pendingPassword);
      note('the password was refused');
    }
    pendingPassword = null;
  };

  /** Yields the methods of all keys. Returns what the server accepts after them, and which it has refused. */
  async function* tryKeys(): AsyncGenerator<AnyAuthMethod, [AllowedMethods, string], AllowedMethods> {
    const offered: string[] = [];
    let allowed = yield* keyMethods(username, keys, (name) => {
      offered.push(name);
      note(`${name} was offered`);
    });
    // No key got us in. The method `none` makes the server list what it accepts, so that passwords can be tried.
    allowed ??= yield { type: 'none', username };
    // A server that has taken a key as one of several factors asks for no other.
    return [allowed, allowed?.includes('publickey') && !hasPassedFactor ? describeRefusedKeys(offered) : ''];
  }

  /** Yields the methods to try. Each `yield` returns the methods that the server accepts after that try. */
  async function* methods(): AsyncGenerator<AnyAuthMethod, false, AllowedMethods> {
    let [allowed, remark] = yield* tryKeys();
    for (let round = 1; round <= maxPasswordPrompts; round++) {
      const type = choosePasswordMethod(allowed);
      if (type === null) return false;
      if (type === 'keyboard-interactive') allowed = yield keyboardInteractive(remark);
      else {
        const [password] = (await answer([{ prompt: 'Password', echo: false }], remark)) ?? [];
        if (password === undefined) {
          cancel();
          return false;
        }
        allowed = yield { type, username, password };
      }
      settlePendingPassword();
      remark = notAccepted;
    }
    return false;
  }
  const remainingMethods = methods();

  return {
    next: async (allowed, partial) => {
      serverOffersKerberos ||= allowed?.includes('gssapi-with-mic') ?? false;
      lastMethodSucceeded = partial;
      hasPassedFactor ||= partial;
      return (await remainingMethods.next(allowed)).value;
    },
    needsPerson: () => needsPerson,
    fallbackReason: () => {
      const kerberosReason = peer.ssh?.kerberos && serverOffersKerberos ? wantsKerberos : undefined;
      return keys.fallbackReason() ?? kerberosReason;
    },
  };
};
