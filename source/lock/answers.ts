import { clean } from '../base/text/clean.ts';
import { redactUnknownWords } from '../base/text/secret.ts';
import { reasonMayBeAlive } from '../host/connection-problem.ts';
import { parseInteger, splitFirstWord } from '../host/probe-fields.ts';
import { describeReason } from '../host/reasons.ts';
import type { Outcome } from '../remote/command.ts';
import { LEASE_WORD, LOCK_WORD, RECORD_WORD } from '../remote/lock/files.ts';
import { explainShellError } from '../remote/shell-errors.ts';
import type { ChangeNotice } from './notice.ts';
import { type ParsedRecord, parseLockRecord } from './parse-record.ts';
import type { LockRecord } from './record.ts';

// Parses the output of the shell scripts that keep the cluster's lock on a peer.

/**
 * The lease of a peer. `beatAge`: seconds since the last heartbeat of any session, by the peer's own clock; null if
 * nobody held the lease since the peer booted.
 */
export type LeaseSeen = { readonly beatAge: number | null } & (
  | { readonly kind: 'free' }
  | { readonly kind: 'busy'; readonly token: string; readonly beat: number | null }
);

/**
 * The lock file of a peer, as it was read. `sum`: its checksum, or null if we can't replace it (live lease of another
 * session, or not a plain file). `age`: seconds since it was written, by the peer's own clock.
 */
export type RecordSeen =
  | { readonly kind: 'absent' }
  | (Exclude<ParsedRecord, { kind: 'absent' }> & {
      readonly sum: string | null;
      readonly age: number | null;
    });

/**
 * The lock of one peer. `unknown`: the host answered but this account can't read the lock, or it is no known host.
 */
export type PeerLock =
  | {
      readonly kind: 'seen';
      readonly lease: LeaseSeen;
      readonly record: RecordSeen;
      /** The name of a command that any session started under the lock, and that still runs there. */
      readonly running: string | null;
      /** The last changes whose lock was released there, each with its epoch at that time. */
      readonly ended?: ReadonlyMap<string, number>;
      /** The peer's time, for display only. */
      readonly clock: string;
    }
  | { readonly kind: 'unknown'; readonly why: string; readonly notice?: ChangeNotice }
  | { readonly kind: 'unreachable'; readonly why: string };

/** Returns the record that a peer showed; null if it showed no readable one. */
export const peerRecord = (seen: PeerLock | null | undefined): LockRecord | null =>
  seen?.kind === 'seen' && seen.record.kind === 'record' ? seen.record.record : null;

/** A line from a lease channel. The first is `held`, `busy` or `cannot`; `beat` and `over` come later. */
export type LeaseLine =
  | { readonly kind: 'held' }
  | { readonly kind: 'busy'; readonly token: string }
  | { readonly kind: 'beat'; readonly beat: number }
  | { readonly kind: 'over' }
  | { readonly kind: 'cannot'; readonly why: string };

/**
 * The answers to a compare-and-swap of the record. All but `swapped` are refusals: the record `differs` from the
 * expected one, we have `no-lease`, an earlier holder's command is `running`, or the file is `guarded` by another
 * writer. Incomplete input of a removal also gives `guarded`.
 */
const SWAP_WORDS = ['swapped', 'differs', 'no-lease', 'running', 'guarded'] as const;

/** Result of a swap or a removal. `maybe`: no answer came; it may have happened, or may still happen. */
export type SwapResult =
  | { readonly kind: (typeof SWAP_WORDS)[number] | 'unsent' | 'maybe' }
  | { readonly kind: 'cannot'; readonly why: string };

const reasonFor = (word: string): string => describeReason('lock', word) ?? `it said ${clean(word, 80)}`;

/** Returns the reason why a script of the lock gave no usable answer. */
export const whyNoAnswer = (outcome: Outcome): string => {
  if (outcome.kind === 'unsent' || outcome.kind === 'lost')
    return clean(outcome.why.sharedText ?? outcome.why.text, 200);
  const stderr = redactUnknownWords(clean(outcome.stderr.trim(), 160));
  const noAnswer = "no answer from the lock's script";
  return explainShellError(outcome.stderr) ?? (stderr === '' ? noAnswer : `${noAnswer}: ${stderr}`);
};

const FIRST_LINE = `${LOCK_WORD} 1\n`;
const RECORD_FOLLOWS = '\nrecord follows\n';
const LAST_LINE = `\n${LOCK_WORD} end\n`;

/**
 * Splits the output of `readLockCommand`: lines of `FIELD VALUE` come first, and then the text of the record, if there
 * is one. Returns null if the output is incomplete. A shortened example:
 *
 *     weave-console-lock 1
 *     clock 2025-03-01T14:05:00Z
 *     lease free
 *     beat-age 42
 *     record follows
 *     {"schema":4,"id":...}
 *     weave-console-lock end
 */
const splitLockAnswer = (stdout: string) => {
  const begin = stdout.indexOf(FIRST_LINE);
  const end = stdout.lastIndexOf(LAST_LINE);
  if (begin < 0 || end < begin) return null;
  const body = stdout.slice(begin, end + '\n'.length);
  const follows = body.indexOf(RECORD_FOLLOWS);
  const header = follows < 0 ? body : body.slice(0, follows);
  return {
    fields: new Map(header.split('\n').map(splitFirstWord)),
    recordText: follows < 0 ? null : body.slice(follows + RECORD_FOLLOWS.length).replace(/\n+$/, ''),
  };
};

function parseEnded(text: string | undefined) {
  const pairs = text?.split(' ').map((word) => word.split(':'));
  return pairs && { ended: new Map(pairs.map(([id = '', epoch]) => [id, Number(epoch)])) };
}

/** Parses the output of `readLockCommand`. */
export const parsePeerLock = (outcome: Outcome): PeerLock => {
  if (outcome.kind === 'unsent' || outcome.kind === 'lost')
    return {
      kind: reasonMayBeAlive(outcome.why) === null ? 'unreachable' : 'unknown',
      why: whyNoAnswer(outcome),
    };
  const answer = splitLockAnswer(outcome.stdout);
  if (answer === null) return { kind: 'unknown', why: whyNoAnswer(outcome) };
  const { fields, recordText } = answer;
  const cannot = fields.get('cannot');
  if (cannot !== undefined) return { kind: 'unknown', why: reasonFor(cannot) };
  const commandName = fields.get('running');
  let running: string | null = null;
  if (commandName !== undefined) running = clean(commandName, 80) || 'a command';
  const token = clean(fields.get('token') ?? '', 200);
  const beat = parseInteger(fields.get('beat'));
  const beatAge = parseInteger(fields.get('beat-age'));
  return {
    kind: 'seen',
    lease:
      fields.get('lease') === 'free' ? { kind: 'free', beatAge } : { kind: 'busy', token, beat, beatAge },
    record: parseRecordSeen(recordText, fields),
    running,
    ...parseEnded(fields.get('ended')),
    clock: clean(fields.get('clock') ?? '', 60),
  };
};

/**
 * Parses a peer's lock record, with its checksum and age.
 * One of a later format gets no checksum, so it can't be taken over.
 */
const parseRecordSeen = (raw: string | null, fields: ReadonlyMap<string, string>): RecordSeen => {
  const sum = fields.get('sum') || null;
  const age = parseInteger(fields.get('record-age'));
  const read = parseLockRecord(raw);
  if (read.kind === 'absent') return read;
  if (read.kind === 'record') return { ...read, sum, age };
  const file = fields.get('file');
  const why = file === undefined ? read.why : `${clean(file, 200)}: ${read.why}`;
  return { ...read, why, sum: read.isNewer ? null : sum, age };
};

const swapResultOf = (answer: string): SwapResult => {
  const kind = SWAP_WORDS.find((word) => word === answer);
  return kind ? { kind } : { kind: 'cannot', why: reasonFor(answer) };
};

const WRITE_ANSWER = new RegExp(`${LEASE_WORD} wrote (\\d+) ?([a-z-]*)`);

/** Parses the answer of a lease channel to the `swapRequest` with `number`; null for any other line. */
export const parseWriteAnswer = (line: string): { number: number; result: SwapResult } | null => {
  const [, number, answer] = WRITE_ANSWER.exec(line) ?? [];
  if (number === undefined) return null;
  // A write that was killed may have swapped without saying so.
  return { number: Number(number), result: answer ? swapResultOf(answer) : { kind: 'maybe' } };
};

/** Parses a line of a lease channel, such as `weave-console-lease beat 7`; null for any other, such as a banner. */
export const parseLeaseLine = (line: string): LeaseLine | null => {
  // A login shell may have printed something without a newline.
  const start = Math.max(0, line.indexOf(`${LEASE_WORD} `));
  const [word, state = '', rest = ''] = line.slice(start).trimEnd().split(' ');
  if (word !== LEASE_WORD) return null;
  switch (state) {
    case 'held':
    case 'over':
      return { kind: state };
    case 'busy':
      return { kind: 'busy', token: clean(rest, 200) };
    case 'beat': {
      const beat = parseInteger(rest);
      return beat === null ? null : { kind: 'beat', beat };
    }
    default:
      return { kind: 'cannot', why: reasonFor(state) };
  }
};

/** Parses the output of `removeRecord`. */
export const parseSwapResult = (outcome: Outcome): SwapResult => {
  if (outcome.kind === 'unsent') return { kind: 'unsent' };
  const lines = [...outcome.stdout.matchAll(new RegExp(`${RECORD_WORD} ([a-z-]+)\\n`, 'g'))];
  const answer = lines.at(-1)?.[1];
  if (answer !== undefined) return swapResultOf(answer);
  // A script that was cut off may have swapped without saying so. Codes from 128 up mean that a signal killed it.
  const hasEnded = outcome.kind === 'exited' && outcome.code < 128;
  return hasEnded ? { kind: 'cannot', why: whyNoAnswer(outcome) } : { kind: 'maybe' };
};
