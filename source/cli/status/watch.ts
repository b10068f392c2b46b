import type { ClusterView } from '../../cluster/cluster-view.ts';
import { viewNames } from '../../cluster/describe/names.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import { systemClock } from '../../disk/clock.ts';
import { loadLastTraffic } from '../../disk/last-traffic.ts';
import { type LockView, lockLine, maintenanceNews } from '../../session/change/lock-view.ts';
import { createFirstReadCheck } from '../../session/first-read.ts';
import { watchPeerLocks } from '../../session/lock/watch-lock.ts';
import type { ClusterEvent, Model, Session } from '../../session/model.ts';
import type { Connections } from '../cluster/connect.ts';
import { print } from '../console/terminal.ts';
import { readLock } from '../lock.ts';
import { statusPage } from './page.ts';
import { runningAdd, type Status, toDocument, withRunningChange } from './read-status.ts';

/** Formats an event: `2026-11-22T12:00:00.000Z 10.0.0.11: ...` */
const eventText = ({ wall, peer, text }: ClusterEvent): string =>
  `${new Date(wall).toISOString()} ${peer ?? 'cluster'}: ${text}`;

/** Prints the events after a time, oldest first. The session lists them newest first. */
const printEventsAfter = (events: readonly ClusterEvent[], time: number): void => {
  const newEvents = events.filter((event) => event.at > time);
  print(...newEvents.map(eventText).reverse());
};

/** Returns the status to print: the session's view, with the last traffic test and the change that holds the lock. */
const buildStatus = (view: ClusterView, lastTraffic: TrafficTest | null, lock: LockView): Status => ({
  view: withRunningChange({ ...view, traffic: lastTraffic ?? undefined }, lock),
  lock,
  clock: systemClock,
});

/** How often `status --watch` reads the lock and the last traffic test, in ms. */
const lockInterval = 10_000;

/**
 * Prints a line of JSON for each interval; or the state once, and then a line for each event. Returns a function that
 * stops it.
 */
export const watchStatus = (session: Session, read: Connections['read'], asJson: boolean): (() => void) => {
  const areHostsRead = createFirstReadCheck();
  const lockViewer = watchPeerLocks(systemClock);
  /** Null until the lock was read. Nothing is printed before that. */
  let lock: LockView | null = null;
  let lockReadAt = Number.NEGATIVE_INFINITY;
  let lastTraffic: TrafficTest | null = null;
  let printedAt: number | null = null;
  let lastEventAt = 0;
  const describeLock = (view: LockView) => lockLine(view, viewNames(session.snapshot().view));
  const onLockRead = (next: LockView): void => {
    const printsLockChange = !asJson && lock !== null && describeLock(next) !== describeLock(lock);
    if (printsLockChange) print(describeLock(next));
    lock = next;
    session.setChange(runningAdd(next));
    session.setMaintenance(maintenanceNews(next));
    update();
  };

  const readLockIfDue = ({ inventory, view, now }: Model, isFirstOutput: boolean): void => {
    if (now - lockReadAt < lockInterval) return;
    lockReadAt = now;
    if (asJson || isFirstOutput) lastTraffic = loadLastTraffic(inventory);
    void readLock(view, read, lockViewer).then(onLockRead);
  };

  const update = (): void => {
    const snapshot = session.snapshot();
    const { inventory, view, events, now } = snapshot;
    const isFirstOutput = printedAt === null;
    if (isFirstOutput && !areHostsRead(view, now)) return;
    readLockIfDue(snapshot, isFirstOutput);
    if (lock === null) return;
    const hasJustPrinted = printedAt !== null && now - printedAt < inventory.interval;
    if (asJson && hasJustPrinted) return;

    const status = buildStatus(view, lastTraffic, lock);
    if (asJson) print(JSON.stringify(toDocument(status)));
    else if (isFirstOutput) print(...statusPage(status, process.stdout.columns));
    else printEventsAfter(events, lastEventAt);
    printedAt = now;
    lastEventAt = events[0]?.at ?? lastEventAt;
  };
  const stopAsking = session.askLockFirst(async () => {
    if (lock !== null) onLockRead(await readLock(session.snapshot().view, read, lockViewer));
  });
  const unsubscribe = session.subscribe(update);
  return () => {
    stopAsking();
    unsubscribe();
  };
};
