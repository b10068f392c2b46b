import { clean } from '../base/text/clean.ts';
import { redactUnknownWords } from '../base/text/secret.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from './probe-fields.ts';
import { describeReason } from './reasons.ts';

// The site's hooks on one host: their files, and how a run of one has ended.

export const HOOKS_FOLDER = '/etc/weave-console/hooks';

export const HOOK_NAMES = ['ready', 'before-stop', 'patch', 'after-start'] as const;
export type HookName = (typeof HOOK_NAMES)[number];

/** The file by which a host says that it needs a reboot, as on Debian. */
export const REBOOT_REQUIRED = '/run/reboot-required';

export const hookPath = (name: string): string => `${HOOKS_FOLDER}/${name}`;

const FLAWS = [
  'unsafe',
  'unsafe-link',
  'no-file',
  'not-executable',
  'noexec',
  'crlf',
  'bom',
  'utf-16',
  'late-shebang',
] as const;

/** Something that keeps a hook from running. `path` is the file, folder, link or mount that is to blame. */
export type HookFlaw = { readonly kind: (typeof FLAWS)[number]; readonly path: string };

export type Hook = { readonly name: HookName; readonly digest: string; readonly flaws: readonly HookFlaw[] };

/** One attempt to run a hook. Its texts are redacted. */
export type HookRun = {
  readonly name: HookName;
  readonly hasPassed: boolean;
  /** Set if it has not run, because the host waits for a link. */
  readonly awaitsLink?: true;
  /** A sentence about how it ended. */
  readonly ending: string;
  readonly lastLines: readonly string[];
  /** The file on the host that has its unfiltered output. */
  readonly outputFile?: string;
};

/** What a hook is told: the kind and the id of the change, and the hosts whose turn it is. */
export type Occasion = { readonly kind: string; readonly id: string; readonly turn: readonly string[] };

/** That a host owes after-start. An account without root learns no more than that. */
export type Debt = {
  readonly failure: HookRun | null;
  /** What before-stop was told. The file may have only the id. */
  readonly occasion?: Partial<Occasion>;
  /** What keeps after-start from running now. */
  readonly flaws?: readonly HookFlaw[];
};

/** The last run of the hook `patch`. It has no `result` until it has ended. */
export type PatchRun = {
  readonly change: string;
  readonly result: HookRun | null;
  readonly needsReboot: boolean;
};

export type HookFacts = {
  readonly hooks: readonly Hook[];
  /** The files that were probably meant to be a hook which the host lacks. */
  readonly nearMisses: readonly { readonly file: string; readonly name: HookName }[];
  /** Set while after-start is owed. */
  readonly debt: Debt | null;
  /** The last drain. `stoppedAt` is when the stop followed, in seconds by the host's clock; null until then. */
  readonly drain: { readonly change: string; readonly stoppedAt: number | null } | null;
  readonly patch?: PatchRun;
};

const MAX_LAST_LINES = 5;
const OUTPUT_FILE = /^\/[\w./@+-]+\.log$/;

/** Parses what `run_hook` of `lib/hook-run.sh` prints. A hook can't forge a result, since its own lines are marked. */
export function parseHookRuns(lines: readonly string[]): readonly HookRun[] {
  const runs: HookRun[] = [];
  let name: HookName | undefined;
  let output: string[] = [];
  let outputFile: string | undefined;
  for (const line of lines.slice(-200)) {
    const [mark, text] = splitFirstWord(clean(line, 400));
    const [word, data] = splitFirstWord(text);
    if (mark === '|') output.push(redactUnknownWords(text.trim()));
    else if (mark !== 'weave-console-reason') continue;
    else if (word === 'hook-output') outputFile = OUTPUT_FILE.exec(data)?.[0];
    else if (word === 'hook-begins') [name, output] = [HOOK_NAMES.find((known) => known === data), []];
    else if (name !== undefined) {
      const ending = describeReason('command', text) ?? '';
      runs.push({
        name,
        hasPassed: word === 'hook-passed' || word === 'hook-interrupted',
        ...(word === 'hook-unlinked' && { awaitsLink: true }),
        ending,
        lastLines: output.slice(-MAX_LAST_LINES),
        ...(outputFile && { outputFile }),
      });
      [name, outputFile] = [undefined, undefined];
    }
  }
  return runs;
}

/** The endings by which people and package managers put a file out of use. */
const SET_ASIDE = /(?:~|\.(?:bak|old|orig|off|disabled|sample|example|swp|dpkg-\w+|rpm\w+))$/;

const SPELLINGS: Readonly<Record<HookName, RegExp>> = {
  ready: /^(?:is)?read(?:y|iness)$/,
  'before-stop': /^(?:before|pre)stop$/,
  patch: /^patch$/,
  'after-start': /^(?:after|post)start$/,
};

const resembles = (file: string, name: HookName): boolean =>
  !SET_ASIDE.test(file) && SPELLINGS[name].test(file.toLowerCase().replace(/\.\w{1,4}$|[^a-z]/g, ''));

const parseFlaws = (lines: readonly string[], name: HookName): readonly HookFlaw[] =>
  [...new Set(lines)].slice(0, 10).map((line) => {
    const [word, path] = splitFirstWord(line);
    return { kind: FLAWS.find((kind) => kind === word) ?? 'no-file', path: path || hookPath(name) };
  });

function readHook(fields: ProbeFields, name: HookName): Hook | readonly [] {
  const valuesOf = (field: string) =>
    fields
      .all(field)
      .map((line) => splitFirstWord(clean(line, 400)))
      .flatMap(([owner, value]) => (owner === name ? value : []));
  const [digest] = valuesOf('hook');
  return digest === undefined ? [] : { name, digest, flaws: parseFlaws(valuesOf('hook-flaw'), name) };
}

/** Parses the first line of a debt. Its words go into advice, so odd ones are dropped. */
function parseOccasion(line: string): Partial<Occasion> {
  const words = line.split(' ');
  if (!words.every((word) => /^[\w.:[\]%@-]{1,255}$/.test(word))) return {};
  const [kind, id, , ...turn] = words;
  return turn.length > 0 ? { kind, id, turn } : { id: kind };
}

/** Parses what `emit_debt` of `probe/hooks.sh` prints. */
export function readDebt(fields: ProbeFields): Debt | null {
  const record = fields.all('hook-owed');
  if (record.length === 0 && !fields.first('debt')) return null;
  const flaws = fields.all('debt-flaw').map((line) => clean(line, 400));
  return {
    failure: parseHookRuns(record)[0] ?? null,
    occasion: parseOccasion(record[0] ?? ''),
    flaws: parseFlaws(flaws, 'after-start'),
  };
}

/** Parses the file that `hooks/patch.sh` writes. */
function parsePatchRun([head, ...output]: readonly string[]): PatchRun | undefined {
  if (!head) return undefined;
  const [change = '', state] = clean(head, 200).split(' ');
  return { change, result: parseHookRuns(output)[0] ?? null, needsReboot: state === 'needs-reboot' };
}

/** Parses what `probe/hooks.sh` prints. */
export function readHookFacts(fields: ProbeFields): HookFacts {
  const hooks = HOOK_NAMES.flatMap((name) => readHook(fields, name));
  const lacking = HOOK_NAMES.filter((name) => !hooks.some((hook) => hook.name === name));
  const files = fields.all('hook-folder-entry').map((file) => clean(file, 255));
  const [change, state, time] = clean(fields.first('hook-drained') ?? '', 200).split(' ');
  return {
    hooks,
    nearMisses: lacking.flatMap((name) => {
      const file = files.find((candidate) => resembles(candidate, name));
      return file === undefined ? [] : { file, name };
    }),
    debt: readDebt(fields),
    patch: parsePatchRun(fields.all('hook-patched')),
    drain: change ? { change, stoppedAt: state === 'stopped' ? (parseInteger(time) ?? 0) : null } : null,
  };
}
