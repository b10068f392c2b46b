import { memoize } from '../base/memoize.ts';
import { addedHosts, changedHosts } from '../cluster/cluster-view.ts';
import type { HostAddress, HostConfig } from '../host/inventory.ts';
import { readHostCommand } from '../remote/read-host.ts';
import { isPeerName } from '../remote/weave.ts';
import type { PeerName } from '../weave/peer-report.ts';
import { expectedUnits } from './applications/baseline.ts';
import { noteLastAnswers } from './applications/downtimes.ts';
import { adoptHostLists } from './applications/host-lists.ts';
import { readsOn } from './checks/check.ts';
import { hostsFullyRead, lockCanBeHeld } from './checks/hosts.ts';
import { withAbsentPeersSaved } from './engine/absence.ts';
import { withPatchHook } from './hooks/patch.ts';
import type { StoredParams } from './params.ts';
import {
  type Checklist,
  type NamedHosts,
  type Procedure,
  type ProcedureInput,
  type ProcedureSpec,
  takesNewHosts,
} from './procedure.ts';
import { isRollingBack, type SavedState } from './saved-state.ts';
import { createStepPlanner, foreseeWarnings, laterStepsPass } from './steps/look-ahead.ts';
import { captureManagedFiles, warnOfManagedFiles } from './steps/managed-files.ts';
import { withObserverCheck } from './steps/observers.ts';
import { probeOptionsFor, withWholeFinalReadings } from './steps/reads.ts';
import { startsAfterChange } from './steps/start-after-change.ts';
import { commandOf, hostAddresses, requireHost, type Step, stepHosts } from './steps/step.ts';
import {
  type ChangeScope,
  type ChecklistItem,
  hostsOfTurns,
  isStep,
  ownSteps,
  type Turn,
  turnsOf,
} from './steps/turn.ts';
import { filesCanBeWritten, withFinalReadOfFiles } from './steps/written-files.ts';
import { stepsOfChecklist } from './turn/checklist.ts';
import { assertWeaveOnlyInTurns } from './turn/placement.ts';
import type { TrafficScope } from './turn/scope.ts';

// Turns the declaration of a kind of change (`ProcedureSpec`) into a `Procedure` that can run. The declaration builds
// its own steps and turns (`Checklist`). `turn/` gives these their safeguards, and this file lets the pre-check look ahead.

/**
 * Extends the pre-check so that it runs the checks of later steps in advance, shows their warnings, judges the
 * files that they leave, and warns of those that a configuration tool manages.
 */
const withLookAhead = (first: Step, rest: readonly Step[], stepsOf: Procedure['steps']): Step => {
  const planned = createStepPlanner(first, stepsOf);
  const checks = [...first.preconditions, startsAfterChange(planned, first.preconditions)];
  return {
    ...first,
    preconditions: [
      ...checks,
      laterStepsPass(planned, checks),
      filesCanBeWritten(rest, planned),
      warnOfManagedFiles(planned),
    ],
    action: { kind: 'check-only', laterWarnings: (context) => foreseeWarnings(planned, context) },
    saveState: (context) => ({ ...first.saveState?.(context), ...captureManagedFiles(planned, context) }),
  };
};

/** Returns the steps with a pre-check that reads every host, and that looks ahead if a later step writes a file. */
const withExtendedPreCheck = (
  stepsOf: Procedure['steps'],
  saved: SavedState,
  hosts: readonly HostConfig[],
  turns: readonly Turn[],
): readonly Step[] => {
  const [given, ...rest] = stepsOf(saved);
  if (!given) return [];
  const first = withAbsentPeersSaved(given);
  const cutOff = hostsOfTurns(turns, ({ stop }) => stop);
  const changing = [...new Set(rest.filter(commandOf).flatMap(stepHosts))];
  // The saved state and the later steps rely on a reading of every host.
  const preCheck = {
    ...first,
    preconditions: [...first.preconditions, lockCanBeHeld(changing), hostsFullyRead(hostAddresses(hosts))],
    // The plan says who is connected to the hosts that it cuts off.
    reads: [...readsOn(hostAddresses(hosts)), ...readsOn(cutOff, 'sockets'), ...(first.reads ?? [])],
  };
  const writesFiles = rest.some((step) => commandOf(step)?.file?.diff);
  return [
    writesFiles ? withLookAhead(preCheck, rest, stepsOf) : preCheck,
    ...withWholeFinalReadings(withFinalReadOfFiles(rest)),
  ];
};

/**
 * Returns the hosts whose traffic a change tests. A host that joins, leaves or is reset has no traffic to
 * compare with.
 */
const trafficScope = (
  spec: ProcedureSpec,
  members: readonly HostAddress[],
  named: NamedHosts,
  resetHosts: Checklist['resetHosts'],
): TrafficScope => {
  const { effect } = spec;
  const unchanged = members.filter((id) => !changedHosts(named).includes(id));
  const joining = addedHosts({ effect, ...named });
  const changesMembers = effect === 'adds' || effect === 'removes';
  const resets = effect === 'resets';
  const areAllHostsNew = spec.members === 'new';
  const comparable = changesMembers || resets ? unchanged : members;
  return {
    before: areAllHostsNew ? [] : comparable.filter((host) => !resetHosts?.includes(host)),
    after: changesMembers ? [...unchanged, ...joining] : members,
    joining,
  };
};

type BuildOptions = {
  /** The parameters of the change. Only their `saved` part is kept for a resume. */
  readonly params?: StoredParams;
  /** The hosts of the config, which the parameters may name. */
  readonly knownHosts?: readonly HostConfig[];
  /** The hosts that the change adds, apart from its target. */
  readonly newHosts?: readonly HostConfig[];
  readonly observers?: readonly HostAddress[];
};

/**
 * Builds the declaration's own checklist. `target` is a host, null for a change of the whole cluster, or an old peer
 * name: one that still owns addresses, but that no host has any more.
 */
function buildChecklist(
  spec: ProcedureSpec,
  input: ProcedureInput,
  target: HostConfig | PeerName | null,
  newHosts: readonly HostConfig[],
): Checklist {
  const { kind } = spec;
  if (spec.scope === 'cluster') return spec.build(input);

  const isOldName = typeof target === 'string';
  if (isOldName && spec.buildForOldName && isPeerName(target))
    return { target, ...spec.buildForOldName(input, target) };
  if (target === null || isOldName) throw new RangeError(`${kind} needs a host as its target`);
  if (!takesNewHosts(spec, newHosts.length))
    throw new RangeError(`${kind} can't add ${newHosts.length} more hosts`);

  const named = hostAddresses([target, ...newHosts]);
  const others = input.members.filter(({ address }) => !named.includes(address));
  // `scope` says what the target is. A target that may be no member, such as a new host, is appended.
  const hosts = spec.scope === 'member' ? input.members : [...others, target];
  return { target: target.address, hosts, ...spec.build({ ...input, target, newHosts, others }) };
}

/** Returns a function that replaces a state by the one before it, if the two are equal. */
function reuseEqualState(): (saved: SavedState) => SavedState {
  let last: SavedState | undefined;
  return memoize((saved: SavedState) => {
    if (last === undefined || JSON.stringify(last) !== JSON.stringify(saved)) last = saved;
    return last;
  });
}

/** Returns the functions that list the turns and all steps for a run's saved state. */
function completeChecklist(
  spec: ProcedureSpec,
  checklist: Checklist,
  hosts: readonly HostConfig[],
  testedHosts: TrafficScope,
  runId: string,
): Pick<Procedure, 'turns' | 'steps'> {
  // There may be hundreds of steps, and every update of the run asks for them.
  const scopeOf = (saved: SavedState, items: readonly ChecklistItem[]): ChangeScope => ({
    id: runId,
    kind: spec.kind,
    isWayBack: spec.isWayBack === true,
    hosts,
    saved,
    turns: items.flatMap(turnsOf),
  });
  const itemsOf = memoize((saved: SavedState) => {
    const { rollback } = checklist;
    const items = (rollback && isRollingBack({ saved }) ? rollback : checklist).steps(saved);
    assertWeaveOnlyInTurns(items, spec);
    const scope = scopeOf(saved, items);
    return items.map((item) => (isStep(item) || 'lockstep' in item ? item : withPatchHook(item, scope)));
  });
  const turns = (saved: SavedState) => itemsOf(saved).flatMap(turnsOf);
  const stepsOf = (saved: SavedState) => {
    if (spec.skipsTurnSafeguards) return itemsOf(saved).flatMap(ownSteps);
    return stepsOfChecklist(itemsOf(saved), scopeOf(saved, itemsOf(saved)), testedHosts);
  };
  const steps = memoize((saved: SavedState) => withExtendedPreCheck(stepsOf, saved, hosts, turns(saved)));
  // Most steps and forecasts save nothing new, and the steps for 30 peers take megabytes.
  const reused = reuseEqualState();
  return { turns: (saved) => turns(reused(saved)), steps: (saved) => steps(reused(saved)) };
}

/**
 * Builds a procedure from its declaration, for these members and this target.
 * Throws RangeError if the procedure needs a target or parameters that are missing or invalid, or if it touches weave
 * outside a turn.
 */
export const buildProcedure = (
  spec: ProcedureSpec,
  members: readonly HostConfig[],
  target: HostConfig | PeerName | null,
  runId: string,
  options: BuildOptions = {},
): Procedure => {
  const {
    params: storedParams = { saved: {} },
    knownHosts = members,
    newHosts = [],
    observers = [],
  } = options;
  const { kind } = spec;
  const params = spec.params?.restore(storedParams);
  if (spec.params && params === undefined) throw new RangeError(`${kind} needs parameters`);

  const input = { id: runId, members, knownHosts, params };
  const { hosts = members, ...checklist } = buildChecklist(spec, input, target, newHosts);
  const initialState = { ...(spec.params && storedParams.saved), ...checklist.initialState };

  const newIds = hostAddresses(newHosts);
  const named = { target: checklist.target ?? null, newHosts: newIds };
  const testedHosts = trafficScope(spec, hostAddresses(members), named, checklist.resetHosts);
  const subjects = [...changedHosts(named), ...(checklist.resetHosts ?? [])];
  const leftOutObservers = spec.effect === 'restarts-all' ? observers : [];
  const completed = completeChecklist(spec, checklist, hosts, testedHosts, runId);
  // Steps are built on demand. A misplaced one must fail here, and not halfway through a change.
  completed.turns(initialState);
  const steps = withObserverCheck(completed.steps, leftOutObservers);

  const readOptions: Procedure['readOptions'] = (host, position = {}) => {
    const { at: stepIndex = 0, saved = initialState } = position;
    const ofStep = {
      ...probeOptionsFor(steps(saved), host, stepIndex, position),
      mayBorrow: position.mayBorrow,
    };
    const options = position.isWatched
      ? { ...ofStep, files: false, applications: true, job: true, units: expectedUnits(saved, host) }
      : ofStep;
    return position.isReadOnly ? { ...options, trial: false, writes: [] } : options;
  };
  return {
    // The checklist overrides this if it has a target.
    target: null,
    ...checklist,
    kind,
    leftOutObservers,
    ...(newIds.length > 0 && { newHosts: newIds }),
    hosts,
    subjects,
    initialState,
    turns: completed.turns,
    steps,
    observe: (context) => ({ ...adoptHostLists(context, runId), ...noteLastAnswers(context) }),
    readOptions,
    readHost: (host, position) =>
      readHostCommand(requireHost(hosts, host), runId, readOptions(host, position)),
  };
};
