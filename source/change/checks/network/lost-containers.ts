import { listNames, plural } from '../../../base/text/formatting.ts';
import { commandLines, hostRef, type Message, msg } from '../../../base/text/message.ts';
import { rangesOverlap } from '../../../host/address.ts';
import {
  type Container,
  type HostContainers,
  parseSavedContainer,
  relinkCommands,
} from '../../../host/containers.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { defineState, listField, numberField, type SavedState } from '../../saved-state.ts';
import { type Check, type CheckContext, check, readsOn, warn, withCommands, withReads } from '../check.ts';
import { checkHostFacts, lookUpHost } from '../host-lookup.ts';
import { attachedContainers } from './containers.ts';

// Saves which containers a host has before weave stops, and says afterwards which are missing and how to bring them
// back. That depends on how each joined the network (`method`), and on whether `weave reset` ran (`wasReset`).

/**
 * The containers that a host must have again after weave's start. A `count` without a `list` means that the
 * list is not known: Docker didn't answer at the stop, or the list was too long for the lock record.
 */
const containerState = defineState({ list: listField('attached'), count: numberField('attached-count') });

/** The `count` that is saved if Docker didn't list the containers. */
const UNKNOWN_COUNT = -1;

type SavedContainer = Pick<Container, 'id' | 'name' | 'method' | 'addresses'>;

/**
 * Returns the containers as saved state, each as the line `ID NAME METHOD ADDRESSES` that `parseSavedContainer` reads.
 * For example: `3f2a9c1d7b4e web attach 10.32.0.5/12`. Several addresses are joined by commas.
 */
const save = (containers: readonly SavedContainer[], id: HostAddress): SavedState =>
  containerState.write(
    {
      list: containers.map((container) =>
        [container.id, container.name, container.method, container.addresses.join()].join(' '),
      ),
      count: containers.length,
    },
    id,
  );

/** Returns the containers that a host has now as saved state, to compare them after weave has started there again. */
export const captureContainers = (context: CheckContext, id: HostAddress): SavedState => {
  if (lookUpHost(context, id).facts?.containers?.known === false)
    return containerState.write({ count: UNKNOWN_COUNT }, id);
  const containers = attachedContainers(context, id);
  return containers.length > 0 ? save(containers, id) : {};
};

/** Whether the change waits for containers on this host. */
export const expectsContainers = (saved: SavedState, id: HostAddress): boolean =>
  (containerState.read(saved, id).count ?? 0) !== 0;

/** A container from before that is not on the weave network now. Without `commands` it must be recreated. */
type LostContainer = SavedContainer & { readonly state: string; readonly commands: readonly string[] };

/** Returns the command that attaches a container again. Weave gives an address in its default `subnet` by itself. */
function attachCommand({ name, addresses }: SavedContainer, subnet: string): string {
  const prefixLength = (cidr: string) => cidr.split('/')[1];
  const isDefault = (address: string) =>
    prefixLength(address) === prefixLength(subnet) && rangesOverlap(address, subnet);
  return addresses.every(isDefault) ? `weave attach ${name}` : `weave attach ${addresses.join(' ')} ${name}`;
}

const asLost = (before: SavedContainer, state: string, ...commands: readonly string[]): LostContainer => ({
  ...before,
  state,
  commands,
});

/** Describes a container that still exists but has no weave address, with the commands that bring it back. */
function detachedContainer(
  before: SavedContainer,
  subnet: string,
  { isRunning, wasReset }: { readonly isRunning: boolean; readonly wasReset: boolean },
): LostContainer {
  const { name, method } = before;
  const state = isRunning ? 'runs without weave' : 'is not running';
  const start = `docker start ${name}`;
  if (method === 'proxy') {
    // A reset deletes the entry point that weave's proxy gave the container, so it can't start again.
    if (wasReset) return asLost(before, `${state}, and must be recreated`);
    return asLost(before, state, isRunning ? `docker restart ${name}` : start);
  }
  if (method === 'attach') {
    const attach = attachCommand(before, subnet);
    return isRunning ? asLost(before, state, attach) : asLost(before, state, start, attach);
  }
  // The remaining method is Docker's network plugin.
  const connect = `docker network connect weave ${name}`;
  if (isRunning) return asLost(before, state, connect);
  return wasReset ? asLost(before, state, connect, start) : asLost(before, state, start);
}

/**
 * Returns what became of a container and what brings it back; null if it is there. A new container of the
 * same name replaces it.
 */
const findLoss = (
  before: SavedContainer,
  now: HostContainers,
  subnet: string,
  wasReset: boolean,
): LostContainer | null => {
  const { id, name } = before;
  const current = now.attached.find((container) => container.id === id || container.name === name);
  if (current?.brokenLink) return asLost(before, 'is cut off from the bridge', ...relinkCommands(current));
  if (current && current.addresses.length > 0) return null;

  const isRunning = current !== undefined || now.otherIds.includes(id);
  if (!isRunning && !now.stoppedIds.includes(id)) return asLost(before, 'no longer exists');
  return detachedContainer(before, subnet, { isRunning, wasReset });
};

/** Returns the containers from before that a host lacks now; null if either list is not known. */
const lostContainers = (
  context: CheckContext,
  id: HostAddress,
  wasReset: boolean,
): readonly LostContainer[] | null => {
  const { facts, report } = lookUpHost(context, id);
  const { list } = containerState.read(context.saved, id);
  if (list === undefined || !facts?.containers?.known) return null;
  const { value: now } = facts.containers;
  return list
    .flatMap(parseSavedContainer)
    .flatMap((before) => findLoss(before, now, report?.ipam?.defaultSubnet ?? '', wasReset) ?? []);
};

/** Returns the saved state that keeps only the containers that are still lost, for the end of the change. */
export const keepLostContainers = (context: CheckContext, id: HostAddress, wasReset: boolean): SavedState => {
  const lost = expectsContainers(context.saved, id) ? lostContainers(context, id, wasReset) : null;
  return lost === null ? {} : save(lost, id);
};

const headline = (lost: readonly LostContainer[], id: HostAddress): Message =>
  msg`${plural(lost.length, 'container')} on ${hostRef(id)} did not come back`;

/** Returns a sentence if the containers of a host can't be compared with those from before; otherwise none. */
export const describeUncomparedContainers = (context: CheckContext, id: HostAddress): readonly Message[] => {
  // A reset changes only the advice, not whether the lists are known.
  const wasReset = false;
  if (expectsContainers(context.saved, id) && lostContainers(context, id, wasReset) === null)
    return [msg`Whether the containers on ${hostRef(id)} came back is not known. Check with weave ps there.`];
  return [];
};

/** Describes each lost container of a host, with the commands that bring it back. */
export const describeLostContainers = (
  context: CheckContext,
  id: HostAddress,
  wasReset: boolean,
): readonly Message[] => {
  const lost = lostContainers(context, id, wasReset) ?? [];
  const lines = lost.map(({ name, state, commands }) => {
    if (commands.length > 0) return msg`${name} ${state}. On ${hostRef(id)}:${commandLines(commands)}`;
    return `${name} ${state}.`;
  });
  return lost.length === 0 ? [] : [msg`${headline(lost, id)}.`, ...lines];
};

/** How many lost containers the warning describes. The end of the change lists all. */
const MAX_DESCRIBED = 4;

/** Warns if containers that a host had before the stop of weave are not on the weave network again. */
export const containersAreBack = (saved: SavedState, id: HostAddress, wasReset: boolean): Check =>
  withReads(
    expectsContainers(saved, id) ? readsOn([id], 'attached') : [],
    check('containers-back', msg`No container on ${hostRef(id)} is missing`, (context) => {
      if (!expectsContainers(context.saved, id)) return null;
      return checkHostFacts(context, id, () => {
        const [doubt] = describeUncomparedContainers(context, id);
        if (doubt !== undefined) return warn(doubt);
        const lost = lostContainers(context, id, wasReset) ?? [];
        if (lost.length === 0) return null;
        const described = lost.slice(0, MAX_DESCRIBED);
        const states = described.map(({ name, state }) => `${name} ${state}.`);
        const commands = described.flatMap((container) => container.commands);
        const otherNames = lost.slice(MAX_DESCRIBED).map(({ name }) => name);
        const rest =
          otherNames.length > 0
            ? ` The end of the change also has the commands for ${listNames(otherNames)}.`
            : '';
        return withCommands(warn(msg`${headline(lost, id)}. ${states.join(' ')}${rest}`), id, commands);
      });
    }),
  );
