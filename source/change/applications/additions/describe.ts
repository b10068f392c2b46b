import { listHosts, plural } from '../../../base/text/formatting.ts';
import { commandLines, consoleCommand, hostRef, type Message, msg } from '../../../base/text/message.ts';
import { withDetectedSetup } from '../../../cluster/host-layout.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { isContainerId } from '../../../host/unattached-containers.ts';
import type { Command } from '../../../remote/command.ts';
import { typedWeave } from '../../../remote/typed-line.ts';
import type { CheckContext } from '../../checks/check.ts';
import { lookUpHost } from '../../checks/host-lookup.ts';
import { containersOn } from '../../checks/running.ts';
import { expectsContainers } from '../baseline.ts';
import {
  type AddedName,
  type Additions,
  containerOfUnit,
  countAdditions,
  findMissingAdditions,
  followsItsContainer,
  NO_ADDITIONS,
  ofNames,
} from './additions.ts';
import { additionsState, keptOnHost, savedAdditions } from './saved-additions.ts';

const MAX_COMMANDS = 20;

/** Lists the first `most` of the distinct items, and counts the rest. */
export const listSome = (items: readonly string[], most: number, separator = ' '): string => {
  const all = [...new Set(items)];
  const rest = all.length > most ? [`and ${all.length - most} more`] : [];
  return [...all.slice(0, most), ...rest].join(separator);
};

export const addedNames = ({ names }: Additions): readonly string[] =>
  names.flatMap(({ name, isRemoved }) => (isRemoved ? [] : name));

export const removedNames = ({ names }: Additions): readonly string[] =>
  names.flatMap(({ name, isRemoved }) => (isRemoved ? name : []));

export const listAdditions = (additions: Additions): string =>
  [
    listSome([...additions.exposed, ...addedNames(additions)], 12),
    ...Object.entries({
      'the removal of': removedNames(additions),
      'the setting --without-masquerade of': additions.unmasqueraded ?? [],
    }).map(([what, items]) => items.length > 0 && `${what} ${listSome(items, 12)}`),
  ]
    .filter(Boolean)
    .join(' and ');

/** Returns the commands by which a person would make these additions on a host. */
const commandsFor = (
  context: CheckContext,
  host: HostConfig,
  { names, exposed, unmasqueraded = [] }: Additions,
): readonly string[] => {
  const attached = containersOn(context, host.address)?.attached ?? [];
  const dnsAddArguments = (entry: AddedName): readonly string[] => {
    const { owner, address } = entry;
    if (!isContainerId(owner)) return [address];
    const container =
      attached.find((container) => container.id === owner)?.name ??
      containerOfUnit(context, host.address, owner)?.name ??
      owner;
    return followsItsContainer(entry) ? [container] : [address, container];
  };
  const forNames = names.map((entry) =>
    typedWeave(host, entry.isRemoved ? 'dns-remove' : 'dns-add', ...dnsAddArguments(entry), '-h', entry.name),
  );
  const forAddresses = [...new Set([...exposed, ...unmasqueraded])].flatMap((cidr) =>
    unmasqueraded.includes(cidr)
      ? [typedWeave(host, 'hide', cidr), typedWeave(host, 'expose', cidr, '--without-masquerade')]
      : typedWeave(host, 'expose', cidr),
  );
  return [...forAddresses, ...new Set(forNames)];
};

/** Returns what a restore shows: its commands if they are few, or else a sentence. */
export const summarizeCommands = (
  context: CheckContext,
  host: HostConfig,
  additions: Additions,
): Pick<Command, 'says' | 'does'> => {
  const commands = commandsFor(context, host, additions);
  if (additions.unmasqueraded?.length)
    return {
      does: 'The saved names and addresses are restored, and masquerading is turned off where it was off.',
    };
  if (commands.length > 0 && commands.length <= 4) return { says: commands.join('; ') };
  return { does: 'The saved names and addresses are added again, as by weave dns-add and weave expose.' };
};

/** Returns the lines of a plan that list what won't come back by itself. */
export const describeAtRisk = (byHost: ReadonlyMap<HostAddress, Additions>): readonly Message[] => {
  const line = (what: string, part: (all: Additions) => readonly string[]): readonly Message[] => {
    const hosts = [...byHost].filter(([, additions]) => part(additions).length > 0).map(([id]) => id);
    if (hosts.length === 0) return [];
    const items = listSome([...byHost.values()].flatMap(part), 12);
    return [
      msg`These ${what} on ${listHosts(hosts)} won't come back by themselves, so this change restores them: ${items}.`,
    ];
  };
  return [
    ...line('names', addedNames),
    ...line('removals of names', removedNames),
    ...line('settings --without-masquerade', ({ unmasqueraded = [] }) => unmasqueraded),
    ...line('addresses of weave expose', ({ exposed }) => exposed),
  ];
};

/**
 * Describes what a host lacks of the additions that it had before the change, with the commands that bring
 * them back.
 */
export const describeLostAdditions = (context: CheckContext, id: HostAddress): readonly Message[] => {
  const before = savedAdditions(context, id);
  const host = hostRef(id);
  const lines: Message[] = [];
  const dropped = plural(before.dropped, 'added name');
  if (before.dropped > 0)
    lines.push(
      additionsState.read(context.saved, id).isOnHost
        ? msg`${host} has saved ${dropped}, and can't be read now. Once it is back, ${consoleCommand('restart', host)} restores what is missing.`
        : msg`The lock had no room for ${dropped} of ${host}. Add them again with weave dns-add.`,
    );
  if (countAdditions(before) === 0) return lines;
  const commands = (some: Additions) => {
    const { state, lastFacts } = lookUpHost(context, id);
    const all = state
      ? commandsFor(context, lastFacts ? withDetectedSetup(state.peer, lastFacts) : state.peer, some)
      : [];
    const isOnHost = countAdditions(keptOnHost(context, id) ?? NO_ADDITIONS) > 0;
    if (all.length <= MAX_COMMANDS || !isOnHost) return commandLines(all);
    return msg`${commandLines(all.slice(0, MAX_COMMANDS))}${all.length - MAX_COMMANDS} more are saved on the host, and ${consoleCommand('restart', host)} restores them all.`;
  };
  const missing = findMissingAdditions(context, id, before);
  if (missing === null)
    return [
      ...lines,
      msg`Whether ${host} has ${listAdditions(before)} again is not known. If not, run there while weave runs:${commands(before)}`,
    ];
  const { restorable, taken } = missing;
  // `missing.waiting` has the names whose container is off the network. A container's own names matter only while the
  // change still waits for containers here. Otherwise it has come back and ended since, and needs no name.
  const isStillNeeded = (entry: AddedName) =>
    !followsItsContainer(entry) ||
    expectsContainers(context.saved, id) ||
    containerOfUnit(context, id, entry.owner);
  const waiting = ofNames(missing.waiting.filter(isStillNeeded));
  if (countAdditions(restorable) > 0)
    lines.push(msg`${host} lacks ${listAdditions(restorable)}. Run there:${commands(restorable)}`);
  if (countAdditions(waiting) > 0)
    lines.push(
      msg`${host} lacks ${listAdditions(waiting)}, whose container is not back at its address. Once it is, run there:${commands(waiting)}`,
    );
  if (countAdditions(taken) > 0)
    lines.push(
      msg`Not restored on ${host}, because another container or host has the address now: ${listAdditions(taken)}.`,
    );
  const moved = ofNames(missing.moved);
  if (countAdditions(moved) > 0)
    lines.push(
      msg`Not restored on ${host}, because the name leads elsewhere now: ${listAdditions(moved)}. If it is to lead here, too, run there:${commands(moved)}`,
    );
  return lines;
};
