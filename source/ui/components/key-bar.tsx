import { Box } from 'ink';
import type { ReactNode } from 'react';
import type { KeyHint } from '../body.ts';
import { hintGap } from '../key-hints.ts';
import { span } from '../text/spans.ts';
import { TextLine } from './lines.tsx';

type KeyBarProps = {
  /** The keys, which must fit: see `fittingHints`. */
  readonly keys: readonly Pick<KeyHint, 'key' | 'label'>[];
  readonly width: number;
  /** What stands before the keys. */
  readonly children?: ReactNode;
};

/** The last line of a screen: the keys that work now. */
export const KeyBar = ({ keys, width, children }: KeyBarProps) => (
  <Box paddingLeft={1} columnGap={hintGap} flexShrink={0}>
    {children}
    {keys.map(({ key, label }) => (
      <TextLine key={key} line={[span(key, 'key'), span(` ${label}`)]} width={width} />
    ))}
  </Box>
);
