import type { ClientChannel } from 'ssh2';
import { MAX_COMMAND_BYTES } from '../base/limits.ts';
import type { Secret } from '../base/text/secret.ts';
import type { Millis } from '../base/time.ts';
import type { Outcome } from '../remote/command.ts';
import { sudoMarks } from '../remote/sudo.ts';
import type { LineRunner } from './line-runner.ts';
import type { TimeLimits } from './time-limits.ts';

// After a wrong password sudo prompts again, and pam_faillock counts a prompt that gets no answer as one more failure.
// So the next password goes to the same sudo, which waits while the person types.

const TIME_LIMIT: Millis = 20_000;

/** -k makes sudo ignore its cached credentials, so that it really checks the password. */
const LINE = `env LC_ALL=C sudo -k -S -p ${sudoMarks.asks} true`;

/** `said` is what sudo has printed about a password that it refused. */
type Answer = { readonly kind: 'accepted' | 'unknown' } | { readonly kind: 'refused'; readonly said: string };

/** Tries passwords on one host, one after the other. */
export type PasswordCheck = {
  readonly attempt: (password: Secret) => Promise<Answer>;
  /** Ends a sudo that still waits. */
  readonly end: () => void;
};

const withoutPrompts = (text: string): string => text.replaceAll(sudoMarks.asks, '');

function answerOf(outcome: Outcome): Answer {
  if (outcome.kind !== 'exited') return { kind: 'unknown' };
  return outcome.code === 0
    ? { kind: 'accepted' }
    : { kind: 'refused', said: withoutPrompts(outcome.stdout + outcome.stderr) };
}

/** One run of sudo. It may end between two attempts, by its `passwd_tries` or `passwd_timeout`. */
class Dialogue implements PasswordCheck {
  isOver = false;
  readonly #limits: TimeLimits;
  readonly #channel = Promise.withResolvers<ClientChannel>();
  #output = '';
  #sent = 0;
  #answer: (answer: Answer) => void = () => {};

  constructor(runner: LineRunner, limits: TimeLimits) {
    this.#limits = limits;
    const onStart = (channel: ClientChannel) => {
      for (const stream of [channel, channel.stderr]) stream.on('data', (piece: Buffer) => this.#read(piece));
      this.#channel.resolve(channel);
    };
    void runner
      .run({ timeout: TIME_LIMIT }, LINE, { maxBytes: MAX_COMMAND_BYTES, onTimeout: 'none', onStart })
      .then((outcome) => {
        this.isOver = true;
        this.#answer(answerOf(outcome));
      });
  }

  #read(piece: Buffer): void {
    if (this.#output.length > MAX_COMMAND_BYTES) return;
    this.#output += piece;
    const prompts = this.#output.split(sudoMarks.asks).length - 1;
    if (prompts > this.#sent) this.#answer({ kind: 'refused', said: withoutPrompts(this.#output) });
  }

  attempt(password: Secret): Promise<Answer> {
    const { promise, resolve } = Promise.withResolvers<Answer>();
    this.#answer = resolve;
    this.#sent += 1;
    void this.#channel.promise.then((channel) => {
      if (!this.isOver) channel.write(`${password.reveal()}\n`);
    });
    return promise.finally(this.#limits.after(TIME_LIMIT, () => resolve({ kind: 'unknown' })));
  }

  end(): void {
    if (this.isOver) return;
    this.isOver = true;
    void this.#channel.promise.then((channel) => channel.end());
  }
}

export function createPasswordCheck(runner: LineRunner, limits: TimeLimits): PasswordCheck {
  let dialogue: Dialogue | undefined;
  return {
    attempt: (password) => {
      if (dialogue === undefined || dialogue.isOver) dialogue = new Dialogue(runner, limits);
      return dialogue.attempt(password);
    },
    end: () => dialogue?.end(),
  };
}
