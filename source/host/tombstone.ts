import { clean } from '../base/text/clean.ts';
import type { PeerName } from '../weave/peer-report.ts';
import type { HostAddress } from './inventory.ts';

/**
 * The record that a peer was removed as dead: a line of STATEDIR/reclaimed, also called a mark.
 * All remaining peers get it before `weave rmpeer` runs, so that rmpeer never runs twice.
 */
export type Tombstone = {
  readonly name: PeerName;
  readonly address: HostAddress;
  /** Empty if not known. */
  readonly nickname: string;
  /** When it was written, in ms since 1970 by the clock of the host that has it; null if not known. */
  readonly at: number | null;
  /** The id of the change that wrote it. */
  readonly run: string;
  /** The peer that runs rmpeer; null if the line names none. */
  readonly executor: HostAddress | null;
  /** Whether rmpeer may have started. Only the tombstone on the executor is updated before that. */
  readonly begun: boolean;
};

const TOMBSTONE_LINE =
  /^((?:[0-9a-f]{2}:){5}[0-9a-f]{2}) (\S+) ([\w.-]+) (\d{1,12}) ([\w-]+)(?: (\S+) (marked|begun))?$/;

/** Reads `NAME ADDRESS NICKNAME SECONDS RUN [EXECUTOR marked|begun]`; null for anything else. */
export const readTombstone = (line: string): Tombstone | null => {
  const [, name, address = '', nickname = '', seconds, run = '', executor, state = 'begun'] =
    TOMBSTONE_LINE.exec(line.trim().replace(/\s+/g, ' ')) ?? [];
  if (name === undefined) return null;
  return {
    name,
    address: clean(address, 300),
    nickname: nickname === '-' ? '' : nickname,
    at: seconds === '0' ? null : Number(seconds) * 1000,
    run,
    executor: executor === undefined ? null : clean(executor, 300),
    begun: state === 'begun',
  };
};
