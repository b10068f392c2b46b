import { hostRef, msg } from '../../base/text/message.ts';
import type { ApplicationFacts } from '../../host/applications/application-facts.ts';
import { findDependents, isFinishedWork } from '../../host/applications/dependents.ts';
import { findStarters, type Starter } from '../../host/applications/starters.ts';
import { isUp } from '../../host/applications/units.ts';
import { isReadAsRoot } from '../../host/facts/account.ts';
import { whyUnknown } from '../../host/facts/fact-gaps.ts';
import type { Known } from '../../host/facts/known.ts';
import type { GapSubject } from '../../host/facts/subjects.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { unitsFile } from '../../remote/restore.ts';
import { typedPath } from '../../remote/typed-line.ts';
import { typedSystemctl } from '../../remote/unit.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../checks/check.ts';
import { checkFact } from '../checks/facts.ts';
import { isWeaveStopped, lookUpHost } from '../checks/host-lookup.ts';
import { mergeIssues, uncheckedFor } from '../checks/merge-results.ts';
import { block, type CheckIssue, warn, warnOfGap, withCommands } from '../checks/result.ts';
import { applicationsOn } from '../checks/running.ts';
import { hostAddresses } from '../steps/step.ts';
import {
  type ChangeScope,
  finishesAlone,
  hostsOfTurns,
  isRestart,
  leavingHosts,
  restartedHosts,
  takesPeerOut,
} from '../steps/turn.ts';
import { listSome } from './additions/describe.ts';
import { owedUnits, type StoppingChange } from './stopped-units.ts';

// The warnings of a plan about the applications.

const MAX_NAMED = 12;

export const runningDependents = (facts: ApplicationFacts) => findDependents(facts).stopping.filter(isUp);

/** Applications come and go, so no warning of them makes a reviewed plan invalid. */
function mergeVarying(issues: readonly CheckIssue[]): CheckIssue {
  const issue = mergeIssues(issues);
  return issue && { ...issue, varies: true };
}

function gapIssue(context: CheckContext, host: HostAddress, subject: GapSubject, fact: Known<unknown>) {
  const { facts } = lookUpHost(context, host);
  const reason = facts && whyUnknown(facts, fact);
  return reason && uncheckedFor([{ host, subject, ...reason }]);
}

function unitsGap(context: CheckContext, host: HostAddress): CheckIssue {
  const whole = lookUpHost(context, host).facts?.applications;
  return whole ? gapIssue(context, host, 'units', whole.known ? whole.value.graph : whole) : null;
}

/** The first systemd with `systemd-run --no-block`, by which the host starts a unit that refuses a manual start. */
const INDIRECT_START_SINCE = 220;

const refusedStartIssue = (context: CheckContext, id: HostAddress, units: string): CheckIssue =>
  checkFact(context, id, 'systemd', (version) =>
    version >= INDIRECT_START_SINCE
      ? null
      : warn(
          msg`These units on ${hostRef(id)} stop with weave and will stay stopped, because they have RefuseManualStart=yes and systemd ${version} is too old to start them in another way: ${units}. Once weave is back, start the unit or target that wants them.`,
        ),
  );

function unreadFileIssue(context: CheckContext, host: HostConfig, kept: Known<unknown>): CheckIssue {
  const issue = gapIssue(context, host.address, 'units', kept);
  const { facts } = lookUpHost(context, host.address);
  // Without root, the file may not even exist.
  if (issue === null || !facts || !isReadAsRoot(facts)) return issue;
  return warnOfGap(
    msg`${typedPath(host, unitsFile(host))} on ${hostRef(host.address)} can't be read. Units that an earlier change has stopped there will stay stopped.`,
  );
}

const namesOf = (units: readonly { readonly name: string }[]) => units.map(({ name }) => name);
const listUnits = (units: readonly { readonly name: string }[]) => listSome(namesOf(units), MAX_NAMED);

function restartIssues(
  context: CheckContext,
  host: HostConfig,
  change: StoppingChange,
): readonly CheckIssue[] {
  const id = host.address;
  const facts = applicationsOn(context, id);
  if (!facts?.graph.known) return [unitsGap(context, id)];
  const transient = listUnits(runningDependents(facts).filter(({ isTransient }) => isTransient));
  const owed = listUnits(owedUnits(context, id, change));
  const refusing = listUnits(
    runningDependents(facts).filter((unit) => unit.refusesManualStart && !isFinishedWork(unit)),
  );
  return [
    refusing === '' ? null : refusedStartIssue(context, id, refusing),
    transient === ''
      ? null
      : warn(
          msg`systemd deletes these transient units on ${hostRef(id)} when they stop with weave: ${transient}. You must create them again with systemd-run.`,
        ),
    owed === ''
      ? null
      : warn(
          msg`An earlier change stopped these units on ${hostRef(id)}, and this one starts them again: ${owed}. If one is to stay stopped, first delete its line from ${typedPath(host, unitsFile(host))} there.`,
        ),
    unreadFileIssue(context, host, facts.kept),
    isWeaveStopped(context, id) ? null : gapIssue(context, id, 'proxy', facts.proxyClients),
  ];
}

/** Warns if a restart would not bring back exactly the units that run now, and says whose health is not known. */
const unitsComeBack = (
  hosts: readonly HostConfig[],
  restarted: readonly HostAddress[],
  change: StoppingChange,
): Check =>
  checkOn(
    readsOn(hostAddresses(hosts), 'applications'),
    'applications',
    'The units that stop with weave can be started again',
    (context) =>
      mergeVarying(
        hosts.flatMap((host) => {
          const whole = lookUpHost(context, host.address).facts?.applications;
          const containers = whole?.known ? whole.value.containers : whole;
          return [
            ...(restarted.includes(host.address) ? restartIssues(context, host, change) : []),
            containers ? gapIssue(context, host.address, 'health', containers) : null,
          ];
        }),
      ),
  );

const OCCASIONS: Readonly<Record<Starter['when'], string>> = {
  boot: 'at the next boot',
  trigger: 'when it is triggered',
  restart: 'when it restarts',
  always: 'at once',
};

function starterIssue(
  context: CheckContext,
  id: HostAddress,
  occasion: 'pause' | 'removal',
  mayBlock: boolean,
): CheckIssue {
  const facts = applicationsOn(context, id);
  if (facts === undefined) return unitsGap(context, id);
  const starters = findStarters(facts, occasion);
  if (starters.length === 0) return unitsGap(context, id);
  const names = listSome(
    starters.map(({ name, when }) => `${name} ${OCCASIONS[when]}`),
    MAX_NAMED,
    ', ',
  );
  const byVerbs = Map.groupBy(starters, ({ verbs }) => verbs.join(' '));
  const needed = namesOf(byVerbs.get('') ?? []);
  const commands = [...byVerbs].flatMap(([verbs, same]) =>
    typedSystemctl(...(verbs || 'cat').split(' '), ...namesOf(same)),
  );
  const advice = [
    occasion === 'pause' ? 'Stop that first, and start it again after this change.' : 'Turn that off first.',
    ...(needed.length > 0
      ? [`The host needs ${needed.join(' ')}, so delete the dependency on weave from its files.`]
      : []),
  ];
  // A drain may stop a running service in good order, and the reset itself notices one that starts weave again.
  const isLeftToDrain = starters.every(({ when, verbs }) => when === 'restart' && verbs.includes('stop'));
  const level = mayBlock && !isLeftToDrain ? block : warn;
  const result = occasion === 'pause' ? 'before the work is done' : 'after its removal';
  return withCommands(
    level(msg`Weave on ${hostRef(id)} would be started again ${result}, by ${names}. ${advice.join(' ')}`),
    id,
    commands,
  );
}

/**
 * Checks that no unit would start a weave which these steps leave stopped, for a while or for good. Only a person knows
 * whether their work minds that, and the reset of an `urgent` host must not wait.
 */
const nothingStartsWeave = (
  paused: readonly HostAddress[],
  leaving: readonly HostAddress[],
  urgent: readonly HostAddress[],
): Check =>
  checkOn(
    readsOn([...paused, ...leaving], 'applications'),
    'starters',
    'No other unit starts weave while it is to be stopped',
    (context) =>
      mergeVarying([
        ...paused.map((id) => starterIssue(context, id, 'pause', false)),
        ...leaving.map((id) => starterIssue(context, id, 'removal', !urgent.includes(id))),
      ]),
  );

export function applicationChecks(change: ChangeScope): readonly Check[] {
  const { turns, hosts } = change;
  const [restarted, leaving] = [restartedHosts(turns), leavingHosts(turns)];
  const paused = hostsOfTurns(turns, (turn) => isRestart(turn) && !finishesAlone(turn));
  const urgent = hostsOfTurns(turns, (turn) => !takesPeerOut(turn));
  return [
    ...(restarted.length > 0 ? [unitsComeBack(hosts, restarted, change)] : []),
    ...(paused.length + leaving.length > 0 ? [nothingStartsWeave(paused, leaving, urgent)] : []),
  ];
}
