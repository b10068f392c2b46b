import { expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { renderForView } from '../../../source/cluster/describe/names.ts';
import { describeEncryption } from '../../../source/cluster/describe/transport.ts';
import { listGaps } from '../../../source/cluster/gaps.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { IpsecState } from '../../../source/host/facts/ipsec.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import { fastdpHosts } from '../../support/cluster/fastdp.ts';
import { known, unitFacts } from '../../support/cluster/host-facts.ts';

type Facts = Partial<HostFacts>;

const rules = (state: IpsecState): Facts => ({
  ipsec: known(new Map([1, 2, 3].map((at) => [`10.0.0.${at}`, state]))),
});
const [WHOLE, FLUSHED] = [rules('whole'), rules('unmarked')];
const NO_CONTAINERS = { containerMacs: new Map() };

/** Three peers with a password. In the recordings with a fallback, that is between h3 and the others. */
function viewOf(recording: string, facts: readonly Facts[], word = 'encrypted'): ClusterView {
  const paths = { h1: NO_CONTAINERS, h2: NO_CONTAINERS, h3: NO_CONTAINERS };
  const hosts = fastdpHosts(recording, paths, (text) =>
    text
      .replaceAll('"Encryption":false', '"Encryption":true')
      .replace(/"Info":"(?=fastdp|sleeve)/g, `$&${word} `),
  ).map((host, at) => {
    if (host.reading?.kind !== 'facts') return host;
    const reading = { ...host.reading, facts: { ...host.reading.facts, ...(facts[at] ?? WHOLE) } };
    return { ...host, reading, lastReading: reading };
  });
  return buildView('c', hosts, { now: 1000 });
}

const aboutLinks = (view: ClusterView) => collectFindings(view).filter(({ id }) => /^ipsec|^link/.test(id));

it.each<[string, Parameters<typeof viewOf>, string, string[]]>([
  ['all rules', ['healthy', []], 'encrypted', []],
  [
    'a flush on all hosts',
    ['healthy', [FLUSHED, FLUSHED, FLUSHED]],
    'not encrypted',
    ['critical Traffic from h1 h2 h3 is not encrypted'],
  ],
  [
    'a flush on one host, whose packets the others drop',
    ['udp6784-one-way', [FLUSHED]],
    'encrypted in part',
    ['critical Traffic from h1 is not encrypted', 'critical The link of h3 to h2 fell back to sleeve'],
  ],
  [
    'a flush after which both ends use sleeve',
    ['udp6784-both-ways', [WHOLE, WHOLE, FLUSHED]],
    'encrypted',
    ["warning Weave's rules for IPsec are gone on h3"],
  ],
  [
    'no mark for what comes in',
    ['healthy', [rules('unrecognized')]],
    'encrypted',
    ["critical Weave's rules for IPsec are gone on h1"],
  ],
  [
    'a flush of filter',
    ['healthy', [rules('unguarded')]],
    'encrypted',
    ['warning h1 accepts unencrypted packets'],
  ],
  [
    'a rule of the site above the jump',
    ['healthy', [rules('bypassed')]],
    'encrypted in part',
    ['critical Fast datapath on h1 is not encrypted'],
  ],
  ['trusted subnets', ['healthy', [FLUSHED], 'unencrypted'], 'not encrypted', []],
  [
    'links that are younger than the reading',
    ['healthy', [{ ipsec: known(new Map()) }]],
    'encryption not checked',
    [],
  ],
  [
    'a weave that is starting',
    ['healthy', [{ ...FLUSHED, unit: known(unitFacts({ active: 'activating' })) }]],
    'encrypted in part',
    [],
  ],
])('with %s', (_, given, word, titles) => {
  const view = viewOf(...given);
  expect(aboutLinks(view).map(({ severity, title }) => `${severity} ${title}`)).toEqual(titles);
  expect(describeEncryption(view)).toBe(word);
});

it.each<[string, Parameters<typeof viewOf>, RegExp]>([
  ['one flushed host', ['healthy', [WHOLE, FLUSHED]], /restart h2/],
  ['all hosts flushed', ['healthy', [FLUSHED, FLUSHED, FLUSHED]], /restart --all/],
  [
    'a kernel without esp4',
    ['udp6784-both-ways', [WHOLE, WHOLE, { ...rules('unset'), missingIpsecModules: known(['esp4']) }]],
    /^The kernel of h3 can't load the module esp4.* restart h3/s,
  ],
  [
    'links without rules of their own',
    ['udp6784-both-ways', [WHOLE, WHOLE, rules('unset')]],
    /IPsec.* restart h3/s,
  ],
  ['a fallback with all rules', ['udp6784-both-ways', []], /Open UDP port 6784 and ESP/],
])('advises for %s', (_, given, advice) => {
  const view = viewOf(...given);
  const [finding] = aboutLinks(view);
  expect(`${finding?.because} ${renderForView(view, finding?.remedy ?? '')}`).toMatch(advice);
});

it('says without root that the encryption was not checked', () => {
  const firewall = { known: false, because: 'that needs root', reason: 'needs-root' } as const;
  const view = viewOf('healthy', [{ firewall, ipsec: known(null) }]);
  expect(listGaps(view).filter(({ subject }) => subject === 'encryption')).toEqual([
    { host: '10.0.0.1', subject: 'encryption', cause: 'rights', because: 'that needs root' },
  ]);
  expect(describeEncryption(view)).toBe('encryption not checked');
});
