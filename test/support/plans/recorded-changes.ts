import type { RunEffect } from '../../../source/change/engine/run.ts';
import type { TrafficTest } from '../../../source/cluster/traffic/traffic-test.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';
import { leftoverFacts } from '../cluster/host-facts.ts';
import {
  factsOf,
  fileOf,
  type Given,
  host,
  type Inspection,
  inspectionOf,
  type Look,
  noContainer,
  peersLine,
  spareOf,
  tracedAll,
  unitOf,
} from '../cluster/world.ts';

/** What the hosts are like: changed by the commands of the steps, as real ones would be. */
export type Fixture = {
  reports: Record<string, Look>;
  outside?: Record<string, PeerReport | null>;
  readings: Map<string, Inspection>;
  /** What each traffic test finds. By default all works. */
  traffic?: TrafficTest;
};

export const five = ['h1', 'h2', 'h3', 'h4', 'h5'];
export const six = [...five, 'h6'];

const nameAt = (address: string): string => six.find((name) => host(name) === address) ?? address;

export const addFixture = (): Fixture => ({
  reports: tracedAll('18-golden-add/0-before', ...five),
  outside: { [host('h6')]: null },
  readings: new Map([
    ...five.map((name) => [host(name), inspectionOf(name)] as const),
    [host('h6'), spareOf('h6')],
  ]),
});

export const member = (name: string, lines: string[]) => inspectionOf(name, { file: fileOf(lines) });

/** The hosts of the captured addition, by step. */
export const playAdd = (fixture: Fixture) => (effect: Extract<RunEffect, { kind: 'run' }>) => {
  const at = host('h6');
  if (effect.step === 'write-file')
    fixture.readings.set(at, spareOf('h6', { file: fileOf([peersLine(...six), 'WEAVE_MTU=1400']) }));
  if (effect.step === 'launch') {
    fixture.reports = tracedAll('18-golden-add/3-after-launch', ...five);
    fixture.outside = tracedAll('18-golden-add/3-after-launch', 'h6');
    fixture.readings.set(at, member('h6', [peersLine(...six), 'WEAVE_MTU=1400']));
  }
  if (effect.step.startsWith('list:'))
    fixture.readings.set(effect.on, member(nameAt(effect.on), [peersLine(...six), 'WEAVE_MTU=1400']));
  if (effect.step.startsWith('connect:')) {
    const after = tracedAll('18-golden-add/7-after', ...six);
    fixture.reports = { ...fixture.reports, [effect.on]: after[effect.on] as PeerReport };
  }
};

export const removeFixture = (): Fixture => ({
  reports: tracedAll('19-golden-remove/1-before', ...six),
  readings: new Map(six.map((name) => [host(name), member(name, [peersLine(...six), 'WEAVE_MTU=1400'])])),
});

export const rest = ['h1', 'h2', 'h4', 'h5', 'h6'];

export const playRemove = (fixture: Fixture) => (effect: Extract<RunEffect, { kind: 'run' }>) => {
  const at = host('h3');
  const there = fixture.readings.get(at);
  const before = there?.kind === 'facts' ? there.facts : factsOf('h3');
  const become = (given: Given) => fixture.readings.set(at, inspectionOf('h3', { facts: before, ...given }));
  if (effect.step === 'disable') become({ unit: unitOf({ enabled: 'disabled' }) });
  if (effect.step === 'reset') {
    fixture.reports = {
      ...fixture.reports,
      ...tracedAll('19-golden-remove/5-after-reset', ...rest),
      [at]: 'refused',
    };
    become({
      unit: unitOf({ active: 'inactive', sub: 'dead', enabled: 'disabled' }),
      container: noContainer,
      ...leftoverFacts({ container: false, volume: false, bridge: false }),
    });
  }
  if (effect.step.startsWith('list:'))
    fixture.readings.set(effect.on, member(nameAt(effect.on), [peersLine(...rest), 'WEAVE_MTU=1400']));
  if (effect.step.startsWith('forget:')) {
    const after = tracedAll('19-golden-remove/9-after', ...rest);
    fixture.reports = { ...fixture.reports, [effect.on]: after[effect.on] as PeerReport };
  }
  if (effect.step === 'retire-file') become({ file: fileOf(['WEAVE_MTU=1400']) });
};
