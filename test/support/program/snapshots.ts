import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseSnapshot, type Snapshot } from '../../../source/snapshot/format.ts';

/** Five real hosts after a power cut of h4, in format 1. Never written again. */
export const deadPeerFile = resolve('test/fixtures/snapshots/dead-peer.1.snapshot');
export const deadPeerText = readFileSync(deadPeerFile, 'utf8');

export const snapshotOf = (text: string): Snapshot => {
  const read = parseSnapshot(text);
  if ('why' in read) throw new Error(read.why);
  return read;
};
