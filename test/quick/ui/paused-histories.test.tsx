import { render } from 'ink-testing-library';
import { expect, it, vi } from 'vitest';
import type { Run } from '../../../source/change/engine/run.ts';
import type { Session } from '../../../source/session/model.ts';
import { usePausedHistories } from '../../../source/ui/hooks/use-paused-histories.ts';

const runAt = (phase: string, ended: object | null = null) =>
  ({ phases: [{ phase }], ended }) as unknown as Run;

it.each([
  ['once the plan is ready, only the journals stay paused', true, runAt('ready'), ['past,unit']],
  ['during the first checks, all parts stay paused', true, runAt('checking'), ['past,unit,changes']],
  ['a change that has ended in them frees the audit logs', true, runAt('checking', {}), ['past,unit']],
  ['another screen ends the pause', false, runAt('checking'), []],
])('%s', async (_, isShown, run, expected) => {
  const pauses = new Set<string>();
  const pauseHistories: Session['pauseHistories'] = (parts) => {
    pauses.add(parts.join());
    return () => pauses.delete(parts.join());
  };
  const session = { pauseHistories } as Session;
  const Screen = (props: { isShown: boolean; run?: Run }) => {
    usePausedHistories(session, props.isShown, props.run);
    return null;
  };
  const { rerender, unmount } = render(<Screen isShown />);
  await vi.waitFor(() => expect([...pauses]).toEqual(['past,unit,changes']));
  rerender(<Screen isShown={isShown} run={run} />);
  await vi.waitFor(() => expect([...pauses]).toEqual(expected));
  unmount();
});
