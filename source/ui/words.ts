import type { StyledText } from '../cluster/describe.ts';
import type { Tone } from './palette.ts';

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
