import { useApp } from 'ink';
import { useRef } from 'react';

/**
 * Returns a function that hands the terminal to `work`. It does nothing while the terminal is away: Ink would throw then,
 * and it hands out all keys of one read, also those after the key that has suspended.
 */
export const useSuspend = (): ((work: () => void | Promise<void>) => void) => {
  const { suspendTerminal } = useApp();
  const isAway = useRef(false);
  return (work) => {
    if (isAway.current) return;
    isAway.current = true;
    void suspendTerminal(work).finally(() => {
      isAway.current = false;
    });
  };
};
