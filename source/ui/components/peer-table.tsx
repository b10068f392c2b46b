import type { PeerTableContent } from '../body.ts';
import { textWidth } from '../pane-content.ts';
import { TextLine } from './lines.tsx';
import { Pane } from './pane.tsx';

/** The table of peers in its pane. A row whose line is the same as before is not rendered again. */
export function PeerTable({ pane, header, rows, grows }: PeerTableContent & { readonly grows?: boolean }) {
  const width = textWidth(pane.width);
  return (
    <Pane {...pane} grows={grows}>
      <TextLine line={header} width={width} />
      {rows.map(({ id, line }) => (
        <TextLine key={id} line={line} width={width} />
      ))}
    </Pane>
  );
}
