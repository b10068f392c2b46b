import { createQueue } from '../../base/queue.ts';
import type { Secret } from '../../base/text/secret.ts';

/** A question to the user during a login. Texts from the host are free of control characters already. */
export type Question = {
  /** `user@host:port` */
  readonly where: string;
} & (
  | {
      readonly kind: 'host-key';
      readonly name: string;
      /** Type and fingerprint. */
      readonly print: string;
    }
  | {
      readonly kind: 'text';
      readonly text: string;
      /** What the host says about it, or why it is asked again. */
      readonly about: string;
      readonly hidden: boolean;
      /** Whether other hosts may want the same answer. */
      readonly sharable: boolean;
    }
);

/** The user's answer. With `forAll` it is also meant for other hosts that ask. */
export type Reply = { readonly secret: Secret; readonly forAll: boolean };

/** Puts a question to the user; resolves with null if the user cancels. */
export type Ask = (question: Question) => Promise<Reply | null>;

/** The queue of login questions from all hosts. The screen shows one at a time. */
export interface Questions {
  /** Runs `work` when no other host asks. */
  turn<T>(work: (ask: Ask) => Promise<T>): Promise<T>;
  /** Resolves when no host asks any more, with the number of turns so far. */
  answered(): Promise<number>;
  /**
   * Allows questions for sudo's password, once the user opens a plan or the lock, or tests traffic. Until then only
   * `"sudo": "prompt"` asks.
   */
  allowSudo(): void;
  isSudoAllowed(): boolean;
  /** Returns the question that waits for an answer. */
  current(): Question | null;
  subscribe(listener: () => void): () => void;
  /** Answers a question, or cancels it with null. Does nothing if the question is no longer the current one. */
  reply(question: Question, reply: Reply | null): void;
}

/** Creates an empty queue of login questions. */
export const createQuestions = (): Questions => {
  const listeners = new Set<() => void>();
  const queue = createQueue(1);
  let open: { readonly question: Question; readonly answer: (reply: Reply | null) => void } | null = null;
  const set = (next: typeof open): void => {
    open = next;
    for (const listener of listeners) listener();
  };
  const ask: Ask = (question) => new Promise((answer) => set({ question, answer }));
  let turns = 0;
  let isSudoAllowed = false;
  return {
    answered: async () => {
      // An empty job waits for all turns queued so far. Repeat if more were queued meanwhile.
      let before: number;
      do {
        before = turns;
        await queue(() => {});
      } while (before !== turns);
      return turns;
    },
    allowSudo: () => {
      isSudoAllowed = true;
    },
    isSudoAllowed: () => isSudoAllowed,
    turn: (work) => {
      turns += 1;
      return queue(async () => {
        try {
          return await work(ask);
        } finally {
          // Nobody needs the answer any more, such as after a touch on a hardware key.
          if (open !== null) set(null);
        }
      });
    },
    current: () => open?.question ?? null,
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    reply: (question, reply) => {
      if (open?.question !== question) return;
      const { answer } = open;
      set(null);
      answer(reply);
    },
  };
};
