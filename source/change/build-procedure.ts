import { memoize } from '../base/memoize.ts';
import { addedHosts, changedHosts } from '../cluster/cluster-view.ts';
import type { HostAddress, HostConfig } from '../host/inventory.ts';
import { readHostCommand } from '../remote/read-host.ts';
import { isPeerName } from '../remote/weave.ts';
import type { PeerName } from '../weave/peer-report.ts';
import { withRevival } from './applications/left-behind.ts';
import { withRestoreSteps } from './applications/steps.ts';
import { withApplicationChecks } from './applications/watch.ts';
import { readsOn } from './checks/check.ts';
import { hostsFullyRead } from './checks/hosts.ts';
import { savingAbsentPeers } from './engine/absence.ts';
import { isRollingBack } from './engine/rollback.ts';
import { withReadyChecks } from './hooks/ready.ts';
import { withHookSteps } from './hooks/steps.ts';
import type { StoredParams } from './params.ts';
import {
  type Checklist,
  type NamedHosts,
  type Procedure,
  type ProcedureInput,
  type ProcedureSpec,
  takesNewHosts,
} from './procedure.ts';
import type { SavedState } from './saved-state.ts';
import { withJobs } from './steps/job.ts';
import { createStepPlanner, foreseeWarnings, laterStepsPass } from './steps/look-ahead.ts';
import { captureManagedFiles, warnOfManagedFiles } from './steps/managed-files.ts';
import { warningOfObservers } from './steps/observers.ts';
import { type TrafficScope, withTrafficTests } from './steps/prove-traffic.ts';
import { probeOptionsFor } from './steps/reads.ts';
import {
  commandOf,
  hostAddresses,
  relyingOn,
  requireHost,
  type Step,
  stepHosts,
  stopsWeave,
} from './steps/step.ts';
import { withWayInChecks } from './steps/way-in.ts';
import { filesCanBeWritten, withFinalReadOfFiles } from './steps/written-files.ts';

// Turns the declaration of a kind of change (`ProcedureSpec`) into a `Procedure` that can run. The declaration builds
// its own steps (`Checklist`). This file adds what changes share: traffic tests, the care of the
// applications, the site's hooks, jobs, the check of SSH's way in, and more work for the first step, the "pre-check".

/**
 * Extends the pre-check so that it runs the checks of later steps in advance, shows their warnings, and warns of
 * files that a configuration tool manages.
 */
const withLookAhead = (first: Step, rest: readonly Step[], stepsOf: Checklist['steps']): Step => {
  const planned = createStepPlanner(first, stepsOf);
  return {
    ...first,
    preconditions: [
      ...first.preconditions,
      laterStepsPass(planned, first.preconditions),
      filesCanBeWritten(rest, planned),
      warnOfManagedFiles(planned),
    ],
    action: { kind: 'check-only', laterWarnings: (context) => foreseeWarnings(planned, context) },
    saveState: (context) => ({ ...first.saveState?.(context), ...captureManagedFiles(planned, context) }),
  };
};

/** Returns the steps with a pre-check that reads every host, and that looks ahead if a later step writes a file. */
const withExtendedPreCheck = (
  stepsOf: Checklist['steps'],
  saved: SavedState,
  hosts: readonly HostConfig[],
): readonly Step[] => {
  const [given, ...rest] = stepsOf(saved);
  if (!given) return [];
  const first = savingAbsentPeers(given);
  const cutOff = rest
    .filter((step) => stopsWeave(step) || commandOf(step)?.weave === 'resets')
    .flatMap(stepHosts);
  // The saved state and the later steps rely on a reading of every host.
  const preCheck = {
    ...first,
    preconditions: [...first.preconditions, hostsFullyRead(hostAddresses(hosts))],
    // The plan says who is connected to the hosts that it cuts off.
    reads: [...readsOn(hostAddresses(hosts)), ...readsOn(cutOff, 'sockets'), ...(first.reads ?? [])],
  };
  const writesFiles = rest.some((step) => commandOf(step)?.file?.diff);
  return [writesFiles ? withLookAhead(preCheck, rest, stepsOf) : preCheck, ...withFinalReadOfFiles(rest)];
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
    changesMembers,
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

/** Returns a function that lists all steps for a run's saved state: the checklist's own, and the shared ones. */
function withSharedSteps(
  spec: ProcedureSpec,
  checklist: Checklist,
  hosts: readonly HostConfig[],
  testedHosts: TrafficScope,
  subjects: readonly HostAddress[],
  runId: string,
): Checklist['steps'] {
  // A change can't do without a host that it is about, as long as a required step there is still to come.
  const withReliance = (step: Step): readonly Step[] =>
    step.on !== null && subjects.includes(step.on) && step.optional === undefined
      ? relyingOn([step.on], [step])
      : [step];
  const stepsWithTests: Checklist['steps'] = (saved) => {
    const { rollback } = checklist;
    const ownSteps = (rollback && isRollingBack({ saved }) ? rollback : checklist)
      .steps(saved)
      .flatMap(withReliance);
    if (spec.testsNoTraffic) return ownSteps;
    const change = { id: runId, isWayBack: spec.isWayBack === true };
    const hooked = { kind: spec.kind, id: runId, hosts };
    const restored = withRestoreSteps(ownSteps, saved, hosts, change);
    // A new cluster gives out no address until it is primed, so no host can go into service at its start.
    const withHooks =
      spec.members === 'new' ? restored : withHookSteps(restored, saved, hooked, testedHosts.joining);
    const inJobs = withJobs(withHooks, runId);
    const tested = withTrafficTests(withWayInChecks(inJobs, hosts), testedHosts);
    return withReadyChecks(
      withApplicationChecks(withRevival(tested, saved, hosts), saved, hosts, change),
      saved,
      hooked,
    );
  };
  // There may be hundreds of steps, and every update of the run asks for them.
  return memoize((saved: SavedState) => withExtendedPreCheck(stepsWithTests, saved, hosts));
}

/**
 * Builds a procedure from its declaration, for these members and this target.
 * Throws RangeError if the procedure needs a target or parameters that are missing or invalid.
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
  const steps = warningOfObservers(
    withSharedSteps(spec, checklist, hosts, testedHosts, subjects, runId),
    leftOutObservers,
  );

  /** Returns the command that reads the facts of a host that the step at `position` needs. */
  const readHost: Procedure['readHost'] = (host, position = {}) => {
    const { at: stepIndex = 0, saved = initialState } = position;
    const config = requireHost(hosts, host);
    const options = probeOptionsFor(steps(saved), host, stepIndex, position);
    return readHostCommand(
      config,
      runId,
      position.isReadOnly ? { ...options, trial: false, writes: [] } : options,
    );
  };
  return {
    // The checklist overrides this if it has a target.
    target: null,
    ...checklist,
    kind,
    leftOutObservers,
    ...(newIds.length > 0 && { newHosts: newIds }),
    hosts,
    initialState,
    steps,
    readHost,
  };
};
