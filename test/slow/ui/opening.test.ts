import { expect, it, onTestFinished } from 'vitest';
import type { HostState } from '../../../source/host/host-state.ts';
import type { ChangeService } from '../../../source/session/change/model.ts';
import type { Opening } from '../../../source/ui/ui-state.ts';
import { hostState, silent } from '../../support/cluster/host-state.ts';
import { host } from '../../support/cluster/world.ts';
import { playMaintenance } from '../../support/plans/played-change.ts';
import { five } from '../../support/plans/recorded-changes.ts';
import { modelOf, NOW, recorded } from '../../support/screens/models.ts';
import { locks } from '../../support/screens/samples.ts';
import { openScreen } from '../../support/screens/screen.ts';

const hosts = recorded('18-golden-add/0-before', five);
const withH2 = (why: Parameters<typeof silent>[0]) => hosts.with(1, hostState(host('h2'), silent(why, NOW)));

const open = (opening: Opening, states: readonly HostState[], over: Partial<ChangeService> = {}) => {
  const service = playMaintenance(over);
  const screen = openScreen({ model: modelOf(states), columns: 120, rows: 30, service, opening });
  onTestFinished(() => {
    screen.leave();
    return screen.ended;
  });
  return { service, screen, sees: (words: string) => screen.until((text) => text.includes(words), words) };
};

const restart: Opening = {
  screen: 'change',
  request: { kind: 'restart-peer', target: host('h2'), reason: '' },
};

it('a change of the command line waits for the login to its host', async () => {
  const { service, screen, sees } = open(restart, withH2({ waitsFor: 'host' }));
  await sees(`Still logging in to ${host('h2')}`);
  expect(service.asked).toEqual([]);
  screen.session.set(modelOf(hosts));
  await sees('PLAN');
});

it('its refusal stays on the screen, and it is tried again when a missing host answers', async () => {
  let plan: ChangeService['plan'] = () => ({ ok: false, why: 'h2 is unknown.', lock: null, shortage: null });
  const { screen, sees } = open(restart, withH2({}), { plan: (request) => plan(request) });
  await sees('Not started: h2 is unknown.');
  screen.session.set(modelOf(withH2({}), { now: NOW + 600_000 }));
  await sees('updated 10');
  expect(screen.text()).toContain('Not started');
  plan = playMaintenance().plan;
  screen.session.set(modelOf(hosts));
  await sees('PLAN');
});

it('resume takes over an unfinished change without a key', async () => {
  const { service, sees } = open({ screen: 'lock', resumes: true }, hosts, { lock: async () => locks.left });
  await sees('The test did not expect this.');
  expect(service.asked).toEqual([expect.stringMatching(/^resume/)]);
});

it('resume does not take a change that a colleague pauses later', async () => {
  let lock = locks.held;
  const { service, screen, sees } = open({ screen: 'lock', resumes: true }, hosts, {
    lock: async () => lock,
  });
  await sees('LOCKED');
  lock = locks.left;
  screen.session.set(modelOf(hosts, { now: NOW + 60_000 }));
  await sees('u  resume');
  expect(service.asked).toEqual([]);
});
