import { expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { renderForView } from '../../../source/cluster/describe/names.ts';
import { describeTransports } from '../../../source/cluster/describe/transport.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { BridgeFacts } from '../../../source/host/bridge-facts.ts';
import { fastdpHosts } from '../../support/cluster/fastdp.ts';

const viewOf = (...given: Parameters<typeof fastdpHosts>) =>
  buildView('c', fastdpHosts(...given), { now: 1000 });
const found = (view: ClusterView) => collectFindings(view).map(({ severity, id }) => `${severity} ${id}`);
const onAll = (path: Partial<BridgeFacts>) => ({ h1: path, h2: path, h3: path });
const NO_CONTAINERS = onAll({ containerMacs: new Map() });

it.each<[string, Parameters<typeof fastdpHosts>, string[]]>([
  ['a healthy cluster', ['healthy'], []],
  ['UDP 6784 dropped both ways', ['udp6784-both-ways'], ['critical flows-stale', 'warning link-fallback']],
  [
    'the same, when the containers of the flows are gone',
    ['udp6784-both-ways', NO_CONTAINERS],
    ['warning link-fallback'],
  ],
  ['UDP 6784 dropped one way', ['udp6784-one-way'], ['critical link-fallback']],
  [
    'the VXLAN link down',
    ['vxlan-down', { h3: { downVxlan: 'vxlan-6784' } }],
    ['critical flows-stale', 'warning vxlan-down'],
  ],
  [
    'the same, before weave has noticed',
    ['healthy', { h3: { downVxlan: 'vxlan-6784' } }],
    ['warning vxlan-down'],
  ],
])('finds with %s', (_, given, expected) => {
  expect(found(viewOf(...given))).toEqual(expected);
});

it("clears the flows of each host by the name of that host's datapath", () => {
  const [finding] = collectFindings(viewOf('udp6784-both-ways', { h3: { kind: 'fastdp' } }));
  const names = finding?.repair?.map(({ command }) => /add-datapath-interface (\w+)/.exec(command)?.[1]);
  expect(names).toEqual(['datapath', 'datapath', 'weave']);
});

it('names the containers that have stale flows', () => {
  const paths = { ...NO_CONTAINERS, h3: { containerMacs: new Map([['52:39:85:41:56:25', 'c3']]) } };
  expect(collectFindings(viewOf('udp6784-both-ways', paths))[0]?.because).toContain('VXLAN: c3 on h3.');
});

it.each([
  ['is silent about a link that is seconds old', true, undefined],
  ['says since when a link uses sleeve', false, expect.stringContaining('Since 2026-12-27 20:22:58 UTC')],
])("by weave's log, it %s", (_, isRecent, because) => {
  const peers = viewOf('healthy').peers.map(({ name }) => ({
    peer: `${name}`,
    time: '2026-12-27T20:22:58.688Z',
    isRecent,
  }));
  const view = viewOf('udp6784-both-ways', onAll({ containerMacs: new Map(), sleeveSince: peers }));
  expect(collectFindings(view)[0]?.because).toEqual(because);
});

it('waits 15 s with a link that it saw come up', () => {
  const linked = fastdpHosts('udp6784-both-ways', NO_CONTAINERS);
  const unlinked = fastdpHosts('udp6784-both-ways', NO_CONTAINERS, (text) =>
    text.replaceAll('"established"', '"pending"'),
  );
  const first = buildView('c', linked, { now: 2000, previous: buildView('c', unlinked, { now: 1000 }) });
  const later = buildView('c', linked, { now: 17_000, previous: first });
  expect([found(first), found(later)]).toEqual([[], ['warning link-fallback']]);
});

const encrypted = (sleeveMtu: number) => (text: string) =>
  text.replaceAll('"Info":"sleeve', '"Info":"encrypted   sleeve').replaceAll('1438', `${sleeveMtu}`);

it.each([
  ['a port', (text: string) => text, 'Open UDP port 6784 between'],
  ['a path that has shrunk', (text: string) => text, 'ping -c 3 -M do -s 1398 10.0.0.3'],
  ['an encrypted path that has shrunk', encrypted(1414), 'ping -c 3 -M do -s 1432 10.0.0.3'],
  ['ESP', encrypted(1414), 'ESP (IP protocol 50)'],
  ['ESP, on a path of 1460 bytes, which just fits', encrypted(1374), 'ESP (IP protocol 50)'],
  ['an encrypted path of 1459 bytes', encrypted(1373), 'WEAVE_MTU=1372'],
  ['an encrypted path of 1400 bytes', encrypted(1314), 'WEAVE_MTU=1316'],
  ['a path of 1400 bytes', (text: string) => text.replaceAll('1438', '1338'), 'WEAVE_MTU=1348'],
])('takes %s for the likely reason', (_, edit, advice) => {
  const view = viewOf('udp6784-both-ways', NO_CONTAINERS, edit);
  expect(renderForView(view, collectFindings(view)[0]?.remedy ?? '')).toContain(advice);
});

it('has no fallback towards a peer without fast datapath', () => {
  const edit = (text: string, host: string) =>
    host === 'h3' ? text.replace('datapath (via ODP)', 'vethwe-pcap (via pcap)') : text;
  expect(found(viewOf('udp6784-both-ways', {}, edit))).toEqual([]);
});

it('describes the transport at each end', () => {
  const view = viewOf('udp6784-one-way');
  expect(describeTransports(view).map((text) => renderForView(view, text))).toEqual([
    'sleeve, not encrypted, MTU 1438: from h3 to h1 h2.',
    'fastdp, not encrypted, MTU 1376: all other links.',
  ]);
});
