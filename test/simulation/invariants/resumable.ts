import type { Wish } from '../changes.ts';
import type { Person, Site } from '../person.ts';
import { addressOf, type Host } from '../world/host.ts';
import { type Change, lockFileOn } from './history.ts';
import { FIRST_LOOK, troublesOf } from './owners.ts';

/** Whether weave runs on both hosts, with different passwords. */
const refuseEachOther = ({ weaver: a }: Host, { weaver: b }: Host): boolean =>
  a !== null && b !== null && a.options.password !== b.options.password;

/**
 * Whether a person skipped this host in a rollback, so that it still has the file of that change. After an earlier change
 * than that of `wish`, this counts only while another peer refuses the host.
 */
const isLeftOut = (host: Host, wish: Wish, { history, hosts }: Site): boolean =>
  history.skipped.has(host.address) &&
  [...history.restored].some(
    (one) =>
      host.environmentFile !== history.before(one, host).file &&
      (one === wish ||
        hosts.some((other) => history.members.has(other.address) && refuseEachOther(host, other))),
  );

/** Why a check should stop this change until somebody has repaired the cluster. Null if nothing should. */
const needsRepair = ({ kind, wish }: Change, site: Site): string | null => {
  const { hosts, history, wasSplit } = site;
  const { target, joining = [], leaving = [] } = wish;
  const others = hosts.filter(({ address }) => ![target, ...joining, ...leaving].includes(address));
  const host = hosts.find(({ address }) => address === target);
  // It is up to the change to start these.
  const isDown = (one: Host) =>
    kind === 'bootstrap' || history.stopped.has(one) ? !one.machine.host.up : !one.weaver;
  if (others.some(({ address }) => history.halfway.has(address)))
    return 'another change was unlocked halfway';
  if (hosts.some((one) => isLeftOut(one, wish, site))) return 'a peer was left out of a rollback';
  const isHealed = [wish, ...history.granted].some((one) => one.kind === 'heal-split');
  if (wasSplit && !isHealed && troublesOf(hosts).some(({ isShared }) => isShared))
    return 'the cluster was split before';
  if (others.some((one) => history.members.has(one.address) && isDown(one))) return 'a peer is down';
  if (others.some(({ address, weaver }) => history.removed.has(address) && weaver))
    return 'a dead peer is back';
  return ['reclaim-peer', 'replace-dead-peer'].includes(kind) && host?.weaver ? 'a dead peer is back' : null;
};

/**
 * Whether the final check stops only at large packets between bridges whose MTUs differed before the change, on paths that
 * its first test could not try. The console can't know that this fault is old, so it must block. `traffic` names the repair.
 */
const isUntestedMtuFault = (obstacle: string, { wish }: Change, { hosts, history }: Site): boolean => {
  const [, between = ''] =
    /^summary blocked: Large packets are lost between ((?:(?!\. ).)+)\. For the cause, run: \S+ traffic$/.exec(
      obstacle,
    ) ?? [];
  const ends = hosts
    .filter(({ words }) => between.split(/[ ,()]+/).some((word) => words.includes(word)))
    .map((host) => history.before(wish, host));
  const mtus = hosts.flatMap((host) =>
    history.members.has(host.address) ? history.before(wish, host).mtu : [],
  );
  return (
    new Set(mtus).size > 1 &&
    ends.some((down) => !down.isRunning && ends.every((end) => end === down || end.mtu !== down.mtu))
  );
};

/** A peer that stopped before its reset was complete must run again, if this same change is to finish. */
const startForReset = ({ kind, wish: { target } }: Change, { hosts }: Site): void => {
  const machine = hosts.find(({ address }) => address === target)?.machine;
  if (!['remove-peer', 'replace-peer'].includes(kind) || !machine?.host.up) return;
  const stillOwns = troublesOf(hosts).some(({ supposed }) => supposed.includes(machine.host.address));
  if (stillOwns || machine.host.volume !== null) void machine.start();
};

/** Stops weave where the console says so: it has started again in the middle of a change. False if there is no such advice. */
const stopAsAdvised = (obstacle: string | null, { hosts }: Site): boolean => {
  // The console may name a host as `db1 (10.0.0.1)`.
  const subjects = [...(obstacle ?? '').matchAll(/Weave on (\S+)(?: \((\S+)\))? is not stopped/g)].flat();
  const named = hosts.filter(
    ({ words }) => words.some((word) => subjects.includes(word)) && obstacle?.includes('systemctl stop'),
  );
  for (const { machine } of named) void machine.stop();
  return named.length > 0;
};

/** The faults are over. A new console must show what is wrong, resume what was left, and finish it on a sound cluster. */
export const demandResumable = async (
  dora: Person,
  site: Site,
  untilDone: () => Promise<void>,
): Promise<void> => {
  const { hosts, history, log } = site;
  if (troublesOf(hosts).length > 0) dora.watch(FIRST_LOOK + 1_500);
  await untilDone();
  const [left] = history.inFlight.values();
  if (!left || log.violation) return;
  const repair = needsRepair(left, site);
  if (repair === null) dora.patience = 60_000;
  startForReset(left, site);
  dora.resume();
  await untilDone();
  if (stopAsAdvised(dora.obstacle, site)) {
    log.count('people', 'stopped weave by hand');
    dora.resume();
    await untilDone();
  }
  const isRefused = dora.turn?.change.id !== left.id;
  const voters = hosts
    .map(lockFileOn)
    .find((file) => file?.id === left.id)
    ?.peers.map((word) => addressOf(hosts, word));
  if (isRefused && [...history.halfway].some((host) => voters?.includes(host) === false))
    log.count('limits met', 'resume refused for a peer that a force unlock left halfway');
  else if (
    isRefused &&
    site.hasMoved &&
    dora.obstacle?.includes('If that host has moved, correct its address')
  )
    log.count('limits met', 'resume refused for a config with the old address of a host');
  else if (isRefused) log.violate('resumable', `${left.kind} can't be resumed. ${dora.obstacle}`);
  else if (dora.obstacle === null) log.count('resumed after the faults', 'finished');
  else if (repair !== null) log.count('resumed after the faults', `blocked as ${repair}`);
  else if (isUntestedMtuFault(dora.obstacle, left, site))
    log.count('resumed after the faults', 'blocked as the MTUs differed on a path that could not be tested');
  else log.violate('resumable', `${left.kind} can't be finished. ${dora.obstacle}`);
};
