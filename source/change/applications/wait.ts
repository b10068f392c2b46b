import { listNames, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Check, type CheckContext, check, checkOn } from '../checks/check.ts';
import { checkHostFacts } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { type AwaitedResult, block, inconclusive, warn, withCommands } from '../checks/result.ts';
import { isWaived } from '../decisions.ts';
import type { SavedState } from '../saved-state.ts';
import { expectedUnits, savedBaseline } from './baseline.ts';
import { containerFault } from './health.ts';
import { explain, findMissing, type Missing } from './missing.ts';
import { isSameService } from './same-service.ts';
import { runningContainers, workloadOn } from './workload.ts';

// The two checks that act on the comparison: one waits for what may come back, and one asks about what won't.

export type Watch = {
  readonly hosts: readonly HostAddress[];
  /** Returns those of them that matter to the step now. */
  readonly hostsIn: (context: CheckContext) => readonly HostAddress[];
  readonly resetHosts: readonly HostAddress[];
};

export function awaitedResult(
  context: CheckContext,
  missing: Missing,
  resetHosts: Watch['resetHosts'],
): AwaitedResult {
  const { host, application } = missing;
  const { state, dueIn } = missing.verdict;
  const { sentence, commands } = explain(context, missing, resetHosts);
  const dueAt = dueIn === undefined ? undefined : (context.readings.get(host)?.at ?? context.now) + dueIn;
  return {
    ...withCommands((state === 'unknown' ? inconclusive : block)(sentence), host, commands),
    awaited: {
      host,
      name: application.name,
      hasFailed: state === 'failed',
      dueAt,
      seemsWell: state === 'unproved',
    },
  };
}

export const applicationsAreBack = (saved: SavedState, watch: Watch): Check =>
  checkOn(
    watch.hosts.map((host) => ({ host, extraFacts: ['applications'], units: expectedUnits(saved, host) })),
    'applications-back',
    'All that ran, or was healthy, before is so again',
    (context) =>
      mergeIssues(
        watch.hostsIn(context).map((id) =>
          checkHostFacts(context, id, () =>
            mergeIssues(
              findMissing(context, id)
                .filter(({ response }) => response === 'wait')
                .map((missing) => awaitedResult(context, missing, watch.resetHosts)),
            ),
          ),
        ),
      ),
  );

/** How many containers a question describes. The end of the change lists all. */
const MAX_DESCRIBED = 4;

export const describeLoss = (lost: readonly Missing[], id: HostAddress): Message =>
  msg`${plural(lost.length, 'container')} on ${hostRef(id)} did not come back.`;

function lossIssue(context: CheckContext, id: HostAddress, lost: readonly Missing[], { resetHosts }: Watch) {
  if (lost.length === 0) return null;
  const described = lost
    .slice(0, MAX_DESCRIBED)
    .map((one) => ({ name: one.application.name, ...explain(context, one, resetHosts) }));
  const states = described.map(({ name, says }) => `${name} ${says}.`).join(' ');
  const others = lost.slice(MAX_DESCRIBED).map(({ application }) => application.name);
  const rest =
    others.length > 0 ? ` The end of the change also has the commands for ${listNames(others)}.` : '';
  return withCommands(
    warn(msg`${describeLoss(lost, id)} ${states}${rest}`),
    id,
    described.flatMap(({ commands }) => commands),
  );
}

function deletionIssue(
  context: CheckContext,
  id: HostAddress,
  deleted: readonly Missing[],
  { hosts }: Watch,
) {
  if (deleted.length === 0) return null;
  const gone = deleted.map(({ application }) => application);
  const isVersion = (name: string) => gone.some((one) => name.replace(/[-_.][^-_.]+$/, '') === one.name);
  const serving = hosts.flatMap((host) => {
    const workload = workloadOn(context, host);
    return runningContainers(workload)
      .filter((one) => gone.some((other) => isSameService(one, other)) || isVersion(one.name))
      .filter((one) => containerFault(one, workload.now) === null)
      .map(
        ({ name, health }) =>
          msg`${name} on ${hostRef(host)}${health === 'starting' ? ' (not healthy yet)' : ''}`,
      );
  });
  const more = serving.length > MAX_DESCRIBED ? ` and ${serving.length - MAX_DESCRIBED} more` : '';
  const left =
    serving.length > 0
      ? msg`Under the same name or service, these still serve: ${joinMessages(serving.slice(0, MAX_DESCRIBED), ', ')}${more}.`
      : 'Nothing else serves under the same name or service.';
  const warning = warn(
    msg`${listNames(gone.map(({ name }) => name))} on ${hostRef(id)} ${gone.length === 1 ? 'was' : 'were'} deleted, but not by this change. ${left} Accept if that was intended.`,
  );
  // What serves in their place may come and go.
  return { ...warning, key: [id, serving.length > 0, ...gone.map(({ name }) => name)].join() };
}

/** The name under which a person goes on without a host's list. */
export const WHOLE_LIST = '*';

export const describePartialList = (id: HostAddress): Message =>
  msg`Whether the containers on ${hostRef(id)} came back is not known. Check with weave ps there.`;

/** Of the hosts in `listedIn` that the watch leaves out, it asks only about deletions. */
export const nothingIsGone = (watch: Watch, listedIn = watch.hostsIn): Check =>
  check('containers-back', 'No container is missing', (context) => {
    const watched = watch.hostsIn(context);
    return mergeIssues(
      listedIn(context).flatMap((id) => {
        const asked = findMissing(context, id).filter(({ response }) => response === 'ask');
        const { lost = [], deleted = [] } = Object.groupBy(asked, ({ verdict }) => verdict.state);
        const isPartial =
          savedBaseline(context.saved, id)?.isPartial && !isWaived(context.saved, id, WHOLE_LIST);
        return [
          watched.includes(id) ? lossIssue(context, id, lost, watch) : null,
          deletionIssue(context, id, deleted, watch),
          isPartial ? warn(describePartialList(id)) : null,
        ];
      }),
    );
  });
