import { execFile, execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { loadConfig } from '../../../source/disk/config.ts';
import { lastJournal, listJournals, loadJournal } from '../../../source/disk/journal.ts';
import { addCluster } from '../../../source/disk/save-config.ts';
import { loadSnapshot } from '../../../source/disk/snapshot-file.ts';
import { deadPeerFile, deadPeerText } from '../../support/program/snapshots.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const { path: root, remove } = temporaryFolder();
afterAll(remove);

const newFolder = (): string => fs.mkdtempSync(join(root, 'files'));
const file = (content: string | Uint8Array, path = join(newFolder(), 'file.json')): string => {
  fs.writeFileSync(path, content);
  return path;
};
const huge = (path = file('')): string => {
  fs.truncateSync(path, 600e6);
  return path;
};
/** A named pipe, through which another process sends this text once. */
const pipe = (text?: string): string => {
  const path = join(newFolder(), 'pipe');
  execFileSync('mkfifo', [path]);
  if (text !== undefined) execFile('sh', ['-c', 'cat "$1" >"$2"', 'sh', file(text), path]);
  return path;
};

const cluster = { hosts: [{ address: '127.0.0.11' }] };
const config = { schema: 1, clusters: { zürich: cluster } };
const text = JSON.stringify(config, null, 1);

describe('a config', () => {
  it.each([
    ['in UTF-8 with a mark', () => file(`\ufeff${text}`)],
    ['in UTF-16', () => file(Buffer.from(`\ufeff${text}`, 'utf16le'))],
    ['in big-endian UTF-16', () => file(Buffer.from(`\ufeff${text}`, 'utf16le').swap16())],
  ])('%s is read and saved', (_, make) => {
    const path = make();
    expect(loadConfig(path)?.config).toEqual(config);
    addCluster('test', cluster, path);
    expect(loadConfig(path)?.config.clusters).toEqual({ ...config.clusters, test: cluster });
  });

  it('from a pipe can be loaded twice, and is not saved', () => {
    const path = pipe(text);
    expect([loadConfig(path)?.config, loadConfig(path)?.config]).toEqual([config, config]);
    expect(() => addCluster('test', cluster, path)).toThrow('it is a pipe, not a file');
  });

  it.each([
    ['has a cluster twice', () => file('{"clusters": {"prod": {}, "prod": {}}}'), '"prod" occurs twice'],
    ['is in Latin-1', () => file(Buffer.from(text, 'latin1')), 'line 4 is not text in UTF-8'],
    ['is in UTF-16 without a mark', () => file(Buffer.from(text, 'utf16le')), 'line 1 is not text in UTF-8'],
    ['is a folder', newFolder, 'it is a folder, not a file'],
    ['is a device', () => '/dev/zero', 'it is a device, not a file'],
    ['is below a file', () => join(file(''), 'config.json'), 'not a directory'],
    ['has 600 MB', () => huge(), 'it is too large: the limit is 4 MB'],
  ])('that %s is refused', (_, make, why) => {
    const path = make();
    for (const use of [() => loadConfig(path), () => addCluster('test', cluster, path)]) {
      expect(use).toThrow(UsageProblem);
      expect(use).toThrow(why);
    }
  });
});

describe('a snapshot', () => {
  it.each([
    ['packed with gzip', () => file(gzipSync(deadPeerText))],
    ['in a Markdown fence', () => file(`Here:\r\n\`\`\`json\r\n${deadPeerText}\`\`\`\r\nThanks`)],
    ['from a pipe', () => pipe(deadPeerText)],
  ])('%s opens', (_, make) => expect(loadSnapshot(make())).toEqual(loadSnapshot(deadPeerFile)));

  it.each([
    ['that unpacks to 17 MB', () => file(gzipSync(Buffer.alloc(17e6))), 'it is too large'],
    ['in half a gzip file', () => file(gzipSync(deadPeerText).subarray(0, 99)), 'damaged or cut off'],
  ])('%s is refused', (_, make, why) => expect(() => loadSnapshot(make())).toThrow(why));
});

describe('logs', () => {
  const write = (folder: string, run: string, day: number, name: string): string => {
    const opened = { kind: 'opened', how: 'new', procedure: 'prime', target: null, members: [] };
    const by = { who: 'ops', host: 'desk', version: '1', reason: '', lock: run };
    const line = { ...opened, ...by, run, at: `2026-11-${day}T12:00:00.000Z`, cluster: name };
    return file(`${JSON.stringify(line)}\n`, join(folder, `${run}.jsonl`));
  };

  it('are ordered by their content, or else by the time in their id', () => {
    const folder = newFolder();
    write(folder, 'a', 24, 'other');
    write(folder, 'b', 23, 'prod');
    write(folder, 'c', 21, 'prod');
    file('damaged', join(folder, 'd-20261122-120000-0000.jsonl'));
    expect(listJournals(folder)).toEqual(['c', 'd-20261122-120000-0000', 'b', 'a']);
    expect(lastJournal(folder, 'prod')).toMatchObject([{ run: 'b' }]);
  });

  it('give the last change of a cluster from behind 5,000 logs of another one', () => {
    const folder = newFolder();
    write(folder, 'wanted', 10, 'prod');
    for (let n = 0; n < 5_000; n += 1) write(folder, `later-${n}`, 20, 'other');
    expect(lastJournal(folder, 'prod')).toMatchObject([{ run: 'wanted' }]);
  });

  it('name one that cannot be read, and go on with the others', () => {
    const folder = newFolder();
    write(folder, 'old', 21, 'prod');
    const path = huge(write(folder, 'new', 22, 'prod'));
    expect(loadJournal(folder, 'new')?.problems).toEqual([
      `${path} can't be read: it is too large: the limit is 100 MB`,
    ]);
    expect(lastJournal(folder, 'prod')).toMatchObject([{ run: 'old' }]);
  });

  it('name a folder that cannot be read', () => {
    expect(() => listJournals(file(''))).toThrow(/^The logs in .* can't be read: not a directory/);
  });
});
