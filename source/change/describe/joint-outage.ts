import { formatClock, listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { openJointOutage, slowHosts } from '../engine/joint-outage.ts';
import type { Run } from '../engine/run.ts';
import { TIME_LIMIT } from '../hooks/describe.ts';
import { nobodyOf } from '../outages/describe.ts';
import { type DraftPanel, indentedLine, panelAction, warningLine, withNotices } from './panel.ts';
import type { Wait } from './wait.ts';

// What the screens say while hosts that were drained at once serve nobody.

/** A drain that takes longer costs more than the restart that it prepares. */
const SLOW_DRAIN: Millis = 10_000;

/** Returns the wait for such a drain, with the ways to end it. Any other wait stays as it is. */
export function withSlowDrains(run: Run, wait: Wait, now: Millis): Wait {
  const hosts = slowHosts(run);
  if (hosts.length === 0 || run.lock.kind !== 'held') return wait;
  const text = msg`The restart waits for before-stop on ${listHosts(hosts)}, for up to ${TIME_LIMIT}.`;
  const isSlow = now - wait.since >= SLOW_DRAIN;
  return {
    ...wait,
    ...(isSlow ? { obstacles: [{ text }], seen: [] } : { seen: [indentedLine(text)] }),
    actions: [
      panelAction('stop-waiting', 'stop waiting, and restart now', 'stop waiting'),
      panelAction('pause', 'stop waiting, put all back into service, and pause', 'put back'),
    ],
  };
}

/** Begins a panel with the time that the outage has lasted. */
export function withOutageClock(run: Run, shown: DraftPanel, now: Millis): DraftPanel {
  const outage = openJointOutage(run);
  if (outage === undefined) return shown;
  const text = msg`${nobodyOf(outage)} has served for ${formatClock(now - outage.since)}, since the first drain.`;
  return withNotices(shown, [warningLine(text)]);
}

/** Returns the question whether to stop waiting, and what to know before answering it. */
export const describeInterruption = (run: Run): readonly Message[] => [
  msg`Stop waiting for the drain of ${listHosts(slowHosts(run))}, and restart now?`,
  'This kills before-stop there. What it was waiting for, such as an open request, may fail in the restart. The log keeps your decision.',
];
