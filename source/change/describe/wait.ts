import { formatClock } from '../../base/text/formatting.ts';
import { joinMessages, type Message } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { acceptedAbsentPeers } from '../checks/host-lookup.ts';
import { hostsInTheWay, isUnreachable } from '../engine/absence.ts';
import { heldHosts } from '../engine/detour.ts';
import type { Run } from '../engine/run.ts';
import { type Demand, type FindObstacles, type Obstacle, obstacleLines, silenceOf } from './obstacles.ts';
import {
  type DraftLine,
  type DraftPanel,
  line,
  lockHintLines,
  onlyInKeyBar,
  type PanelAction,
  panel,
} from './panel.ts';
import { withExits } from './ways-out.ts';

// The one form of every wait. A wait only declares what it knows. Whether a person is needed is decided here.

export type Wait = Demand & {
  readonly title: Parameters<typeof panel>[1];
  /** The headline, which says what is awaited. */
  readonly awaited: Message;
  /** What was last seen of it. */
  readonly seen?: readonly DraftLine[];
  /** Why it needs a person, as far as the change itself knows. */
  readonly obstacles?: readonly Obstacle[];
  /** What follows, and how the wait ends. */
  readonly outlook?: Message;
  /** For how long the lack of bad news means that all is well. The default is `USUAL_TIME`. */
  readonly usualTime?: Millis;
  /** The hosts that are meant to be away or stopped, as in a reboot. */
  readonly expectedAway?: readonly HostAddress[];
  readonly actions: readonly PanelAction[];
};

/** The panel of a step, or the wait from which it is made. */
export type StepState = DraftPanel | Wait;

export const isWait = (state: StepState): state is Wait => 'awaited' in state;

/** A result that is missing for longer may never come, for a reason that the console can't see. */
export const USUAL_TIME: Millis = 45_000;

/** A clock that begins sooner would only flicker. */
const CLOCK_AFTER: Millis = 1_000;

/** Returns all that the console knows to speak against a wait. */
function obstaclesTo(run: Run, wait: Wait, findObstacles: FindObstacles): readonly Obstacle[] {
  const { context, lock } = run;
  const { expectedAway = [], obstacles: own = [] } = wait;
  if (context === null || lock.kind === 'none') return own;
  const inTheWay = hostsInTheWay(run);
  const present = wait.hosts.filter((id) => !acceptedAbsentPeers(context).includes(id));
  const hosts = [...new Set([...present, ...inTheWay])];
  const known = [...findObstacles({ hosts, needs: wait.needs, since: wait.since }), ...own];
  const isSilent = (id: HostAddress) =>
    !expectedAway.includes(id) && (inTheWay.includes(id) || isUnreachable(context, id));
  return [...known, ...silenceOf(run, hosts.filter(isSilent), known, { canGoOn: inTheWay.length > 0 })];
}

/** Returns the keys of a wait. Those that its obstacles offer come first. */
function actionsOf(run: Run, wait: Wait, obstacles: readonly Obstacle[]): readonly PanelAction[] {
  const helpful = obstacles.flatMap(({ actions = [] }) => actions);
  const all = [...helpful, ...withExits(run, wait.actions, { isStuck: false })];
  const distinct = all.filter((one, at) => all.findIndex(({ action }) => action === one.action) === at);
  const isCalmAbsence = obstacles.length === 0 && hostsInTheWay(run).length > 0;
  return isCalmAbsence ? distinct.map(onlyInKeyBar) : distinct;
}

/** Builds the panel of a wait. It is calm only while nothing that the console knows speaks against it. */
export function waitPanel(run: Run, wait: Wait, now: Millis, findObstacles: FindObstacles): DraftPanel {
  const { title, awaited, seen = [], outlook = '' } = wait;
  // The network of a host that stays out of service may never come back by itself.
  const usualTime = heldHosts(run).length > 0 ? 0 : (wait.usualTime ?? USUAL_TIME);
  const obstacles = obstaclesTo(run, wait, findObstacles);
  const needsPerson = obstacles.length > 0;
  const elapsed = now - wait.since;
  const isCalm = !needsPerson && elapsed < usualTime;
  const ending = [isCalm ? 'No action needed.' : '', outlook].filter((text) => text !== '');
  const advice = obstacles.flatMap(({ details = [] }) => details);
  const paragraphs: (readonly (Message | DraftLine)[])[] = [
    [line(awaited, { right: elapsed < CLOCK_AFTER ? '' : formatClock(elapsed) })],
    [...obstacleLines(obstacles), ...lockHintLines(run, advice)],
    seen,
    ending.length > 0 ? [joinMessages(ending)] : [],
  ];
  const shown = panel(
    needsPerson ? 'warning' : 'busy',
    needsPerson && typeof title === 'string' ? [title, 'action needed'] : title,
    paragraphs.flatMap((lines, at) => (at === 0 || lines.length === 0 ? lines : ['', ...lines])),
    actionsOf(run, wait, obstacles),
  );
  return { ...shown, ...(needsPerson && { interruptsWait: true }) };
}
