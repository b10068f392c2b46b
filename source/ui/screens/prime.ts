import { formatDuration, listHosts } from '../../base/text/formatting.ts';
import type { PeerView } from '../../cluster/cluster-view.ts';
import { renderForView } from '../../cluster/describe/names.ts';
import { describePeer, displayName, stoppedPeers } from '../../cluster/describe/peer-status.ts';
import { describeElection } from '../../cluster/describe/prime-progress.ts';
import { isPrimeWaiting, primeScreenPeer, readElection } from '../../cluster/ipam/election.ts';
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

/** Draws the peers grouped by their state: `up h1 h2`, `stopped h3 h4`. */
function stateLines({ model: { view }, columns }: ScreenContext): readonly Line[] {
  const stateText = (peer: PeerView) => (peer.reported ? 'up' : describePeer(peer, view).text);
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

/** Draws what a person can do while prime waits on the peer `name`: start a stopped peer, or leave. */
function waitingAdvice(context: ScreenContext, name: string): readonly Line[] {
  const { view } = context.model;
  const lines: Line[] = [];
  const [stopped, ...otherStopped] = stoppedPeers(view);
  if (stopped !== undefined && whyChangeCannotStart(context) === null) {
    const note = otherStopped.length > 0 ? ' (any of them helps)' : '';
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
    ...stateLines(context),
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
  const target = isWaiting ? (stoppedPeers(view)[0] ?? null) : id;
  return createDrawing({ ...body, aside }, keyHints(context, target), {
    page,
    maxScroll,
    cursor: target,
    subject: { name: 'prime', text: () => clipboardText([...pane.lines, ...details(room)]) },
  });
}
