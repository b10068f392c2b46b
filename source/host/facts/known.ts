import type { ProbeReason } from '../reasons.ts';

/** Why something was not checked. JSON and metrics have these words. */
export const gapCauses = [
  'rights', // The account may not look.
  'unsupported', // The host has no way to tell, as when a program is not installed.
  'untested', // Only a traffic test can tell.
  'pending', // The host has yet to be read.
  'unreachable', // SSH fails, which has a finding of its own.
  'timeout',
  'failed',
] as const;
export type GapCause = (typeof gapCauses)[number];

/** Why a fact is not known. That never means absent or failed. */
export type Unknown = {
  readonly known: false;
  /** A clause for people. */
  readonly because: string;
  /** The probe's word. `unreported` stands for its silence, and `unasked` for a snapshot that is older than the fact. */
  readonly reason?: ProbeReason | 'unreported' | 'unasked';
  /** Set if the cause doesn't follow from `reason`. */
  readonly cause?: GapCause;
};

export type Known<T> = { readonly known: true; readonly value: T } | Unknown;

export const knownFact = <T>(value: T): Known<T> => ({ known: true, value });

export const unknownFact = (because = 'the host did not say', cause?: GapCause): Unknown => ({
  known: false,
  because,
  ...(cause && { cause }),
});

export const UNREPORTED: Unknown = { ...unknownFact('the host did not report that'), reason: 'unreported' };
export const UNASKED: Unknown = { ...unknownFact('the snapshot is too old to have that'), reason: 'unasked' };

/** Returns the value of a fact; undefined if it is not known. */
export const knownValue = <T>(fact: Known<T> | undefined): T | undefined =>
  fact?.known ? fact.value : undefined;

/** Returns what a parser has found as a fact. Null means that it didn't understand the host. */
export const knownIfParsed = <T>(value: T | null | undefined): Known<T> =>
  value === null || value === undefined ? UNREPORTED : knownFact(value);
