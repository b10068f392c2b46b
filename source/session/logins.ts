import { allHosts } from '../cluster/cluster-view.ts';
import type { HostState } from '../host/host-state.ts';
import { waitUntil } from './emitter.ts';
import type { Session } from './model.ts';

/** Whether what is known of a host is still from before its login question was answered. */
const isBeforeLogin = ({ poll, reading }: HostState): boolean =>
  poll?.kind === 'silent' && poll.why.layer === 'ssh'
    ? poll.why.waitsFor === 'person'
    : reading?.kind === 'none' && reading.why.waitsFor === 'person';

/** Waits until the hosts that asked a question were read again, or have failed for good. */
export const untilLoggedIn = async (session: Session): Promise<void> => {
  const isDone = () => !allHosts(session.snapshot().view).some(isBeforeLogin) || null;
  if (isDone()) return;
  const end = session.pollFast();
  await waitUntil(session, isDone);
  end();
};

/**
 * Runs `read` once no SSH login waits for a person's answer, and returns its result. If new login questions came up
 * meanwhile, runs `read` again, since its result lacks those hosts. `answered` is `Questions.answered`.
 */
export const afterLogins = async <T>(
  session: Session,
  answered: () => Promise<number>,
  read: () => Promise<T>,
): Promise<T> => {
  while (true) {
    const before = await answered();
    await untilLoggedIn(session);
    const result = read();
    await result.catch(() => {});
    if ((await answered()) === before) return result;
  }
};
