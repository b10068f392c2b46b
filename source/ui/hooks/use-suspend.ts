import { useApp } from 'ink';
import { useRef } from 'react';

/**
 * Returns a function that hands the terminal to `work`. While suspended it does nothing, because Ink would throw.
 * That can happen: Ink delivers all keys of one read, also those after the key that suspends.
 */
export const useSuspend = (): ((work: () => void | Promise<void>) => void) => {
  const { suspendTerminal } = useApp();
  const isSuspended = useRef(false);
  return (work) => {
    if (isSuspended.current) return;
    isSuspended.current = true;
    void suspendTerminal(work).finally(() => {
      isSuspended.current = false;
    });
  };
};
