import { expect, it } from 'vitest';
import { withPoll } from '../../../source/cli/cluster/connect.ts';
import { replaySnapshot } from '../../../source/cli/snapshot/replay.ts';
import { currentContainers } from '../../../source/cluster/containers/listing.ts';
import { trafficFindings } from '../../../source/findings/json/traffic-document.ts';
import { anonymizeSnapshot } from '../../../source/snapshot/anonymize.ts';
import { type Snapshot, snapshotText } from '../../../source/snapshot/format.ts';
import { removeSecrets } from '../../../source/snapshot/remove-secrets.ts';
import { failing, trafficTestOf } from '../../support/cluster/containers.ts';
import { deadPeerText, snapshotOf } from '../../support/program/snapshots.ts';

const old = snapshotOf(deadPeerText);
const ids = old.hosts.map(({ address }) => address);
const [, second = '', third = '', fourth = ''] = ids;
const lines = [
  '= bridge up 1376',
  '= conntrack 99 100',
  '= firewall rule OTTER-IN 3 DROP',
  '= firewall-drops-dns otter0 53',
  '= containers-known yes',
  '= attached-container abcdef000001 otter-token proxy off-bridge:vethwepl77 ? 10.32.0.7/12,172.30.9.9/24 otter.weave.local,db.otter.example -',
  '= attached-container abcdef000002 otter-2 attach ok ? 10.32.0.8/12 - otter2.weave.local',
  '= unlinked-container abcdef000003 otter-secret 10.32.0.9/12',
  '= other-containers abcdef000003 abcdef000004',
  '= unlisted-containers 2',
  `= unlinked-confirmed ${'abcdef000003'.padEnd(64, 'e')}`,
];
const taken: Snapshot = {
  ...old,
  traffic: trafficTestOf(ids, failing('lossy', second, third), {
    [fourth]: { notTested: 'otter.example is unreachable' },
  }),
  hosts: old.hosts.map((host, at) =>
    at === 0 && 'lines' in host.facts
      ? { ...host, facts: { ...host.facts, lines: [...host.facts.lines, ...lines] } }
      : host,
  ),
};

/** Writes and opens a snapshot, and returns its findings about traffic and the containers of its first host. */
const opened = (snapshot: Snapshot) => {
  const connections = replaySnapshot(snapshotOf(snapshotText(snapshot)));
  return withPoll(connections, (view) => ({
    findings: trafficFindings(view, connections.parts.lastTraffic ?? trafficTestOf([])).map(
      ({ id, peers }) => `${id} ${peers.map((peer) => view.peers.findIndex((one) => one.id === peer))}`,
    ),
    containers: view.peers.map(({ host }) => currentContainers(host))[0],
  }));
};

it('keeps containers whose names look like labels of secrets, and the last test', async () => {
  const before = await opened(taken);
  expect(before.findings).toEqual(
    expect.arrayContaining([
      'forward-blocked 0',
      'container-detached 0',
      'container-name-lost 0',
      'traffic-lossy 1,2',
    ]),
  );
  expect(await opened(removeSecrets(taken))).toEqual(before);
});

it('has the same findings when anonymous, but no name or id', async () => {
  const hidden = anonymizeSnapshot(removeSecrets(taken));
  expect(snapshotText(hidden)).not.toMatch(/otter|abcdef0|172\.30|10\.7\d\.0/i);
  const { findings, containers } = await opened(hidden);
  expect(findings).toEqual((await opened(taken)).findings);
  expect(containers).toMatchObject({
    value: {
      unlisted: 2,
      attached: [
        { addresses: ['10.32.0.7/12', expect.stringMatching(/^198\.18\..*\/24$/)] },
        { removedDnsNames: [expect.stringMatching(/^n\d+\.weave\.local$/)] },
      ],
    },
  });
});

it('opens without a test that is damaged', () => {
  const read = snapshotOf(snapshotText(taken).replace('"lossy"', '"later"'));
  expect([read.traffic, read.hosts.length]).toEqual([undefined, 5]);
});
