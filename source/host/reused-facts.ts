import type { Millis } from '../base/time.ts';
import { FIELD_LINE } from './probe-fields.ts';

// The one rule by which a change's reading may use an earlier answer: the host itself says that the answer's stamp is the same.
// `scripts/probe/reuse.sh` is the other end.

/** The fields of each part that a host may leave out. */
const PARTS: ReadonlyMap<string, readonly string[]> = new Map([
  // The stamp of these two is the run of Docker's daemon.
  ['docker-version', ['docker']],
  ['architecture', ['architecture']],
  // The stamp is the dates of apt's lists, its settings and the installed packages.
  ['docker-update', ['docker-update']],
  // The stamp is the run of Docker's daemon, and that of weave. Only a right answer gets one.
  ['plugin-subnet', ['plugin-subnet']],
  // The stamp is the ids of the containers.
  ['name-servers', ['name-servers']],
]);

/** The parts whose stamp can't tell every change. Only a pre-check reuses them, and only from the plan just before it. */
const BRIEF_PARTS: ReadonlyMap<string, readonly string[]> = new Map([
  // Each stamp has the run of Docker's daemon. The first two also have the images, and that of the trial its script.
  ['trial', ['trial', 'client-proxy']],
  ['image-for', ['image-for']],
  ['openvswitch', ['openvswitch', 'module-esp', 'module-xfrm-user']],
]);

export const isBriefPart = (part: string): boolean => BRIEF_PARTS.has(part);

/** The lines that a host has last printed for each part, with their stamp and the start of their reading. */
export type KeptParts = ReadonlyMap<
  string,
  { readonly at: Millis; readonly stamp: string; readonly lines: readonly string[] }
>;

/** Returns the value of the probe's `$known_stamps`. */
export const formatStamps = (kept: KeptParts): string =>
  [...kept].map(([part, { stamp }]) => `${part}:${stamp}`).join(' ');

const STAMP_LINE = /^= stamp ([a-z-]+):([\w-]{1,200})$/gm;
const REUSE_LINES = /^= (?:stamp .*|reused (.*))\n/gm;

/** Returns the parts that the probe has printed whole. */
export function stampedParts(stdout: string, at: Millis): KeptParts {
  const linesOf = (fields: readonly string[]) =>
    stdout.split('\n').filter((line) => fields.includes(FIELD_LINE.exec(line)?.[2] ?? ''));
  return new Map(
    [...stdout.matchAll(STAMP_LINE)].flatMap(([, part = '', stamp = '']) => {
      const fields = PARTS.get(part) ?? BRIEF_PARTS.get(part);
      return fields ? [[part, { at, stamp, lines: linesOf(fields) }] as const] : [];
    }),
  );
}

/** Returns the probe's output as it would be if the host had left nothing out. `kept` has the stamps that it was sent. */
export const withReusedParts = (stdout: string, kept: KeptParts): string =>
  stdout.replace(REUSE_LINES, (_, part = '') =>
    (kept.get(part)?.lines ?? []).map((line) => `${line}\n`).join(''),
  );
