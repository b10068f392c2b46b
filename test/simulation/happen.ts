import { changes } from './changes.ts';
import { handwork, type Workplace } from './colleague/handwork.ts';
import { hostFaults } from './faults.ts';
import type { Person } from './person.ts';
import { type Event, type Lie, lies, type Verb } from './schedule.ts';
import type { Workloads } from './services/workloads.ts';
import type { Host } from './world/host.ts';

const isIn = <T extends object>(table: T, verb: Verb): verb is Verb & keyof T => verb in table;

const isLie = (verb: Verb): verb is Lie => lies.some((one) => one === verb);

/** The faults that keep the truth from a console. */
export const blinding: readonly Verb[] = ['cut', 'mute', 'slow', 'hang', 'suspend', 'freeze', ...lies];

/** Lets one event of a schedule happen. */
export const happen = (
  event: Event,
  person: Person | undefined,
  hosts: readonly Host[],
  site: Workplace & { readonly workloads: Workloads },
): void => {
  const { verb, lasts, service } = event;
  const routes = person?.routes.filter(({ host }) => hosts.includes(host)) ?? [];
  switch (verb) {
    case 'resume':
    case 'unlock':
    case 'pause':
    case 'restore':
    case 'watch':
      person?.[verb](lasts);
      break;
    case 'ponder':
      if (person?.turn) person.turn.pondersUntil = site.world.now + lasts;
      break;
    case 'give-up':
      person?.giveUp();
      break;
    case 'crash':
      person?.quit();
      break;
    case 'suspend':
    case 'freeze':
      person?.console?.process[verb](lasts);
      break;
    case 'cut':
      for (const route of routes) route.cut(lasts);
      break;
    case 'mute':
      for (const route of routes) route.mute.shut(lasts);
      break;
    case 'split': {
      const { world } = site;
      const side = hosts.map(({ id }) => id);
      world.cut(
        side,
        [...world.hosts.keys()].filter((id) => !side.includes(id)),
      );
      world.after(lasts, () => world.heal());
      break;
    }
    default:
      if (service) for (const host of hosts) site.workloads.happen(event, service, host);
      else if (isIn(changes, verb)) person?.begin(changes[verb](...hosts.map(({ address }) => address)));
      else if (isIn(hostFaults, verb)) for (const host of hosts) hostFaults[verb](host, lasts);
      else if (isIn(handwork, verb))
        for (const host of verb.endsWith('-halfway') ? hosts.slice(0, 1) : hosts)
          handwork[verb](host, site, hosts);
      else if (isLie(verb)) for (const host of hosts) host.lie(verb, lasts);
      else throw new Error(`The simulation has no model of ${verb}.`);
  }
};
