import { vi } from 'vitest';
import { main } from '../../../source/cli/main.ts';

/** Runs a command line in this process, and returns its exit code and what it printed. */
export const runMain = async (...argv: readonly string[]) => {
  const printed = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) => {
    // Each run adds a listener for errors.
    process[name].setMaxListeners(0);
    return vi.spyOn(process[name], 'write').mockImplementation((piece: unknown, ...rest: unknown[]) => {
      printed[name] += String(piece);
      const done = rest.at(-1);
      if (typeof done === 'function') done();
      return true;
    });
  });
  try {
    const code = await main(argv);
    return { code, ...printed };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
};
