import type { Log } from '../log.ts';
import { formerAddress } from '../world/addresses.ts';
import { addressOf, type Host } from '../world/host.ts';
import { type History, lockFileOn, named } from './history.ts';

/** Returns the addresses of the hosts in the PEERS of a file. A name that no host has is left out. */
export const listIn = (text: string | null | undefined, hosts: readonly Host[]) =>
  /^PEERS="(.*)"$/m
    .exec(text ?? '')?.[1]
    ?.split(' ')
    .map((word) => addressOf(hosts, word))
    .filter((word) => /^[\d.]+$/.test(word));

/** PEERS never loses a peer that wasn't removed. A new file must name all peers. */
export const peersKept = (hosts: readonly Host[], { members, removed, inFlight }: History, log: Log) => {
  const files = new Map(hosts.map((host) => [host, host.environmentFile]));
  const isDead = (address: string) => hosts.some((host) => host.address === address && host.isDead);
  // A host without weave's data has nothing that its removal could reset first.
  const isOut = (address: string) =>
    hosts.some((host) => host.address === address && host.machine.host.volume === null);
  return (): void => {
    for (const host of hosts) {
      const [before, now] = [files.get(host), host.environmentFile];
      if (now === before) continue;
      files.set(host, now);
      if (now !== null && now === host.managedFile) continue;
      const hasNoList = !listIn(now, hosts)?.length;
      if (hasNoList && (removed.has(host.address) || host.isReinstalled || isOut(host.address))) continue;
      // The files of a successor are written before the old peer is removed, and weave starts there only afterwards.
      const replaced = [...inFlight.values()].flatMap(({ wish: { joining, leaving = [] } }) =>
        leaving.filter(
          (one) => isOut(one) || (joining?.includes(host.address) && (!host.weaver || isDead(one))),
        ),
      );
      // Weave needs no entry for the host itself.
      const kept = [host.address, ...removed, ...replaced, ...(listIn(now, hosts) ?? [])].map(formerAddress);
      // An add that was given up leaves its new hosts in each other's files.
      const isLitter = (one: string) => !members.has(host.address) && !members.has(one) && !host.weaver;
      const lost = (listIn(before, hosts) ?? [...members]).filter(
        (one) => !kept.includes(formerAddress(one)) && !isLitter(one),
      );
      if (lost.length > 0)
        log.violate('peers-kept', `PEERS on ${host.id} lacks ${lost.join(' ')}, which nobody removed.`);
    }
  };
};

/**
 * Whichever majority the next console reaches, it finds the change that is in flight. Two majorities may share just one peer,
 * so this can't hold if the change needs a peer for its majority that lies about its lock,
 * or if a person agreed to go on without a majority.
 */
export const onRecord = (hosts: readonly Host[], history: History, log: Log) => {
  const hidden = new Set<string>();
  return (): void => {
    for (const { id, kind } of history.inFlight.values()) {
      const files = hosts.filter((host) => lockFileOn(host)?.id === id);
      const telling = files.filter((host) => (lockFileOn(host)?.step?.sent ?? 'nothing') !== 'nothing');
      if (files.some((host) => lockFileOn(host)?.procedure === 'break-lock')) history.end(id);
      else if (history.isMajority(telling.filter(({ hidesLock }) => !hidesLock))) continue;
      else if (history.isMajority(telling)) hidden.add(id);
      else if (history.isMajority([...telling, ...(history.waived.get(id) ?? [])])) continue;
      else if (hidden.has(id)) {
        log.count('limits met', 'change hidden by a lying peer');
        history.end(id);
      } else log.violate('resumable', `${kind} ${id} is half done, and on record on ${named(telling)} only.`);
    }
  };
};
