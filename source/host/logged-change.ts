import { clean } from '../base/text/clean.ts';

/** `word` is what the console of the change called the host, and `address` where the peers dialled it. */
export type LoggedHost = { readonly word: string; readonly address: string };

/** A change of members or files in which a host took part, according to its audit log. */
export type LoggedChange = {
  readonly id: string;
  readonly isFinished: boolean;
  readonly joining: readonly LoggedHost[];
  readonly leaving: readonly LoggedHost[];
};

/** What a change does to its target, by its stored kind. A test holds this against the procedures. */
export const targetEffects: ReadonlyMap<string, 'adds' | 'removes'> = new Map([
  ['add-peer', 'adds'],
  ['add-peers', 'adds'],
  ['replace-reinstalled-peer', 'adds'],
  ['remove-peer', 'removes'],
  ['reclaim-peer', 'removes'],
  ['replace-peer', 'removes'],
  ['replace-dead-peer', 'removes'],
]);

/** The stored outcomes of a change that has come to its last step. */
export const finishedOutcomes = ['finished', 'incomplete', 'traffic', 'undone', 'containers', 'untested'];

const MAX_LINE = 4_000;

const readList = (word = '-'): readonly string[] => (word === '-' ? [] : word.split(','));

/** Reads a line of `probe/changes.awk`; null if it is malformed, or if the change has left nothing. */
export function readLoggedChange(line: string): LoggedChange | null {
  const [id = '', kind = '', outcome = '', target, newHosts, addresses] = clean(line, MAX_LINE).split(' ');
  if (addresses === undefined || outcome === 'untouched' || outcome === 'rolled-back') return null;
  const effect = targetEffects.get(kind);
  const words = effect ? [...readList(target), ...readList(newHosts)] : [];
  const hosts = words.map((word, at) => ({ word, address: readList(addresses)[at] ?? word }));
  const leavingCount = effect === 'removes' ? 1 : 0;
  return {
    id,
    isFinished: finishedOutcomes.includes(outcome),
    joining: hosts.slice(leavingCount),
    leaving: hosts.slice(0, leavingCount),
  };
}
