import { expect, it } from 'vitest';
import { spareHosts } from '../../../../source/cluster/members/spare-hosts.ts';
import { host, spareOf, traced } from '../../../support/cluster/world.ts';
import { worldAt } from '../../../support/plans/steps.ts';

it('a host outside the cluster is a spare only if its weave has no links', () => {
  const trace = '18-golden-add/3-after-launch';
  const { view } = worldAt(trace)({ reports: { h6: traced(trace, 'h6') }, hosts: { h7: spareOf('h7') } });
  expect(spareHosts(view)).toEqual([host('h7')]);
});
