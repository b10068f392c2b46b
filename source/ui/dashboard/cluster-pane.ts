import { memoize } from '../../base/memoize.ts';
import { formatCount, listNames, plural } from '../../base/text/formatting.ts';
import { formatIsoMinute } from '../../change/describe/record.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentContainerCount } from '../../cluster/containers/listing.ts';
import { renderForView } from '../../cluster/describe/names.ts';
import { describePeer } from '../../cluster/describe/peer-status.ts';
import { describeRoutes } from '../../cluster/describe/routes.ts';
import { describeDatapath, describeEncryption } from '../../cluster/describe/transport.ts';
import { addressUse } from '../../cluster/ipam/address-use.ts';
import { describeLastTest } from '../../cluster/traffic/describe-last-test.ts';
import { collectFindings } from '../../findings/index.ts';
import { whyNoTrafficTest } from '../keys/traffic.ts';
import { type PaneContent, separated, textWidth, thinPane } from '../pane-content.ts';
import { changeRecords, isChangeOpen, isReleasingOwnLock, type ScreenContext } from '../screen-context.ts';
import { type Field, fieldLines } from '../screens/peer.ts';
import { severityGlyph } from '../text/glyphs.ts';
import { type Line, span } from '../text/spans.ts';
import { smallClusterSize } from './peer-list.ts';

/** Returns each text once, without the placeholder `-` for a missing value. */
const distinctValues = (texts: readonly string[]): readonly string[] =>
  [...new Set(texts)].filter((text) => text !== '-');

/** Returns the versions, datapaths and encryption of the peers that answer: `2.8.1, sleeve, encrypted`. */
function describeWeave(view: ClusterView): string {
  const { reports, peers } = view;
  const awaitsFirstAnswer = reports.length === 0 && peers.some(({ host }) => host.poll === null);
  if (awaitsFirstAnswer) return 'not known yet';
  const all = reports.map(({ report }) => report);
  const versions = listNames(distinctValues(all.map(({ version }) => version)));
  const datapaths = distinctValues(all.map(describeDatapath)).join(' and ');
  const parts = [versions, datapaths, describeEncryption(view)];
  return parts.filter((text) => text !== '').join(', ') || 'no peer answers';
}

function describeContainers({ peers }: ClusterView): string {
  const counts = peers.flatMap(({ host }) => currentContainerCount(host) ?? []);
  const uncountedPeers = peers.length - counts.length;
  if (counts.length === 0) return 'not known';
  const total = formatCount(counts.reduce((sum, count) => sum + count, 0));
  return uncountedPeers > 0 ? `at least ${total}; not known on ${plural(uncountedPeers, 'peer')}` : total;
}

function describeAddresses(view: ClusterView): string {
  const use = addressUse(view);
  if (use === null) return view.space.range ?? 'not known';
  const usage = `${formatCount(use.used)} of ${formatCount(use.usable)} used in ${use.range}`;
  return use.isComplete ? usage : `at least ${usage}`;
}

function routeFields(view: ClusterView): readonly Field[] {
  const routes = describeRoutes(view);
  return routes === null ? [] : [['SSH', renderForView(view, routes)]];
}

const clusterFields = memoize((view: ClusterView): readonly Field[] => [
  ['weave', describeWeave(view)],
  ...routeFields(view),
  ['addresses', describeAddresses(view)],
  ['containers', describeContainers(view)],
]);

/** Returns the field with the last change that was made from this machine; none while any change runs. */
function lastChangeField(context: ScreenContext): readonly Field[] {
  const runsElsewhere = context.lock.view?.kind === 'held' && !isReleasingOwnLock(context);
  if (isChangeOpen(context.change) || runsElsewhere) return [];
  const last = changeRecords(context)
    .toSorted((a, b) => a.endedAt.localeCompare(b.endedAt))
    .at(-1);
  if (last === undefined) return [];
  const when = `${formatIsoMinute(last.endedAt)} UTC`;
  return [['last change', `${last.title}: ${last.result}, ${when}, ${last.people.at(-1)}`]];
}

/** Draws one health sign for each peer, in the order of the config, so that hundreds are seen at once. */
const heatMap = memoize((view: ClusterView, columns: number): readonly Line[] => {
  // A sign takes two columns, and a line holds a multiple of ten signs.
  const perLine = Math.max(10, Math.floor(columns / 20) * 10);
  const signs = view.peers.map((peer) => {
    const { tone } = describePeer(peer, view);
    return span(`${tone === 'good' ? '●' : severityGlyph[tone]} `, tone);
  });
  return Array.from({ length: Math.ceil(signs.length / perLine) }, (_, row) =>
    signs.slice(row * perLine, (row + 1) * perLine),
  );
});

/** Returns the pane with what holds for the whole cluster. */
export function clusterPane(context: ScreenContext, width: number): PaneContent {
  const { view } = context.model;
  const room = textWidth(width);
  const { result, tone } = describeLastTest(view, context.wall);
  // The texts name two keys: `t` starts a traffic test, and `f` opens the findings.
  const hint = !view.traffic && whyNoTrafficTest(context) === null ? '; t tests it' : '';
  const notes = collectFindings(view).filter(({ severity }) => severity === 'info');
  const fields: readonly Field[] = [
    ...clusterFields(view),
    ['traffic', `${result}${hint}`, tone],
    ...lastChangeField(context),
    ...notes.slice(0, 2).map(({ title }): Field => ['note', `${title} (f)`, 'info']),
  ];
  const map = view.peers.length > smallClusterSize ? heatMap(view, room) : [];
  return thinPane('cluster', width, separated(fieldLines(fields, room), map));
}
