import { memoize } from '../../base/memoize.ts';
import type { Host } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';
import type { Decisions } from './decisions.ts';
import { readSigns, type Signs } from './signs.ts';

export const hostStages = ['spare', 'joining', 'member', 'leaving', 'removed', 'foreign', 'unclear'] as const;

/** How far a host has come into the cluster, or out of it. That says nothing of whether it is alive. */
export type HostStage = (typeof hostStages)[number];

type Row = readonly [stage: HostStage, evidence: string, applies: (host: Signs) => boolean];

/** The first row that applies decides. */
const table = [
  ['foreign', 'other-cluster', (host) => host.isElsewhere],
  ['joining', 'running-change', (host) => host.isBeingAdded],
  ['leaving', 'running-change', (host) => host.isBeingRemoved],
  ['member', 'observer', (host) => host.isObserver],
  ['removed', 'on-record', (host) => host.wasRemoved || (host.isMarked && !host.isListed)],

  // Not in PEERS.
  ['unclear', 'own-ring', (host) => !host.isListed && host.hasOwnRing()],
  ['joining', 'not-listed-yet', (host) => !host.isListed && host.isToJoin && host.runs],
  ['unclear', 'not-listed', (host) => !host.isListed && host.runs],
  ['spare', 'not-listed', (host) => !host.isListed],

  // In PEERS, and with a mark or without weave's data.
  ['leaving', 'marked', (host) => host.isMarked && (host.isStale || !host.showsLife)],
  ['leaving', 'reset', (host) => host.isReset && host.isToLeave],
  ['unclear', 'listed-again', (host) => host.isReset && host.hasLeft],
  ['joining', 'not-installed', (host) => host.lacksWeave && !host.ownsAddresses],
  ['joining', 'not-started', (host) => host.isReset && host.isToJoin && !host.ownsAddresses],
  ['joining', 'first-start', (host) => host.isReset && host.awaitsFirstStart()],
  ['member', 'data-lost', (host) => host.isReset && host.startsAtBoot],
  ['leaving', 'reset', (host) => host.isReset && host.ownsAddresses],
  ['unclear', 'no-data', (host) => host.isReset],

  ['joining', 'partly-listed', (host) => host.isToJoin && host.isPartlyListed()],
  ['member', 'listed', () => true],
] as const satisfies readonly Row[];

/** Of a host that the config lacks, only the last decision is known. */
const stagesByDecision = {
  join: { begun: 'joining', finished: 'member' },
  leave: { begun: 'leaving', finished: 'removed' },
} as const;

/** Returns the stage that the audit logs alone give a host. `word` may also be the address at which it was dialled. */
export function stageOnRecord({ byHost }: Decisions, word: string): HostStage {
  const [stage = 'spare', ...others] = [...byHost]
    .filter(([id, { address }]) => id === word || address === word)
    .map(([, { intent, isFinished }]) => stagesByDecision[intent][isFinished ? 'finished' : 'begun']);
  return others.every((other) => other === stage) ? stage : 'unclear';
}

export type Standing = { readonly stage: HostStage; readonly evidence: (typeof table)[number][1] };

const hostsById = memoize(
  (view: ClusterView) => new Map(allHosts(view).map((host) => [host.peer.address, host])),
);

/** Returns the stage of a host. `fresh`: the host as a change has just read it, in place of what polling knows. */
export function stageOf(view: ClusterView, id: HostAddress, fresh?: Host): Standing {
  const host = hostsById(view).get(id);
  if (!host) return { stage: stageOnRecord(view.roster.decisions, id), evidence: 'on-record' };
  const signs = readSigns(view, host, fresh);
  const [stage, evidence] = table.find(([, , applies]) => applies(signs)) ?? ['spare', 'not-listed'];
  return { stage, evidence };
}

/** Whether a host must be neither started nor enabled, since a person has removed it, or may have. */
export const staysOut = (view: ClusterView, id: HostAddress, fresh?: Host): boolean =>
  ['leaving', 'removed', 'unclear'].includes(stageOf(view, id, fresh).stage);
