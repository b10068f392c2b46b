import { listNames } from '../../base/text/formatting.ts';
import { CLOCK_LIMIT, clockRule, clockSpread } from '../../cluster/rules/consistency-rules.ts';
import { leftoverNames } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  configuredPeerName,
  hostSpecificSettings,
  NEW_MACHINE_ID_COMMANDS,
} from '../../host/startup/startup-settings.ts';
import { explainShellError } from '../../remote/shell-errors.ts';
import { isWeaveAddress } from '../../remote/weave.ts';
import { hasRing } from '../../weave/peer-report.ts';
import {
  block,
  type Check,
  type CheckContext,
  type CheckIssue,
  check,
  inconclusive,
  mandatory,
  mandatoryCheck,
  mergeIssues,
  onlyInPlan,
  readsHosts,
  unreadResult,
  warn,
  withCommands,
  wrongChange,
} from './check.ts';
import { checkHostFacts, lookUpHost, readableHosts, unreadableHostIssue, whyNotRead } from './host-lookup.ts';
import type { PeerEntries } from './network.ts';
import { peerEntriesResolve, portsOpen } from './network.ts';
import { answeringPeerReports, checkRule } from './reports.ts';
import { checkUnitFacts } from './service.ts';
import { type CopySourceLookup, willStartWithCopy } from './start.ts';
import { existingUnitsUsable } from './unit-files.ts';

/** Returns the subject for the title of a check: the address of a single host, or else "Every host". */
const titleSubject = (hosts: readonly HostAddress[]): string =>
  hosts.length === 1 ? `${hosts[0]}` : 'Every host';

/**
 * Creates one check that runs on each host. Of several hosts it skips the unreadable ones, which `hostsReachable`
 * reports.
 */
const checkEachHost = (
  hosts: readonly HostAddress[],
  id: string,
  title: string,
  run: (context: CheckContext, host: HostAddress) => CheckIssue,
): Check =>
  readsHosts(
    hosts,
    check(id, title, (context) => {
      const asked = hosts.length === 1 ? hosts : readableHosts(context, hosts);
      return asked.length === 0
        ? unreadableHostIssue(lookUpHost(context, hosts[0] ?? ''))
        : mergeIssues(asked.map((host) => run(context, host)));
    }),
  );

/** Returns an issue of the given level if the host can't be read, with `more` appended to its sentence. */
const unreachableIssue = (context: CheckContext, id: HostAddress, level = block, more = ''): CheckIssue => {
  const host = lookUpHost(context, id);
  if (host.facts !== null) return null;
  return host.problem === null
    ? unreadResult(`${id} was not checked yet.`)
    : level(`${id} can't be reached: ${whyNotRead(host)}${more}`);
};

/** Checks that every host can be reached and read. */
export const hostsReachable = (hosts: readonly HostAddress[]): Check =>
  readsHosts(
    hosts,
    check('host-reached', `${titleSubject(hosts)} can be reached`, (context) =>
      mergeIssues(hosts.map((id) => unreachableIssue(context, id))),
    ),
  );

/**
 * Checks that one host can be reached, and only warns if not, so that a person accepts each unreachable host
 * separately. Weave need not run there.
 */
export const warnIfUnreachable = (id: HostAddress): Check =>
  readsHosts(
    [id],
    check(`reached:${id}`, `${id} can be reached`, (context) =>
      unreachableIssue(context, id, warn, ' Its files stay as they are.'),
    ),
  );

/** Checks that every host runs commands as root, and has flock and awk, which are needed to replace files safely. */
const hasRootAndTools = (hosts: readonly HostAddress[]): Check =>
  checkEachHost(hosts, 'root', `${titleSubject(hosts)} runs commands as root`, (context, id) =>
    checkHostFacts(context, id, ({ root, sudo, sudoSaid = 'nothing', user, tools }) => {
      if (!root && sudo !== true) {
        const why =
          sudo === null
            ? 'the config says "sudo": "never"'
            : (explainShellError(sudoSaid) ?? `sudo refused, and said: ${sudoSaid}`);
        return `${user || 'This account'} can't become root on ${id}: ${why.replace(':USER ', `:${user || 'USER'} `)}.`;
      }
      const missing = ['flock', 'awk'].filter((tool) => !tools.includes(tool));
      return missing.length === 0 ? null : `${id} has no ${missing.join(' and no ')}. Install it first.`;
    }),
  );

/** Returns the checks that every host can be reached, can run commands as root, and has flock and awk. */
export const canRunAsRoot = (...hosts: readonly HostAddress[]): readonly Check[] => [
  hostsReachable(hosts),
  // Polling never asks for the sudo password, so it can't tell whether root access works.
  onlyInPlan(hasRootAndTools(hosts)),
];

/** Checks that Docker answers on every host. */
export const dockerRuns = (...hosts: readonly HostAddress[]): Check =>
  checkEachHost(hosts, 'docker', `${titleSubject(hosts)} runs docker`, (context, id) =>
    checkHostFacts(context, id, ({ leftovers }) =>
      leftovers.container === null ? `Docker doesn't answer on ${id}. Start it first.` : null,
    ),
  );

/** Checks that the new hosts have a weave version that the members run. In a new cluster, all must have the same one. */
const sameVersionInstalled = (hosts: readonly HostAddress[], members: readonly HostAddress[]): Check =>
  checkEachHost(hosts, 'weave-version', 'The same version of weave is installed', (context, id) => {
    const running = answeringPeerReports(context, members).map(({ report }) => report.version);
    if (members.length > 0 && running.length === 0) return inconclusive('No peer tells its version.');
    return checkHostFacts(context, id, ({ scriptVersion: own }) => {
      if (!own.known) return `Weave is not installed on ${id}: ${own.because}.`;
      const installed = readableHosts(context, hosts).flatMap((one) => {
        const version = lookUpHost(context, one).lastFacts?.scriptVersion;
        return version?.known ? version.value : [];
      });
      const wanted = running.length > 0 ? running : installed.slice(0, 1);
      return wanted.includes(own.value)
        ? null
        : `${id} has weave ${own.value}, others ${[...new Set(wanted)].join(' and ')}. Install the same version first.`;
    });
  });

/** Returns advice about old weave data on a host. It never advises to reset a weave that runs. */
const resetAdvice = (context: CheckContext, id: HostAddress): string =>
  lookUpHost(context, id).report === null
    ? 'If nobody needs it: weave reset --force there.'
    : 'Weave runs there and uses it.';

/** Returns an issue that lists what is left of weave on a host, followed by `advice`. */
const leftoversIssue = (context: CheckContext, id: HostAddress, advice: string): CheckIssue =>
  checkHostFacts(context, id, ({ leftovers: parts, container }) => {
    const left = container.known ? { ...parts, container: container.value.status !== 'absent' } : parts;
    const there = leftoverNames(left, true);
    if (there.length > 0) return `${id} still has ${there.join(', ')}.${advice}`;
    const open = leftoverNames(left, null);
    return open.length > 0 ? inconclusive(`Whether ${id} still has ${open.join(', ')} is not known.`) : null;
  });

/** Checks that nothing of an earlier weave is on the hosts, because it would bring its old name and addresses with it. */
const noLeftovers = (hosts: readonly HostAddress[]): Check =>
  checkEachHost(hosts, 'clean', `${titleSubject(hosts)} has nothing of an earlier weave`, (context, id) =>
    leftoversIssue(context, id, ` ${resetAdvice(context, id)}`),
  );

/** Checks that a reset has left nothing of weave on the host, and that its unit is not active. */
export const weaveFullyRemoved = (id: HostAddress): Check =>
  readsHosts(
    [id],
    check('nothing-left', `Nothing of weave is left on ${id}`, (context) =>
      mergeIssues([
        leftoversIssue(context, id, ''),
        checkUnitFacts(context, id, ({ active }) =>
          active === 'active' ? `The unit of ${id} is still active.` : null,
        ),
      ]),
    ),
  );

/**
 * Checks that each new host has its own machine id, host-specific settings and host name. Weave derives the peer name
 * from the machine id, unless it is given one.
 */
const hasUniqueIdentity = (hosts: readonly HostAddress[], members: readonly HostAddress[]): Check =>
  checkEachHost(
    hosts,
    'unique-host',
    `${titleSubject(hosts)} has a machine id and name of its own`,
    (context, id) => {
      const others = readableHosts(context, [...members, ...hosts.slice(0, hosts.indexOf(id))]);
      return checkHostFacts(context, id, (facts) => {
        const { machineId: own, hostname } = facts;
        for (const other of others) {
          const theirs = lookUpHost(context, other).lastFacts;
          const same = hostSpecificSettings(facts).find(
            (one) =>
              theirs &&
              hostSpecificSettings(theirs).some(
                ({ name, value }) => name === one.name && value === one.value,
              ),
          );
          if (same) return `${id} has the same ${same.name} as ${other}. Change it on ${id} first.`;
          if (configuredPeerName(facts) !== null) continue;
          if (!own.known) return inconclusive(`The machine id of ${id} is not known: ${own.because}.`);
          if (!theirs?.machineId.known) return inconclusive(`The machine id of ${other} is not known.`);
          if (theirs.machineId.value === own.value)
            return withCommands(
              block(`${id} is a clone of ${other}: same machine id. Give ${id} a new one first.`),
              id,
              NEW_MACHINE_ID_COMMANDS,
            );
        }
        const namesakes = others.filter((other) => {
          const { report, lastFacts } = lookUpHost(context, other);
          return (report?.nickname ?? lastFacts?.hostname) === hostname;
        });
        return namesakes.length > 0
          ? warn(`${listNames([...namesakes, id])} have the same host name, ${hostname}.`)
          : null;
      });
    },
  );

/** Checks that the clocks of the hosts agree. A difference is a warning, and blocks if weave would refuse links for it. */
export const clocksInSync = (ids: readonly HostAddress[]): Check =>
  readsHosts(
    ids,
    check('clock', clockRule.title, (context) => {
      const asked = readableHosts(context, ids);
      const result = checkRule(clockRule, asked, { level: warn }).run(context);
      return clockSpread(asked.map((id) => lookUpHost(context, id))) >= CLOCK_LIMIT
        ? `${result.because} Weave refuses a link if the clocks differ by more than 15 min.`
        : result;
    }),
  );

/** Checks that weave runs on none of the hosts yet. */
export const weaveRunsNowhere = (ids: readonly HostAddress[]): Check =>
  checkEachHost(ids, 'nothing-runs', 'Weave runs on no host yet', (context, id) => {
    const { report } = lookUpHost(context, id);
    if (report !== null) {
      const running = answeringPeerReports(context, ids);
      return wrongChange(
        running.some((one) => hasRing(one.report))
          ? `Weave on ${listNames(running)} belongs to a cluster already. To add a peer to that cluster: weave-console add HOST.`
          : `Weave runs on ${listNames(running)} already, and has no addresses yet. To finish that cluster: weave-console prime ${running[0]?.id}.`,
      );
    }
    return checkHostFacts(context, id, ({ unit, container }) => {
      if (!container.known)
        return inconclusive(`Whether weave runs on ${id} is not known: ${container.because}.`);
      const isActive = unit.known && ['active', 'activating'].includes(unit.value.active);
      return container.value.status === 'running' || isActive
        ? `Weave runs on ${id} already. Stop it first.`
        : null;
    });
  });

/**
 * Checks that the hosts have no data volume (weavedb) of an earlier weave. With it, weave would start as its former
 * peer, and the others would adopt its address allocations. A running weave without allocated addresses passes.
 */
export const hasNoOldWeaveData = (...hosts: readonly HostAddress[]): Check =>
  checkEachHost(
    hosts,
    'no-ring-data',
    `${titleSubject(hosts)} has no data of an earlier weave`,
    (context, id) => {
      const { report } = lookUpHost(context, id);
      // A running weave that owns nothing has no old data.
      if (report !== null && !report.ipam?.entries.length) return null;
      return checkHostFacts(context, id, ({ leftovers: { volume } }) => {
        if (volume === null) return inconclusive(`Whether ${id} has old weave data (weavedb) is not known.`);
        return volume ? `${id} has weave data (weavedb). ${resetAdvice(context, id)}` : null;
      });
    },
  );

/** Checks that each text is an address that weave accepts for a peer. */
export const addressesValid = (texts: readonly string[]): Check =>
  mandatoryCheck('plain-address', 'Weave can take the address', () => {
    const strange = texts.find((text) => !isWeaveAddress(text));
    return strange === undefined ? null : `Weave can't take the address ${JSON.stringify(strange)}.`;
  });

/**
 * Returns a check that warns if the config has only one host, because a host that starts alone makes its own cluster at
 * once.
 */
export const warnIfSingleHost = (ids: readonly HostAddress[]): Check =>
  check('alone', 'All peers are in the config', () =>
    ids.length === 1
      ? warn(`${listNames(ids)} is the only host in the config. Add the others first, if there are any.`)
      : null,
  );

/**
 * Returns the checks that the new `hosts` are ready for their first start of weave. `members` already run weave,
 * `template` returns the host whose files are copied, and `entries` says how PEERS will name each host.
 */
export const readyForWeave = (
  hosts: readonly HostAddress[],
  template: CopySourceLookup,
  members: readonly HostAddress[],
  entries: PeerEntries,
): readonly Check[] => [
  // Nothing else can be checked without the new host. A new cluster can do without a minority of its hosts.
  members.length > 0 ? mandatory(hostsReachable(hosts)) : hostsReachable(hosts),
  onlyInPlan(hasRootAndTools(hosts)),
  dockerRuns(...hosts),
  sameVersionInstalled(hosts, members),
  noLeftovers(hosts),
  hasUniqueIdentity(hosts, members),
  ...willStartWithCopy(hosts, template),
  peerEntriesResolve(hosts, members, entries),
  clocksInSync([...members, ...hosts]),
  portsOpen(hosts, members, entries),
  existingUnitsUsable(hosts, members),
];
