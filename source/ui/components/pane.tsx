import { Box, type BoxProps, useIsScreenReaderEnabled } from 'ink';
import type { ReactNode } from 'react';
import { type PaneContent, textWidth } from '../pane-content.ts';
import { frameStyles } from '../text/palette.ts';
import { line, type Span } from '../text/spans.ts';
import { Lines, TextLine } from './lines.tsx';
import { useTheme } from './theme.tsx';

const heavyAscii: BoxProps['borderStyle'] = {
  topLeft: '=',
  top: '=',
  topRight: '=',
  right: '|',
  bottomRight: '=',
  bottom: '=',
  bottomLeft: '=',
  left: '|',
};

const asciiBorders = { heavy: heavyAscii, thin: 'classic' } as const;
const unicodeBorders = { heavy: 'bold', thin: 'round' } as const;

type PaneProps = PaneContent & {
  /** Makes it take the height that its column has left. */
  readonly grows?: boolean;
  /** Takes away the padding at the left, for lines that begin with a space. */
  readonly isFlush?: boolean;
  /** What stands above its lines. */
  readonly children?: ReactNode;
};

const padded = (part: Span): Span => (part.isRight ? { ...part, text: ` ${part.text} ` } : part);

/** A frame with a title, around lines of text. */
export function Pane({
  title,
  frame,
  tone = 'plain',
  width,
  lines,
  footer = [],
  grows,
  isFlush,
  children,
}: PaneProps) {
  const { color, ascii } = useTheme();
  const hasScreenReader = useIsScreenReaderEnabled();
  const room = textWidth(width) + (isFlush ? 1 : 0);
  const isHeavy = frame === 'heavy';
  const isFramed = frame !== 'none';
  const style = frameStyles[tone];
  const borders = ascii ? asciiBorders : unicodeBorders;
  // The title and the footer are drawn over the border, after its corner and one more character.
  const inFrame = { position: 'absolute', left: 1 } as const;
  return (
    <Box
      flexDirection="column"
      width={width}
      flexGrow={grows ? 1 : 0}
      flexShrink={0}
      paddingLeft={isFramed && !isFlush ? 1 : 0}
      {...(isFramed && {
        borderStyle: isHeavy ? borders.heavy : borders.thin,
        borderColor: color && isHeavy ? style.color : undefined,
        borderDimColor: color && !isHeavy,
      })}
    >
      {isFramed && (
        <Box {...inFrame} top={-1}>
          <TextLine
            line={line(hasScreenReader ? `${title}:` : ` ${title} `, isHeavy ? style.title : 'strong')}
            width={width - 4}
          />
        </Box>
      )}
      {children}
      <Lines lines={lines} width={room} />
      {isFramed && footer.length > 0 && (
        <Box {...inFrame} bottom={-1}>
          <TextLine line={footer.map(padded)} width={width - 4} />
        </Box>
      )}
    </Box>
  );
}

/** Panes side by side. A screen reader gets one after the other. */
export function PaneRow({ grows, children }: { readonly grows?: boolean; readonly children: ReactNode }) {
  return (
    <Box
      flexDirection={useIsScreenReaderEnabled() ? 'column' : 'row'}
      flexGrow={grows ? 1 : 0}
      flexShrink={0}
    >
      {children}
    </Box>
  );
}
