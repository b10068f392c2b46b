import { expect, it } from 'vitest';
import { spareHosts } from '../../../../source/cluster/members/spare-hosts.ts';
import { host } from '../../../support/cluster/world.ts';
import { clusterOf } from '../../../support/demo/watched-bench.ts';

it('a host outside the cluster is a spare only if its weave has no links', () => {
  const view = clusterOf(3, 1).view();
  const linked = view.peers.map((peer) => peer.host);
  expect(spareHosts({ ...view, outside: [...linked, ...view.outside] })).toEqual([host('h4')]);
});
