import { Box, Text, useIsScreenReaderEnabled, useWindowSize } from 'ink';
import { KeyBar } from '../components/key-bar.tsx';
import { TextLine } from '../components/lines.tsx';
import { Pane, PaneRow } from '../components/pane.tsx';
import { useTheme } from '../components/theme.tsx';
import { line } from '../text/spans.ts';
import { overviewContent, pageSize, spokenOverview } from './content.ts';
import { type OverviewControls, useOverview } from './use-overview.ts';

/** The screen with one line for each cluster, worst first, and the details of the selected one. */
export function ClusterOverview(controls: OverviewControls) {
  const { columns, rows: terminalRows } = useWindowSize();
  const height = Math.max(1, terminalRows - 1);
  const state = useOverview(controls, pageSize(height));
  const { paint } = useTheme();
  if (useIsScreenReaderEnabled()) {
    const sentences = spokenOverview(state.rows, state.selected, state.filter).map((text) =>
      paint(line(text)),
    );
    return <Text>{sentences.join('\n')}</Text>;
  }
  const { header, table, panes, field, keys } = overviewContent(state, columns, height);
  return (
    <Box flexDirection="column" width={columns} height={height}>
      <TextLine line={header} width={columns - 1} />
      <Box flexDirection="column" flexGrow={1} flexBasis={0} paddingLeft={1} overflowY="hidden">
        <Pane {...table} />
        <PaneRow grows>
          {panes.map((pane) => (
            <Pane key={pane.title} {...pane} />
          ))}
        </PaneRow>
      </Box>
      <KeyBar keys={keys} width={columns - 1}>
        {field.length > 0 && <TextLine line={field} width={columns - 1} />}
      </KeyBar>
    </Box>
  );
}
