import type { HostAddress } from '../../host/inventory.ts';
import { parseLogLine } from '../../host/log-line.ts';
import type { ScreenContext } from '../screen-context.ts';
import { type Line, line, span, wrapWithLabel } from '../text/spans.ts';

const dayOf = (wall: number): string => new Date(wall).toDateString();

/**
 * Draws the last lines of a peer's log, each with one time, in local time. A day other than today is named
 * above its lines.
 */
export function logLines({ model, columns, wall: now }: ScreenContext, id: HostAddress): readonly Line[] {
  const log = model.logs.get(id);
  if (log === undefined) return [];
  if (log.kind === 'asking') return [line('   reading')];
  if (log.kind === 'failed') return wrapWithLabel('   ', log.why, columns, 'critical');
  if (log.lines.length === 0) return [line('   The log is empty.')];

  const lines: Line[] = [];
  let day = dayOf(now);
  for (const { wall, text } of log.lines.map(parseLogLine)) {
    if (wall === null) {
      lines.push(...wrapWithLabel('   ', text, columns));
      continue;
    }
    if (dayOf(wall) !== day) {
      day = dayOf(wall);
      lines.push(line(`   ${day}`, 'dim'));
    }
    const time = span(`   ${new Date(wall).toTimeString().slice(0, 8)}  `, 'dim');
    lines.push(...wrapWithLabel(time, text, Math.max(23, columns)));
  }
  return lines;
}
