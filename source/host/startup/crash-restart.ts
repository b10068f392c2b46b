import { type Directive, parseCommands, parseDirectives } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { analyzeStartup, launchOption } from './startup.ts';
import type { Startup } from './startup-model.ts';

// Docker restarts a router that crashes, unless it was launched with `--no-restart`. A change that takes this duty from
// Docker gives it to the unit. The facts must come from `withSecretsRevealed`, since the probe prints no `Restart=`.

/**
 * The lines with which a unit restarts weave after a crash. `docker attach` ends with the router's exit code, which is
 * 0 after `weave stop` and `weave reset`. The limit ends the retries of a launch that fails for good, such as one beside
 * a running weave. Every systemd takes these spellings in `[Service]`.
 */
const CRASH_RESTART_LINES = [
  'Restart=on-failure',
  'RestartSec=5',
  'StartLimitInterval=300',
  'StartLimitBurst=20',
] as const;

/** Whether a directive is one of those. `probe/unit.awk` leaves them out of the unit's digest. */
export const isAboutRestarts = ({ key }: Directive): boolean =>
  CRASH_RESTART_LINES.some((line) => line.startsWith(`${key}=`));

/** Returns the value of the unit's `Restart=`; undefined if it has none. */
const restartSetting = ({ directives }: Startup): string | undefined =>
  directives.findLast(({ key }) => key === 'Restart')?.value;

/** Whether Docker restarts the present router, or would restart the next one that the unit launches. */
export const isRestartedByDocker = (facts: HostFacts): boolean =>
  launchOption(facts, 'no-restart') === null ||
  (facts.container.known && (facts.container.value.restartPolicy || 'no') !== 'no');

/** Whether a directive runs `docker attach`, and takes its exit code, which the prefix `-` would hide. */
const attachesToRouter = (directive: Directive): boolean =>
  (directive.key === 'ExecStart' || directive.key === 'Script') &&
  parseCommands(directive).some((words) =>
    /(?:^| )(?:[^-\s]\S*\/)?docker (?:\S+ )*attach /.test(words.map(({ text }) => text).join(' ')),
  );

/** Whether a unit fails when the router crashes, and can then start again without deleting weave's data. */
export const canRestartAfterCrash = (startup: Startup): boolean =>
  startup.mode === 'attached' &&
  startup.resets === null &&
  startup.directives.some(attachesToRouter) &&
  ['on-failure', 'always'].includes(restartSetting(startup) ?? 'on-failure');

/** Returns those of the lines that set something which the unit doesn't. A unit with a `Restart=` gets none. */
export function missingRestartLines(
  startup: Startup,
  lines: readonly string[] = CRASH_RESTART_LINES,
): readonly string[] {
  if (restartSetting(startup) !== undefined) return [];
  // The numbers of a start limit only make sense together.
  const subjectOf = (text: string) => /^StartLimit|^\w+/.exec(text)?.[0];
  return lines.filter((line) => startup.directives.every(({ key }) => subjectOf(key) !== subjectOf(line)));
}

/** Returns the text of a unit or drop-in with these lines at the end of its `[Service]`. */
export function withServiceLines(text: string, lines: readonly string[]): string {
  if (lines.length === 0) return text;
  const sections = text.split(/^(?=[ \t]*\[\w+\]\s*$)/m);
  const at = sections.findLastIndex((section) => section.trimStart().startsWith('[Service]'));
  const section = sections[at];
  if (section === undefined) return `${text}\n[Service]\n${lines.join('\n')}\n`;
  const body = section.trimEnd();
  return sections.with(at, [body, ...lines].join('\n') + (section.slice(body.length) || '\n')).join('');
}

/**
 * Returns the lines that the copy of a unit or drop-in of `source` needs, so that `target` still restarts weave after a
 * crash: those of its `oldText`, or else ours in place of Docker. A source with a `Restart=` decides by that.
 */
export function linesThatKeepRestart(
  source: HostFacts,
  target: HostFacts,
  { oldText = '', isUnit }: { readonly oldText?: string; readonly isUnit: boolean },
): readonly string[] {
  const startup = analyzeStartup(source);
  if (startup.mode !== 'attached' || launchOption(source, 'no-restart') === null) return [];
  if (restartSetting(analyzeStartup(target)) !== undefined) {
    const own = parseDirectives(oldText, '').filter(isAboutRestarts);
    return missingRestartLines(
      startup,
      own.map(({ key, value }) => `${key}=${value}`),
    );
  }
  const replacesDocker = isUnit && isRestartedByDocker(target) && canRestartAfterCrash(startup);
  return replacesDocker ? missingRestartLines(startup) : [];
}
