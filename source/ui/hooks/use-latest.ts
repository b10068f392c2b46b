import { useCallback, useRef, useState } from 'react';

/**
 * Holds a state like `useState`, and adds `current`, which returns the newest value even before React renders
 * it. Key handlers need that, because two keys may arrive between two frames.
 */
export function useLatest<T>(first: T) {
  const [state, setState] = useState(first);
  const latest = useRef(first);
  const current = useCallback(() => latest.current, []);
  const set = useCallback((next: T) => {
    latest.current = next;
    setState(next);
  }, []);
  return { state, current, set };
}
