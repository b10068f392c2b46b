import { formatTarget } from '../../cluster/connection/request.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenContext } from '../screen-context.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { blank, wrapWithLabel } from '../text/spans.ts';
import type { ScreenOf } from '../ui-state.ts';
import { findingBlocks } from './findings.ts';
import { drawPage } from './page.ts';

const tones = { ok: 'good', failed: 'critical', unknown: 'warning' } as const;

export function connectionScreen(
  context: ScreenContext,
  { request, report }: ScreenOf<'connection'>,
): Drawing {
  const tone = report ? tones[report.verdict] : 'info';
  const headline =
    report?.headline ?? `Testing from ${request.from.container.name} to ${formatTarget(request)}.`;
  // The keys that start a change don't work on this screen.
  const findings = report?.findings.map((finding) => ({ ...finding, fix: undefined })) ?? [];
  return drawPage(context, {
    title: 'CONNECTION',
    name: 'the connection test',
    lines: [
      ...wrapWithLabel(` ${severityGlyph[tone]} `, headline, context.columns - 1, tone),
      ...(report?.steps ?? []).flatMap((step) => wrapWithLabel('   ', step, context.columns - 1)),
      ...findingBlocks(context, findings, null).flatMap((lines) => [blank, ...lines]),
    ],
  });
}
