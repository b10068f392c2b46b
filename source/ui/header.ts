import { formatDuration, formatTimeAgo } from '../base/text/formatting.ts';
import { width } from '../base/text/width.ts';
import { buildChangeRecord } from '../change/history/record.ts';
import { describeQuorum, type StatusText } from '../cluster/describe/peer-status.ts';
import { shownSeverity } from '../cluster/describe/shown-severity.ts';
import { describeTraffic } from '../cluster/traffic/describe.ts';
import { describeLastTest, testAge } from '../cluster/traffic/describe-last-test.ts';
import { trafficVerdict } from '../cluster/traffic/traffic-test.ts';
import { describeHealth } from '../findings/index.ts';
import {
  describeUnnamedHolder,
  formatLockOwner,
  hasKnownOwner,
  type LockView,
  lockDocument,
} from '../session/change/lock-view.ts';
import { atLevel, drawParts, type Part, partsFit, shortenToFit } from './header-layout.ts';
import { isChangeOpen, isReleasingOwnLock, type ScreenContext } from './screen-context.ts';
import { severityGlyph } from './text/glyphs.ts';
import { badgeTone } from './text/palette.ts';
import { fitText, type Line, lineWidth, span, withRight } from './text/spans.ts';

// The header is one line of parts: health, quorum, lock and traffic. A part has `texts` from longest to shortest, and
// its level is the index of the one that is shown. A repeated text lasts one level longer; an empty one hides the part.

/** The widest that the name of the cluster, or of the lock's owner, may be. */
const maxNameWidth = 24;

const truncateName = (name: string): string => fitText(name, Math.min(width(name), maxNameWidth));

/** Returns the part that says who may change the cluster now: this console, another one, or nobody. */
function lockPart(context: ScreenContext): Part {
  const { lock, can, change, model } = context;
  const run = change?.run;
  if (run?.ended === null) {
    // This console has a change that has not ended. Without a lock it is still a plan, which only runs checks.
    if (run.lock.kind === 'none') return { tone: 'strong', texts: ['PLAN'] };
    if (run.lock.kind !== 'held') return { tone: 'critical', texts: [`LOCK ${run.lock.kind.toUpperCase()}`] };
    return { tone: 'strong', texts: ['CHANGE IN PROGRESS · you hold the lock', 'CHANGE IN PROGRESS'] };
  }
  const part = otherLockPart(isReleasingOwnLock(context) ? null : lock.view);
  return can.change ? part : withReadOnlyNote(part, model);
}

/** Puts READ-ONLY before the lock's part. The SNAPSHOT badge implies that word, so a snapshot may drop it. */
function withReadOnlyNote(part: Part, model: ScreenContext['model']): Part {
  const isSnapshot = model.inventory.copy?.kind === 'snapshot';
  const isLockUnremarkable = part.tone === 'plain';
  if (isLockUnremarkable) return { tone: 'strong', texts: isSnapshot ? ['READ-ONLY', ''] : ['READ-ONLY'] };
  const [long, short = long] = part.texts;
  const texts: Part['texts'] = [`READ-ONLY · ${long}`, `READ-ONLY · ${short}`];
  return { tone: part.tone, texts: isSnapshot ? [...texts, short] : texts };
}

/** Returns the part for a lock that no open change of this console holds. */
function otherLockPart(view: LockView | null): Part {
  const who = hasKnownOwner(view) ? formatLockOwner(view) : '';
  const by = who === '' ? '' : ` by ${truncateName(who)}`;
  switch (view?.kind) {
    case 'held':
      if (view.notice === 'unfinished')
        return { tone: 'critical', texts: ['UNFINISHED CHANGE', 'UNFINISHED'] };
      if (view.notice)
        return { tone: 'badge-yellow', texts: [`LOCKED: ${describeUnnamedHolder(view)}`, 'LOCKED'] };
      // A lock without an owner's record is being taken or released. One that this console holds is being released,
      // since no change is open here.
      if (view.record === null || view.whose === 'this-console')
        return { tone: 'plain', texts: ['lock busy', 'lock busy', ''] };
      return { tone: 'badge-yellow', texts: [`LOCKED${by}`, 'LOCKED'] };
    case 'left-behind':
      return { tone: 'critical', texts: [`UNFINISHED CHANGE${by}`, 'UNFINISHED'] };
    case 'broken':
      return { tone: 'critical', texts: ['LOCK UNREADABLE', 'LOCK BROKEN'] };
    case 'free':
      return { tone: 'plain', texts: ['lock free', 'lock free', ''] };
    default:
      return { tone: 'plain', texts: [''] };
  }
}

/** Returns the part that says when traffic was last proved, what the last test found instead, or that a test runs. */
function trafficPart({ model: { traffic, view }, wall }: ScreenContext): Part {
  if (traffic.isRunning) return { tone: 'info', texts: ['testing traffic', 'testing'] };
  const { tone, text, isStale } = describeLastTest(view, wall);
  if (view.traffic === undefined) return { tone, texts: [text] };
  const isInconclusive = isStale || trafficVerdict(view.traffic) === 'unknown';
  const sign = isInconclusive ? '?' : severityGlyph[describeTraffic(view.traffic).tone];
  return { tone, texts: [text, `traffic ${sign} ${formatDuration(testAge(view.traffic, wall))} ago`] };
}

/** The age up to which data is called live. A count of seconds would make a new frame every second. */
const liveAge = 3000;

/** Returns the age of the oldest poll. It turns red when one interval was missed and the next answer is late, too. */
function dataAge({ model: { view, now, inventory } }: ScreenContext) {
  if (inventory.copy?.kind === 'snapshot') return span(inventory.copy.takenAt, 'strong');
  const pollTimes = view.peers.flatMap(({ host }) => (host.poll === null ? [] : [host.poll.at]));
  if (pollTimes.length < view.peers.length)
    return span(`checked ${pollTimes.length} of ${view.peers.length}`, 'info');
  const oldestAge = now - Math.min(now, ...pollTimes);
  const graceMs = 1000;
  const isLate = oldestAge > inventory.interval * 2 + graceMs;
  if (oldestAge < liveAge && !isLate) return span('live', 'dim');
  return span(`updated ${formatTimeAgo(oldestAge)}`, isLate ? 'critical' : 'dim');
}

/**
 * Returns the health of the cluster. Right after a change has finished, a warning is replaced by "checking", because
 * it may be based on files that were read before the change.
 */
function currentHealth({ model: { view }, change, lock, state }: ScreenContext): StatusText {
  const health = describeHealth(view, lock.view ? lockDocument(lock.view).state : undefined);
  const showsProblem = health.tone === 'warning' || health.tone === 'critical';
  // Polling can't see all that a change has left, such as a lost container.
  if (!showsProblem && state.at.screen === 'change' && change && buildChangeRecord(change.log)?.problems)
    return { tone: 'warning', text: 'the change left problems', short: 'problems left' };
  const isLockedByOthers = hasKnownOwner(lock.view) && lock.view.whose !== 'this-console';
  const awaitsNewReadings = change?.run.ended?.how === 'finished' && view.change && !isLockedByOthers;
  return awaitsNewReadings && health.tone === 'warning' ? { tone: 'plain', text: 'checking' } : health;
}

function healthPart({ model: { view } }: ScreenContext, health: StatusText): Part {
  const tone = shownSeverity(view, health.tone);
  const sign = severityGlyph[tone];
  const long = `${sign} ${health.text}`;
  const short = `${sign} ${health.short ?? health.text}`;
  // `nameless` is a wording of middle length, without the names of hosts.
  if (!health.nameless) return { tone, texts: [long, short] };
  return { tone, texts: [long, `${sign} ${health.nameless}`, short] };
}

/** The level of the quorum's shortest text. The next level hides the quorum, if it may be hidden. */
const shortestQuorumLevel = 2;

function quorumPart({ model: { view, inventory } }: ScreenContext): Part {
  const { tone, text, short = text, shortest = short, linked } = describeQuorum(view);
  const texts: Part['texts'] = linked ? [linked, linked, linked] : [text, short, shortest];
  const mayBeHidden = linked !== undefined || inventory.copy?.kind === 'snapshot';
  return { tone, texts: mayBeHidden ? [...texts, ''] : texts, isQuorum: true };
}

/** Returns the health, the quorum and the lock, shortened to fit into `room` columns if they can. */
function statusParts(context: ScreenContext, room: number): readonly Part[] {
  const lock = lockPart(context);
  const quorum = quorumPart(context);
  // During a change the health is left out, because it would report the change's own effects.
  if (isChangeOpen(context.change)) return shortenToFit([lock, quorum], room);

  const health = currentHealth(context);
  const repeatsHealth = quorum.texts[0].toLowerCase() === health.text.toLowerCase();
  const first = healthPart(context, health);
  const parts = repeatsHealth ? [first, lock] : [first, quorum, lock];
  // The health is shortened last: the name of a finding says more than the long form of the quorum.
  const withFullHealth = shortenToFit(parts, room, { fromIndex: 1, maxLevel: shortestQuorumLevel });
  return shortenToFit(withFullHealth, room);
}

/**
 * Appends the traffic part if it fits. To make room for a running or finished test, the quorum is shortened, and
 * hidden if it is fine.
 */
function withTraffic(context: ScreenContext, parts: readonly Part[], room: number): readonly Part[] {
  const { model } = context;
  const { tone, texts } = trafficPart(context);
  const hasTest = model.view.traffic !== undefined || model.traffic.isRunning;

  const maxQuorumLevel = hasTest ? shortestQuorumLevel : 0;
  for (const text of texts) {
    for (let level = 0; level <= maxQuorumLevel; level += 1) {
      const shortened = parts.map((part) => (part.isQuorum ? atLevel(part, level) : part));
      const candidate: Part[] = [...shortened, { tone, texts: [text] }];
      if (partsFit(candidate, room)) return candidate;
    }
  }

  if (!hasTest) return parts;
  const withoutGoodQuorum = parts.filter((part) => !(part.isQuorum && part.tone === 'good'));
  for (const text of texts) {
    const candidate: Part[] = [...withoutGoodQuorum, { tone, texts: [text] }];
    if (partsFit(candidate, room)) return candidate;
  }
  return parts;
}

/** Returns the cluster's name in its colour. A copy of a cluster says what it is, such as SNAPSHOT. */
function nameBadge({ model: { inventory, view } }: ScreenContext) {
  const copyKind = inventory.copy ? ` ${inventory.copy.kind.toUpperCase()}` : '';
  return span(`${copyKind} ${truncateName(view.cluster)} `, badgeTone(inventory.color));
}

/** The terminal width below which the age of fresh data makes way for the health. */
const minColumnsForAge = 50;

/**
 * Draws the first line of every screen: the cluster's name, health and quorum, the lock, the last traffic
 * test, and the age of the data.
 */
export function header(context: ScreenContext): Line {
  const { copy } = context.model.inventory;
  const name = nameBadge(context);
  let age = dataAge(context);
  const room = context.columns - lineWidth([name, age]) - 3;

  const status = statusParts(context, room);
  // A snapshot makes room by showing only its date.
  if (copy?.kind === 'snapshot' && !partsFit(status, room)) age = span(copy.takenOn, 'strong');
  const parts = isChangeOpen(context.change) ? status : withTraffic(context, status, room);

  const isDataFresh = age.tone === 'dim';
  const hidesAge = context.columns < minColumnsForAge && isDataFresh;
  return withRight([name, ...drawParts(parts)], hidesAge ? '' : age.text, age.tone);
}
