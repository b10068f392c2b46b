import { mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { withPoll } from '../../../source/cli/cluster/connect.ts';
import { replaySnapshot } from '../../../source/cli/snapshot/replay.ts';
import { loadSnapshot, saveSnapshot } from '../../../source/disk/snapshot-file.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { anonymizeSnapshot } from '../../../source/snapshot/anonymize.ts';
import { storedFacts, storedLock, storedReport } from '../../../source/snapshot/answers.ts';
import { type Snapshot, snapshotText } from '../../../source/snapshot/format.ts';
import { removeSecrets } from '../../../source/snapshot/remove-secrets.ts';
import { problemFromError } from '../../../source/ssh/ssh-problems.ts';
import { snapshotOf, deadPeerText as text } from '../../support/program/snapshots.ts';

const folder = mkdtempSync(join(tmpdir(), 'snapshot-'));
const path = join(folder, 'file');
afterAll(() => rmSync(folder, { recursive: true }));

const picture = (snapshot: Snapshot) =>
  withPoll(replaySnapshot(snapshot), (view) => ({
    peers: view.peers.map(({ state, links, ipam, drift }) =>
      [state, links.established, ipam.owned, ...drift].join(' '),
    ),
    findings: collectFindings(view).map(({ id }) => id),
  }));

describe('a snapshot file', () => {
  it('of format 1 opens', async () => {
    expect(await picture(snapshotOf(text))).toMatchInlineSnapshot(`
      {
        "findings": [
          "owner-unreachable",
        ],
        "peers": [
          "ready 3 524288",
          "ready 3 262144",
          "ready 3 0",
          "silent 0 262144",
          "ready 3 0",
        ],
      }
    `);
  });

  it.each(['utf8', 'utf16le'] as const)('opens after Windows saved it as %s', (encoding) => {
    writeFileSync(path, `\ufeff${text.replaceAll('\n', '\r\n')}`, encoding);
    expect(loadSnapshot(path)).toEqual(snapshotOf(text));
  });

  it.each([
    ['is empty', '', 'not a snapshot'],
    ['is a config', '{"schema":1,"clusters":{}}', 'not a snapshot'],
    ['is cut off', text.slice(0, 5000), 'damaged or cut off'],
    [
      'is mostly brackets',
      text.replace('"hosts": [', `$&${'{},'.repeat(1e6)}`),
      'too many objects and lists',
    ],
    ['is newer', text.replace('"schema": 1', '"schema": 2'), 'format 2. Open it with a newer'],
    ['lacks a field', text.replace('"facts"', '"fact"'), 'hosts.0.facts'],
    ['has an option as address', text.replace('"address": "', '"address": "-o'), 'hosts.0.address'],
    ['has an event without a time', text.replace('"hosts"', '"events": [{"text": ""}], $&'), 'events.0.wall'],
    ['has a host twice', text.replaceAll('.0.12', '.0.11'), 'field hosts does'],
  ])('is refused if it %s', (_, content, why) => {
    writeFileSync(path, content);
    expect(() => loadSnapshot(path)).toThrow(why);
  });

  it('is refused unread if it has 500 MB, or is no file', () => {
    writeFileSync(path, text);
    truncateSync(path, 500e6);
    expect(() => loadSnapshot(path)).toThrow(`Can't open ${path}: it is too large`);
    expect(() => loadSnapshot(folder)).toThrow('not a file');
  });

  it('leaves nothing behind if it cannot be written', () => {
    const taken = mkdtempSync(join(folder, 'taken'));
    const before = readdirSync(folder);
    expect(() => saveSnapshot(taken, snapshotOf(text))).toThrow('Nothing was written');
    expect(readdirSync(folder)).toEqual(before);
  });

  it('brings no terminal sequence to the screen', async () => {
    const hostile = text.replace(/"(cluster|text|user|unit)": "|= hostname /g, '$&\\u001b[2J');
    expect(await withPoll(replaySnapshot(snapshotOf(hostile)), (view) => JSON.stringify(view))).not.toContain(
      'u001b',
    );
  });
});

it.each([
  ['a log line', '"= uid', '"= last-line launch --password otter", "= uid'],
  ['an error of Docker', '\\"Error\\":\\"', '$&otter'],
  ['an unused field of a report', '"json": "{', '$&\\"DNS\\":\\"otter\\",'],
  [
    'an event',
    '"hosts"',
    '"events": [{"wall": 1, "severity": "info", "text": "failed: password=otter"}], $&',
  ],
  ['an unreadable lock file', '"record": null', '"record": "otter"'],
])('keeps no secret from %s', (_, place, planted) => {
  const snapshot = snapshotOf(text.replace(place, planted));
  expect(snapshotText(snapshot)).toContain('otter');
  expect(snapshotText(removeSecrets(snapshot))).not.toContain('otter');
});

it.each([
  ['addresses', text],
  ['names', text.replace(/(?<=PEERS=.*|"address": ")10\.7\d\.0\.1(\d)/g, 'h$1.corp.example')],
  ['a host that is named like a state', text.replace(/\bh2\b/g, 'active')],
])('is the same cluster when anonymous, with %s', async (_, given) => {
  const hidden = snapshotText(anonymizeSnapshot(snapshotOf(given)));
  expect(hidden).not.toMatch(/10\.7\d\.0|\b(h\d|ops|lab|corp)\b|(?!02:00)(\w\w:){5}/);
  expect(await picture(snapshotOf(hidden))).toEqual(await picture(snapshotOf(given)));
});

it('gives a target the alias of its host', () => {
  const { hosts } = anonymizeSnapshot(snapshotOf(text));
  const targets = hosts.flatMap(({ report }) =>
    'json' in report ? JSON.parse(report.json).Router.Targets : [],
  );
  expect(targets).not.toEqual([]);
  expect(hosts.map(({ address }) => address)).toEqual(expect.arrayContaining(targets));
});

it.each([
  ['h1: lost its link to 10.78.0.14', /^n\d+: lost its link to 198\.18\.0\.4$/],
  ['Remove db9.corp (10.9.9.9): started by anna@desk', /^Remove … \(…\): started by …$/],
  ['Update PEERS on 4 peers: skipped: ask Zoë, 张伟 or fe80::1', /^Update PEERS on 4 peers: skipped: …, …$/],
])('keeps no name of the event "%s" when anonymous', (said, kept) => {
  const { events } = anonymizeSnapshot({
    ...snapshotOf(text),
    events: [{ wall: 1, severity: 'info', text: said }],
  });
  expect(events[0]?.text).toMatch(kept);
});

it('stores only the text of a problem, which is what anonymizing replaces', () => {
  const why = problemFromError(Object.assign(new Error(), { code: 'ECONNREFUSED' }), 'web:22', 'connect');
  const stored = [
    storedReport({ kind: 'silent', at: 0, why }, ''),
    storedFacts({ kind: 'none', at: 0, why }, ''),
    storedLock({ kind: 'unsent', why }),
  ];
  expect(stored).toEqual(Array(3).fill({ problem: { kind: 'refused', layer: 'ssh', text: why.text } }));
});
