import { clean } from '../text/clean.ts';
import { Secret } from '../text/secret.ts';
import { BLANK, type FilePart } from './redaction.ts';

/** Line diff with the prefixes `- `, `+ ` and two spaces. Quadratic: only for files of some hundred lines. */
const lineDiff = (before: readonly string[], after: readonly string[]): readonly string[] => {
  const width = after.length + 1;
  /** Length of the longest common subsequence of `before` from `at` and `after` from `to`. */
  const common = new Uint32Array((before.length + 1) * width);
  const rest = (at: number, to: number): number => common[at * width + to] ?? 0;
  for (let at = before.length - 1; at >= 0; at -= 1)
    for (let to = after.length - 1; to >= 0; to -= 1)
      common[at * width + to] =
        before[at] === after[to] ? rest(at + 1, to + 1) + 1 : Math.max(rest(at + 1, to), rest(at, to + 1));
  const lines: string[] = [];
  let [at, to] = [0, 0];
  while (at < before.length || to < after.length) {
    const stays = at < before.length && to < after.length && before[at] === after[to];
    if (stays) {
      lines.push(`  ${before[at]}`);
      at += 1;
      to += 1;
    } else if (at < before.length && (to >= after.length || rest(at + 1, to) >= rest(at, to + 1))) {
      lines.push(`- ${before[at]}`);
      at += 1;
    } else {
      lines.push(`+ ${after[to]}`);
      to += 1;
    }
  }
  return lines;
};

/** How a file changes, made from the very bytes that are written. */
export type FileDiff = {
  /** For people: lines that start with `- ` or `+ `, with secrets blanked out. */
  readonly lines: readonly string[];
  /** All of it with its secrets, to compare. */
  readonly whole: Secret;
  /** Names of new settings that are not shown as they are. */
  readonly hidden: readonly string[];
  /** Names of new settings that decide which programs run. */
  readonly runs: readonly string[];
  /** The bytes of `hidden` and `runs`. */
  readonly named: Secret;
};

export type WrittenFile = { readonly text: Secret; readonly diff: FileDiff };

/** Longer lines are cut, and count as hidden. */
const maxLine = 2_000;

const visible = (text: string): string => clean(text.replaceAll('\t', ' '), maxLine);

const isWhole = ({ text, shown }: FilePart): boolean =>
  text === shown &&
  text.split('\n').every((line) => visible(line).trim() === line.replaceAll('\t', ' ').trim());

/** Variables that make any program run other code. */
const LOADER = /(?:^|[\s"'=])(?:LD_[A-Z_]+|PATH|ENV|BASH_ENV)\s*=/;
/** What units of weave run: one command of weave or docker. */
const USUAL_PROGRAM =
  /^\s*Exec\w+\s*=\s*-?(?:\/(?:usr\/(?:local\/)?|opt\/)?s?bin\/(?:weave|true|docker (?:attach|wait|start|stop|rm))(?: [^;]*)?)?$/;

const runsOther = ({ text, sets }: FilePart): boolean =>
  sets !== null && (LOADER.test(text) || (/^Exec/.test(sets) && !USUAL_PROGRAM.test(text)));

export const fileDiff = (before: readonly FilePart[], after: readonly FilePart[]): FileDiff => {
  const parts = new Map([...before, ...after].map((part) => [part.text, part]));
  const changes = lineDiff(
    before.map(({ text }) => text),
    after.map(({ text }) => text),
  ).map((line) => ({ sign: line.slice(0, 2), part: parts.get(line.slice(2)) }));
  const removed = new Set(changes.flatMap(({ sign, part }) => (sign === '- ' && part ? [part.shown] : [])));
  const added = changes.flatMap(({ sign, part }) => (sign === '+ ' && part?.sets != null ? [part] : []));
  const hidden = added.filter((part) => !isWhole(part));
  const runs = added.filter(runsOther);
  const names = (some: readonly FilePart[]) => [...new Set(some.map(({ sets }) => clean(sets ?? '', 80)))];
  return {
    lines: changes.flatMap(({ sign, part }) => {
      if (sign === '  ') return [];
      const shown = part?.shown ?? '';
      // The same blank on both sides would look as if nothing had changed.
      const text = sign === '+ ' && removed.has(shown) ? shown.replace(BLANK, '(removed, another)') : shown;
      return text.split('\n').map((line) => `${sign}${visible(line)}`);
    }),
    whole: new Secret(JSON.stringify(changes.map(({ sign, part }) => [sign, part?.text]))),
    hidden: names(hidden),
    runs: names(runs),
    named: new Secret(JSON.stringify([...hidden, ...runs].map(({ text }) => text))),
  };
};
