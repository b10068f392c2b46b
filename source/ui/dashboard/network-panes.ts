import { memoize } from '../../base/memoize.ts';
import { formatCount, upperFirst } from '../../base/text/formatting.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { hostsInMaintenance } from '../../cluster/maintenance.ts';
import { describeTraffic, summarizeTraffic } from '../../cluster/traffic/describe.ts';
import { describeLastTest } from '../../cluster/traffic/describe-last-test.ts';
import { isFailure, type TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Model } from '../../session/model.ts';
import { firstLines, fitsTitle, type PaneContent, textWidth, thinPane } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import {
  brokenLinkLines,
  legend,
  linkLegend,
  linkSign,
  matrixWidth,
  peerMatrix,
  signOfLink,
} from '../screens/links.ts';
import { type Line, line, paragraph, type Span, span, wrapWithLabel } from '../text/spans.ts';
import { smallClusterSize } from './peer-list.ts';

// The dashboard's two panes about the network. `links` shows which weave routers are connected to each other. `traffic`
// shows the last traffic test, which sends packets as containers do, and can fail although all routers are linked.

/** The key that shows the links for which the pane has no room. */
const allLinksKey = 'm';

/** Whether the matrix of all pairs fits into a pane. */
const hasRoomForMatrix = (model: Model, width: number, room: number): boolean =>
  model.view.peers.length <= Math.min(smallClusterSize, room - 1) && matrixWidth(model) <= textWidth(width);

/** Draws the pairs without a link, or a sentence if there are none. */
function linkList(view: ClusterView, columns: number): readonly Line[] {
  const broken = brokenLinkLines(view, columns);
  if (broken.length > 0) return broken;
  const count = view.peers.length;
  const pairs = formatCount((count * (count - 1)) / 2);
  if (hostsInMaintenance(view).size > 0)
    return wrapWithLabel(
      span('○ ', 'info'),
      'No link is missing apart from those of the maintenance.',
      columns,
    );
  if (view.quorum.mesh.answering === count)
    return wrapWithLabel(span('✔ ', 'good'), `All ${pairs} pairs are linked.`, columns);
  return wrapWithLabel(span('? ', 'unknown'), 'Not all peers have answered.', columns);
}

/** Creates a pane with a matrix, and its legend in the frame. */
const matrixPane = (
  title: string,
  width: number,
  matrix: readonly Line[],
  explain: (matrix: readonly Line[]) => Line,
): PaneContent => ({
  ...thinPane(title, width, matrix),
  footer: [span(' '), ...explain(matrix), span(' ')],
});

/** Returns the pane with the links between the routers, in at most `room` lines of text. */
export function linksPane({ model }: ScreenContext, width: number, room: number): PaneContent {
  const columns = textWidth(width);
  if (!hasRoomForMatrix(model, width, room))
    return thinPane('links', width, firstLines(linkList(model.view, columns), room, allLinksKey));
  return matrixPane('links', width, peerMatrix(model, columns, signOfLink(model.view)), linkLegend);
}

const trafficLegend = (matrix: readonly Line[]) =>
  legend(matrix, [linkSign.established, 'works'], [linkSign.none, 'fails']);

/** Returns a function that gives the symbol for what a test found between two peers. */
const trafficSigns = memoize(({ pairs }: TrafficTest) => {
  const results = new Map(pairs.map(({ from, to, result }) => [`${from} ${to}`, result]));
  return (from: PeerView, to: HostAddress): Span => {
    const result = results.get(`${from.id} ${to}`) ?? 'unknown';
    if (result === 'ok') return linkSign.established;
    return isFailure(result) ? linkSign.none : linkSign.unknown;
  };
});

const summaryOf = memoize(summarizeTraffic);

/** Returns the pane with the last test of traffic between containers, in at most `room` lines of text. */
export function trafficPane({ model, wall, can }: ScreenContext, width: number, room: number): PaneContent {
  const lastTest = model.view.traffic;
  const columns = textWidth(width);
  if (lastTest === undefined) {
    const text = `Not tested yet. Linked routers don't prove that containers can talk.`;
    const key: Line = [span('t', 'key'), span('  test traffic')];
    const lines = [...paragraph(text, columns, 'dim'), ...(can.testTraffic ? [line(''), key] : [])];
    return thinPane('traffic', width, lines.slice(0, room));
  }
  const { text, tone, isStale } = describeLastTest(model.view, wall);
  // A test can be stale or report a problem although every pair passed. Its all-green matrix would hide that.
  const isMisleading = tone !== 'plain' && lastTest.pairs.every(({ result }) => result === 'ok');
  if (!isMisleading && hasRoomForMatrix(model, width, room))
    return matrixPane(text, width, peerMatrix(model, columns, trafficSigns(lastTest)), trafficLegend);

  const title = fitsTitle(text, width) ? text : 'traffic';
  const textPane = (summary: string) => thinPane(title, width, paragraph(summary, columns).slice(0, room));
  if (isStale)
    return textPane(
      'The test no longer counts: a peer has come or gone, firewall rules have changed, or a new fault has appeared. t tests again.',
    );
  if (isMisleading) return textPane(`${upperFirst(describeTraffic(lastTest).text)}.`);
  return textPane(summaryOf(lastTest));
}

/**
 * Returns the pane of traffic if the last test found a fault that the links don't show; otherwise that of the
 * links.
 */
export function linksOrTraffic(context: ScreenContext, width: number, room: number): PaneContent {
  const { view } = context.model;
  const isLinked = view.peers.every(({ links }) => links.established >= links.expected);
  const hasFailed = view.traffic?.pairs.some(({ result }) => isFailure(result));
  if (isLinked && hasFailed) return trafficPane(context, width, room);
  return linksPane(context, width, room);
}
