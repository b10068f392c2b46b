import { describe, expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import { impossibleReason } from '../../../source/change/planning.ts';
import { formatClusterOptions } from '../../../source/cli/options.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { currentNaming, editConfigCommand } from '../../../source/cluster/describe/naming.ts';
import { hostState, silent, withLook } from '../../support/cluster/host-state.ts';
import { address, hosts } from '../../support/cluster/mesh.ts';

describe('a cluster that was opened by one host', () => {
  const naming = (host: string) => `--peers ops@${host}`;

  it.each([
    ['that host, while it answers', address(0), hosts(3), address(0)],
    ['another peer, once it is silent', address(0), withLook(hosts(3), 0, silent()), address(1)],
    ['a peer, once it has left', '10.0.0.9', hosts(3), address(0)],
    ['that host, if none answers', address(0), [hostState(address(0), silent())], address(0)],
  ])('is named in commands by %s', (_, host, given, expected) => {
    const inventory = { naming: naming(host), entry: { host, naming } };
    expect(currentNaming(inventory, buildView('c', given, { now: 1000 }))).toBe(naming(expected));
  });

  it('does not take that host for the last peer if it never answered', () => {
    const dead = hostState(address(0), silent());
    const known = {
      inventory: { cluster: 'c', hosts: [dead.peer] },
      view: buildView('c', [dead], { now: 1000 }),
    };
    expect(impossibleReason('reclaim-peer', address(0), known)).toBe(
      "10.0.0.1 doesn't answer, and no other peer is known here. Name a peer that is up: --peers HOST.",
    );
  });
});

it.each([
  ['no option for the default file', undefined, ''],
  ['the file in use', 'prod.json', ' --config prod.json'],
  ['a file that needs quotes', "jo's prod.json", " --config 'jo'\\''s prod.json'"],
])('the advice to edit the config has %s', (_, config, option) => {
  const naming = formatClusterOptions({ cluster: 'prod', user: 'ops', config });
  expect(render(editConfigCommand({ naming }))).toBe(`weave-console config edit${option}`);
});
