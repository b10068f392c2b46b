import { readdirSync, readFileSync } from 'node:fs';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { startSettings } from '../../../source/host/inventory.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { withoutUnaskedFacts } from '../../../source/snapshot/migrate.ts';
import { told } from '../cluster/host-state.ts';
import { inventoryPeer } from '../cluster/inventory-peer.ts';
import { reportOf } from '../cluster/traces.ts';

/** What each real host of a cluster answered without a config: weave's report, and the reading for a change. */
export type Recording = Record<string, { report: string; probe: string; inspect: string }>;

export const FOLDER = 'test/fixtures/setups';

export const unconfigured = (address: string) => inventoryPeer({ address, detect: startSettings });

export const setupNames = (): string[] => readdirSync(FOLDER).map((file) => file.replace(/\.json$/, ''));

export const recording = (name: string): Recording =>
  JSON.parse(readFileSync(`${FOLDER}/${name}.json`, 'utf8'));

const readingOf = (stdout: string) => {
  const read = readHostFacts(stdout, unconfigured('').environmentFile);
  if (read.kind !== 'facts') throw new Error(read.why);
  // The recordings are older than later facts, as a snapshot may be.
  return { ...read, facts: withoutUnaskedFacts(read.facts), at: 1000, skew: 0 };
};

/** The cluster as polling shows it, and as a change reads it. `answers` replaces the recording. */
export const recordedWorld = (name: string, answers = recording(name)) => {
  const hosts = Object.entries(answers);
  const states = hosts.map(([address, { report, probe }]): HostState => {
    const [poll, reading] = [told(reportOf(report)), readingOf(probe)];
    return { peer: unconfigured(address), poll, lastReport: poll, reading, lastReading: reading };
  });
  return {
    now: 1000,
    view: buildView(name, states, { now: 1000 }),
    readings: new Map(hosts.map(([address, { inspect }]) => [address, readingOf(inspect)])),
    saved: {},
  };
};
