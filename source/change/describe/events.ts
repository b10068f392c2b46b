import { lowerFirst } from '../../base/text/formatting.ts';
import type { EventLine } from '../../host/inventory.ts';
import type { ChangeRecord } from '../history/record.ts';

/**
 * Turns the record of a change into lines for the event list: its end, its steps, then its starts and pauses, each newest
 * first.
 */
export const changeEvents = ({
  title,
  turns,
  steps,
  end,
  result,
  problems,
  endedAt,
}: ChangeRecord): readonly EventLine[] => {
  const event = (at: string, severity: EventLine['severity'], text: string) => ({
    wall: Date.parse(at),
    severity,
    text,
  });
  return [
    ...turns.map(({ at, text }) => event(at, 'info', `${title}: ${lowerFirst(text)}`)),
    ...steps.map((step) => event(step.at, step.fine ? 'good' : 'info', `${step.title}: ${step.result}`)),
    ...(end === 'open'
      ? []
      : [event(endedAt, end === 'finished' && !problems ? 'good' : 'warning', `${title}: ${result}`)]),
  ].reverse();
};
