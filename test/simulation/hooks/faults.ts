import { hostPaths } from '../../../source/demo/machine/files.ts';
import { type HookName, hookPath } from '../../../source/host/hooks.ts';
import { installHook } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';
import { RESTART_HOOKS } from './generate.ts';

const FAILURE = 'exit 1';

const linesOfHook = ({ machine }: Host, name: HookName) =>
  machine.files.read(hookPath(name))?.split('\n').slice(1, -1);

/** Whether the hook is there, and would fail now. */
export const isBroken = (host: Host, name: HookName): boolean =>
  host.machine.files.read(hookPath(name))?.includes(FAILURE) ?? false;

const breaking = (name: HookName) => (host: Host, lasts: number) => {
  const lines = linesOfHook(host, name)?.filter((line) => line !== FAILURE);
  if (lines === undefined) return;
  installHook(host.machine, name, ...lines, FAILURE);
  host.machine.world.after(lasts, () => linesOfHook(host, name) && installHook(host.machine, name, ...lines));
};

/** What people do to the hooks of one host. */
export const hookFaults = {
  hooks: ({ machine }: Host) => {
    for (const name of RESTART_HOOKS)
      installHook(machine, name, ...(name === 'before-stop' ? ['sleep 0.1'] : []));
  },
  drains: ({ machine }: Host, lasts: number) => {
    installHook(machine, 'before-stop', `sleep ${lasts / 1000}`);
    installHook(machine, 'after-start');
  },
  'await-service': ({ machine }: Host) => installHook(machine, 'after-start', 'await service'),
  patches: ({ machine }: Host, lasts: number) => installHook(machine, 'patch', `sleep ${lasts / 1000}`),
  'new-kernel': ({ machine: { files } }: Host) => {
    files.write(hostPaths.nextKernel, '6.1.0-41-amd64\n');
    files.write(hostPaths.rebootRequired, '');
  },
  'break-patch': breaking('patch'),
  'break-ready': breaking('ready'),
  'break-before-stop': breaking('before-stop'),
  'break-after-start': breaking('after-start'),
  'delete-after-start': ({ machine }: Host) => machine.files.remove(hookPath('after-start')),
};
