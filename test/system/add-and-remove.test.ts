import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { loadJournal } from '../../source/disk/journal.ts';
import type { JournalEntry } from '../../source/journal/entry.ts';
import { type AnySite, dropWhileRunning } from '../support/change/change-site.ts';
import { expectAdded, expectRemoved } from '../support/change/change-state.ts';
import { addresses, changeTest, run } from '../support/change/change-test.ts';
import { memoryTest } from '../support/change/memory-test.ts';

const { openSite, openConsole } = changeTest();
const inMemory = memoryTest();
const three = addresses(3);
const [h1, h2, h3, h4 = ''] = addresses(4);

/** What the journal has for each step, in order. */
const journalOf = ({ folder }: { readonly folder: string }): Record<string, string> => {
  const [name = ''] = readdirSync(join(folder, 'anna'));
  const read = loadJournal(join(folder, 'anna'), name.replace(/\.jsonl$/, ''));
  expect(read).toMatchObject({ problems: [] });
  const word = (entry: JournalEntry): string => {
    if (entry.kind === 'outcome') return `${entry.how} ${entry.code}`;
    return entry.kind === 'verified' && entry.already ? 'already' : entry.kind;
  };
  const steps = new Map<string, string[]>();
  for (const entry of read?.entries ?? [])
    if ('step' in entry) steps.set(entry.step, [...(steps.get(entry.step) ?? []), word(entry)]);
  return Object.fromEntries([...steps].map(([step, words]) => [step, words.join(', ')]));
};
const ran = 'arrived, intent, exited 0, verified';
const checked = 'arrived, verified';
const onEach = (step: string, hosts: readonly (string | undefined)[]) =>
  Object.fromEntries(hosts.map((address) => [`${step}:${address}`, ran]));

const changes = [
  {
    title: 'adding a peer',
    request: { kind: 'add-peer', target: h4, reason: 'T-1' },
    expectState: (site: AnySite) => expectAdded(site, three, h4),
    commands: [
      `${h4} systemctl enable --now -- weave.service`,
      ...three.map((address) => `${address} weave connect ${h4}`),
    ],
    already: ['prime'],
    journal: {
      preflight: checked,
      traffic: checked,
      [`traffic:${h4}`]: checked,
      'write-file': ran,
      unit: ran,
      launch: ran,
      prime: 'arrived, already',
      ...onEach('list', three),
      ...onEach('connect', three),
      summary: checked,
    },
    fenced: [
      ...['write-environment', 'write-unit', 'unit-enable-now'].map((command) => `${h4} ${command}`),
      ...['write-environment', 'weave-connect'].flatMap((command) =>
        three.map((address) => `${address} ${command}`),
      ),
    ],
  },
  {
    title: 'removing a peer',
    request: { kind: 'remove-peer', target: h2 ?? '', reason: 'T-2' },
    expectState: (site: AnySite) => expectRemoved(site, three, h2 ?? ''),
    commands: [
      `${h2} systemctl disable -- weave.service`,
      `${h2} weave reset`,
      ...[h1, h3].map((address) => `${address} weave forget ${h2}`),
    ],
    already: ['retire-lines-2'],
    journal: {
      preflight: checked,
      traffic: checked,
      disable: ran,
      reset: ran,
      ...onEach('list', [h1, h3]),
      ...onEach('forget', [h1, h3]),
      'retire-lines-2': 'arrived, already',
      'retire-file': ran,
      'retire-backups': ran,
      summary: checked,
    },
    fenced: [
      ...['unit-disable', 'weave-reset'].map((command) => `${h2} ${command}`),
      ...['write-environment', 'weave-forget'].flatMap((command) =>
        [h1, h3].map((address) => `${address} ${command}`),
      ),
      `${h2} write-environment`,
      `${h2} delete-backups`,
    ],
  },
] as const;

describe.each(changes)('$title', ({ request, expectState, commands, already, journal, fenced }) => {
  it('changes what it should, and writes it down', async () => {
    const site = await inMemory.openSite({ peers: 3 });
    const done = await run(inMemory.openConsole(), request);
    expect(done).toMatchObject({ how: 'finished', uncertain: [], retried: [], already });
    expect(site.done).toEqual(commands);
    expect(journalOf(site)).toEqual(journal);
    await expectState(site);
  });

  it('repeats no command when each SSH connection breaks while it runs', async () => {
    const site = await openSite({ peers: 3 });
    const dropped = dropWhileRunning(site);
    const console = openConsole();
    expect(await run(console, request, { lookFor: 60_000 })).toMatchObject({ how: 'finished' });
    expect([...new Set(dropped)]).toEqual(fenced);
    expect(site.done).toEqual(commands);
    await expectState(site);
  });
});
