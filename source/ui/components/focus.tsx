import { Box } from 'ink';
import type { FocusBody } from '../body.ts';
import { mainPaneWidth } from '../pane-content.ts';
import { Lines, TextLine } from './lines.tsx';
import { Pane, PaneRow } from './pane.tsx';

/** A screen about one thing: its pane with the lines above and below, and the checklist or details beside it. */
export function Focus({
  above,
  pane,
  below,
  aside = [],
  bottom = [],
  columns,
}: FocusBody & { readonly columns: number }) {
  const width = mainPaneWidth(columns);
  return (
    <PaneRow>
      <Box flexDirection="column" width={width}>
        {above !== null && <TextLine line={above} width={width} />}
        {pane !== null && <Pane {...pane} />}
        <Lines lines={below} width={width} />
        <PaneRow>
          {bottom.map((content) => (
            <Pane key={content.title} {...content} />
          ))}
        </PaneRow>
      </Box>
      <Box flexDirection="column">
        {aside.map((content) => (
          <Pane key={content.title} {...content} />
        ))}
      </Box>
    </PaneRow>
  );
}
