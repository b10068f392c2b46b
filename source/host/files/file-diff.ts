import { clean } from '../../base/text/clean.ts';
import { REDACTED, Secret } from '../../base/text/secret.ts';
import { type PeerListChange, peerListChange } from './peer-list-change.ts';
import type { FilePart } from './redaction.ts';

// Computes the diff that the user reviews before an environment file or a systemd unit is written. Each `FilePart` has
// its real `text`, the redacted text that is `shown`, and the name that it `sets`, which is null for a comment.

/** A part of a file (an assignment, directive or comment) that was removed, added or kept. */
type Change = { readonly sign: '- ' | '+ ' | '  '; readonly part: FilePart | undefined };

/** Compares two files part by part. It takes quadratic time, so it is only for files of some hundred lines. */
const diffParts = (before: readonly FilePart[], after: readonly FilePart[]): readonly Change[] => {
  const isSame = (oldAt: number, newAt: number): boolean => before[oldAt]?.text === after[newAt]?.text;
  const width = after.length + 1;
  const table = new Uint32Array((before.length + 1) * width);
  /** Returns the length of the longest common subsequence of both files from these positions on. */
  const common = (oldAt: number, newAt: number): number => table[oldAt * width + newAt] ?? 0;
  for (let oldAt = before.length - 1; oldAt >= 0; oldAt -= 1)
    for (let newAt = after.length - 1; newAt >= 0; newAt -= 1)
      table[oldAt * width + newAt] = isSame(oldAt, newAt)
        ? common(oldAt + 1, newAt + 1) + 1
        : Math.max(common(oldAt + 1, newAt), common(oldAt, newAt + 1));

  const signAt = (oldAt: number, newAt: number): Change['sign'] => {
    if (isSame(oldAt, newAt)) return '  ';
    if (newAt === after.length) return '- ';
    if (oldAt === before.length) return '+ ';
    return common(oldAt + 1, newAt) >= common(oldAt, newAt + 1) ? '- ' : '+ ';
  };
  const changes: Change[] = [];
  let oldAt = 0;
  let newAt = 0;
  while (oldAt < before.length || newAt < after.length) {
    const sign = signAt(oldAt, newAt);
    changes.push({ sign, part: sign === '+ ' ? after[newAt] : before[oldAt] });
    if (sign !== '+ ') oldAt += 1;
    if (sign !== '- ') newAt += 1;
  }
  return changes;
};

/** The difference between two versions of a file, computed from the very bytes that are written. */
export type FileDiff = {
  /** The lines to show. Each starts with `- ` or `+ `, and has its secrets redacted. */
  readonly lines: readonly string[];
  /** The added ones of these lines, without their sign. */
  readonly added: readonly string[];
  /** The edits of lists of peers. Each sums up `lines.slice(first, first + count)`, and can be shown instead. */
  readonly peerLists: readonly (PeerListChange & { readonly first: number; readonly count: number })[];
  /** The complete diff with its secrets, to compare it with another diff. */
  readonly whole: Secret;
  /** The names of the added settings that `lines` doesn't show in full. */
  readonly hidden: readonly string[];
  /** The same settings, as the diff shows them. */
  readonly hiddenLines: readonly string[];
  /** The names of the added settings that can run other code than the usual commands of weave and docker. */
  readonly runs: readonly string[];
  /** The unredacted text of the settings in `hidden` and `runs`. */
  readonly named: Secret;
  /** The tool that manages the old file, such as Ansible, according to its comments; null if they name none. */
  readonly managedBy: string | null;
};

/** The new text of a file, and how it differs from the old one. */
export type WrittenFile = { readonly text: Secret; readonly diff: FileDiff };

/** Longer lines are cut, and count as hidden. */
const MAX_LINE_LENGTH = 2_000;

const toPrintable = (text: string): string => clean(text.replaceAll('\t', ' '), MAX_LINE_LENGTH);

/** Whether the user sees all that matters of a part. Redacted prose, such as `Description=`, doesn't matter. */
const isShownInFull = ({ text, shown, isProse = false }: FilePart): boolean => {
  const isRedacted = text !== shown;
  if (isRedacted && !isProse) return false;
  const printsUnchanged = (line: string) => toPrintable(line).trim() === line.replaceAll('\t', ' ').trim();
  return shown.split('\n').every(printsUnchanged);
};

/** Matches the variables that can make any program run other code. */
const LOADER = /(?:^|[\s"'=])(?:LD_[A-Z_]+|PATH|ENV|BASH_ENV)\s*=/;
/**
 * Matches an `Exec…=` line that is empty, or runs one usual command from a standard folder: weave, true, or one of a
 * few docker commands, as in `ExecStop=-/usr/bin/docker stop weave`. It allows no `;`, which starts a second command.
 */
const USUAL_PROGRAM =
  /^\s*Exec\w+\s*=\s*-?(?:\/(?:usr\/(?:local\/)?|opt\/)?s?bin\/(?:weave|true|docker (?:attach|logs|wait|start|stop|rm))(?: [^;]*)?)?$/;

const runsOtherProgram = ({ text, sets }: FilePart): boolean => {
  if (sets === null) return false;
  if (LOADER.test(text)) return true;
  return sets.startsWith('Exec') && !USUAL_PROGRAM.test(text);
};

const TOOLS = ['Ansible', 'Puppet', 'Chef', 'Salt'];
/** Matches a comment that warns against edits, such as "Ansible managed" or "Do not edit". */
const MANAGED = /\b(?<!not )managed\b|\bdo(?: not|n't) (?:edit|modify|change)\b|\bwill be overwritten\b/i;
/** Matches words that make a named tool the author of the file, as in "Generated by Chef". */
const AUTHORSHIP = /generated|dropped off|\bby\b/i;

const detectManagingTool = (parts: readonly FilePart[]): string | null => {
  const comments = parts.flatMap(({ text }) => (/^\s*[#;]/.test(text) ? text : [])).join('\n');
  const tool = TOOLS.find((name) => new RegExp(`\\b${name}`, 'i').test(comments));
  const isManaged = MANAGED.test(comments) || (tool !== undefined && AUTHORSHIP.test(comments));
  return isManaged ? (tool ?? 'configuration management') : null;
};

const partsWithSign = (changes: readonly Change[], wanted: Change['sign']): readonly FilePart[] =>
  changes.filter(({ sign }) => sign === wanted).flatMap(({ part }) => part ?? []);

/** Returns the redacted lines of a change. `removedTexts` are the redacted texts of all removed parts. */
const formatChange = ({ sign, part }: Change, removedTexts: ReadonlySet<string>): readonly string[] => {
  if (sign === '  ') return [];
  let text = part?.shown ?? '';
  const isRedacted = text !== part?.text;
  if (isRedacted) {
    // The same placeholder on both sides would look as if nothing had changed.
    if (sign === '+ ' && removedTexts.has(text)) text = text.replace(REDACTED, '(hidden, another)');
    // The usual placeholder is "(removed)", which in a diff would read as deleted.
    text = text.replaceAll(REDACTED, '(hidden)');
    const unnamed = sign === '- ' ? (part?.variables ?? []).filter((name) => !text.includes(`${name}=`)) : [];
    if (unnamed.length > 0)
      text = text.replace('(hidden)', unnamed.map((name) => `${name}=(hidden)`).join(' '));
  }
  return text.split('\n').map(toPrintable);
};

/** Whether a part is the last assignment to its variable in a file. Only that one has an effect. */
const takesEffect = (part: FilePart, file: readonly FilePart[]): boolean =>
  file.findLast(({ sets }) => sets === part.sets) === part;

/** Finds the changes that edit a list of peers, and their position among the lines of the diff. */
const findPeerListEdits = (
  changes: readonly (Change & { readonly lines: readonly string[] })[],
  before: readonly FilePart[],
  after: readonly FilePart[],
): FileDiff['peerLists'] =>
  changes.flatMap(({ sign, part, lines }, at) => {
    const next = changes[at + 1];
    // An edited assignment shows as a removed part that is directly followed by an added one.
    if (sign !== '- ' || next?.sign !== '+ ' || !part || !next.part) return [];
    if (!takesEffect(part, before) || !takesEffect(next.part, after)) return [];
    const edit = peerListChange(part, next.part);
    if (!edit) return [];
    const earlierLines = changes.slice(0, at).flatMap((change) => change.lines);
    return { ...edit, first: earlierLines.length, count: lines.length + next.lines.length };
  });

/** Computes the diff between the parts of an old file and those of a new one. */
export const fileDiff = (before: readonly FilePart[], after: readonly FilePart[]): FileDiff => {
  const changes = diffParts(before, after);
  const removedTexts = new Set(partsWithSign(changes, '- ').map(({ shown }) => shown));
  const addedSettings = partsWithSign(changes, '+ ').filter(({ sets }) => sets !== null);
  const hidden = addedSettings.filter((part) => !isShownInFull(part));
  const runs = addedSettings.filter(runsOtherProgram);
  const names = (parts: readonly FilePart[]) => [...new Set(parts.map(({ sets }) => clean(sets ?? '', 80)))];
  const formatted = changes.map((change) => ({ ...change, lines: formatChange(change, removedTexts) }));
  return {
    lines: formatted.flatMap(({ sign, lines }) => lines.map((line) => `${sign}${line}`)),
    added: formatted.flatMap(({ sign, lines }) => (sign === '+ ' ? lines : [])),
    peerLists: findPeerListEdits(formatted, before, after),
    whole: new Secret(JSON.stringify(changes.map(({ sign, part }) => [sign, part?.text]))),
    managedBy: detectManagingTool(before),
    hidden: names(hidden),
    hiddenLines: hidden.map(({ shown }) => clean(shown.trim().replaceAll(REDACTED, '(hidden)'), 120)),
    runs: names(runs),
    named: new Secret(JSON.stringify([...hidden, ...runs].map(({ text }) => text))),
  };
};
