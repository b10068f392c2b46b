import { validateTakeover } from '../../../source/lock/consent.ts';
import type { LockClient, LockStatus } from '../../../source/session/lock/lock-client.ts';
import { request } from './lock-request.ts';

export const takeOver = async (lockClient: LockClient, peers: readonly string[], status: LockStatus) => {
  const left = status.decision.kind === 'left-behind' ? status.decision.record : null;
  const said = { typed: left?.id.slice(0, 6) ?? '', reason: 'she went home', cluster: 'prod' };
  if (status.takeover === null || validateTakeover(status.takeover, said) !== null)
    throw new Error('no consent');
  const takeover = { consent: status.takeover, step: left?.step ?? null };
  for (;;) {
    const taken = await lockClient.acquire(
      request(peers, { who: 'ben@desk', reason: said.reason, takeover }),
    );
    if (taken.ok) return taken.lock;
    if (taken.result.kind !== 'refused' || taken.result.why.kind !== 'too-soon')
      throw new Error(JSON.stringify(taken));
    const { wait } = taken.result.why;
    await new Promise((resolve) => setTimeout(resolve, wait));
  }
};
