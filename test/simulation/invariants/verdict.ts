import { contradictionIn } from '../../support/cluster/verdict.ts';
import type { Console } from '../console.ts';
import type { Log } from '../log.ts';

/** Header, rows, findings and exit code agree in every view of every console. It needs no patience: all four come from one view. */
export const verdictAgrees = (log: Log) => {
  const judged = new WeakSet<object>();
  return (people: readonly { readonly console: Console | null }[]): void => {
    for (const { console } of people) {
      const view = console?.session.snapshot().view;
      if (view === undefined || judged.has(view)) continue;
      judged.add(view);
      const contradiction = contradictionIn(view);
      if (contradiction !== null) log.violate('verdict', `${console?.who} sees: ${contradiction}`);
    }
  };
};
