import { Box, useIsScreenReaderEnabled } from 'ink';
import type { ReactNode } from 'react';
import type { ScreenContent } from '../draw.ts';
import { usableWidth } from '../pane-content.ts';
import { line, span } from '../text/spans.ts';
import { Dashboard } from './dashboard.tsx';
import { Focus } from './focus.tsx';
import { KeyBar } from './key-bar.tsx';
import { Lines, TextLine } from './lines.tsx';
import { Pane } from './pane.tsx';

type ScreenProps = ScreenContent & {
  /** The `Menu`, if the body is one. */
  readonly menu?: ReactNode;
};

function ScreenBody({ body, columns, menu }: Pick<ScreenProps, 'body' | 'columns' | 'menu'>) {
  switch (body.kind) {
    case 'dashboard':
      return <Dashboard {...body} width={usableWidth(columns)} />;
    case 'focus':
      return <Focus {...body} columns={columns} />;
    case 'page':
      return <Pane {...body.pane} grows isFlush />;
    case 'menu':
      return <Pane {...body.pane}>{menu}</Pane>;
  }
}

/** A whole screen: the header, the body, the notice and the key bar. */
export function Screen({ columns, height, header, body, notice, filter, keys, menu }: ScreenProps) {
  const hasScreenReader = useIsScreenReaderEnabled();
  const width = columns - 1;
  return (
    <Box flexDirection="column" width={columns} height={hasScreenReader ? undefined : height}>
      <TextLine line={header} width={width} />
      <Box flexDirection="column" flexGrow={1} flexBasis={0} paddingLeft={1} overflowY="hidden">
        <ScreenBody body={body} columns={columns} menu={menu} />
      </Box>
      <Lines lines={notice.map((text) => line(` ${text} `, 'inverse'))} width={columns} />
      <KeyBar keys={keys} width={width}>
        {filter !== null && (
          <TextLine line={[span(`Filter: ${filter}`), span('_', 'strong')]} width={width} />
        )}
      </KeyBar>
    </Box>
  );
}
