import { endSentence, listNames } from '../../base/text/formatting.ts';
import { msg, shellRef } from '../../base/text/message.ts';
import type { Shortage } from '../facts/disk.ts';
import { gapIn } from '../facts/fact-gaps.ts';
import { knownValue } from '../facts/known.ts';
import type { HostFacts } from '../host-facts.ts';
import { fatalObstacle, type Obstacle, type ObstacleResult, possibleObstacle } from './obstacle.ts';

// Every command of the weave script is a container. So a host on which none can start can't start, stop or reset weave.

/** A failed or read-only disk comes first, since nothing can be deleted from it. */
const DISK_FAULTS = [
  {
    of: 'reads',
    state: 'has failed: reading a file gives an input/output error',
    remedy: msg`${shellRef('journalctl -k -p err')} shows the cause. Stop Docker, repair the file system and mount it again, or reboot the host.`,
  },
  {
    of: 'writes',
    state: 'is read-only',
    remedy: msg`The kernel does that after an error of the disk, which ${shellRef('journalctl -k -p err')} shows. Repair the file system, or mount it writable, and then restart Docker.`,
  },
  { of: 'space', state: 'is full', remedy: 'Free some space there first.' },
  { of: 'inodes', state: 'has no free inodes', remedy: 'Delete files there first. df -i shows the inodes.' },
] as const;

const foldersShortOf = (facts: HostFacts, resource: Shortage['of']): readonly string[] => [
  ...new Set(knownValue(facts.shortages)?.flatMap(({ of, folder }) => (of === resource ? folder : []))),
];

/** Returns an obstacle if a file system that each new container needs is full, read-only or has failed. */
export function roomObstacle(facts: HostFacts): Obstacle | null {
  const fault = DISK_FAULTS.find(({ of }) => foldersShortOf(facts, of).length > 0);
  if (fault === undefined) return null;
  const folders = listNames(foldersShortOf(facts, fault.of));
  return fatalObstacle((on) => msg`The disk of ${folders} on ${on} ${fault.state}.`, fault.remedy);
}

/** Returns a possible obstacle if only root can still write to such a file system. A trial shows whether that is enough. */
export function reserveObstacle(facts: HostFacts): Obstacle | null {
  const folders = foldersShortOf(facts, 'user-space');
  if (folders.length === 0) return null;
  return possibleObstacle(
    (on) => msg`The disk of ${listNames(folders)} on ${on} is full, except for what it reserves for root.`,
    'Free some space there soon.',
  );
}

/** Returns an obstacle if Docker's own firewall rules were flushed. Weave puts its rules back, and Docker doesn't. */
export const dockerRulesObstacle = ({ start }: HostFacts): Obstacle | null =>
  start.lacksDockerRules
    ? fatalObstacle(
        (on) => msg`Docker's own iptables rules are gone on ${on}, as after a reload of the firewall.`,
        'Restart Docker there, which may stop its containers. Keep the firewall from flushing all rules.',
      )
    : null;

const proxyRemedy = (path: string): string =>
  `${path} gives containers a web proxy, which weave then asks for its own router. Add 127.0.0.1 to "noProxy" there.`;

/** Returns an obstacle if the trial of the weave script has failed, and a gap if it has not run. */
export function trialObstacle(facts: HostFacts): ObstacleResult {
  if (!facts.trial.known) return gapIn(facts, 'trial');
  const trial = facts.trial.value;
  const { clientProxy } = facts.start;
  if (trial.kind === 'passed') {
    // Only a running router can be asked for its status, so a trial may miss the proxy.
    if (clientProxy === undefined || trial.hasAskedRouter) return null;
    return possibleObstacle((on) => msg`A start of weave on ${on} may hang.`, proxyRemedy(clientProxy));
  }
  const result =
    trial.kind === 'timed-out'
      ? 'ran out of time.'
      : endSentence(`failed${trial.error ? `: “${trial.error}”` : ''}`);
  return fatalObstacle(
    (on) => msg`The weave script doesn't work on ${on}. A trial of weave ${trial.subcommand} ${result}`,
    clientProxy && trial.subcommand === 'status'
      ? proxyRemedy(clientProxy)
      : `Fix that first. To try it there as root: weave ${trial.subcommand}`,
  );
}
