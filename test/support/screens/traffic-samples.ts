import type { TrafficTest } from '../../../source/cluster/traffic/traffic-test.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { Model } from '../../../source/session/model.ts';
import { container, containersOf, failing, pathOf, trafficTestOf } from '../cluster/containers.ts';
import { known } from '../cluster/host-facts.ts';
import { traceAddress } from '../cluster/traces.ts';
import { modelOf, recorded, WALL } from './models.ts';

const names = ['h1', 'h2', 'h3', 'h4', 'h5'];
const ids = names.map(traceAddress);

/** Five healthy hosts without containers, but for the facts that `over` has under their names. */
export const hostsWith = (over: Readonly<Record<string, Partial<HostFacts>>> = {}): HostState[] =>
  recorded('18-golden-add/0-before', names).map((host, at) => {
    if (host.lastReading === null) return host;
    const facts = {
      ...host.lastReading.facts,
      ...pathOf(),
      containers: containersOf([]),
      ...over[names[at] ?? ''],
    };
    const reading = { ...host.lastReading, facts };
    return { ...host, reading, lastReading: reading };
  });

/** Containers of every kind on h1 and h2. */
export const someContainers = {
  h1: {
    containers: containersOf([
      container('db', { addresses: ['10.32.0.7/12'], dnsNames: ['postgres.weave.local'] }),
      container('api-10', { method: 'plugin', addresses: ['10.32.0.70/12'], dnsNames: ['api.weave.local'] }),
      container('db-backup', { method: 'attach', addresses: ['10.32.0.8/12'], dnsNames: [] }),
      container('Shop', {
        addresses: ['10.32.0.9/12'],
        dnsNames: ['shop-frontend.weave.local', 'www.weave.local'],
      }),
    ]),
  },
  h2: {
    containers: containersOf([
      container('api-2', { addresses: ['10.40.0.1/12'], dnsNames: ['api.weave.local'] }),
    ]),
  },
};

const noRoot = {
  root: false,
  ...pathOf({ firewall: { known: false, because: 'that needs root' } }),
  containers: { known: false, because: 'Docker does not list them for this user', reason: 'unlisted' },
} as const;

/** A test of the five hosts that began three minutes ago. */
export const lastTest = (
  ...[resultOf, hosts]: [Parameters<typeof trafficTestOf>[1]?, Parameters<typeof trafficTestOf>[2]?]
): TrafficTest => ({
  ...trafficTestOf(ids, resultOf, hosts),
  wall: WALL - 190_000,
});

/** Returns the model with this as its last traffic test. */
export const tested = (model: Model, traffic: TrafficTest | undefined): Model => ({
  ...model,
  view: { ...model.view, traffic },
});

/** A cluster with containers, whose h5 gives this account no root. */
export const withContainers = (last?: TrafficTest): Model =>
  tested(modelOf(hostsWith({ ...someContainers, h5: noRoot })), last);

/** A cluster whose h2 has lost weave's rules, after a test in which the end on h5 did not start. */
export const cutOff = (): Model => {
  const [h2, h5] = [traceAddress('h2'), traceAddress('h5')];
  const last = lastTest((from, to) => failing('unknown', h5)(from, to) || failing('none', h2)(from, to), {
    [h2]: { faults: ['firewall'] },
    [h5]: { notTested: 'it needs root, and sudo wants a password', dns: 'unknown' },
  });
  const hosts = hostsWith({ h2: { ...pathOf({ firewall: known({ kind: 'policy' }) }) } });
  return tested(modelOf(hosts), last);
};
