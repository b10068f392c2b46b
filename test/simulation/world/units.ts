import type { Machine } from '../../../source/demo/machine/machine.ts';
import { Service } from '../../../source/demo/machine/service.ts';

const TRANSITIONS = {
  activating: { sub: 'start-pre', stamp: 'InactiveExitTimestamp' },
  deactivating: { sub: 'stop', stamp: 'ActiveExitTimestamp' },
};

/** A unit whose start or stop may take time, which those of the demo don't. Its `state` is `inactive` meanwhile. */
export class SlowUnit extends Service {
  transition: { readonly state: keyof typeof TRANSITIONS; readonly since: number } | null = null;
}

const transitionOf = (unit?: Service) => (unit instanceof SlowUnit ? unit.transition : null);

export const activeStateOf = (unit?: Service) => transitionOf(unit)?.state ?? unit?.state;

/** Corrects the lines that the demo's `systemctl show` has printed for one unit. */
export function withTransition({ services, world }: Machine, lines: readonly string[]): readonly string[] {
  const transition = transitionOf(services.find(({ unit }) => lines.includes(`Id=${unit}`)));
  if (transition === null) return lines;
  const { sub, stamp } = TRANSITIONS[transition.state];
  const date = new Date(world.wallAt(transition.since));
  const time = `${date.toUTCString().slice(0, 3)} ${date.toISOString().slice(0, 19).replace('T', ' ')} UTC`;
  const own = [`ActiveState=${transition.state}`, `SubState=${sub}`, `${stamp}=${time}`];
  return [...lines.filter((line) => !own.some((one) => one.split('=')[0] === line.split('=')[0])), ...own];
}
