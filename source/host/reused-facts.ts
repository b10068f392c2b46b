import { FIELD_LINE } from './probe-fields.ts';

// The one rule by which a change's reading may use an earlier answer: the host itself says that the answer's stamp is the same.
// Age never decides. `scripts/probe/reuse.sh` is the other end.

/** The fields of each part that a host may leave out. */
const PARTS: ReadonlyMap<string, readonly string[]> = new Map([
  // The stamp of these two is the run of Docker's daemon.
  ['docker-version', ['docker']],
  ['architecture', ['architecture']],
  // The stamp is the dates of apt's lists, its settings and the installed packages.
  ['docker-update', ['docker-update']],
  // The stamp is the ids of the containers.
  ['name-servers', ['name-servers']],
]);

/** The lines that a host has last printed for each part, with their stamp. */
export type KeptParts = ReadonlyMap<string, { readonly stamp: string; readonly lines: readonly string[] }>;

/** Returns the value of the probe's `$known_stamps`. */
export const formatStamps = (kept: KeptParts): string =>
  [...kept].map(([part, { stamp }]) => `${part}:${stamp}`).join(' ');

const STAMP_LINE = /^= stamp ([a-z-]+):([\w-]{1,200})$/gm;
const REUSE_LINES = /^= (?:stamp .*|reused (.*))\n/gm;

/** Returns the parts that the probe has printed whole. */
export function stampedParts(stdout: string): KeptParts {
  const linesOf = (fields: readonly string[]) =>
    stdout.split('\n').filter((line) => fields.includes(FIELD_LINE.exec(line)?.[2] ?? ''));
  return new Map(
    [...stdout.matchAll(STAMP_LINE)].flatMap(([, part = '', stamp = '']) => {
      const fields = PARTS.get(part);
      return fields ? [[part, { stamp, lines: linesOf(fields) }] as const] : [];
    }),
  );
}

/** Returns the probe's output as it would be if the host had left nothing out. `kept` has the stamps that it was sent. */
export const withReusedParts = (stdout: string, kept: KeptParts): string =>
  stdout.replace(REUSE_LINES, (_, part = '') =>
    (kept.get(part)?.lines ?? []).map((line) => `${line}\n`).join(''),
  );
