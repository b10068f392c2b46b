import { endSentence } from '../../base/text/formatting.ts';
import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  type AwaitedApplication,
  block,
  type Check,
  type CheckContext,
  type CheckIssue,
  checkOn,
  inconclusive,
  mergeIssues,
  withCommands,
} from '../checks/check.ts';
import { checkHostFacts, withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { type SavedState, saveEach } from '../saved-state.ts';
import { type Step, stopsWeave } from '../steps/step.ts';
import { type Absence, type AssessedApplication, assessApplications, isAbsence } from './assess.ts';
import {
  type Application,
  expectedUnits,
  expectsContainers,
  isAwaited,
  saveBaseline,
  savedBaseline,
} from './baseline.ts';
import { saveDowntimes } from './downtimes.ts';
import { applicationsOn, hostTime } from './running.ts';

// Makes a step wait until the applications of every baseline are back.

type Missing = { readonly application: Application; readonly absence: Absence };

/** Returns the applications that are not back. A unit that is down stands for its containers. */
function findMissing(
  context: CheckContext,
  id: HostAddress,
  wasReset: boolean,
  isWaived: boolean,
): readonly Missing[] {
  const all = assessApplications(context, id, wasReset).flatMap(({ application, assessment: absence }) =>
    isAbsence(absence) && (application.mark === 'waived') === isWaived ? { application, absence } : [],
  );
  const isDown = (unit: string | null) =>
    all.some(({ application }) => application.kind === 'unit' && application.name === unit);
  return all.filter(({ application }) => application.kind === 'unit' || !isDown(application.unit));
}

const describe = ({ application: { kind, name }, absence }: Missing, id: HostAddress): Message =>
  endSentence(msg`The ${kind} ${name} on ${hostRef(id)} ${absence.says}`);

function issuesOn(context: CheckContext, id: HostAddress, wasReset: boolean): readonly CheckIssue[] {
  if (savedBaseline(context.saved, id)?.applications === null) {
    const text = msg`The lock had no room for the applications of ${hostRef(id)}, so this console doesn't know them. Check them there.`;
    return [{ ...inconclusive(text), awaited: { host: id, name: null, hasFailed: true } }];
  }
  return findMissing(context, id, wasReset, false).map((missing) => {
    const { state, commands = [] } = missing.absence;
    const result = (state === 'unknown' ? inconclusive : block)(describe(missing, id));
    return {
      ...withCommands(result, id, commands),
      awaited: { host: id, name: missing.application.name, hasFailed: state === 'failed' },
    };
  });
}

const applicationsAreBack = (saved: SavedState, ids: readonly HostAddress[], wasReset: boolean): Check =>
  checkOn(
    ids.map((host) => ({ host, extraFacts: ['applications'], units: expectedUnits(saved, host) })),
    'applications-back',
    'All that ran, or was healthy, before is so again',
    (context) =>
      mergeIssues(
        ids.map((id) => checkHostFacts(context, id, () => mergeIssues(issuesOn(context, id, wasReset)))),
      ),
  );

function withNewMark({ application, assessment: { state } }: AssessedApplication): Application | readonly [] {
  if (state === 'ended') return [];
  if (state === 'back') return { ...application, mark: 'back' };
  return application.mark === 'back' && state !== 'unknown'
    ? { ...application, mark: 'expected' }
    : application;
}

/** Returns, as saved state, that weave is back, and what a reading since `since` shows of the applications. */
function observeHost(context: CheckContext, id: HostAddress, since: Millis): SavedState {
  const before = savedBaseline(context.saved, id);
  if (before === null) return {};
  const baseline = { ...before, backAt: before.backAt ?? hostTime(context, id) };
  const isRead = (context.readings.get(id)?.at ?? 0) >= since && applicationsOn(context, id) !== undefined;
  if (!isRead || baseline.applications === null) return saveBaseline(baseline, id);
  // A reset changes only the advice.
  const assessed = assessApplications(context, id, false);
  const broken = baseline.applications.filter(({ mark }) => mark === 'broken');
  return {
    ...saveBaseline({ ...baseline, applications: [...assessed.flatMap(withNewMark), ...broken] }, id),
    ...saveDowntimes(context.saved, id, baseline, assessed),
  };
}

/**
 * Makes a step wait for the applications on `peers`. A stop waits only for those of an earlier turn, which may have
 * failed while its question was open.
 */
export function awaitingApplications(
  step: Step,
  peers: readonly HostAddress[],
  saved: SavedState,
  wasReset: boolean,
): Step {
  const ids = withoutLeftOutHosts({ saved }, peers).filter((id) => {
    const baseline = savedBaseline(saved, id);
    if (baseline === null || (stopsWeave(step) && baseline.backAt === null)) return false;
    return (
      baseline.applications?.length !== 0 || baseline.stop === 'elsewhere' || expectsContainers(saved, id)
    );
  });
  if (ids.length === 0) return step;
  // A pause that frees the lock would forget what is missing.
  const isOpen = ids.some((id) => savedBaseline(saved, id)?.applications?.some(isAwaited));
  return {
    ...step,
    ...(isOpen && { abandon: { ...step.abandon, safe: undefined } }),
    preconditions: [...step.preconditions, applicationsAreBack(saved, ids, wasReset)],
    observe: (context, since) => saveEach(ids, (id) => observeHost(context, id, since)),
  };
}

/** Returns, as saved state, the decision to go on without these applications, and without the containers of these units. */
export const waiveApplications = (saved: SavedState, awaited: readonly AwaitedApplication[]): SavedState =>
  saveEach([...new Set(awaited.map(({ host }) => host))], (id) => {
    const baseline = savedBaseline(saved, id);
    const isChosen = (wanted: string | null) =>
      wanted !== null && awaited.some(({ host, name }) => host === id && name === wanted);
    const applications = (baseline?.applications ?? []).map(
      (one): Application =>
        isChosen(one.name) || (one.kind === 'container' && isChosen(one.unit))
          ? { ...one, mark: 'waived' }
          : one,
    );
    return baseline ? saveBaseline({ ...baseline, applications }, id) : {};
  });

/** Describes the applications of a host that are still not back at the end of a change, with the commands for them. */
export const describeMissingApplications = (
  context: CheckContext,
  id: HostAddress,
  wasReset: boolean,
): readonly Message[] =>
  [false, true]
    .flatMap((isWaived) => (applicationsOn(context, id) ? findMissing(context, id, wasReset, isWaived) : []))
    .map((missing) => {
      const { commands = [] } = missing.absence;
      return commands.length === 0
        ? describe(missing, id)
        : msg`${describe(missing, id)} Run there:${commandLines(commands)}`;
    });
