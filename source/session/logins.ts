import { allHosts } from '../cluster/cluster-view.ts';
import type { HostState } from '../host/host-state.ts';
import { waitForCondition } from './emitter.ts';
import type { Session } from './model.ts';

/** Whether what is known of a host is still from before its login question was answered. */
const isBeforeLogin = ({ poll, reading }: HostState): boolean => {
  if (poll?.kind === 'silent' && poll.why.layer === 'ssh') return poll.why.waitsFor === 'person';
  return reading?.kind === 'none' && reading.why.waitsFor === 'person';
};

/** Waits until the hosts that asked a question were read again, or have failed for good. */
export const untilLoggedIn = async (session: Session): Promise<void> => {
  const isDone = () => !allHosts(session.snapshot().view).some(isBeforeLogin);
  if (isDone()) return;
  const endFastPolling = session.pollFast();
  await waitForCondition(session, isDone);
  endFastPolling();
};

/**
 * Runs `read` once no SSH login waits for a person's answer, and returns its result. If new login questions came up
 * meanwhile, runs `read` again, since its result lacks those hosts. `answered` resolves once no question is open, with
 * the number of turns that hosts have had to ask.
 */
export const afterLogins = async <T>(
  session: Session,
  answered: () => Promise<number>,
  read: () => Promise<T>,
): Promise<T> => {
  while (true) {
    const turnsBefore = await answered();
    await untilLoggedIn(session);
    const result = read();
    // Only wait here: a failure, too, may be due to a login that was not finished.
    await result.catch(() => {});
    if ((await answered()) === turnsBefore) return result;
  }
};
