import { clean } from '../base/text/clean.ts';
import type { PeerName } from '../weave/peer-report.ts';
import type { HostAddress } from './inventory.ts';

/**
 * A line of STATEDIR/reclaimed: this peer was removed as dead. All remaining peers get it before `weave rmpeer` runs, so that
 * it never runs twice.
 */
export type Tombstone = {
  readonly name: PeerName;
  readonly address: HostAddress;
  /** Empty if not known. */
  readonly nickname: string;
  /** Ms since 1970 by the clock of the host with the mark; null if not known. */
  readonly at: number | null;
  /** The change that wrote it. */
  readonly run: string;
  /** The peer that runs rmpeer; null in old marks. */
  readonly executor: HostAddress | null;
  /** Whether rmpeer may have started. Only the mark on the executor is updated before that. */
  readonly begun: boolean;
};

const MARK =
  /^((?:[0-9a-f]{2}:){5}[0-9a-f]{2}) (\S+) ([\w.-]+) (\d{1,12}) ([\w-]+)(?: (\S+) (marked|begun))?$/;

/** Reads `NAME ADDRESS NICKNAME SECONDS RUN [EXECUTOR marked|begun]`; null for anything else. */
export const readTombstone = (line: string): Tombstone | null => {
  const [, name, address = '', nickname = '', seconds, run = '', executor, state = 'begun'] =
    MARK.exec(line.trim().replace(/\s+/g, ' ')) ?? [];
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
