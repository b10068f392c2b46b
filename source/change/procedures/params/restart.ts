import { defineParams } from '../../params.ts';
import type { Checklist } from '../../procedure.ts';

const declared = defineParams({
  args: {
    maintenance: {
      syntax: '--maintenance',
      description: 'wait while weave is stopped, so that you can patch or reboot the host',
      conflicts: ['together'],
    },
  },
  example: {},
  parse: ({ maintenance }) => ({ pauseForReboot: maintenance }),
});

export const restartParams = {
  ...declared,
  usage: 'restart: one host at a time.',
};

/** Returns the choice in the plan of a restart, which adds or drops the wait for work on the host. */
export const maintenanceChoice =
  (pauseForReboot: boolean): Checklist['choice'] =>
  () => ({
    does: pauseForReboot
      ? 'only restart weave, without waiting'
      : 'keep weave stopped while you patch or reboot the host',
    label: pauseForReboot ? 'restart only' : 'maintenance',
    args: { maintenance: !pauseForReboot },
  });
