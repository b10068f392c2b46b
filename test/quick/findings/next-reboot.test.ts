import { describe, expect, it } from 'vitest';
import { collectFindings } from '../../../source/findings/index.ts';
import type { BridgeFacts } from '../../../source/host/bridge-facts.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import { iptablesObstacle } from '../../../source/host/startup/iptables-obstacles.ts';
import { pathOf } from '../../support/cluster/containers.ts';
import { hostFacts, known, startFacts } from '../../support/cluster/host-facts.ts';
import { fileOf, peersLine } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { changeOf, five, issues, maintenanceOf, worldAt } from '../../support/plans/steps.ts';

const healthy = worldAt('18-golden-add/0-before');
type Hosts = Readonly<Record<string, Partial<HostFacts>>>;

const found = (id: string, hosts: Hosts) =>
  collectFindings(healthy({ hosts }).view)
    .filter((finding) => finding.id === id)
    .map(({ severity, title }) => `${severity}: ${title}`);

/** A host whose Docker doesn't use the iptables `other`, and whose next weave has this version. */
const mixed = (version: string, other: 'nft' | 'legacy', neededRule?: BridgeFacts['neededRule']) => ({
  scriptVersion: known(version),
  ...pathOf({ otherIptables: { backend: other, hasWeaveRules: true }, neededRule }),
});

describe('traffic that rests on a rule in the wrong iptables', () => {
  it.each<[string, Partial<HostFacts>, string | null]>([
    ['after an upgrade on legacy', mixed('2.9.0', 'nft', 'weave'), 'warning: A reboot will cut off h2'],
    ['after a rollback on nft', mixed('2.8.1', 'legacy', 'weave'), 'warning: A reboot will cut off h2'],
    ['which somebody has added', mixed('2.9.0', 'nft', 'added'), 'info: A reboot may cut off h2'],
    ['not if weave writes it again', mixed('2.8.1', 'nft', 'weave'), null],
    ['not if no rule is needed', mixed('2.9.0', 'nft'), null],
  ])('is a finding, and a warning before a reboot: %s', (_, h2, expected) => {
    const warns = (change: ReturnType<typeof changeOf>) =>
      issues(change, 'preflight', healthy({ hosts: { h2 } })).includes('warn reboot-traffic');
    expect(found('iptables-mixed', { h2 })).toEqual(expected ? [expected] : []);
    expect(
      [maintenanceOf(five, 'h2'), maintenanceOf(five), changeOf('restart-peer', five, 'h2')].map(warns),
    ).toEqual([expected !== null, expected !== null, false]);
  });

  it('is foretold by an upgrade, with its time', () => {
    const facts = hostFacts({
      ...startFacts({ iptables: { backend: 'legacy' } }),
      ...mixed('2.8.1', 'nft', 'weave'),
    });
    expect(textOf(iptablesObstacle(facts, '2.9.0')?.because('h2'))).toContain(
      'Traffic then works only until the next reboot',
    );
  });
});

describe('links that are older than the firewalls', () => {
  const closed = (protocol: 'tcp' | 'udp') =>
    pathOf({ droppedLinks: [{ protocol, verdict: { kind: 'policy' } }] });
  it.each<[string, Hosts, readonly string[]]>([
    [
      'are a finding if both ends are closed',
      { h1: closed('tcp'), h2: closed('tcp') },
      ['warning: A reboot would end the links between h1 h2'],
    ],
    ['are none if one end can dial the other', { h2: closed('tcp') }, []],
    ['are none if the ends refuse different protocols', { h1: closed('udp'), h2: closed('tcp') }, []],
  ])('%s', (_, hosts, expected) => {
    expect(found('ports-closed', hosts)).toEqual(expected);
  });
});

it('files at which a running weave would exit are a finding', () => {
  const file = fileOf([peersLine(...five), 'WEAVE_PORT=6784']);
  expect([found('start-will-fail', {}), found('start-will-fail', { h2: { file } })]).toEqual([
    [],
    ["warning: Weave won't start again on h2"],
  ]);
});
