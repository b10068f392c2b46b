import { HOOK_NAMES, type HookName } from '../../../source/host/hooks.ts';
import { installHook } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';

const install = ({ machine }: Host, name: HookName, ...lines: readonly string[]) =>
  installHook(machine, name, ...(name === 'before-stop' ? ['sleep 0.1'] : []), ...lines);

const breaking = (name: HookName) => (host: Host, lasts: number) => {
  install(host, name, 'exit 1');
  host.machine.world.after(lasts, () => install(host, name));
};

/** What people do to the hooks of one host. */
export const hookFaults = {
  hooks: (host: Host) => {
    for (const name of HOOK_NAMES) install(host, name);
  },
  'break-ready': breaking('ready'),
  'break-before-stop': breaking('before-stop'),
  'break-after-start': breaking('after-start'),
};
