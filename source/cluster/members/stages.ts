import { memoize } from '../../base/memoize.ts';
import type { Host } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { allHosts, type ClusterView } from '../cluster-view.ts';
import { type Decision, type Decisions, findDecision } from './decisions.ts';
import { readSigns, type Signs, signsOnRecord } from './signs.ts';

export const hostStages = ['spare', 'joining', 'member', 'leaving', 'removed', 'foreign', 'unclear'] as const;

/** How far a host has come into the cluster, or out of it. That says nothing of whether it is alive. */
export type HostStage = (typeof hostStages)[number];

type Row = readonly [
  stage: HostStage,
  evidence: string,
  applies: (host: Partial<Signs>) => boolean | undefined,
];

const isHeldByMark: Row[2] = (host) => host.isMarked && (host.isStale || !host.isListedAgain);

/** The first row that applies decides. */
const table = [
  ['foreign', 'other-cluster', (host) => host.isElsewhere],
  ['joining', 'running-change', (host) => host.isBeingAdded],
  ['leaving', 'running-change', (host) => host.isBeingRemoved],
  ['member', 'observer', (host) => host.isObserver],
  ['removed', 'unlisted', (host) => host.wasRemoved && host.hasLoggedRemoval && !host.hasLoggedEnd],
  ['removed', 'on-record', (host) => host.wasRemoved || (host.isMarked && !host.isListed)],

  // Only the records tell of it, as of a host that the config lacks.
  ['joining', 'on-record', (host) => !host.isWatched && host.isToJoin],
  ['leaving', 'on-record', (host) => !host.isWatched && host.isToLeave],
  [
    'member',
    'on-record',
    (host) => !host.isWatched && (host.wasAdded || host.hasStayed || host.isListedAgain),
  ],
  ['unclear', 'unordered-records', (host) => !host.isWatched && host.hasUnorderedRecords],

  // Not in PEERS.
  ['unclear', 'own-ring', (host) => !host.isListed && host.hasOwnRing?.()],
  ['joining', 'not-listed-yet', (host) => !host.isListed && host.isToJoin && host.runs],
  ['unclear', 'not-listed', (host) => !host.isListed && host.runs],
  ['spare', 'not-listed', (host) => !host.isListed],

  // In PEERS, and with a mark or without weave's data.
  ['leaving', 'marked', (host) => isHeldByMark(host) && host.hasLoggedRemoval],
  ['leaving', 'only-marked', isHeldByMark],
  ['leaving', 'reset', (host) => host.isReset && host.isToLeave],
  ['unclear', 'listed-again', (host) => host.isReset && host.isListedAgain],
  ['joining', 'not-installed', (host) => host.lacksWeave && !host.ownsAddresses],
  [
    'joining',
    'not-started',
    (host) => host.isReset && host.isToJoin && !host.ownsAddresses && !host.startsAtBoot,
  ],
  ['joining', 'first-start', (host) => host.isReset && host.awaitsFirstStart?.()],
  ['member', 'data-lost', (host) => host.isReset && host.startsAtBoot],
  ['leaving', 'reset', (host) => host.isReset && host.ownsAddresses],
  ['unclear', 'no-data', (host) => host.isReset],

  // In some PEERS only.
  ['joining', 'minority-listed', (host) => host.isToJoin && host.isMinorityListed && host.isPartlyListed?.()],
  ['joining', 'partly-listed', (host) => host.isToJoin && host.isPartlyListed?.()],
  ['unclear', 'unordered-records', (host) => host.hasUnorderedRecords && host.isMissingInList?.()],
  // One that answers and fails to join has a fault, which comes first.
  [
    'unclear',
    'minority-listed',
    (host) => host.isMinorityListed && (!host.answers || host.isPartlyListed?.()),
  ],

  ['member', 'listed', () => true],
] as const satisfies readonly Row[];

export type Standing = { readonly stage: HostStage; readonly evidence: (typeof table)[number][1] };

function lookUp(signs: Partial<Signs>): Standing {
  const [stage, evidence] = table.find(([, , applies]) => applies(signs)) ?? ['spare', 'not-listed'];
  return { stage, evidence };
}

/** Returns the stage that its last decision alone gives a host. */
export const stageByDecision = (decision: Decision | undefined): HostStage =>
  lookUp(signsOnRecord(decision)).stage;

/** The same for a host that the config may lack. `word` may also be the address at which it was dialled. */
export const stageOnRecord = (decisions: Decisions, word: string): HostStage =>
  stageByDecision(findDecision(decisions, word));

const hostsById = memoize(
  (view: ClusterView) => new Map(allHosts(view).map((host) => [host.peer.address, host])),
);

/** Returns the stage of a host. `fresh`: the host as a change has just read it, in place of what polling knows. */
export function stageOf(view: ClusterView, id: HostAddress, fresh?: Host): Standing {
  const host = hostsById(view).get(id);
  if (!host) return lookUp(signsOnRecord(findDecision(view.roster.decisions, id)));
  return lookUp(readSigns(view, host, fresh));
}

/** Whether a host must be neither started nor enabled, since a person has removed it, or may have. */
export const staysOut = (view: ClusterView, id: HostAddress, fresh?: Host): boolean =>
  ['leaving', 'removed', 'unclear'].includes(stageOf(view, id, fresh).stage);
