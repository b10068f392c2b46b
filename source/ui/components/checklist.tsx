import type { ChecklistContent } from '../body.ts';
import { line, span, withRight } from '../text/spans.ts';
import { Pane } from './pane.tsx';

/** The stages of a change, each with its sign and its note. The current one is bold. */
export function Checklist({ title, reason, width, stages }: ChecklistContent) {
  const lines = stages.map((stage) =>
    withRight([...stage.sign, span(stage.title, stage.isCurrent ? 'strong' : 'plain')], stage.note),
  );
  const footer = reason === '' ? [] : line(` ${reason} `, 'dim');
  return <Pane title={title} frame="thin" width={width} lines={lines} footer={footer} />;
}
