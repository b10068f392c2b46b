import type { HostConfig } from '../../host/inventory.ts';
import { type Check, mandatory } from '../checks/check.ts';
import { sshAvoidsWeave } from '../checks/network/ssh-path.ts';
import { warn } from '../checks/result.ts';
import { alsoChecking } from '../steps/builders.ts';
import { commandOf, type Step, stepHosts } from '../steps/step.ts';
import { type ChangeScope, finishesAlone, hostsOfTurns, startOf, type Turn } from '../steps/turn.ts';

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

/** Makes a step that takes weave down look at its own host again, because whoever resumes may come in another way. */
export function withSshPathCheck(step: Step, turn: Turn, { hosts }: ChangeScope): Step {
  if (commandOf(step)?.weave === undefined || comesBackAlone(turn)) return step;
  const own = hosts.filter(({ address }) => stepHosts(step).includes(address));
  return alsoChecking(step, [checkFor([turn], own)]);
}
