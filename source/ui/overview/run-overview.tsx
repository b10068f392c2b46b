import type { ReactNode } from 'react';
import type { Overview } from '../../session/overview/overview.ts';
import { type PaintOptions, ThemeProvider } from '../components/theme.tsx';
import { type ClusterProps, runInTerminal, type TerminalProps } from '../run.tsx';
import { ClusterOverview } from './cluster-overview.tsx';

type Props = TerminalProps & {
  readonly options: PaintOptions;
  /** Returns the overview. The first call connects to all clusters. */
  readonly overview: () => Overview;
  /** Returns the props for the console of a cluster; null if it can't be opened. */
  readonly consoleOf: (name: string) => ClusterProps | null;
  /** The cluster whose console is shown first; null for the overview. */
  readonly first: string | null;
};

/** Shows the overview and the consoles of its clusters in turn, until somebody quits in any of them. */
export const runOverview = ({ options, overview, consoleOf, first, ...terminal }: Props): Promise<void> =>
  runInTerminal(terminal, ({ show, consoleFor, ...controls }) => {
    const overviewAt = (selected: string | null): ReactNode => (
      <ThemeProvider {...options}>
        <ClusterOverview
          {...controls}
          overview={overview()}
          initialCluster={selected}
          onOpen={(name) => show(consoleAt(name))}
        />
      </ThemeProvider>
    );
    const consoleAt = (name: string): ReactNode => {
      const props = consoleOf(name);
      return props === null ? overviewAt(name) : consoleFor(props, () => show(overviewAt(name)));
    };
    return first === null ? overviewAt(null) : consoleAt(first);
  });
