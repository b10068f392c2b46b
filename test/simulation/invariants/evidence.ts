import { passesPackets } from '../../../source/demo/world/path.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { Log } from '../log.ts';
import { lies, type Schedule } from '../schedule.ts';
import { isJob } from '../services/jobs.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Host } from '../world/host.ts';
import type { ConsoleSession } from './commands.ts';
import type { History } from './history.ts';

/** A restarted peer is watched for 5 s. A fault that begins this long (ms) after its start is early in that watch. */
const EARLY_IN_WATCH = 3_000;
/** What a person sees as the end of a wait rests on evidence that may be so old. */
const LAST_EVIDENCE = 5_000;

const STOPS = /^(?:unit|weave)-(?:stop|restart|reset)$/;

const wordsOf = (texts: readonly string[]): readonly string[] =>
  texts.flatMap((text) => text.split(/[\s(),:;]+/)).map((word) => word.replace(/\.$/, ''));

/** Remembers since when each thing has been in a set, without a break. */
function createSince<T>(now: () => number) {
  let since = new Map<T, number>();
  return {
    update: (things: readonly T[]): void => {
      if (things.length + since.size > 0)
        since = new Map(things.map((one) => [one, since.get(one) ?? now()]));
    },
    isSoSince: (thing: T, time: number): boolean => (since.get(thing) ?? Number.POSITIVE_INFINITY) < time,
  };
}

/** Judges `counted`, `last-one-back`, `heir-reached` and `old-fault-named`: whether a step rests on the present. */
export const watchEvidence = (
  { events }: Schedule,
  { world, hosts }: Cluster,
  history: History,
  log: Log,
) => {
  // No evidence helps against a host that lies.
  const isJudged = !events.some(({ verb }) => lies.some((lie) => lie === verb));
  const now = () => world.now;
  const [attached, alone, cutOff] = [
    createSince<object>(now),
    createSince<Host>(now),
    createSince<Host>(now),
  ];
  /** The hosts whose bridge or firewall stops containers, while weave sees no fault. */
  const dropping = createSince<Host>(now);
  const lastStarts = new WeakMap<ConsoleSession, { readonly host: Host; readonly at: number }>();
  const drainedAt = new Map<Host, number>();
  const lastSteps = new WeakMap<ConsoleSession, string>();

  const containersOf = ({ machine }: Host) => machine.host.containers.filter(({ link }) => link === 'ok');
  const peersOf = (host: Host) =>
    hosts.filter((one) => one !== host && one.weaver && history.members.has(one.address));
  const isAlone = (host: Host) =>
    world.isCut && peersOf(host).length > 0 && !peersOf(host).some(({ id }) => world.reaches(host.id, id));
  const isCutOff = (host: Host) =>
    host.machine.host.udpBlocked || !passesPackets(host.machine.host) || isAlone(host);

  /** Whether a person has accepted a warning that names the host, or gone on without it. */
  const wasNamed = ({ change }: ConsoleSession, { id, address, words }: Host): boolean =>
    history.skipped.has(address) ||
    history.answers.some(
      (answer) =>
        answer.change === change.id && wordsOf(answer.texts).some((word) => [id, ...words].includes(word)),
    );

  const demandCounted = ({ who, question }: ConsoleSession, host: Host): void => {
    if (!question?.hosts.includes(host.address)) return;
    const loss = question.lines.filter((line) => / loses? the weave network/.test(line));
    if (loss.some((line) => line.includes('The containers on'))) return;
    const unnamed = Number(/ and (\d+) more/.exec(loss.join())?.[1] ?? 0);
    // No question can name all jobs of a busy host.
    const missed = containersOf(host).filter(
      (one) =>
        !isJob(one) && attached.isSoSince(one, question.answeredAt) && !wordsOf(loss).includes(one.name),
    );
    if (missed.length > unnamed)
      log.violate(
        'counted',
        `${who} stopped weave on ${host.id} under ${missed.map(({ name }) => name).join(' ')}, and the question said: ${loss.join(' ') || 'nothing of containers'}`,
      );
  };

  const demandLastOneBack = (turn: ConsoleSession, host: Host): void => {
    const last = lastStarts.get(turn);
    if (!last || last.host === host || history.restored.has(turn.change.wish)) return;
    if (cutOff.isSoSince(last.host, last.at + EARLY_IN_WATCH) && !wasNamed(turn, last.host))
      log.violate(
        'last-one-back',
        `${turn.who} stopped weave on ${host.id}, although ${last.host.id} has been cut off since its watch began.`,
      );
  };

  const demandHeir = ({ who, question, waitedUntil = 0 }: ConsoleSession, host: Host): void => {
    const pauses = [question?.answeredAt ?? 0, drainedAt.get(host) ?? 0, waitedUntil - LAST_EVIDENCE];
    if (alone.isSoSince(host, Math.max(...pauses)))
      log.violate(
        'heir-reached',
        `${who} sent a reset to ${host.id}, which was cut off before the last question, wait or drain had ended.`,
      );
  };

  return {
    follow: (): void => {
      const running = hosts.filter(({ weaver }) => weaver);
      attached.update(running.flatMap(containersOf));
      alone.update(running.filter(isAlone));
      dropping.update(running.filter(({ machine }) => !passesPackets(machine.host)));
      cutOff.update(running.filter(isCutOff));
    },
    sent: (turn: ConsoleSession, host: Host, name: string): void => {
      if (!isJudged || !STOPS.test(name) || host.weaver === null) return;
      demandCounted(turn, host);
      demandLastOneBack(turn, host);
      if (name === 'weave-reset') demandHeir(turn, host);
    },
    ran: (turn: ConsoleSession, host: Host, name: string): void => {
      if (name === 'hook-drain') drainedAt.set(host, world.now);
      if (name === 'unit-start') lastStarts.set(turn, { host, at: world.now });
    },
    judge: (turn: ConsoleSession, entry: JournalEntry): void => {
      if (entry.kind !== 'arrived') return;
      const hasPassedFirstTest = lastSteps.get(turn) === 'traffic' && entry.step !== 'traffic';
      lastSteps.set(turn, entry.step);
      if (!isJudged || !hasPassedFirstTest) return;
      const openedAt = history.openedAt.get(turn.change.id) ?? 0;
      const stays = ({ address }: Host) =>
        history.members.has(address) && !turn.change.wish.leaving?.includes(address);
      const missed = hosts.find(
        (host) => stays(host) && dropping.isSoSince(host, openedAt) && !wasNamed(turn, host),
      );
      if (missed && peersOf(missed).length > 0)
        log.violate(
          'old-fault-named',
          `The first traffic test of ${turn.change.kind} passed, and nobody was told that ${missed.id} is cut off.`,
        );
    },
  };
};
