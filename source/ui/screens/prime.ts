import { memoize } from '../../base/memoize.ts';
import { formatDuration, listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { preCheckBlockReason } from '../../change/planning.ts';
import { restartPeer } from '../../change/procedures/restart.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { proseForView, renderForView } from '../../cluster/describe/names.ts';
import { describePeer, displayName, stoppedPeers } from '../../cluster/describe/peer-status.ts';
import { describeElection } from '../../cluster/describe/prime-progress.ts';
import { type Election, isPrimeWaiting, primeScreenPeer, readElection } from '../../cluster/ipam/election.ts';
import { bodyHeight, clipboardText, createDrawing, type Drawing } from '../drawing.ts';
import { keyHints } from '../key-hints.ts';
import { whyChangeCannotStart } from '../keys/refusals.ts';
import { mainPane, mainTextWidth } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { blank, type Line, line, paragraph, span, withRight, wrap, wrapWithLabel } from '../text/spans.ts';
import type { ScreenOf } from '../ui-state.ts';
import { detailsOf, placeholderBody, scrollPane } from './focus.ts';

// `weave prime` starts the election in which the peers first divide weave's address range. It waits until a quorum of
// peers takes part, and this screen shows who is missing.

/** Draws the peers grouped by their state: `up h1 h2`, `stopped h3 h4`. Only those that count for the election are up. */
function stateLines(
  { model: { view }, columns }: ScreenContext,
  { peer: elector, answers, missing }: Election,
): readonly Line[] {
  const stateText = (peer: PeerView) => {
    if (!peer.reported) return describePeer(peer, view).text;
    return answers && missing.includes(peer.id) ? `no link to ${displayName(view, elector)}` : 'up';
  };
  const states = Map.groupBy(view.peers, stateText);
  const stateWidth = Math.max(...[...states.keys()].map(({ length }) => length));
  return [...states].flatMap(([state, peers]) =>
    wrapWithLabel(
      `  ${state.padEnd(stateWidth)}   `,
      renderForView(view, listHosts(peers)),
      mainTextWidth(columns),
    ),
  );
}

/** Returns the stopped peers, each with why it can't be started now, if so. */
const possibleStarts = memoize((view: ClusterView) =>
  stoppedPeers(view).map((id) => ({ id, blocked: preCheckBlockReason(view, restartPeer.kind, id) })),
);

const startablePeers = (view: ClusterView) =>
  possibleStarts(view).flatMap(({ id, blocked }) => (blocked === null ? id : []));

/** Draws what a person can do while prime waits on the peer `name`: start a stopped peer, or leave. */
function waitingAdvice(context: ScreenContext, name: string): readonly Line[] {
  const { view } = context.model;
  const lines: Line[] = [];
  const [stopped, ...otherStopped] = startablePeers(view);
  const [first] = possibleStarts(view);
  const mayStart = whyChangeCannotStart(context) === null;
  if (mayStart && stopped === undefined && first?.blocked) {
    const why = msg`${hostRef(first.id)} can't be started now: ${first.blocked}`;
    lines.push(blank, ...paragraph(proseForView(view, why), mainTextWidth(context.columns)));
  } else if (mayStart && stopped !== undefined) {
    const note =
      otherStopped.length > 0 && otherStopped.length === possibleStarts(view).length - 1
        ? ' (any of them helps)'
        : '';
    lines.push(blank, [span('R', 'key'), span(`  start ${displayName(view, stopped)}${note}`)]);
  }
  const leave = `You can leave this screen: weave prime keeps waiting on ${name}.`;
  return [...lines, blank, ...paragraph(leave, mainTextWidth(context.columns))];
}

/** Draws the screen that shows what `weave prime` waits for: how many peers are missing, which, and why. */
export function primeScreen(context: ScreenContext, at: ScreenOf<'prime'>): Drawing {
  const { model, columns } = context;
  const { view, elections, now } = model;
  const id = primeScreenPeer(view, elections, at.id ?? null);
  const election = id === null ? null : readElection(view, id);
  const [headline, ...explanations] = election === null ? [] : describeElection(view, election);
  if (id === null || election === null || headline === undefined)
    return createDrawing(placeholderBody('No peer answers.'), keyHints(context, id));

  const name = displayName(view, id);
  const isWaiting = isPrimeWaiting(election);
  const since = elections.get(id) ?? null;
  const waitingTime = since === null ? '' : `waiting ${formatDuration(now - since)}`;
  const room = mainTextWidth(columns);
  const [title = '', ...titleOverflow] = wrap(
    `${severityGlyph[headline.tone]} ${headline.text}`,
    room - waitingTime.length - 2,
  );
  const activity = isWaiting ? `weave prime is waiting on ${name}` : `weave prime on ${name}`;
  const pane = mainPane(columns, election.done ? 'prime: done' : activity, headline.tone, [
    withRight(line(title, 'strong'), waitingTime),
    ...titleOverflow.map((text) => line(text)),
    blank,
    ...stateLines(context, election),
    ...(isWaiting ? waitingAdvice(context, name) : []),
  ]);

  const details = (width: number) =>
    explanations.flatMap(({ tone, text }) =>
      wrapWithLabel(span(`${severityGlyph[tone]} `, tone), text, width),
    );
  const height = bodyHeight(context);
  const { below, aside } = detailsOf('DETAILS', columns, height, details);
  const { body, page, maxScroll } = scrollPane(pane, below, height, at.scroll ?? 0, 'more lines');
  // While prime waits, the keys act on a stopped peer, because starting it helps.
  const target = isWaiting ? (startablePeers(view)[0] ?? null) : id;
  return createDrawing({ ...body, aside }, keyHints(context, target), {
    page,
    maxScroll,
    cursor: target,
    subject: { name: 'prime', text: () => clipboardText([...pane.lines, ...details(room)]) },
  });
}
