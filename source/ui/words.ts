import type { StyledText } from '../cluster/describe.ts';
import type { Tone } from './palette.ts';

/** HH:MM of a wall clock, in local time. */
export function timeOfDay(wall: number): string {
  const date = new Date(wall);
  return [date.getHours(), date.getMinutes()].map((part) => String(part).padStart(2, '0')).join(':');
}

export const severityTone: Readonly<Record<StyledText['tone'], Tone>> = {
  critical: 'bad',
  warning: 'warn',
  info: 'info',
  good: 'good',
  plain: 'plain',
};

export const severityGlyph: Readonly<Record<StyledText['tone'], string>> = {
  critical: '✖',
  warning: '▲',
  info: '·',
  good: '✔',
  plain: '·',
};
