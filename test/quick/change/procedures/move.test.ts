import { describe, expect, it } from 'vitest';
import { UsageProblem } from '../../../../source/base/text/usage-problem.ts';
import { stepCommand } from '../../../../source/change/engine/preconditions.ts';
import { moveParams, storeMove } from '../../../../source/change/procedures/params/move.ts';
import { stepDiff } from '../../../../source/change/steps/step.ts';
import { collectFindings } from '../../../../source/findings/index.ts';
import { viewChanges } from '../../../../source/findings/timeline/events.ts';
import { afterAddressChange, withNewAddress } from '../../../../source/host/inventory.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import { host, stepOf } from '../../../support/cluster/world.ts';
import { ids } from '../../../support/demo/build.ts';
import { clusterOf, type WatchedBench } from '../../../support/demo/watched-bench.ts';
import { issues, missing } from '../../../support/plans/steps.ts';

const [from, to] = [host('h5'), '10.77.0.25'];

/** h5 has moved. The config has `entry` for it, and SSH gets through. h6 is a spare. */
const moved = (entry: { address: string; host?: string } = { address: to }): WatchedBench => {
  const bench = clusterOf(5, 1);
  bench.world.move('h5', to);
  bench.config.set('h5', inventoryPeer({ host: entry.address, ...entry }));
  bench.pass(120);
  return bench;
};
/** The config has the old address, at which SSH finds nothing. */
const lost = (): WatchedBench => {
  const bench = moved();
  bench.config.delete('h5');
  bench.world.addHost('h15', from, ['gone']).up = false;
  bench.config.set('h15', inventoryPeer({ address: from, host: from }));
  return bench;
};
/** After a restart, weave on h5 no longer remembers that the old address was its own. */
const restarted = (bench = moved()): WatchedBench => {
  bench.world.exit('h5', 0);
  bench.up(['h5'], ids(5).map(host));
  bench.pass(60);
  return bench;
};

const resolved = (bench: WatchedBench, word: string, address: string): string => {
  try {
    const move = moveParams.restore(bench.params('move-peer', { host: word, address }));
    return `${move?.from} to ${move?.to} as ${move?.host}`;
  } catch (error) {
    if (error instanceof UsageProblem) return error.message;
    throw error;
  }
};

describe('the arguments of a move', () => {
  const usual = `${from} to ${to} as ${to}`;
  const noAddress = (word: string) =>
    `${JSON.stringify(word)} is not the IPv4 address of a host, such as 10.0.0.18.`;
  it.each<readonly [string, () => WatchedBench, string, string, string]>([
    ['name the host by its old address', lost, from, to, usual],
    ['name it as the others know it', lost, 'h5', to, usual],
    ['work if the config has the new address already', moved, 'h5', to, usual],
    ['work after a restart of weave there', restarted, 'h5', to, usual],
    ['keep a name that the config has', () => moved({ address: 'h5' }), 'h5', to, `${from} to ${to} as h5`],
    [
      'are refused if SSH goes by that name to the old address',
      () => moved({ address: 'h5', host: from }),
      'h5',
      to,
      `SSH reaches h5 at its old address ${from}. Correct that first, in your ssh_config or with: weave-console config edit`,
    ],
    [
      'never give it the address of another peer',
      lost,
      from,
      host('h3'),
      `${host('h3')} is the address of another peer, h3. Check the new address of ${from}.`,
    ],
    ['are not the same twice', lost, from, from, `${from} is named twice. Name the old address first.`],
    [
      'must change something',
      () => clusterOf(3),
      'h2',
      host('h2'),
      `h2 is known at ${host('h2')} already. If a peer still has its old address, name that.`,
    ],
    [
      'name a host that is known',
      () => clusterOf(1),
      'h9',
      to,
      `test has no host "h9". It has: h1 (${host('h1')}).`,
    ],
    ...['10.77.0.256', '10.77.0.025', '0.0.0.0', '127.0.0.1', 'h8', '10.77.0.25:6783', '10.77.0.25"\n'].map(
      (word) =>
        [
          `don't take ${JSON.stringify(word)} as an address`,
          () => clusterOf(1),
          'h1',
          word,
          noAddress(word),
        ] as const,
    ),
  ])('%s', (_, bench, word, address, expected) => {
    expect(resolved(bench(), word, address)).toBe(expected);
  });

  it('are not restored from a lock record that has no address in them', () => {
    expect(
      moveParams.restore(storeMove({ from, to: '-oProxyCommand=x', host: to, name: null })),
    ).toBeUndefined();
  });
});

describe('the pre-check of a move', () => {
  const nameOf = (bench: WatchedBench, id: string) => bench.weaver(id).name;
  it.each<readonly [string, () => WatchedBench, (bench: WatchedBench) => object, string]>([
    ['passes for the peer with the known name', moved, (bench) => ({ name: nameOf(bench, 'h5') }), ''],
    ['passes for a peer that remembers the old address as its own', moved, () => ({}), ''],
    ['warns if nobody knows who had the old address', restarted, () => ({}), 'warn same-peer !'],
    ['blocks for another peer', moved, (bench) => ({ name: nameOf(bench, 'h4') }), 'block same-peer !'],
    [
      'blocks if a peer is still linked from the old address',
      moved,
      () => ({ from: host('h4') }),
      'block same-peer !',
    ],
    [
      'blocks for a host without weave',
      moved,
      () => ({ to: host('h6'), host: host('h6') }),
      'block same-peer !, block new-address',
    ],
    [
      'blocks for a weave that is not in this cluster',
      () => {
        const bench = moved();
        bench.up(['h6'], []);
        return bench;
      },
      () => ({ to: host('h6'), host: host('h6') }),
      'block same-peer !',
    ],
    [
      'blocks if SSH takes another way, and no link comes from the new address',
      () => moved({ address: 'h5' }),
      () => ({ host: 'h5', to: host('h4') }),
      'block new-address',
    ],
    [
      "blocks if a peer can't reach the new address",
      () => {
        const bench = moved();
        bench.world.cut(['h1'], ['h5']);
        return bench;
      },
      () => ({}),
      'block ports',
    ],
  ])('%s', (_, create, given, expected) => {
    const bench = create();
    const procedure = bench.procedure(
      'move-peer',
      storeMove({ from, to, host: to, name: null, ...given(bench) }),
    );
    expect(issues(procedure, 'preflight', bench.context(procedure))).toBe(expected);
  });
});

describe('the steps of a move', () => {
  const h1 = host('h1');
  const planned = (bench: WatchedBench) =>
    bench.procedure('move-peer', storeMove({ from, to, host: to, name: null }));

  it.each([
    ['in its place', `${from} ${h1}`, `${to} ${h1}`],
    ['with its port, and keep the options', `--no-dns ${h1} ${from}:6783`, `--no-dns ${h1} ${to}:6783`],
    ['only once', `${h1} ${from} ${to}`, `${h1} ${to}`],
    ['and no address that begins like it', `${from}0 ${from}`, `${from}0 ${to}`],
  ])('replace the address in PEERS %s', (_, before, after) => {
    const bench = moved();
    bench.lists.set('h1', before);
    const procedure = planned(bench);
    expect(stepDiff(stepOf(procedure, `list:${h1}`), bench.context(procedure))?.lines.at(-1)).toBe(
      `+ PEERS="${after}"`,
    );
  });

  it('are planned with the name of the host at the new address', () => {
    const bench = moved();
    const procedure = planned(bench);
    expect(procedure.aboutHosts?.(bench.context(procedure))).toEqual([
      'The host at the new address is called h5.',
    ]);
  });

  it('connect and forget with exactly the port that weave has', () => {
    const bench = moved();
    bench.weaver('h1').direct = [`${from}:6783`];
    const procedure = planned(bench);
    const context = bench.context(procedure);
    const steps = [`connect:${h1}`, `forget:${h1}`];
    expect(steps.map((id) => stepCommand(stepOf(procedure, id), context)?.says)).toEqual([
      `weave connect ${to}:6783`,
      `weave forget ${from}:6783`,
    ]);
    expect(steps.map((id) => missing(procedure, id, context))).toEqual([
      'block dials-new:h1',
      'block forgot-old:h1',
    ]);
  });

  it('end with a warning while a PEERS has the old address', () => {
    const bench = moved();
    const procedure = planned(bench);
    expect(issues(procedure, 'summary', bench.context(procedure))).toBe('warn left-to-do');
  });
});

describe('the config after a move', () => {
  it.each([
    [
      'has the new address in the same place, with its settings',
      [{ address: from, port: 2222 }, { address: 'h1' }],
      [{ address: to, port: 2222 }, { address: 'h1' }],
    ],
    ['lets SSH follow', [{ address: from, host: from }], [{ address: to, host: to }]],
    ['keeps another way for SSH', [{ address: from, host: 'h5.mgmt' }], [{ address: to, host: 'h5.mgmt' }]],
    [
      'has the new address only once',
      [{ address: from }, { address: to, port: 22 }],
      [{ address: to, port: 22 }],
    ],
  ])('%s', (_, before: readonly { address: string }[], after) => {
    expect(afterAddressChange(before, { from, to }, (old) => withNewAddress(old, { from, to }))).toEqual(
      after,
    );
  });
});

describe('the finding of a moved host', () => {
  it.each([
    ['has its old address', lost],
    ['has its new address', moved],
    ['has its new address, and weave there was restarted', restarted],
    ['has a name for it', () => moved({ address: 'h5' })],
    ['reaches it by another way', () => moved({ address: from, host: 'h5.mgmt' })],
  ])('is the only one, and offers the move, if the config %s', (_, bench) => {
    expect(collectFindings(bench().view()).map(({ fix }) => fix)).toEqual([
      { kind: 'move-peer', target: null, args: [from, to] },
    ]);
  });

  it('stays while only some lists have the new address', () => {
    const bench = lost();
    bench.lists.set('h1', [...ids(4).map(host), to].join(' '));
    expect(collectFindings(bench.view())[0]?.fix).toMatchObject({ args: [from, to] });
  });

  it('is not solved by a plan, which only watches the new address', () => {
    const bench = lost();
    const before = bench.view();
    bench.config.delete('h15');
    bench.config.set('h5', inventoryPeer({ address: to }));
    expect(
      viewChanges(before, bench.view())
        .map(({ text }) => text)
        .join('\n'),
    ).not.toMatch(/Solved|no longer in PEERS/);
  });
});
