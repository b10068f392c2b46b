import type { ActiveChange } from '../../../source/session/change/model.ts';
import type { TestConsole } from '../change/change-console.ts';
import { frame, plain } from './scenes.ts';

/** Returns the screen of a change on a site in memory, without its header, its times and its id, which vary. */
export function steadyScreen(
  { session }: TestConsole,
  change: ActiveChange,
  columns = 80,
  rows = 24,
): string {
  const lines = frame({ model: session.snapshot(), at: { screen: 'change' }, change }, columns, rows);
  const text = lines
    .slice(1)
    .map((line) => `${plain(line).trimEnd()}\n`)
    .join('');
  return text
    .replaceAll(/\d\d:\d\d:\d\d|(?<!about )\b\d+(?= ?s\b)/g, (time) => time.replaceAll(/\d/g, '0'))
    .replace(/(?<=history show )\w+/, (id) => 'a'.repeat(id.length));
}
