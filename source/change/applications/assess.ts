import { formatTimeout } from '../../base/text/formatting.ts';
import { type ContainerState, findSuccessor } from '../../host/applications/container-states.ts';
import type { RelatedUnit } from '../../host/applications/units.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { quote } from '../../remote/quote.ts';
import type { CheckContext } from '../checks/check.ts';
import { containersOn } from './additions/additions.ts';
import {
  type Application,
  type Baseline,
  mergeApplications,
  savedAttachments,
  savedBaseline,
} from './baseline.ts';
import { exitOf, hasContainerEnded, hasUnitEnded } from './endings.ts';
import { commandsToReattach, startUnitCommands } from './lost-containers.ts';
import {
  applicationsOn,
  containerStatesOn,
  isCrashLooping,
  readingTime,
  STEADY_TIME,
  unitOn,
} from './running.ts';

// Compares the applications of a baseline with what the host shows now.

/**
 * Why an application is not back. `unproved` and `unknown` may be well, `recovering` may come back by itself, and
 * `failed` probably needs a person.
 */
export type Absence = {
  readonly state: 'unproved' | 'unknown' | 'recovering' | 'failed';
  /** The rest of a sentence that begins with the application. */
  readonly says: string;
  readonly commands?: readonly string[];
};

/** Since when an application works without a break, by the host's clock. With `isUpperBound` it may be longer. */
export type Return = { readonly state: 'back'; readonly since: number; readonly isUpperBound?: boolean };

export type Assessment = Absence | Return | { readonly state: 'ended' };

export const isAbsence = (assessment: Assessment): assessment is Absence => 'says' in assessment;

const ENDED = { state: 'ended' } as const;
const TOO_YOUNG: Absence = {
  state: 'unproved',
  says: `has started, and must keep running for ${formatTimeout(STEADY_TIME)}`,
};

function describeFailure({ result, exitCode, error }: RelatedUnit): string {
  const cause = result === 'exit-code' && exitCode ? `exit code ${exitCode}` : result;
  return `(${cause})${error === null ? '' : `: ${error}`}`;
}

/** What an earlier stop took down is stopped for that reason, although it was so before the last stop. */
const mayHaveEnded = ({ mark }: Application): boolean => mark !== 'owed' && mark !== 'waived';

function assessUnit(context: CheckContext, id: HostAddress, before: Application): Assessment {
  const { name } = before;
  const unit = unitOn(context, id, name);
  if (unit === undefined)
    return { state: 'unknown', says: "can't be checked, because systemd doesn't answer" };
  if (mayHaveEnded(before) && hasUnitEnded(context, id, unit)) return ENDED;
  const { active, sub, activeAt, isQueued, load } = unit;
  const showLog = `journalctl -n 20 -u ${quote(name)}`;
  if (sub.startsWith('auto-restart'))
    return { state: 'failed', says: `keeps failing ${describeFailure(unit)}`, commands: [showLog] };
  if (isQueued || active.endsWith('activating'))
    return { state: 'recovering', says: active === 'deactivating' ? 'is still stopping' : 'is starting' };
  const commands = [showLog, ...startUnitCommands(unit)];
  if (active === 'failed') return { state: 'failed', says: `has failed ${describeFailure(unit)}`, commands };
  if (active === 'inactive' && load !== 'loaded')
    return { state: 'failed', says: `can't be started, because it is ${load}` };
  if (active === 'inactive') return { state: 'failed', says: 'is not running', commands };
  const since = activeAt ?? 0;
  return sub === 'running' && readingTime(context, id) - since < STEADY_TIME
    ? TOO_YOUNG
    : { state: 'back', since };
}

type ExpectedContainer = Extract<Application, { kind: 'container' }>;

/** How many results of a health check Docker keeps. */
const KEPT_CHECKS = 5;

function assessHealth(
  { health, checks, startedAt }: ContainerState,
  before: ExpectedContainer,
  { backAt, stoppedAt }: Baseline,
): Assessment {
  if (health === 'unhealthy') return { state: 'recovering', says: 'is unhealthy' };
  if (health !== 'healthy') return { state: 'recovering', says: 'has started, and is not healthy yet' };
  const passed = checks.slice(checks.findLastIndex(({ hasPassed }) => !hasPassed) + 1);
  const needsProof = before.mark !== 'back' && (before.wasAttached || before.unit !== null);
  // Docker says `healthy` until several checks in a row have failed.
  if (needsProof && passed.length === 0)
    return { state: 'recovering', says: 'has failed its last health check' };
  if (needsProof && !passed.some(({ at }) => backAt !== null && at >= backAt))
    return { state: 'unproved', says: 'has had no health check since weave is back' };
  const firstPass = Math.max(startedAt, passed[0]?.at ?? 0);
  const isUpperBound = passed.length >= KEPT_CHECKS;
  const hasFailedSinceStop = checks.some(({ at, hasPassed }) => !hasPassed && at >= stoppedAt);
  const mayHaveFailed = isUpperBound || hasFailedSinceStop || startedAt >= stoppedAt;
  return { state: 'back', since: mayHaveFailed ? firstPass : startedAt, isUpperBound };
}

function assessStopped(
  context: CheckContext,
  id: HostAddress,
  before: ExpectedContainer,
  state: ContainerState | undefined,
  wasReset: boolean,
): Assessment {
  if (state?.status === 'restarting')
    return {
      state: 'failed',
      says: `keeps failing (exit code ${state.exit.code})`,
      commands: [`docker logs --tail 20 ${state.name}`],
    };
  const isUnrelated = !before.wasAttached && before.unit === null;
  if (isUnrelated || (mayHaveEnded(before) && hasContainerEnded(context, id, before))) return ENDED;
  const owner = unitOn(context, id, before.unit);
  if (owner) return { state: 'recovering', says: `is not running yet. It belongs to ${owner.name}` };
  if (state === undefined) return { state: 'failed', says: 'no longer exists, and must be recreated' };
  const commands = commandsToReattach(context, id, before, wasReset) ?? [`docker start ${state.name}`];
  return { state: 'failed', says: `is not running (exit code ${state.exit.code})`, commands };
}

function assessContainer(
  context: CheckContext,
  id: HostAddress,
  before: ExpectedContainer,
  baseline: Baseline,
  wasReset: boolean,
): Assessment {
  const [states, attached] = [containerStatesOn(context, id), containersOn(context, id)?.attached];
  if (!states || !attached)
    return { state: 'unknown', says: "can't be checked, because Docker doesn't answer" };
  const state = findSuccessor(before, states);
  if (state?.status !== 'running') return assessStopped(context, id, before, state, wasReset);
  const isYoung = readingTime(context, id) - state.startedAt < STEADY_TIME;
  const link = attached.find((container) => container.id === state.id);
  if (before.wasAttached && (!link || link.brokenLink || link.addresses.length === 0)) {
    if (isYoung) return { state: 'recovering', says: 'has started, and is not on the weave network yet' };
    return {
      state: 'failed',
      says: 'runs without weave',
      commands: commandsToReattach(context, id, before, wasReset),
    };
  }
  if (before.wasHealthy && state.health !== 'none') return assessHealth(state, before, baseline);
  return isYoung ? TOO_YOUNG : { state: 'back', since: state.startedAt };
}

/** The exit codes of a container that has finished, or that somebody has stopped. */
const ORDERLY_EXITS: readonly (number | null)[] = [0, 137, 143];

/** Returns the containers that have crashed since the stop. A baseline has no room for all that merely ran. */
function findCrashed(context: CheckContext, id: HostAddress, { stop }: Baseline): readonly Application[] {
  const attached = (stop === 'job' && savedAttachments(context.saved, id)) || [];
  const exited = attached.filter(
    (one) => !ORDERLY_EXITS.includes(exitOf(context, id, { ...one, unit: null })?.code ?? 0),
  );
  const looping = (containerStatesOn(context, id) ?? []).filter(
    (state) =>
      isCrashLooping(state, readingTime(context, id)) &&
      Boolean(state.exit.code || applicationsOn(context, id)?.exits.get(state.id)?.code),
  );
  const wasAttached = (container: string) => attached.some((one) => one.id === container);
  return [...exited, ...looping].map((one) => ({
    kind: 'container',
    mark: 'expected',
    id: one.id,
    name: one.name,
    unit: null,
    wasHealthy: false,
    wasAttached: wasAttached(one.id),
  }));
}

/** Returns the containers of units that an earlier change took down. Nobody knows any more that they ran. */
const findOwedContainers = (
  context: CheckContext,
  id: HostAddress,
  { applications }: Baseline,
): readonly Application[] =>
  (containerStatesOn(context, id) ?? [])
    .filter(
      ({ status, unit }) =>
        status === 'running' && applications?.some(({ mark, name }) => mark === 'owed' && name === unit),
    )
    .map((state) => ({
      ...state,
      kind: 'container',
      mark: 'owed',
      wasHealthy: state.health !== 'none',
      wasAttached: false,
    }));

export type AssessedApplication = { readonly application: Application; readonly assessment: Assessment };

/** Says what has become of each application in a host's baseline, apart from those that were broken before. */
export function assessApplications(
  context: CheckContext,
  id: HostAddress,
  wasReset: boolean,
): readonly AssessedApplication[] {
  const baseline = savedBaseline(context.saved, id);
  if (!baseline?.applications) return [];
  return mergeApplications(baseline.applications, [
    ...findCrashed(context, id, baseline),
    ...findOwedContainers(context, id, baseline),
  ])
    .filter(({ mark }) => mark !== 'broken')
    .map((application) => ({
      application,
      assessment:
        application.kind === 'unit'
          ? assessUnit(context, id, application)
          : assessContainer(context, id, application, baseline, wasReset),
    }));
}
