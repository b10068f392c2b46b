import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { buildProcedure } from '../../../source/change/build-procedure.ts';
import { resumeRun } from '../../../source/change/engine/open-run.ts';
import { type ChangeKind, procedures } from '../../../source/change/procedures/index.ts';
import { clusterForChange, loadCluster } from '../../../source/cli/cluster/choose-cluster.ts';
import { loadConfig, parseConfig } from '../../../source/disk/config.ts';
import { addHost } from '../../../source/disk/save-config.ts';
import { readTombstone } from '../../../source/host/tombstone.ts';
import { parseJournal } from '../../../source/journal/parse.ts';
import { parseLockRecord } from '../../../source/lock/parse-record.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const released = 'test/fixtures/released';
const format1 = join(released, '34ef388');

describe.each(readdirSync(released))('what release %s stored', (release) => {
  const text = (...path: string[]) => readFileSync(join(released, release, ...path), 'utf8');
  const filesIn = (folder: string) => readdirSync(join(released, release, folder));

  it.each(filesIn('config'))('config %s opens with every host and setting', (name) => {
    const { clusters } = parseConfig(text('config', name), name);
    const stored = JSON.parse(text('config', name)).clusters;
    for (const cluster of Object.keys(stored)) {
      const { peers = [], spares = [], hosts = [], ...settings } = stored[cluster];
      expect(clusters[cluster]).toEqual({ ...settings, hosts: [...hosts, ...peers, ...spares] });
    }
  });

  it.each(filesIn('journal'))('log %s opens with every field', (name) => {
    const log = text('journal', name);
    const entries = log
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(parseJournal(log)).toMatchObject({ entries, problems: [] });
  });

  it.each(['add', 'remove-dead'])(
    'an unfinished %s resumes at its step, and sends nothing by itself',
    (change) => {
      const stored = text(`lock-${change}.json`);
      const read = parseLockRecord(stored);
      if (read.kind !== 'record') throw new Error(JSON.stringify(read));
      const { record } = read;
      expect({ ...record, schema: 0 }).toMatchObject({ ...JSON.parse(stored), schema: 0 });
      const hosts = record.peers.map((address) => inventoryPeer({ address }));
      const target = inventoryPeer({ address: record.target ?? '' });
      const [run] = resumeRun(
        record,
        buildProcedure(procedures[record.procedure as ChangeKind], hosts, target, record.id),
        0,
      );
      expect(run.procedure.steps(run.saved)[run.at]?.id).toBe(record.step?.id);
      expect(run.phases[run.at]?.phase).toBe('uncertain');
    },
  );

  it('a mark still says that rmpeer began', () => {
    expect(readTombstone(text('reclaimed').trim())).toMatchObject({
      address: '127.77.0.15',
      executor: '127.77.0.11',
      begun: true,
    });
  });
});

describe('format 1', () => {
  it('a config is rewritten only when something is saved, and the old file stays beside it', () => {
    const { path, remove } = temporaryFolder();
    onTestFinished(remove);
    const file = join(path, 'config.json');
    copyFileSync(join(format1, 'config/minimal.json'), file);
    writeFileSync(`${file}.format-1`, 'an earlier copy');
    const old = readFileSync(file, 'utf8');
    loadConfig(file);
    addHost(file, 'prod', { address: '10.0.0.11' });
    expect(readFileSync(file, 'utf8')).toBe(old);
    for (const address of ['10.0.0.98', '10.0.0.99']) addHost(file, 'prod', { address });
    const [now = '', ...copies] = readdirSync(path)
      .sort()
      .map((name) => readFileSync(join(path, name), 'utf8'));
    expect(JSON.parse(now).clusters.prod.hosts).toHaveLength(5);
    expect(copies).toEqual(['an earlier copy', old]);
  });

  it('a new cluster is made of the peers, without the spares', async () => {
    const cluster = await loadCluster({ color: false, config: join(format1, 'config/demo.json') });
    const created = await clusterForChange('bootstrap', [], cluster);
    expect([cluster, created].map(({ inventory }) => inventory.hosts.length)).toEqual([7, 5]);
  });

  it('an unfinished sync copies from the host that it had chosen', () => {
    const stored = JSON.parse(readFileSync(join(format1, 'lock-add.json'), 'utf8'));
    const step = { index: 3, of: 9, id: 'file:h2', notes: { reference: ['h1', 'stamp'] } };
    const read = parseLockRecord(JSON.stringify({ ...stored, procedure: 'align', target: null, step }));
    expect(read).toMatchObject({ record: { target: 'h1', step: { sent: 'this' } } });
  });
});
