import { Box, Text, useIsScreenReaderEnabled } from 'ink';
import { memo } from 'react';
import { cutLine, type Line, lineWidth } from '../text/spans.ts';
import { useTheme } from './theme.tsx';

/** A painted text. It is not rendered again while it stays the same. */
const Painted = memo(function Painted({ text }: { readonly text: string }) {
  return <Text wrap="truncate">{text}</Text>;
});

type TextLineProps = { readonly line: Line; readonly width: number };

/**
 * One line of at most `width` columns. If its last span belongs at the right edge, the rest is cut to leave
 * it room.
 */
export const TextLine = memo(function TextLine({ line, width }: TextLineProps) {
  const { paint } = useTheme();
  const hasScreenReader = useIsScreenReaderEnabled();
  if (!line.at(-1)?.isRight) {
    // Ink gives an empty text no height.
    const blank = hasScreenReader ? '' : ' ';
    return <Painted text={paint(cutLine(line, width)) || blank} />;
  }
  const right = cutLine(line.slice(-1), Math.floor(width / 2));
  return (
    <Box width={width} justifyContent="space-between">
      <Box>
        <Painted text={paint(cutLine(line.slice(0, -1), width - lineWidth(right) - 1))} />
      </Box>
      <Painted text={paint(right)} />
    </Box>
  );
});

/** Lines below each other, each of at most `width` columns. */
export const Lines = ({ lines, width }: { readonly lines: readonly Line[]; readonly width: number }) => (
  <Box flexDirection="column" flexShrink={0}>
    {lines.map((line, index) => (
      // biome-ignore lint/suspicious/noArrayIndexKey: a line is its place in the pane.
      <TextLine key={index} line={line} width={width} />
    ))}
  </Box>
);
