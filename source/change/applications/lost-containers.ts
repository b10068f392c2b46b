import { listNames, plural } from '../../base/text/formatting.ts';
import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import { rangesOverlap } from '../../host/address.ts';
import type { ContainerRef } from '../../host/applications/container-states.ts';
import { isUp, type RelatedUnit } from '../../host/applications/units.ts';
import { type HostContainers, relinkCommands } from '../../host/containers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  type Check,
  type CheckContext,
  check,
  readsOn,
  warn,
  withCommands,
  withReads,
} from '../checks/check.ts';
import { checkHostFacts, lookUpHost } from '../checks/host-lookup.ts';
import type { SavedState } from '../saved-state.ts';
import {
  type Attachment,
  expectsContainers,
  saveAttachments,
  savedAttachments,
  savedBaseline,
} from './baseline.ts';
import { hasContainerEnded } from './endings.ts';
import { containerStatesOn, unitOn } from './running.ts';
import { typedSystemctl } from './stopped-units.ts';

// Says which containers of a stopped host are not on the weave network again, and how to bring them back. That depends
// on whether a unit runs one, on how it joined the network (`method`), and on whether `weave reset` ran (`wasReset`).

/** A container from before that is not on the weave network now. Without `commands` it must be recreated. */
type LostContainer = Attachment & { readonly state: string; readonly commands: readonly string[] };

/** Returns the command that attaches a container again. Weave gives an address in its default `subnet` by itself. */
function attachCommand({ name, addresses }: Attachment, subnet: string): string {
  const prefixLength = (cidr: string) => cidr.split('/')[1];
  const isDefault = (address: string) =>
    prefixLength(address) === prefixLength(subnet) && rangesOverlap(address, subnet);
  return addresses.every(isDefault) ? `weave attach ${name}` : `weave attach ${addresses.join(' ')} ${name}`;
}

const asLost = (before: Attachment, state: string, ...commands: readonly string[]): LostContainer => ({
  ...before,
  state,
  commands,
});

/** Describes a container that still exists but has no weave address, with the commands that bring it back. */
function detachedContainer(
  before: Attachment,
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
  before: Attachment,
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

/** Returns the commands by which a unit makes its containers again. */
export function startUnitCommands(unit: RelatedUnit): readonly string[] {
  const start = typedSystemctl(isUp(unit) ? 'restart' : 'start', unit.name);
  // It may have reached its start limit.
  return unit.active === 'failed' ? [typedSystemctl('reset-failed', unit.name), start] : [start];
}

function lossOn(
  context: CheckContext,
  id: HostAddress,
  before: Attachment,
  wasReset: boolean,
): LostContainer | null {
  const { facts, report } = lookUpHost(context, id);
  if (!facts?.containers.known) return null;
  const loss = findLoss(before, facts.containers.value, report?.ipam?.defaultSubnet ?? '', wasReset);
  const unit = loss && unitOn(context, id, withOwner(context, id, before).unit);
  return loss && unit ? { ...loss, commands: startUnitCommands(unit) } : loss;
}

const withOwner = (context: CheckContext, id: HostAddress, before: Attachment): ContainerRef => ({
  ...before,
  unit: containerStatesOn(context, id)?.find(({ name }) => name === before.name)?.unit ?? null,
});

/** Returns the commands that bring a container back onto the weave network; undefined if they are not known. */
export function commandsToReattach(
  context: CheckContext,
  id: HostAddress,
  { name }: ContainerRef,
  wasReset: boolean,
) {
  const before = savedAttachments(context.saved, id)?.find((container) => container.name === name);
  return before && lossOn(context, id, before, wasReset)?.commands;
}

/**
 * Returns the containers from before that a host lacks now; null if either list is not known. It leaves out those that
 * have ended by themselves, and those that the change waits for.
 */
const lostContainers = (
  context: CheckContext,
  id: HostAddress,
  wasReset: boolean,
): readonly LostContainer[] | null => {
  const before = savedAttachments(context.saved, id);
  if (before === undefined || !lookUpHost(context, id).facts?.containers.known) return null;
  const applications = new Set(savedBaseline(context.saved, id)?.applications?.map(({ name }) => name));
  return before
    .flatMap((container) =>
      applications.has(container.name) ? [] : (lossOn(context, id, container, wasReset) ?? []),
    )
    .filter((container) => !hasContainerEnded(context, id, withOwner(context, id, container)));
};

/** Returns the saved state that keeps only the containers that are still lost, for the end of the change. */
export const keepLostContainers = (context: CheckContext, id: HostAddress, wasReset: boolean): SavedState => {
  const lost = expectsContainers(context.saved, id) ? lostContainers(context, id, wasReset) : null;
  return lost === null ? {} : saveAttachments(lost, id);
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
    expectsContainers(saved, id) ? readsOn([id], 'attached', 'applications') : [],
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
