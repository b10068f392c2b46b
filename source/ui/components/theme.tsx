import chalk from 'chalk';
import { useIsScreenReaderEnabled } from 'ink';
import { createContext, type ReactNode, use, useMemo } from 'react';
import { createPainter, type Line } from '../text/spans.ts';

/** How to paint. Without `color`, bold and inverse stay. With `ascii`, only 7-bit characters are written. */
export type PaintOptions = { readonly color: boolean; readonly ascii: boolean };

/** The paint options, and the function that turns a line into text with escape codes. */
type Theme = PaintOptions & { readonly paint: (parts: Line) => string };

// Ink colours frames with chalk, which has its own idea of what a terminal can do. Here `color` alone decides.
chalk.level ||= 1;

const plain: PaintOptions = { color: false, ascii: false };
const ThemeContext = createContext<Theme>({ ...plain, paint: createPainter(plain) });

/** Gives the paint options to all components below it. A screen reader gets no bars. */
export function ThemeProvider({ color, ascii, children }: PaintOptions & { readonly children?: ReactNode }) {
  const hasScreenReader = useIsScreenReaderEnabled();
  const theme = useMemo((): Theme => {
    const paint = createPainter({ color, ascii });
    const withoutBars = (parts: Line) =>
      parts.map(({ text, isBar }) => ({ text: isBar ? ' ' : text, tone: 'plain' as const }));
    return { color, ascii, paint: hasScreenReader ? (parts) => paint(withoutBars(parts)).trim() : paint };
  }, [color, ascii, hasScreenReader]);
  return <ThemeContext value={theme}>{children}</ThemeContext>;
}

/** Returns the theme of the nearest `ThemeProvider`. */
export const useTheme = (): Theme => use(ThemeContext);
