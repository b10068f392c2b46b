import type { Weaver } from '../../../source/demo/world/host.ts';
import type { Log } from '../log.ts';
import type { Verb } from '../schedule.ts';
import type { Host } from '../world/host.ts';
import type { ConsoleSession } from './commands.ts';

/** A simulated host needs 2.7 s to stop and start weave. */
const RESTART_TIME = 3_000;

const LOSES_CONSOLE: readonly Verb[] = [
  'crash',
  'pause',
  'give-up',
  'suspend',
  'freeze',
  'cut',
  'mute',
  'slow',
  'stall',
];
const ENDS_WEAVE: readonly Verb[] = ['reboot', 'die', 'kill', 'reinstall'];

/** Demands that a fault of a console or its link keeps no weave down, unless the question said that it would. */
export const watchOutages = (log: Log) => {
  const stops = new Map<Host, { readonly at: number; readonly old: Weaver; readonly who: string }>();
  let wasConsoleLost = false;
  return {
    happens: (verb: Verb, hosts: readonly Host[]): void => {
      wasConsoleLost ||= LOSES_CONSOLE.includes(verb);
      if (ENDS_WEAVE.includes(verb)) for (const host of hosts) stops.delete(host);
    },
    /** A stop begins that a start must follow. */
    stops: ({ who }: ConsoleSession, host: Host): void => {
      if (host.weaver) stops.set(host, { at: host.machine.world.now, old: host.weaver, who });
    },
    follow: (): void => {
      for (const [host, { at, old, who }] of stops) {
        const { weaver } = host.machine.host;
        const isLate = host.machine.world.now - at > RESTART_TIME;
        if (weaver !== null && weaver !== old) {
          if (wasConsoleLost) log.count('commands', 'restarts ended beside a fault of the console');
          stops.delete(host);
        } else if (isLate && wasConsoleLost)
          log.violate('outage', `${who} stopped weave on ${host.id}, and its start depends on a console.`);
      }
    },
  };
};
