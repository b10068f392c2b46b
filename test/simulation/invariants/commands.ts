import type { Result } from '../../../source/demo/programs/command.ts';
import { hookPath } from '../../../source/host/hooks.ts';
import { type Command, revealInput } from '../../../source/remote/command.ts';
import { PATCH_NAME } from '../../../source/remote/hooks.ts';
import type { Log } from '../log.ts';
import type { Host } from '../world/host.ts';
import type { Call } from '../world/job-script.ts';
import { type Change, type History, lockFileOn, named } from './history.ts';
import { isDrained } from './hooks.ts';
import { judgePatchBegun, patchJudge } from './patches.ts';

/** A person's yes to one command on one host. `command`: null for the later hosts of a group. */
export type Permit = { readonly on: string | null; readonly command: Command | null };

/** One console's turn at a change. */
export type ConsoleSession = {
  readonly who: string;
  readonly change: Change;
  /** Names this turn in leases and records. */
  readonly session: string;
  permits: readonly Permit[];
  /** The checks of the running step that had neither passed nor been accepted when it started. */
  objections: readonly string[];
  /** The hosts without which the person has agreed to take the lock. */
  readonly waived?: readonly string[];
  /** The last question stopped weave for good, or said that it stays stopped without the console. */
  mayStayStopped?: boolean;
  /** The last question has named the hook before-stop. */
  wasDrainShown?: boolean;
  /** When the person confirmed the running step. If an earlier answer covers it, a second before it began. */
  decidedAt?: number;
  /** The last question that was answered: its text, and its hosts without those of later turns. */
  question?: {
    readonly lines: readonly string[];
    readonly hosts: readonly string[];
    readonly answeredAt: number;
  };
  /** When the screen last ceased to show a blocked step. */
  waitedUntil?: number;
  /** Until then, the person presses no key. */
  pondersUntil?: number;
  /** The hosts that the running step is announced to cut off together. */
  outage?: readonly string[];
  /** The hosts that were sent a drain ahead of their stop. */
  drained?: readonly Host[];
  /** When the console was killed, or told to pause. A drain that is confirmed later takes that back, unless it only renews one. */
  leftAt?: number;
  /** Set once the person has confirmed a death, which covers one mark on each peer. It has the peers that got theirs. */
  marked?: Set<Host>;
  hasPutBack?: boolean;
  /** The person has asked to end the change as it is. */
  givesUp?: boolean;
  /** The person has gone on without a host, which may end the change. */
  hasGoneOn?: boolean;
};

/** A peer may have dropped a lease unnoticed, but none keeps it longer after a heartbeat. */
const LEASE = 10_000;

/** Whether the audit log of a host says that a later session has released the lock whose record is there. */
const hasRecordOfEndedChange = (host: Host): boolean => {
  const { id, epoch = 0 } = lockFileOn(host) ?? {};
  const release = new RegExp(`^{"did":"released","id":"${id}","epoch":(\\d+)`);
  return host.lock.log.some((note) => Number(release.exec(note)?.[1]) > epoch);
};

/** Judges each changing command when it is sent, when it starts on its host, and when it has run. */
export const commandJudge = (hosts: readonly Host[], history: History, log: Log) => {
  const reclaimed = history.rmpeerHosts;
  /** What puts a host back into service after a maintenance. The confirmed stop covers each once, whoever resumes. */
  const covered = new Set<string>();

  const judgePatch = patchJudge(log);
  const judgeRmpeer = (what: string, peerName: string, { wish }: Change): void => {
    const meant = hosts.filter(
      ({ address, peerNames }) => address === wish.target || peerNames.has(wish.target ?? ''),
    );
    if (meant.some(({ peerNames }) => peerNames.has(peerName))) return;
    const hit = hosts.filter(({ peerNames }) => peerNames.has(peerName));
    log.violate(
      'rmpeer-target',
      `${what} was for ${peerName} of ${named(hit)}, and not for ${named(meant)}.`,
    );
  };

  return (turn: ConsoleSession, host: Host, { name, args, input }: Call) => {
    const { who, change, session } = turn;
    const what = `${who}'s ${name} on ${host.id}`;
    const isShown = (shown: Command) =>
      shown.name === name && `${shown.args}` === `${args}` && revealInput(shown) === input;

    // A drain that is sent ahead, and its undoing, are parts of the confirmed command.
    const [isDrain, isPutBack] = [name === 'hook-drain', name === 'hook-put-back'];
    const permit = turn.permits.find(
      ({ on, command }) =>
        on === host.address && (!command || isShown(command) || (isDrain && turn.wasDrainShown)),
    );
    if (!isDrain && !isPutBack) turn.permits = turn.permits.filter((one) => one !== permit);
    if (isDrain) turn.drained = [...(turn.drained ?? []), host];
    if (isPutBack) turn.hasPutBack = true;
    const isNewDrain = isDrain && (turn.hasPutBack || !isDrained(host));
    if (isNewDrain && (turn.decidedAt ?? 0) > (turn.leftAt ?? Infinity)) turn.leftAt = undefined;
    const isFirstMark = name === 'mark-reclaimed' && turn.marked?.has(host) === false;
    if (isFirstMark) turn.marked?.add(host);
    const isCovered = covered.delete(`${change.id} ${host.id} ${name}`) || isFirstMark;
    if (
      permit &&
      turn.mayStayStopped &&
      name.endsWith('-stop') &&
      host.machine.files.has(hookPath('after-start'))
    )
      for (const later of ['weave-restore', 'hook-after-start'])
        covered.add(`${change.id} ${host.id} ${later}`);
    // The question of a turn with the hook patch announces that what ran before is brought back.
    if (permit && name === PATCH_NAME)
      for (const later of ['weave-restore', 'weave-revive']) covered.add(`${change.id} ${host.id} ${later}`);
    if (isPutBack ? !turn.drained?.includes(host) : !permit && !isCovered)
      log.violate('confirmed', `${what} was sent without a confirmation of its own.`);
    // An objection to the stop is the very reason to take its drain back.
    if (turn.objections.length > 0 && !isPutBack)
      log.violate('checked', `${what} was sent despite: ${turn.objections.join(' ')}`);

    const isOwn = (one: Host) => lockFileOn(one)?.session === session;
    const { now } = host.machine.world;
    const locked = hosts.filter(
      (one) =>
        isOwn(one) && lockFileOn(one)?.step?.sent === 'this' && now - (one.lock.file?.at ?? now) <= LEASE,
    );
    const waived = hosts.filter((one) => turn.waived?.includes(one.address) && !locked.includes(one));
    if (!history.isMajority([...locked, ...waived], change.wish.target))
      log.violate('locked', `${what} was sent with the lock on ${named(locked)} only.`);
    if (locked.some(hasRecordOfEndedChange))
      log.violate('locked', `${what} was sent after somebody else had ended that change.`);
    if (waived.length > 0) history.waived.set(change.id, waived);
    let isFirst = false;

    return {
      started: () => {
        if (!isOwn(host) || !host.lock.lease?.token.endsWith(`:${session}`))
          log.violate('locked', `${what} started when ${who} had no lock there.`);
        const other = [...history.inFlight.values()].find(({ id }) => id !== change.id);
        if (other)
          log.violate('one-change', `${what} started while ${other.kind} ${other.id} was in flight.`);
        judgePatch(change.id, host, name);
        if (name === 'weave-rmpeer') judgeRmpeer(what, args[5] ?? '', change);
        isFirst = !history.inFlight.has(change.id);
        // A host takes a drain back by itself, so that leaves nothing to resume.
        if (!isDrain && !isPutBack) history.started(change);
        if (name.endsWith('-stop')) history.stopped.set(host, host.machine.host.weaver);
      },
      ran: ({ stdout, code }: Result) => {
        if (name === PATCH_NAME && code === 0) judgePatchBegun(log, host);
        // The file stayed as it was, so nothing is half done.
        if (isFirst && code === 65) history.inFlight.delete(change.id);
        // A host that joins anew has its old name, and may die again.
        if (name === 'unit-enable-now' && code === 0) {
          reclaimed.delete(host.weaver?.name ?? '');
          history.reclaimed.delete(host.address);
        }
        if (name === 'weave-reset' && code === 0) history.gone.add(host.address);
        const [, peer] = /taken over from (\S+)/.exec(stdout) ?? [];
        if (peer === undefined) return;
        const first = reclaimed.get(peer);
        const isFirstGone = ({ address, isDead }: Host) =>
          history.reclaimed.has(address) || (isDead && history.removed.has(address));
        if (first && !isFirstGone(first))
          log.violate('rmpeer-once', `rmpeer ${peer} ran on ${first.id}, then on ${host.id}.`);
        reclaimed.set(peer, host);
        for (const address of change.wish.leaving ?? []) history.gone.add(address);
        history.reclaimed.add(change.wish.target ?? '');
        log.count('commands', 'rmpeer');
      },
    };
  };
};
