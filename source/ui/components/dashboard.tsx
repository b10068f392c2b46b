import { Box } from 'ink';
import type { DashboardBody } from '../body.ts';
import type { PaneContent } from '../pane-content.ts';
import { TextLine } from './lines.tsx';
import { Pane, PaneRow } from './pane.tsx';
import { PeerTable } from './peer-table.tsx';

/** Renders panes, of which the last may take the room that is left. */
const renderPanes = (panes: readonly PaneContent[]) =>
  // biome-ignore lint/suspicious/noArrayIndexKey: a pane is its place on the dashboard.
  panes.map((pane, index) => <Pane key={index} {...pane} grows={index === panes.length - 1} />);

/** The home screen: the problem, the peers and the details below each other, and a column of panes beside them. */
export function Dashboard({
  banner,
  top,
  peers,
  bottom,
  side,
  width,
}: DashboardBody & { readonly width: number }) {
  return (
    <>
      {banner !== null && <TextLine line={banner} width={width} />}
      <PaneRow grows>
        <Box flexDirection="column" width={peers.pane.width}>
          <PaneRow>{renderPanes(top)}</PaneRow>
          <PeerTable {...peers} grows={bottom.length === 0} />
          <PaneRow grows={bottom.length > 0}>{renderPanes(bottom)}</PaneRow>
        </Box>
        <Box flexDirection="column">{renderPanes(side)}</Box>
      </PaneRow>
    </>
  );
}
