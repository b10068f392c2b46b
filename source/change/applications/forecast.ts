import { groupsBy } from '../../base/majority.ts';
import { formatDuration, formatTimeout, listHosts, listUpTo, plural } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { ApplicationFacts } from '../../host/applications/application-facts.ts';
import { isFinishedWork } from '../../host/applications/dependents.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { applicationsOn, containersStoppingWithWeave } from '../checks/running.ts';
import { distinctNames, listOrCount, type Placed, type Row } from '../row.ts';
import { hostsOfTurns, isMaintenance, leavingHosts, restartedHosts, type Turn } from '../steps/turn.ts';
import { findAtRisk } from './additions/at-risk.ts';
import { addedNames, describeAtRisk, listSome, removedNames } from './additions/describe.ts';
import { LONG_INTERVAL } from './health.ts';
import { describeLeftByReboot, leftByReboot } from './left-by-reboot.ts';
import { listApplications } from './list.ts';
import { runningDependents } from './plan.ts';
import { runningContainers, workloadOn } from './workload.ts';

// What a plan says will happen to the applications: as rows for people, and as the sentences of its JSON.

const MAX_NAMED = 12;

/** Returns the containers of a host whose health a change would wait for. */
function awaitedHealthChecks(context: CheckContext, id: HostAddress) {
  const workload = workloadOn(context, id);
  const awaited = listApplications(workload).flatMap((one) =>
    one.kind === 'container' && one.hasCheck && one.mark === 'expected' && one.role !== 'job' ? one.id : [],
  );
  return runningContainers(workload).filter((one) => awaited.includes(one.id));
}

const HOUR = 3_600_000;

/** Names the health checks that make each turn long, the slowest first. */
const longIntervals = (context: CheckContext, ids: readonly HostAddress[]): readonly Message[] =>
  ids
    .flatMap((id) =>
      awaitedHealthChecks(context, id).map(({ name, checkInterval }) => ({ id, name, checkInterval })),
    )
    .filter(({ checkInterval }) => checkInterval > LONG_INTERVAL)
    .sort((a, b) => b.checkInterval - a.checkInterval)
    .map(({ id, name, checkInterval }) => {
      const format = checkInterval % HOUR === 0 ? formatDuration : formatTimeout;
      return msg`${name} on ${hostRef(id)} (every ${format(checkInterval)})`;
    });

/** Returns what stops with weave, what these turns bring back, and what they wait for. */
export function forecastApplications(
  turns: readonly Turn[],
  peers: readonly HostAddress[],
  context: CheckContext,
) {
  const [restarted, leaving] = [restartedHosts(turns), leavingHosts(turns)];
  const watched = restarted.length > 0 ? peers : [];
  const find = (
    ids: readonly HostAddress[],
    namesOn: (facts: ApplicationFacts, id: HostAddress) => readonly { readonly name: string }[],
  ): readonly Placed[] =>
    ids.flatMap((host) => {
      const facts = applicationsOn(context, host);
      return facts ? namesOn(facts, host).map(({ name }) => ({ host, name })) : [];
    });
  const maintained = hostsOfTurns(turns, isMaintenance);
  return {
    restartedUnits: find(restarted, (facts) =>
      runningDependents(facts).filter((unit) => !isFinishedWork(unit) && !unit.isTransient),
    ),
    recreatesContainers: restarted.some((id) => containersStoppingWithWeave(context, id).length > 0),
    finishedJobs: find(restarted, (facts) => runningDependents(facts).filter(isFinishedWork)),
    strandedUnits: find(leaving, runningDependents),
    proxyClients: find([...restarted, ...leaving], (facts) =>
      facts.likelyClients
        .filter(({ unit }) => !runningDependents(facts).some(({ name }) => name === unit))
        .map(({ unit, program, pid }) => ({ name: unit ?? `${program} (pid ${pid})` })),
    ),
    additions: findAtRisk(turns, context),
    leftBehind: leftByReboot(context, maintained).filter(({ isOffered }) => isOffered),
    healthChecks: find(watched, (_, id) => awaitedHealthChecks(context, id)),
    slowChecks: longIntervals(context, watched),
    broken: find(watched, (_, id) =>
      listApplications(workloadOn(context, id)).filter(({ mark }) => mark === 'broken'),
    ),
  };
}

type Forecast = ReturnType<typeof forecastApplications>;

const hostsOf = (items: readonly Placed[]) => [...new Set(items.map(({ host }) => host))];

const HOW_TO_LEAVE_OUT = 'While it waits, s leaves an application out.';

export function describeApplications(forecast: Forecast): readonly Message[] {
  const { slowChecks } = forecast;
  const line = (items: readonly Placed[], say: (hosts: Message) => Message): readonly Message[] =>
    items.length === 0
      ? []
      : [
          msg`${say(listHosts(hostsOf(items)))}: ${listSome(items.map(({ name }) => name).sort(), MAX_NAMED)}.`,
        ];
  const leftBehind = describeLeftByReboot(forecast.leftBehind);
  return [
    ...line(
      forecast.restartedUnits,
      (hosts) => msg`These units on ${hosts} stop with weave, and this change starts them again`,
    ),
    ...line(
      forecast.finishedJobs,
      (hosts) => msg`These finished jobs on ${hosts} stop with weave, and are left to their timers`,
    ),
    ...line(
      forecast.strandedUnits,
      (hosts) => msg`These units on ${hosts} depend on weave, and lose it for good`,
    ),
    ...line(
      forecast.proxyClients,
      (hosts) =>
        msg`These clients of weave's proxy on ${hosts} lose their connection, which may end their containers`,
    ),
    ...describeAtRisk(forecast.additions),
    ...(leftBehind ? [msg`${leftBehind} This change offers that help.`] : []),
    ...line(
      forecast.healthChecks,
      () => 'After each start, the change waits until these containers are healthy',
    ),
    ...(slowChecks.length > 0
      ? [
          msg`Each start is followed by a long wait for the next health check of ${listUpTo(slowChecks, 3)}. ${HOW_TO_LEAVE_OUT}`,
        ]
      : []),
    ...line(
      forecast.broken,
      (hosts) => msg`These applications on ${hosts} fail already, so the change doesn't wait for them`,
    ),
  ];
}

/** Returns a row about these items, or none if there are none. `say` gets their list, or their count as `noun`. */
const rowOf = (
  label: string,
  items: readonly Message[],
  noun: string,
  say: (list: Message) => Message,
  explanation: string,
): readonly Row[] =>
  items.length === 0 ? [] : [{ label, text: (most) => say(listOrCount(items, most, noun)), explanation }];

/** Names each unit once, with its hosts unless all have it. */
function unitNames(units: readonly Placed[]): readonly Message[] {
  const hostCount = hostsOf(units).length;
  return groupsBy(units, ({ name }) => name).map((same) =>
    hostsOf(same).length < hostCount ? msg`${same[0].name} on ${listHosts(hostsOf(same))}` : same[0].name,
  );
}

function waitingRows({ healthChecks, slowChecks, broken }: Forecast): readonly Row[] {
  const all = [...healthChecks, ...broken];
  const names = distinctNames(healthChecks, all);
  const count = `${plural(names.length, 'health check')} on ${plural(hostsOf(healthChecks).length, 'host')}`;
  const healthy: Row = {
    label: 'Waits for',
    text: (most) => (most < names.length ? count : msg`the health of ${listUpTo(names, most)}`),
    explanation: 'The change waits for them after each start of weave.',
  };
  const slow: Row = {
    label: 'Long wait',
    text: (most) => msg`for the health check of ${listUpTo(slowChecks, Math.max(1, most))}`,
    explanation: `Each start is followed by a wait for the next check. ${HOW_TO_LEAVE_OUT}`,
  };
  return [
    ...(names.length > 0 ? [healthy] : []),
    ...(slowChecks.length > 0 ? [slow] : []),
    ...rowOf(
      'Not awaited',
      distinctNames(broken, all),
      'application',
      (list) => msg`${list}, failing already`,
      "The change doesn't wait for what has failed before it.",
    ),
  ];
}

export function applicationRows(forecast: Forecast): readonly Row[] {
  const additions = [...forecast.additions.values()];
  const restored = [
    ...additions.flatMap(({ exposed }) => exposed),
    ...new Set(additions.flatMap(addedNames)),
  ];
  const keptOff = [
    ...new Set(additions.flatMap(removedNames)),
    ...additions.flatMap(({ unmasqueraded = [] }) => unmasqueraded.map((cidr) => `masquerading for ${cidr}`)),
  ];
  const effect = forecast.recreatesContainers ? ': down until started again, perhaps with new addresses' : '';
  return [
    ...rowOf(
      'Restarts',
      unitNames(forecast.restartedUnits),
      'unit',
      (list) => msg`${list}${effect}`,
      'These units stop with weave, and this change starts them again.',
    ),
    ...rowOf(
      'Breaks',
      unitNames(forecast.strandedUnits),
      'unit',
      (list) => msg`${list}, for lack of weave`,
      'These units depend on weave, and lose it for good.',
    ),
    ...rowOf(
      'Disconnects',
      unitNames(forecast.proxyClients),
      'client',
      (list) => msg`${list} from weave's proxy, which may end containers`,
      'A docker run in the foreground ends with its connection.',
    ),
    ...rowOf(
      'Stops',
      unitNames(forecast.finishedJobs),
      'finished job',
      (list) => msg`${list}, until the next timer`,
      'These finished jobs stop with weave, and are left to their timers.',
    ),
    ...rowOf(
      'Brings back',
      distinctNames(forecast.leftBehind),
      'container',
      (list) => msg`${list} after a reboot`,
      "They don't come back by themselves, so the change asks whether to start or attach them.",
    ),
    ...rowOf(
      'Restores',
      restored,
      additions.some(({ exposed }) => exposed.length > 0) ? 'addition' : 'added name',
      (list) => list,
      'Weave forgets added names at a restart, and the addresses of weave expose at a reboot.',
    ),
    ...rowOf(
      'Keeps off',
      keptOff,
      'removed setting',
      (list) => list,
      'A start of weave registers removed names and turns masquerading on. The change undoes that a few seconds later.',
    ),
    ...waitingRows(forecast),
  ];
}
