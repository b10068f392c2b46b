import { endSentence } from '../../base/text/formatting.ts';
import type { Millis } from '../../base/time.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { LockState, Run, StepPhase } from '../engine/run.ts';
import { hostAddresses } from '../steps/step.ts';
import { indentedLine, leaveAction } from './panel.ts';
import type { Wait } from './wait.ts';

const RESTORE_MAJORITY =
  'Bring back a majority of the peers, or your connection to them. If they are dead for good, pause: the dashboard then says how to go on without a majority.';
const RESTORE_WAY = 'SSH fails on its way to the peers, as at a jump host. Bring that way back.';

/** Returns the wait for a lock that is suspended. */
export function lockWait(
  run: Run,
  { why, since }: Extract<LockState, { kind: 'suspended' }>,
  { phase }: StepPhase,
  now: Millis,
): Wait {
  const { context, procedure } = run;
  const hosts = hostAddresses(procedure.hosts);
  const isWayBroken = hosts.some((id) => {
    const poll = context && lookUpHost(context, id).state?.poll;
    return poll?.kind === 'silent' && poll.why.unasked && poll.why.waitsFor === undefined;
  });
  const mayRun = phase === 'running' || phase === 'uncertain';
  return {
    title: 'lock not confirmed',
    awaited: 'Waiting for a majority of the peers to confirm the lock.',
    since: since ?? now,
    hosts,
    needs: 'login',
    seen: [indentedLine(endSentence(why))],
    obstacles: [{ text: isWayBroken ? RESTORE_WAY : RESTORE_MAJORITY, explains: hosts }],
    outlook: `${mayRun ? 'The command that was sent may still run.' : 'Nothing runs meanwhile.'} The change goes on when the lock is confirmed.`,
    actions: [leaveAction(run)],
  };
}
