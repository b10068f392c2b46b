import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { type Questions, readHostCommand } from '../../commands/read-host.ts';
import type { Procedure, Step } from './procedure.ts';
import type { Goal } from './upgrade-goal.ts';

export type ClusterPlan = {
  /** The id of the run. It names the backups of replaced files. */
  readonly id: string;
  readonly members: readonly InventoryPeer[];
  /** `known`: all hosts of the config. The script may come from one that is no peer. */
  readonly upgrade?: { readonly goal: Goal; readonly known: readonly InventoryPeer[] };
};

export type Plan = ClusterPlan & {
  /** A member or not. */
  readonly target: InventoryPeer;
  /** The members without the target. */
  readonly others: readonly InventoryPeer[];
};

export const idsOf = (hosts: readonly InventoryPeer[]): readonly PeerId[] =>
  hosts.map(({ address }) => address);

/** A step with the usual defaults. */
export const step = (
  given: Pick<Step, 'id' | 'title' | 'why' | 'on' | 'action' | 'undo'> & Partial<Step>,
): Step => ({
  needsReadingOf: given.on === null ? [] : [given.on],
  before: [],
  after: [],
  timeout: 20_000,
  stableFor: 0,
  confirm: { kind: 'key' },
  ...given,
});

/** A step that only checks. */
export const lookStep = (given: Pick<Step, 'id' | 'title' | 'why' | 'before'> & Partial<Step>): Step =>
  step({ on: null, action: { kind: 'look' }, undo: 'Nothing to undo.', ...given });

export const preCheck = (given: Pick<Step, 'why' | 'before'> & Partial<Step>): Step =>
  lookStep({ id: 'preflight', title: 'Pre-check', ...given });

export const finalCheck = (given: Pick<Step, 'before'> & Partial<Step>): Step =>
  lookStep({ id: 'summary', title: 'Final check', why: 'Nothing is changed.', ...given });

/** How a procedure reads its hosts. `questions`: what it asks besides, at this step or for all steps. */
export const reads =
  (
    hosts: readonly InventoryPeer[],
    salt: string,
    questions: (
      host: PeerId,
      step: string | undefined,
      view: ClusterView | undefined,
    ) => Questions = () => ({}),
  ): Procedure['readHost'] =>
  (host, at, view) => {
    const peer = hosts.find(({ address }) => address === host);
    if (peer === undefined) throw new RangeError(`${host} plays no part in this`);
    return readHostCommand(peer, salt, questions(host, at, view));
  };

/** Whether the reading is for the pre-check, or for a plan of all steps. */
export const atFirst = (step: string | undefined): boolean => step === undefined || step === 'preflight';

/** What a procedure is before `index.ts` gives it its name. */
export type Unnamed = Omit<Procedure, 'kind'>;
