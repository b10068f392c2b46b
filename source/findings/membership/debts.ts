import { hostRef, msg } from '../../base/text/message.ts';
import { debtAdvice } from '../../change/hooks/debt.ts';
import { describeFailure } from '../../change/hooks/failure.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import { withDetectedSetup } from '../../cluster/host-layout.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type FindingContext, findingAbout, repairOn } from '../finding.ts';

/** Whether a running change may be what has drained a host. */
function isAttended({ change, lockedChange }: FindingContext, id: HostAddress): boolean {
  const running = lockedChange ?? change;
  if (!running) return false;
  return running.target === null || running.effect === 'restarts-all' || changedHosts(running).includes(id);
}

/** Reports each peer that owes its hook after-start. */
export const reportDebts = (context: FindingContext) =>
  context.peers.flatMap(({ id, host, facts }) => {
    const debt = knownValue(facts?.debt);
    if (!facts || !debt || isAttended(context, id)) return [];
    const { failure } = debt;
    const { text, commands } = debtAdvice(withDetectedSetup(host.peer, facts), debt);
    const cause = failure ? describeFailure(id, failure) : 'A change has ended before that hook could run.';
    return findingAbout([id], {
      id: 'hook-owed',
      title: msg`${hostRef(id)} owes its hook after-start`,
      because: msg`It may be out of service. ${cause}`,
      ...repairOn([id], { advice: text, commands }),
    });
  });
