import { assert, beforeAll, describe, expect, it } from 'vitest';
import { findDependents } from '../../source/host/applications/dependents.ts';
import { EXTRAS } from '../../source/host/facts/extras.ts';
import { knownFact, knownValue } from '../../source/host/facts/known.ts';
import { portObstacle } from '../../source/host/startup/port-obstacles.ts';
import { factsOf } from '../support/cluster/world.ts';
import { textOf } from '../support/plans/messages.ts';
import { play, type Reading, type Scene } from './machine.ts';

// No plan runs a hook.
const PLAN = Object.fromEntries(EXTRAS.map((extra) => [extra, extra !== 'ready']));
const CHANGE = { applications: true, starts: true, modules: true };

const NO_MODULES = 'mount -t tmpfs none /lib/modules';
const REFUSAL = '/etc/modprobe.d/refuse.conf';

const LOOKING = {
  polling: {},
  plan: { options: PLAN },
  'plan in a container': { prepare: NO_MODULES, options: PLAN },
  'plan after an update': {
    prepare: `${NO_MODULES}; mkdir -p /lib/modules/99/kernel; : >/lib/modules/99/modules.dep`,
    options: { starts: true },
  },
  'polling with a firewall': { prepare: 'modprobe br_netfilter; iptables -P FORWARD DROP' },
} satisfies Record<string, Scene>;

const SCENES = {
  ...LOOKING,
  'change without modules': {
    prepare: `mkdir -p /etc/modprobe.d; printf 'install %s_diag /bin/false\\n' unix inet tcp udp >${REFUSAL}`,
    options: CHANGE,
  },
  change: { prepare: `rm ${REFUSAL}`, options: CHANGE },
} satisfies Record<string, Scene>;
type SceneName = keyof typeof SCENES;

const FOUND_BY_PROC = ['by-argument.service', 'by-port.service', 'by-variable.service'];

let readings: Record<SceneName, Reading>;
beforeAll(() => {
  readings = play(SCENES);
});

function applicationsIn(scene: SceneName) {
  const applications = knownValue(readings[scene].facts.applications);
  assert(applications);
  return applications;
}

/** Returns the units that a change would start again after a stop of weave. */
const dependentsIn = (scene: SceneName) =>
  findDependents(applicationsIn(scene))
    .all.map(({ name }) => name)
    .sort();

/** Returns what the ports mean for a first start of weave, with the weight in front. */
function portVerdictIn(scene: SceneName): string {
  const container = knownFact({ status: 'absent', exitCode: null, restartPolicy: null });
  const { inUse, ipv6OnlyPorts } = readings[scene].facts;
  const result = portObstacle(factsOf('h1', { container, inUse, ipv6OnlyPorts }));
  return result && 'weight' in result ? `${result.weight}: ${textOf(result.because('h1'))}` : 'no obstacle';
}

it.each(Object.keys(LOOKING) as SceneName[])('%s loads no module', (scene) => {
  expect(readings[scene].loaded).toEqual([]);
});

describe('a plan', () => {
  it.each(['routes', 'firewall', 'inUse', 'iptables', 'systemd', 'running', 'hooks', 'bootId'] as const)(
    'knows the fact %s',
    (name) => expect(readings.plan.facts[name]).toMatchObject({ known: true }),
  );

  it.each(['plan', 'plan in a container'] as const)(
    'finds the clients of the proxy that /proc shows: %s',
    (scene) => {
      expect(dependentsIn(scene)).toEqual(FOUND_BY_PROC);
      expect(applicationsIn(scene).proxyClients).toMatchObject({ known: false, reason: 'would-load' });
    },
  );

  it('warns of the sockets that may take IPv4, and is not blocked', () => {
    expect(portVerdictIn('plan')).toMatch(/^unchecked: .*53\/udp/);
  });

  it.each([
    ['plan', { known: true, value: true }],
    ['plan in a container', { known: false, reason: 'no-modules' }],
    ['plan after an update', { known: true, value: 'deleted' }],
  ] as const)('tells what it can of openvswitch: %s', (scene, fact) => {
    expect(readings[scene].facts.openvswitch).toMatchObject(fact);
  });
});

it('polling reads the firewall once it has rules', () => {
  expect(readings['polling with a firewall'].facts.firewall).toMatchObject({ value: { kind: 'policy' } });
});

describe('a started change', () => {
  it('finds every unit that is connected to the proxy', () => {
    expect(dependentsIn('change')).toEqual([...FOUND_BY_PROC, 'without-sign.service']);
  });

  it('is blocked by the socket that takes IPv4, and not by the other', () => {
    expect(portVerdictIn('change')).toMatch(/^fatal: .*has port 6783\/tcp 6783\/udp,/);
  });

  it('loads only the modules of ss', () => {
    expect(readings.change.loaded).toEqual(['inet_diag', 'tcp_diag', 'udp_diag', 'unix_diag']);
  });

  it("doesn't take the silence of ss for an answer if the site has turned those off", () => {
    const scene = 'change without modules';
    expect(applicationsIn(scene).proxyClients).toMatchObject({ known: false, reason: 'no-diag' });
    expect(dependentsIn(scene)).toEqual(FOUND_BY_PROC);
    expect(portVerdictIn(scene)).toMatch(/^unchecked: /);
  });
});
