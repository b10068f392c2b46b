import { leftoverNames } from '../../cluster/host-facts.ts';
import type { PeerId } from '../../cluster/inventory.ts';
import { hasRing } from '../../cluster/peer-report.ts';
import { CLOCK_LIMIT, clockSpread, clocks } from '../../cluster/rules/same.ts';
import { givenName, NEW_MACHINE_ID, ownSettings } from '../../cluster/startup-settings.ts';
import { meaningOf } from '../../commands/refused-shell.ts';
import { isWeaveAddress } from '../../commands/weave.ts';
import { names } from '../../text/words.ts';
import {
  block,
  type Check,
  check,
  type Issue,
  mandatoryCheck,
  onlyInPlan,
  unknown,
  unread,
  type World,
  warn,
  worst,
} from './check.ts';
import { hostIn, notRead, onHost, readable, whyNotRead } from './known-hosts.ts';
import { type EntryIn, listResolves, portsOpen } from './network.ts';
import { holds, reportsOf } from './reports.ts';
import { onUnit } from './service.ts';
import { type Template, willStartWithCopy } from './start.ts';
import { unitsFit } from './unit-files.ts';

const subject = (hosts: readonly PeerId[]): string => (hosts.length === 1 ? `${hosts[0]}` : 'Every host');

/** One check for several hosts, but for those that can't be read: `host-reached` names them. */
const onEach = (
  hosts: readonly PeerId[],
  id: string,
  title: string,
  run: (world: World, host: PeerId) => Issue,
): Check =>
  check(id, title, (world) => {
    const asked = hosts.length === 1 ? hosts : readable(world, hosts);
    return asked.length === 0
      ? notRead(hostIn(world, hosts[0] ?? ''))
      : worst(asked.map((host) => run(world, host)));
  });

const notReached = (world: World, id: PeerId, level = block, more = ''): Issue => {
  const host = hostIn(world, id);
  if (host.facts !== null) return null;
  return host.problem === null
    ? unread(`${id} was not checked yet.`)
    : level(`${id} can't be reached: ${whyNotRead(host)}${more}`);
};

export const hostsReached = (hosts: readonly PeerId[]): Check =>
  check('host-reached', `${subject(hosts)} can be reached`, (world) =>
    worst(hosts.map((id) => notReached(world, id))),
  );

/** For each host by itself, so that a person accepts each that can't be read. Weave need not run there. */
export const reachedOrLeft = (id: PeerId): Check =>
  check(`reached:${id}`, `${id} can be reached`, (world) =>
    notReached(world, id, warn, ' Its files stay as they are.'),
  );

/** Also the tools by which files are replaced safely. */
const rootThere = (hosts: readonly PeerId[]): Check =>
  onEach(hosts, 'root', `${subject(hosts)} runs commands as root`, (world, id) =>
    onHost(world, id, ({ root, sudo, sudoSaid = 'nothing', user, tools }) => {
      if (!root && sudo !== true) {
        const why =
          sudo === null
            ? 'the config says "sudo": "never"'
            : (meaningOf(sudoSaid) ?? `sudo refused, and said: ${sudoSaid}`);
        return `${user || 'This account'} can't become root on ${id}: ${why.replace(':USER ', `:${user || 'USER'} `)}.`;
      }
      const missing = ['flock', 'awk'].filter((tool) => !tools.includes(tool));
      return missing.length === 0 ? null : `${id} has no ${missing.join(' and no ')}. Install it first.`;
    }),
  );

/** Commands can be run as root there. */
export const asRoot = (...hosts: readonly PeerId[]): readonly Check[] => [
  hostsReached(hosts),
  // Polling asks for no password of sudo.
  onlyInPlan(rootThere(hosts)),
];

export const dockerRuns = (...hosts: readonly PeerId[]): Check =>
  onEach(hosts, 'docker', `${subject(hosts)} runs docker`, (world, id) =>
    onHost(world, id, ({ leftovers }) =>
      leftovers.container === null ? `Docker doesn't answer on ${id}. Start it first.` : null,
    ),
  );

/** The version that runs already; before the first start the same on all hosts. */
const sameWeave = (hosts: readonly PeerId[], members: readonly PeerId[]): Check =>
  onEach(hosts, 'weave-version', 'The same version of weave is installed', (world, id) => {
    const running = reportsOf(world, members).map(({ report }) => report.version);
    if (members.length > 0 && running.length === 0) return unknown('No peer tells its version.');
    return onHost(world, id, ({ scriptVersion: own }) => {
      if (!own.known) return `Weave is not installed on ${id}: ${own.because}.`;
      const installed = readable(world, hosts).flatMap((one) => {
        const version = hostIn(world, one).lastFacts?.scriptVersion;
        return version?.known ? version.value : [];
      });
      const wanted = running.length > 0 ? running : installed.slice(0, 1);
      return wanted.includes(own.value)
        ? null
        : `${id} has weave ${own.value}, others ${[...new Set(wanted)].join(' and ')}. Install the same version first.`;
    });
  });

/** Never advises to reset a weave that runs. */
const resetAdvice = (world: World, id: PeerId): string =>
  hostIn(world, id).report === null
    ? 'If nobody needs it: weave reset --force there.'
    : 'Weave runs there and uses it.';

const leftovers = (world: World, id: PeerId, advice: string): Issue =>
  onHost(world, id, ({ leftovers: parts, container }) => {
    const left = container.known ? { ...parts, container: container.value.status !== 'absent' } : parts;
    const there = leftoverNames(left, true);
    if (there.length > 0) return `${id} still has ${there.join(', ')}.${advice}`;
    const open = leftoverNames(left, null);
    return open.length > 0 ? unknown(`Whether ${id} still has ${open.join(', ')} is not known.`) : null;
  });

/** An earlier weave would bring its old name and addresses with it. */
const noLeftovers = (hosts: readonly PeerId[]): Check =>
  onEach(hosts, 'clean', `${subject(hosts)} has nothing of an earlier weave`, (world, id) =>
    leftovers(world, id, ` ${resetAdvice(world, id)}`),
  );

/** After a reset. */
export const nothingLeft = (id: PeerId): Check =>
  check('nothing-left', `Nothing of weave is left on ${id}`, (world) =>
    worst([
      leftovers(world, id, ''),
      onUnit(world, id, ({ active }) => (active === 'active' ? `The unit of ${id} is still active.` : null)),
    ]),
  );

/** Weave makes the peer name from the machine id, unless it is given one. */
const uniqueHost = (hosts: readonly PeerId[], members: readonly PeerId[]): Check =>
  onEach(hosts, 'unique-host', `${subject(hosts)} has a machine id and name of its own`, (world, id) => {
    const others = readable(world, [...members, ...hosts.slice(0, hosts.indexOf(id))]);
    return onHost(world, id, (facts) => {
      const { machineId: own, hostname } = facts;
      for (const other of others) {
        const theirs = hostIn(world, other).lastFacts;
        const same = ownSettings(facts).find(
          (one) =>
            theirs && ownSettings(theirs).some(({ name, value }) => name === one.name && value === one.value),
        );
        if (same) return `${id} has the same ${same.name} as ${other}. Change it on ${id} first.`;
        if (givenName(facts) !== null) continue;
        if (!own.known) return unknown(`The machine id of ${id} is not known: ${own.because}.`);
        if (!theirs?.machineId.known) return unknown(`The machine id of ${other} is not known.`);
        if (theirs.machineId.value === own.value)
          return `${id} is a clone of ${other}: same machine id. Run on ${id} first: ${NEW_MACHINE_ID}`;
      }
      const namesakes = others.filter((other) => {
        const { report, lastFacts } = hostIn(world, other);
        return (report?.nickname ?? lastFacts?.hostname) === hostname;
      });
      return namesakes.length > 0
        ? warn(`${names([...namesakes, id])} have the same host name, ${hostname}.`)
        : null;
    });
  });

export const clocksNear = (ids: readonly PeerId[]): Check =>
  check('clock', clocks.title, (world) => {
    const asked = readable(world, ids);
    const result = holds(clocks, asked, { level: warn }).run(world);
    return clockSpread(asked.map((id) => hostIn(world, id))) >= CLOCK_LIMIT
      ? `${result.because} Weave refuses links beyond 15 min.`
      : result;
  });

export const nothingRuns = (ids: readonly PeerId[]): Check =>
  onEach(ids, 'nothing-runs', 'Weave runs on no host yet', (world, id) => {
    const { report } = hostIn(world, id);
    if (report !== null)
      return hasRing(report)
        ? `Weave on ${id} belongs to a cluster already.`
        : `Weave runs on ${id} already. Stop and reset it first.`;
    return onHost(world, id, ({ unit, container }) => {
      if (!container.known) return unknown(`Whether weave runs on ${id} is not known: ${container.because}.`);
      const isActive = unit.known && ['active', 'activating'].includes(unit.value.active);
      return container.value.status === 'running' || isActive
        ? `Weave runs on ${id} already. Stop it first.`
        : null;
    });
  });

/** With old data weave would start as the peer that it was, and the others would take its addresses for theirs. */
export const noRingData = (...hosts: readonly PeerId[]): Check =>
  onEach(hosts, 'no-ring-data', `${subject(hosts)} has no data of an earlier weave`, (world, id) => {
    const { report } = hostIn(world, id);
    // A running weave that owns nothing has no old data.
    if (report !== null && !report.ipam?.entries.length) return null;
    return onHost(world, id, ({ leftovers: { volume } }) => {
      if (volume === null) return unknown(`Whether ${id} has old weave data (weavedb) is not known.`);
      return volume ? `${id} has weave data (weavedb). ${resetAdvice(world, id)}` : null;
    });
  });

export const addressPlain = (texts: readonly string[]): Check =>
  mandatoryCheck('plain-address', 'Weave can take the address', () => {
    const strange = texts.find((text) => !isWeaveAddress(text));
    return strange === undefined ? null : `Weave can't take the address ${JSON.stringify(strange)}.`;
  });

/** A host that is started alone makes a cluster of its own at once. */
export const notAloneByMistake = (ids: readonly PeerId[]): Check =>
  check('alone', 'All peers are in the config', () =>
    ids.length === 1
      ? warn(`${names(ids)} is the only host in the config. Add the others first, if there are any.`)
      : null,
  );

/** All that new hosts need before weave starts there for the first time. `members` run it already. */
export const readyForWeave = (
  hosts: readonly PeerId[],
  template: Template,
  members: readonly PeerId[],
  entryIn: EntryIn,
): readonly Check[] => [
  ...asRoot(...hosts),
  dockerRuns(...hosts),
  sameWeave(hosts, members),
  noLeftovers(hosts),
  uniqueHost(hosts, members),
  ...willStartWithCopy(hosts, template),
  listResolves(hosts, members, entryIn),
  clocksNear([...members, ...hosts]),
  portsOpen(hosts, members, entryIn),
  unitsFit(hosts, members),
];
