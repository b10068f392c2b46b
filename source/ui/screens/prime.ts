import { describePeer, displayName } from '../../cluster/describe.ts';
import { electionLines } from '../../cluster/describe-election.ts';
import { electionSubject, readElection, waits } from '../../cluster/election.ts';
import { age } from '../../text/words.ts';
import { type Box, boxRoom, drawBox, sideBySide, spread, wideColumns } from '../box.ts';
import { whyNotNow } from '../commands/start.ts';
import { copied, type Drawing, fullScreen } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import type { ScreenInput } from '../screen-input.ts';
import type { Screen } from '../screens.ts';
import { blank, cell, indented, type Line, line, span, wrap } from '../spans.ts';
import { severityGlyph, severityTone } from '../words.ts';

/** `up h1 h2`, `stopped h3 h4`: the peers by their state. */
function stateLines({ model: { view } }: ScreenInput): readonly Line[] {
  const states = new Map<string, string[]>();
  for (const peer of view.peers) {
    const state = peer.host.poll?.kind === 'report' ? 'up' : describePeer(peer, view).text;
    states.set(state, [...(states.get(state) ?? []), displayName(view, peer.id)]);
  }
  const label = Math.max(...[...states.keys()].map((state) => state.length));
  return [...states].map(([state, names]) => line(`  ${cell(state, label)}   ${names.join('  ')}`));
}

/** What prime waits for: how many peers are missing, which, and why. */
export function primeScreen(scene: ScreenInput, at: Extract<Screen, { screen: 'prime' }>): Drawing {
  const { model, columns } = scene;
  const { view, elections, now } = model;
  const id = electionSubject(view, elections, at.id ?? null);
  const election = id === null ? null : readElection(view, id);
  const [first, ...rest] = election === null ? [] : electionLines(view, election);
  if (id === null || election === null || first === undefined)
    return fullScreen(scene, [blank, line(' No peer answers.')], keyBar(scene, 'prime', id));

  const name = displayName(view, id);
  const isWaiting = waits(election);
  const since = elections.get(id) ?? null;
  const waiting = since === null ? '' : `waiting ${age(now - since)}`;
  const room = boxRoom(columns);
  const [title = '', ...more] = wrap(
    `${severityGlyph[first.level]} ${first.text}`,
    room - waiting.length - 2,
  );
  // While prime waits, starting a stopped peer helps.
  const stopped = view.peers.filter((peer) => describePeer(peer, view).text === 'stopped');
  const target = isWaiting ? (stopped[0]?.id ?? null) : id;
  const help: readonly Line[] =
    whyNotNow(scene) === null && isWaiting && target !== null
      ? [
          blank,
          [
            span('R', 'strong'),
            span(`  start ${displayName(view, target)}${stopped.length > 1 ? ' (any of them helps)' : ''}`),
          ],
        ]
      : [];
  const box: Box = {
    title: election.done
      ? 'prime: done'
      : isWaiting
        ? `weave prime is waiting on ${name}`
        : `weave prime on ${name}`,
    tone: severityTone[first.level],
    lines: [
      spread(line(title, 'strong'), waiting, room),
      ...more.map((text) => line(text)),
      blank,
      ...stateLines(scene),
      ...help,
      ...(isWaiting ? [blank, line(`You can leave this screen: weave prime keeps waiting on ${name}.`)] : []),
    ],
  };
  const details = rest.flatMap(({ level, text }) =>
    wrap(text, (columns >= wideColumns ? columns - 97 : columns - 2) - 2).map((part, index) =>
      line(`${index === 0 ? severityGlyph[level] : ' '} ${part}`, severityTone[level]),
    ),
  );
  const drawn = drawBox(box, columns);
  const body =
    columns >= wideColumns
      ? sideBySide(drawn, details, columns)
      : [...drawn, blank, ...details.map(indented)];
  return fullScreen(scene, [blank, ...body], keyBar(scene, 'prime', target), {
    cursor: target,
    subject: { name: 'prime', text: copied([...box.lines, ...details]) },
  });
}
