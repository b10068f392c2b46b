import { hostPaths } from '../../../source/demo/machine/files.ts';
import { PATCH_NAME } from '../../../source/remote/hooks.ts';
import type { Log } from '../log.ts';
import { hookState } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';

/** Returns the judge of each command that a change sends to a host which may have the hook patch. */
export function patchJudge(log: Log) {
  /** How many hooks had begun on a host when a change first sent it the hook patch. */
  const firstCalls = new Map<string, number>();
  return (change: string, host: Host, name: string): void => {
    const { calls } = hookState(host.machine);
    const key = `${change} ${host.id}`;
    if (name === PATCH_NAME && !firstCalls.has(key)) firstCalls.set(key, calls.length);
    const runs = calls.slice(firstCalls.get(key) ?? calls.length).filter((call) => call.name === 'patch');
    const hasPassed = runs.some(({ code }) => code === 0);
    if (name === PATCH_NAME && hasPassed)
      log.violate('patched-once', `The hook patch ran again on ${host.id}.`);
    if (name === 'reboot' && !(hasPassed && host.machine.files.has(hostPaths.rebootRequired)))
      log.violate(
        'patched-once',
        `${host.id} was rebooted, although it had not asked for that after an update.`,
      );
    if (name !== PATCH_NAME && name !== 'reboot') return;
    log.count('commands', name);
  };
}

/** Judges a host on which the hook patch has just begun. */
export function judgePatchBegun(log: Log, { id, weaver, machine }: Host): void {
  if (weaver || machine.isStartQueued)
    log.violate('patched-once', `${id} was patched while weave ran, or was about to.`);
}
