import type { Host } from '../../../scripts/lab/host.ts';
import { majorityOf } from '../../../source/base/majority.ts';
import { type Fault, haveBadDay, type Plot } from '../bad-day.ts';
import type { Layout } from '../layout.ts';
import type { Site } from '../site.ts';
import type { Trait, Variant } from '../trait.ts';

/** The faults need a bystander, and a majority that outlives them. */
const outlives = ({ peers, losesPeer }: Layout, deaths: number, removed = 0): boolean => {
  const voters = peers - Number(losesPeer) - removed;
  return voters >= 3 && voters - deaths >= majorityOf(voters);
};

const countDeaths = (faults: readonly Fault[]) => faults.filter(({ kind }) => kind === 'death').length;

const striking = (...faults: readonly Fault[]): Variant => ({
  fits: (layout) => outlives(layout, countDeaths(faults)),
  layout: { faults },
});

const killedConsole = { kind: 'killed-console' } as const;

/** What goes wrong during one more change, after all others. */
export const fault: Trait = {
  'target-dies': striking({ kind: 'death', of: 'target' }),
  'bystander-dies': striking({ kind: 'death', of: 'bystander' }),
  'heir-dies': striking({ kind: 'death', of: 'heir' }),
  'first-peer-dies': striking({ kind: 'death', of: 'first-peer' }),
  reboot: striking({ kind: 'reboot', of: 'bystander' }),
  partition: striking({ kind: 'partition', of: 'bystander' }),
  'write-back': striking({ kind: 'write-back', of: 'bystander' }),
  'console-killed': striking(killedConsole),
  'death-and-console-killed': striking({ kind: 'death', of: 'bystander' }, killedConsole),
  none: { fits: (layout) => !outlives(layout, 0) },
};

/** The confirmed step with which the first fault comes. In a shorter change, it comes at the end. */
export const faultAtStep: Trait = Object.fromEntries(
  [1, 2, 3, 4].map((step) => [step, { layout: { faultAtStep: step } }]),
);

const during = (plot: (site: Site, last: Host) => Plot | Promise<Plot>, fits?: Variant['fits']): Variant => ({
  fits: (layout) => layout.faults.length > 0 && (fits?.(layout) ?? true),
  change: async (site) => haveBadDay(site, await plot(site, site.peers.at(-1) as Host), site.layout.faults),
});

const without = ({ peers }: Site, host: Host) => peers.filter((peer) => peer !== host);

/** The change that the faults hit. */
export const faultDuring: Trait = {
  add: during((site) => {
    const target = site.host(2);
    const entry = site.layout.listsNames ? target.name : target.address;
    return { args: ['add', entry], target, peers: [...site.peers, target] };
  }),
  restart: during(({ peers }, target) => ({ args: ['restart', target.name], target, peers })),
  remove: during(
    async (site, target) => {
      await site.workload.disableUnits(target);
      return { args: ['remove', target.name], target, peers: without(site, target) };
    },
    (layout) => outlives(layout, countDeaths(layout.faults), Math.min(1, countDeaths(layout.faults))),
  ),
  'remove-dead': during(
    async (site, target) => {
      await site.crash(target);
      return { args: ['remove-dead', target.name], target, peers: without(site, target) };
    },
    // The operator takes every silent host for dead or none, so no other host may be away only for a while.
    (layout) =>
      outlives(layout, 1 + countDeaths(layout.faults)) &&
      layout.faults.every(
        (one) => !['reboot', 'partition'].includes(one.kind) && !('of' in one && one.of === 'target'),
      ),
  ),
  nothing: { fits: ({ faults }) => faults.length === 0 },
};
