import { type Directive, parseCommands, type WeaveCall } from '../files/unit-directives.ts';
import type { Startup } from './startup-model.ts';

// `weave launch` starts a container and returns, so the state of a systemd unit need not be that of weave. This file
// tells from the unit's directives whether it stays active while weave runs, and whether stopping it stops weave.
// A directive with the made-up key `Script` is a command of a shell script that the unit runs.

/**
 * Tells what the unit does after launching weave: it stays attached to it, remains active without a
 * process, or ends.
 */
export const detectUnitMode = (
  directives: readonly Directive[],
  launch: WeaveCall | null,
): Startup['mode'] => {
  const last = (name: string) => directives.findLast(({ key }) => key === name)?.value ?? '';
  if (/^(?:yes|true|on|1)$/i.test(last('RemainAfterExit'))) return 'remains';
  if (['oneshot', 'forking'].includes(last('Type'))) return 'ended';
  const main = directives.filter(({ key }) => key === 'ExecStart' || key === 'Script').flatMap(parseCommands);
  const hasBlockingCommand = main.some((words) =>
    words.some(({ text }) => /^(?:attach|logs|wait)$|(?:sleep|tail)$/.test(text)),
  );
  // It is not known which directive runs a script. Without an `ExecStartPre=`, it is taken to be `ExecStart=`.
  const isLaunchMainProcess =
    launch?.directive.key === 'Script' ? !last('ExecStartPre') : launch?.directive.key === 'ExecStart';
  return isLaunchMainProcess && !hasBlockingCommand ? 'ended' : 'attached';
};

/** Whether a stop of the unit stops weave. */
export const stopsWeave = (directives: readonly Directive[]): boolean =>
  directives
    .filter(({ key }) => key.startsWith('ExecStop'))
    .flatMap(parseCommands)
    .some((words) => words.some(({ text }) => /^(?:stop|reset|kill|rm)$/.test(text)));
