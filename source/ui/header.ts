import { formatDuration, formatTimeAgo } from '../base/text/formatting.ts';
import { width } from '../base/text/width.ts';
import { describeQuorum, type StatusText } from '../cluster/describe/peer-status.ts';
import { shownSeverity } from '../cluster/describe/shown-severity.ts';
import { describeLastTest, describeTraffic, testAge } from '../cluster/traffic/describe.ts';
import { trafficVerdict } from '../cluster/traffic/traffic-test.ts';
import { describeHealth } from '../findings/index.ts';
import { formatLockOwner, hasKnownOwner, type LockView } from '../session/change/lock-view.ts';
import { isReleasingOwnLock, type ScreenContext } from './screen-context.ts';
import { severityGlyph } from './text/glyphs.ts';
import { badgeTone, type Tone } from './text/palette.ts';
import { fitText, type Line, lineWidth, span, withRight } from './text/spans.ts';

/** A part of the header. `texts` has its full text first, then ever shorter ones for narrow terminals. */
type Part = { readonly tone: Tone; readonly texts: readonly [string, ...string[]] };

/** Returns the part that says who may change the cluster now: this console, another one, or nobody. */
function lockPart(context: ScreenContext): Part {
  const { lock, can, change, model } = context;
  const run = change?.run;
  if (run?.ended === null) {
    if (run.lock.kind === 'none') return { tone: 'strong', texts: ['PLAN'] };
    if (run.lock.kind !== 'held') return { tone: 'critical', texts: [`LOCK ${run.lock.kind.toUpperCase()}`] };
    return { tone: 'strong', texts: ['CHANGE IN PROGRESS · you hold the lock', 'CHANGE IN PROGRESS'] };
  }
  const part = holderPart(isReleasingOwnLock(context) ? null : lock.view);
  if (can.change) return part;
  const [long, short = long] = part.texts;
  // The SNAPSHOT badge implies READ-ONLY, so that word may go.
  const shortest = model.inventory.copy?.kind === 'snapshot' ? [part.tone === 'plain' ? '' : short] : [];
  return part.tone === 'plain'
    ? { tone: 'strong', texts: ['READ-ONLY', ...shortest] }
    : { tone: part.tone, texts: [`READ-ONLY · ${long}`, `READ-ONLY · ${short}`, ...shortest] };
}

/** Returns the part for a lock that no open change of this console holds. */
function holderPart(view: LockView | null): Part {
  const who = hasKnownOwner(view) ? formatLockOwner(view) : '';
  const by = who === '' ? '' : ` by ${fitText(who, Math.min(width(who), 24))}`;
  switch (view?.kind) {
    case 'held':
      // Without a record somebody is just taking or releasing it. So is this console, as its change is over.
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
  const sign =
    isStale || trafficVerdict(view.traffic) === 'unknown'
      ? '?'
      : severityGlyph[describeTraffic(view.traffic).tone];
  return { tone, texts: [text, `traffic ${sign} ${formatDuration(testAge(view.traffic, wall))} ago`] };
}

/** The age up to which data is called live. A count of seconds would make a new frame every second. */
const liveAge = 3000;

/** Returns the age of the oldest poll. It turns red when one interval was missed and the next answer is late, too. */
function dataAge({ model: { view, now, inventory } }: ScreenContext) {
  if (inventory.copy?.kind === 'snapshot') return span(inventory.copy.takenAt, 'strong');
  const polls = view.peers.flatMap(({ host }) => (host.poll === null ? [] : [host.poll.at]));
  if (polls.length < view.peers.length)
    return span(`checked ${polls.length} of ${view.peers.length}`, 'info');
  const oldest = now - Math.min(now, ...polls);
  const late = oldest > inventory.interval * 2 + 1000;
  return span(
    oldest < liveAge && !late ? 'live' : `updated ${formatTimeAgo(oldest)}`,
    late ? 'critical' : 'dim',
  );
}

/** Returns the health. Right after a change, a warning may come from files that were read before it, so it waits for new readings. */
function currentHealth({ model: { view }, change, lock }: ScreenContext): StatusText {
  const health = describeHealth(view);
  const isOthers = hasKnownOwner(lock.view) && lock.view.whose !== 'this-console';
  const isReadAgain = change?.run.ended?.how === 'finished' && view.change && !isOthers;
  return isReadAgain && health.tone === 'warning' ? { tone: 'plain', text: 'checking' } : health;
}

/** The terminal width below which the age of fresh data makes way for the health. */
const minColumnsForAge = 50;

/** Draws the first line of every screen: the cluster's name, health and quorum, the lock, the last traffic test, and the age of the data. */
export function header(context: ScreenContext): Line {
  const { inventory, view } = context.model;
  const isSnapshot = inventory.copy?.kind === 'snapshot';
  const health = currentHealth(context);
  const quorum = describeQuorum(view);
  const tone = shownSeverity(view, health.tone);
  const sign = severityGlyph[tone];
  const healthPart: Part = {
    tone,
    texts: [
      `${sign} ${health.text}`,
      ...(health.nameless ? [`${sign} ${health.nameless}`] : []),
      `${sign} ${health.short ?? health.text}`,
    ],
  };
  const short = quorum.short ?? quorum.text;
  const isOptional = quorum.tone === 'good' || isSnapshot;
  const quorumPart: Part = {
    tone: quorum.tone,
    texts: [quorum.text, short, quorum.shortest ?? short, ...(isOptional ? [''] : [])],
  };
  // During a change the health is left out, because it would report the change's own effects.
  const isSame = quorum.text.toLowerCase() === health.text.toLowerCase();
  const parts =
    context.change?.run.ended === null
      ? [lockPart(context), quorumPart]
      : [healthPart, ...(isSame ? [] : [quorumPart]), lockPart(context)];
  const copy = inventory.copy ? ` ${inventory.copy.kind.toUpperCase()}` : '';
  const name = span(
    `${copy} ${fitText(view.cluster, Math.min(width(view.cluster), 24))} `,
    badgeTone(inventory.color),
  );
  let age = dataAge(context);
  const room = context.columns - lineWidth([name, age]) - 3;
  const shorter = parts.map(() => 0);
  const left = (levels: readonly number[] = shorter, more: Line = []): Line =>
    parts
      .map(({ tone, texts }, at) => span(texts[Math.min(levels[at] ?? 0, texts.length - 1)] ?? '', tone))
      .concat(more)
      .filter(({ text }) => text !== '')
      .flatMap((part, at) => [span(at === 0 ? ' ' : '   '), part]);
  const shorten = (from: number, rounds: readonly number[]): void => {
    for (const round of rounds)
      for (let at = parts.length - 1; at >= from && lineWidth(left()) > room; at -= 1)
        shorter[at] = Math.max(shorter[at] ?? 0, round);
  };
  // The name of a finding says more than the long form of the quorum.
  if (parts[0] === healthPart) shorten(1, [1, 2]);
  shorten(0, [1, 2, 3]);
  if (inventory.copy?.kind === 'snapshot' && lineWidth(left()) > room)
    age = span(inventory.copy.takenOn, 'strong');
  // Traffic gets the room that is left. For a test, the quorum gets shorter, and goes only if it is fine.
  const [last, { isRunning }] = [context.model.view.traffic ?? null, context.model.traffic];
  const traffic = trafficPart(context);
  const quorumLevels =
    last === null && !isRunning ? [[0]] : quorum.tone === 'good' ? [[0, 1, 2], [3]] : [[0, 1, 2]];
  const withTraffic = (text: string, level: number): Line =>
    left(
      shorter.map((own, at) => (parts[at] === quorumPart ? Math.max(own, level) : own)),
      [span(text, traffic.tone)],
    );
  const fitting = (context.change?.run.ended === null ? [] : quorumLevels)
    .flatMap((levels) => traffic.texts.flatMap((text) => levels.map((level) => withTraffic(text, level))))
    .find((candidate) => lineWidth(candidate) <= room);
  const isAgeLeftOut = context.columns < minColumnsForAge && age.tone === 'dim';
  return withRight([name, ...(fitting ?? left())], isAgeLeftOut ? '' : age.text, age.tone);
}
