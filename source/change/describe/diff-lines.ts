import type { FileDiff } from '../../host/files/file-diff.ts';
import { type PanelLine, verbatimLine } from './panel.ts';

// Shows the diff of a config file in a panel. A list of peers can be wider than the screen, so it also gets a short
// form, with lines such as `+ PEERS: add 10.0.0.6`.

/** Builds the panel line for a line of a diff, which begins with its sign. */
export const diffLine = (text: string): PanelLine =>
  verbatimLine(text, text.startsWith('+') ? 'good' : 'warning');

/** Builds the panel lines of a diff. Where a list of peers doesn't fit, they name only the peers that come and go. */
export const diffLines = ({ lines, peerLists }: FileDiff): readonly PanelLine[] =>
  lines.map((text, index) => {
    const list = peerLists.find(({ first, count }) => index >= first && index < first + count);
    if (!list) return diffLine(text);
    const { variable, removed, added, first, count } = list;
    const summary = [
      ...removed.map((peer) => `- ${variable}: remove ${peer}`),
      ...added.map((peer) => `+ ${variable}: add ${peer}`),
    ];
    const columns = Math.max(...lines.slice(first, first + count).map(({ length }) => length));
    // On a narrow screen, the summary replaces the list's first line, and its other lines are dropped.
    return { ...diffLine(text), narrow: { columns, lines: index === first ? summary.map(diffLine) : [] } };
  });
