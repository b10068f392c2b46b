import type { PeerId } from '../../cluster/inventory.ts';
import type { World } from '../checks/check.ts';
import type { Procedure, Step } from '../procedures/procedure.ts';

/** Without the folder in which a demo keeps its hosts. */
export const undoOf = ({ undo }: Step, world: World | null): string =>
  (typeof undo === 'string' ? undo : world === null ? '' : undo(world)).replaceAll(
    /\/\S+\/hosts\/\w+(?=\/)/g,
    '',
  );

/** How to undo these commands: the last one first, and the same on several hosts in one sentence. */
export const undoSentences = (
  done: readonly { readonly on: PeerId; readonly undo: string }[],
): readonly string[] => {
  // To undo only the rest would leave the cluster half changed.
  const final = done.findLast(({ undo }) => undo.startsWith('Not possible'));
  if (final !== undefined) return [final.undo];
  const work = done.filter(({ undo }) => !undo.startsWith('Nothing'));
  const bySentence = Map.groupBy(work.length > 0 ? work : done, ({ on, undo }) =>
    undo.replace(/(?<=\b[Oo]n )\S*\w/g, (word) => (word === on ? '\0' : word)),
  );
  return [...bySentence]
    .map(([sentence, same]) => sentence.split('\0').join([...new Set(same.map(({ on }) => on))].join(' ')))
    .reverse();
};

/** How to undo a finished change, where that is not the undoing of each step. */
export const undoOfChange = ({ kind, target }: Procedure): string | undefined => {
  if (kind === 'add-peer') return `Remove ${target} again: d in the console.`;
  return kind === 'restart-peer' || kind === 'restart-all' ? 'Nothing to undo.' : undefined;
};
