import { useCallback, useRef, useState } from 'react';

/**
 * Like `useState`, but `current` returns the newest value before React renders it: two keys may arrive between two
 * frames.
 */
export function useLatest<T>(first: T): {
  readonly state: T;
  readonly current: () => T;
  readonly set: (next: T) => void;
} {
  const [state, setState] = useState(first);
  const latest = useRef(first);
  const current = useCallback(() => latest.current, []);
  const set = useCallback((next: T) => {
    latest.current = next;
    setState(next);
  }, []);
  return { state, current, set };
}
