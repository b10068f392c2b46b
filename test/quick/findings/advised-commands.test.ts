import { expect, it } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { Setup } from '../../../source/host/host-facts.ts';
import { file } from '../../support/cluster/host-facts.ts';
import { all, hosts } from '../../support/cluster/mesh.ts';

const setup: Setup = {
  platform: null,
  root: '',
  unit: 'weave.service',
  script: '/usr/local/bin/weave',
  directives: null,
  hidden: {},
  patterns: [{ path: '/etc/sysconfig/weave', optional: true }],
  dropIns: [],
  isFileConfigured: true,
  otherFiles: [],
  runningArguments: null,
  unitFiles: [],
  has: new Map(),
  otherUnits: [],
  otherStarters: [],
  dockerPath: null,
  containerLaunch: null,
};

it.each([
  ['the bare word on a usual host', {}, 'weave'],
  ["the name of the host's container", { WEAVE_CONTAINER_NAME: 'net' }, 'WEAVE_CONTAINER_NAME=net weave'],
  ['the API version that the host needs', { DOCKER_API_VERSION: '1.44' }, 'DOCKER_API_VERSION=1.44 weave'],
])('a repair calls weave with %s', (_, settings, call) => {
  const facts = { setup, file: file(all(3), { settings }) };
  const peers = hosts(3, { 0: facts, 1: facts, 2: facts }, [], { 0: { targets: all(2) } });
  const repairs = collectFindings(buildView('prod', peers, { now: 1000 })).flatMap(
    ({ repair }) => repair ?? [],
  );
  expect(repairs).toEqual([{ address: '10.0.0.1', command: `${call} connect 10.0.0.3` }]);
});
