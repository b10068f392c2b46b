import { viewNames } from '../../cluster/describe/names.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import { systemClock } from '../../disk/clock.ts';
import { loadLastTraffic } from '../../disk/last-traffic.ts';
import { type LockView, lockLine } from '../../session/change/lock-view.ts';
import { createFirstReadCheck } from '../../session/first-read.ts';
import type { ClusterEvent, Session } from '../../session/model.ts';
import type { Connections } from '../cluster/connect.ts';
import { print } from '../console/terminal.ts';
import { readLock } from '../lock.ts';
import { statusPage } from './page.ts';
import { runningAdd, toDocument, withRunningChange } from './read-status.ts';

/** Formats an event: `2026-11-22T12:00:00.000Z 10.0.0.11: ...` */
const eventText = ({ wall, peer, text }: ClusterEvent): string =>
  `${new Date(wall).toISOString()} ${peer ?? 'cluster'}: ${text}`;

/** How often `status --watch` reads the lock and the last traffic test, in ms. */
const lockInterval = 10_000;

/**
 * Prints a line of JSON for each interval; or the state once, and then a line for each event. Returns a function that
 * stops it.
 */
export const watchStatus = (session: Session, read: Connections['read'], asJson: boolean): (() => void) => {
  const areHostsRead = createFirstReadCheck();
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
    update();
  };

  const update = (): void => {
    const { inventory, view, events, now } = session.snapshot();
    const isFirstOutput = printedAt === null;
    if (isFirstOutput && !areHostsRead(view, now)) return;
    if (now - lockReadAt >= lockInterval) {
      lockReadAt = now;
      if (asJson || isFirstOutput) lastTraffic = loadLastTraffic(inventory);
      void readLock(inventory, view, read).then(onLockRead);
    }
    if (lock === null) return;
    const hasJustPrinted = printedAt !== null && now - printedAt < inventory.interval;
    if (asJson && hasJustPrinted) return;

    const status = {
      view: withRunningChange({ ...view, traffic: lastTraffic ?? undefined }, lock),
      lock,
      clock: systemClock,
    };
    if (asJson) print(JSON.stringify(toDocument(status)));
    else if (isFirstOutput) print(...statusPage(status, process.stdout.columns));
    else {
      // The session lists its events newest first.
      const newEvents = events.filter((event) => event.at > lastEventAt);
      print(...newEvents.map(eventText).reverse());
    }
    printedAt = now;
    lastEventAt = events[0]?.at ?? lastEventAt;
  };
  return session.subscribe(update);
};
