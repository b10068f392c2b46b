import type { Millis } from '../base/time.ts';
import { addPeer } from '../change/procedures/add.ts';
import { restartAllPeers } from '../change/procedures/restart-all.ts';
import { syncConfig } from '../change/procedures/sync.ts';
import type { LockNote } from '../lock/note.ts';
import { hostPaths } from './machine/files.ts';
import type { Machine } from './machine/machine.ts';
import { startTime } from './scenarios.ts';
import type { Testbed } from './testbed.ts';

// Invents a history for the demo's cluster. A scenario builds that cluster between the simulated times 0 and
// `startTime`, when the demo starts. So something of a given age happened at `startTime - age`, which may be negative.

const SECOND = 1000;
const MINUTE = 60_000;
const HOUR = 3_600_000;
const DAY = 86_400_000;

/** Until this simulated time a scenario builds its cluster. Its fault comes later. */
const SETUP_END: Millis = 4 * MINUTE;

// How long before the start of the demo each thing happened.
const FIRST_BOOT_AGE = 41 * DAY + 3 * HOUR;
const ROLLING_RESTART_AGE = 12 * DAY + 2 * HOUR;
const ADDITION_AGE = 6 * DAY + 5 * HOUR;
const SYNC_AGE = 2 * DAY + 4 * HOUR;
const REBOOT_AGE = 3 * HOUR + 6 * MINUTE;

/** How long the rolling restart took for each peer. */
const RESTART_PACE = 40 * SECOND;

const STARTED = 'Started weave.service - Weave Network.';
const STOPPED = 'Stopped weave.service - Weave Network.';

/** The history of a host. All times are ages: how long before the start of the demo something happened. */
type Past = {
  /** Oldest first. */
  readonly boots: readonly Millis[];
  /** The lines that systemd logged before `lastStartAge`. */
  readonly messages: readonly (readonly [age: Millis, text: string])[];
  /** The start of the weave that the scenario has launched. */
  readonly lastStartAge: Millis;
};

/**
 * Returns the past of a peer. All were restarted in turn, except the last, which was added later.
 * The second was rebooted.
 */
function pastOf(index: number, count: number): Past {
  const wasAddedLater = index === count - 1 && count > 2;
  if (wasAddedLater)
    return { boots: [ADDITION_AGE + 25 * MINUTE], messages: [], lastStartAge: ADDITION_AGE + 20 * SECOND };
  const restart = ROLLING_RESTART_AGE + (count - index) * RESTART_PACE;
  const messages = [
    [FIRST_BOOT_AGE - 25 * MINUTE, STARTED],
    [restart + 5 * SECOND, STOPPED],
  ] as const;
  const wasRebooted = index === 1;
  if (!wasRebooted) return { boots: [FIRST_BOOT_AGE], messages, lastStartAge: restart };
  return {
    boots: [FIRST_BOOT_AGE, REBOOT_AGE],
    messages: [...messages, [restart, STARTED], [REBOOT_AGE + MINUTE, STOPPED]],
    lastStartAge: REBOOT_AGE - 15 * SECOND,
  };
}

/** Moves what a host logged while its cluster was built into the past, and puts its earlier life in front. */
function backdate({ host }: Machine, { boots, messages, lastStartAge }: Past): void {
  // The scenario launched weave at about time 0, which moves back to `launchTime`. Its later fault stays recent.
  const launchTime = startTime - lastStartAge;
  const shift = (at: Millis) => (at < SETUP_END ? launchTime + at : at);
  const earlier = messages.map(([age, text]) => ({ at: startTime - age, from: 'systemd', text }));
  const scenarioLines = host.log.splice(0).map((line) => ({ ...line, at: shift(line.at) }));
  host.log.push(...earlier, ...scenarioLines);
  host.boots = boots.map((age) => startTime - age);
  if (host.weaver !== null) host.weaver.startedAt = shift(host.weaver.startedAt);
}

/** Returns the audit log of the past changes: each has taken the cluster's maintenance lock, and released it. */
function pastNotes({ world, peers }: Testbed): readonly LockNote[] {
  const timeOf = (age: Millis) => new Date(world.epoch + startTime - age).toISOString();
  const change = (
    age: Millis,
    took: Millis,
    about: Pick<LockNote, 'id' | 'who' | 'procedure' | 'target' | 'reason'>,
  ): LockNote[] => {
    const note = { ...about, epoch: 1, startedAt: timeOf(age + took) };
    return [
      { did: 'taken', ...note, at: note.startedAt },
      { did: 'released', ...note, at: timeOf(age), outcome: 'finished' },
    ];
  };
  const first = peers[0]?.host.address ?? null;
  const last = peers.at(-1)?.host.address ?? null;
  const restart = change(ROLLING_RESTART_AGE, (peers.length + 1) * RESTART_PACE, {
    id: 'demo-restart',
    who: 'anna@laptop',
    procedure: restartAllPeers.kind,
    target: null,
    reason: 'OPS-398',
  });
  const addition = change(ADDITION_AGE, MINUTE, {
    id: 'demo-add',
    who: 'ops@bastion',
    procedure: addPeer.kind,
    target: last,
    reason: 'OPS-412',
  });
  const sync = change(SYNC_AGE, MINUTE, {
    id: 'demo-sync',
    who: 'anna@laptop',
    procedure: syncConfig.kind,
    target: first,
    reason: 'OPS-431',
  });
  return peers.length > 2 ? [...restart, ...addition, ...sync] : [...restart, ...sync];
}

/**
 * Gives a primed demo cluster some weeks of boots, restarts and changes, so that the timeline and the uptimes show
 * something.
 * The past is the same in every run. A cluster that was never primed is new, and has none.
 */
export function addPast(testbed: Testbed): void {
  const { peers } = testbed;
  // Priming divides the address range among the peers, which gives the ring its first tokens.
  const isPrimed = peers.some(({ host }) => host.weaver?.ring.tokens.length);
  if (!isPrimed) return;
  const log = pastNotes(testbed).map((note) => `${JSON.stringify(note)}\n`);
  for (const [index, machine] of peers.entries()) {
    backdate(machine, pastOf(index, peers.length));
    machine.files.folder(hostPaths.stateDir, 0o700);
    machine.files.write(`${hostPaths.stateDir}/lock.log`, log.join(''), 0o600);
  }
}
