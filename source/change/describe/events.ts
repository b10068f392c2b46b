import { lower } from '../../base/text/words.ts';
import type { Happening } from '../../host/inventory.ts';
import type { ChangeRecord } from '../history/record.ts';

/** Newest first. */
export const eventsOf = ({
  title,
  turns,
  steps,
  end,
  result,
  endedAt,
}: ChangeRecord): readonly Happening[] => {
  const event = (at: string, severity: Happening['severity'], text: string) => ({
    wall: Date.parse(at),
    severity,
    text,
  });
  return [
    ...turns.map(({ at, text }) => event(at, 'info', `${title}: ${lower(text)}`)),
    ...steps.map((step) => event(step.at, step.fine ? 'good' : 'info', `${step.title}: ${step.result}`)),
    ...(end === 'open'
      ? []
      : [event(endedAt, end === 'finished' ? 'good' : 'warning', `${title}: ${result}`)]),
  ].reverse();
};
