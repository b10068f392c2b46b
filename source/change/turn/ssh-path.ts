import type { HostConfig } from '../../host/inventory.ts';
import { type Check, mandatory } from '../checks/check.ts';
import { sshAvoidsWeave } from '../checks/network/ssh-path.ts';
import { warn } from '../checks/result.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import {
  type ChangeScope,
  finishesAlone,
  hostsOfTurns,
  startOf,
  type Turn,
  turnHosts,
} from '../steps/turn.ts';

// Keeps a change from cutting its own SSH connections.

const restartsTogether = (turn: Turn): boolean => startOf(turn) === turn.stop;

/** Whether the turn stops one peer, which then starts again by itself. The way in is lost only if that fails. */
const comesBackAlone = (turn: Turn): boolean => finishesAlone(turn) && !restartsTogether(turn);

function checkFor(stopping: readonly Turn[], hosts: readonly HostConfig[]): Check {
  const stopped = hostsOfTurns(stopping, () => true);
  if (stopping.every(comesBackAlone)) return sshAvoidsWeave(hosts, stopped, warn);
  const check = sshAvoidsWeave(hosts, stopped);
  return stopping.some(restartsTogether) ? mandatory(check) : check;
}

/** Returns the check of the pre-check, which looks at all turns. */
export function sshPathChecks({ turns, hosts }: ChangeScope): readonly Check[] {
  const stopping = turns.filter(({ stop }) => stop);
  return stopping.length === 0 ? [] : [checkFor(stopping, hosts)];
}

/** Where a turn takes weave down, it looks at its own hosts again, because whoever resumes may come in another way. */
export function sshPathGuard(turn: Turn, { hosts }: ChangeScope): Safeguard | undefined {
  if (comesBackAlone(turn)) return undefined;
  const own = hosts.filter(({ address }) => turnHosts(turn).includes(address));
  return { preconditions: [checkFor([turn], own)] };
}
