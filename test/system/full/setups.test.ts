import { describe, expect, it } from 'vitest';
import { changePage } from '../../../source/change/describe/record.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { guide, RANGE, type Setup } from '../../support/setups/generate.ts';
import { type Change, h1, h2, h3, h4, siteWith } from '../../support/setups/site.ts';

const UNIT = '/etc/systemd/system/weave.service';
const add: Change = { kind: 'add-peer', target: h4 };
const remove: Change = { kind: 'remove-peer', target: h3 };
const adopt: Change = { kind: 'adopt', target: null };

const inUnit =
  (edit: (unit: string, n: number) => string) =>
  (files: Record<string, string>, n: number): Record<string, string> => ({
    ...files,
    [UNIT]: edit(files[UNIT] ?? '', n),
  });
const flat = ({ text }: { text: string }) => text.replace(/\s+/g, ' ');

describe('a value of one host', () => {
  it.each<[string, Setup, Parameters<typeof siteWith>[1]]>([
    ['the exposed address', { ...guide, own: 'expose' }, undefined],
    ['the subnet', { ...guide, own: 'subnet', range: 'launch-line' }, undefined],
    [
      'the peer name',
      guide,
      inUnit((unit, n) => unit.replace('launch', `launch --name 00:00:00:00:00:0${n}`)),
    ],
  ])('is no finding, and sync does not copy it: %s', async (_, setup, change) => {
    const { findings, attempt, machine } = await siteWith(setup, change);
    expect(await findings()).toEqual([]);
    const before = machine(h2).files.read(UNIT);
    await attempt({ kind: 'align', target: h1 });
    expect(machine(h2).files.read(UNIT)).toBe(before);
  });
});

it('starts a new host with the options in the unit of the peers', async () => {
  const { attempt, machine } = await siteWith({ ...guide, range: 'launch-line', password: 'launch-line' });
  expect(await attempt(add)).toMatchObject({ isRefused: false });
  const [options, theirs] = [h4, h1].map((id) => runningWeaver(machine(id).host)?.options);
  expect(options).toMatchObject({ range: RANGE, password: theirs?.password });
});

it('edits the file that the unit reads, and keeps a list without the host itself', async () => {
  const file = '/etc/default/weave';
  const { attempt, machine } = await siteWith({ ...guide, file, form: 'others' });
  expect(await attempt(remove)).toMatchObject({ isRefused: false });
  expect(machine(h1).files.read(file)).toContain(`PEERS="${h2}"`);
  expect(machine(h2).files.read(file)).toContain(`PEERS="${h1}"`);
});

it('takes an empty password for none', async () => {
  const { findings } = await siteWith({ ...guide, password: 'empty' });
  expect(await findings()).toEqual([]);
});

describe('a list that changes cannot edit', () => {
  it.each<[string, Setup, Parameters<typeof siteWith>[1]]>([
    [
      'in the launch line, beside a PEERS that nothing uses',
      guide,
      inUnit((unit) => unit.replace('$PEERS', `${h1} ${h2} ${h3}`)),
    ],
    ['in Environment=', { ...guide, list: 'Environment' }, undefined],
    ['with only the first host', { ...guide, form: 'first' }, undefined],
    ['without a unit', { ...guide, type: 'none' }, undefined],
  ])('names adopt as the only way: %s', async (_, setup, change) => {
    const { findings, plan, attempt } = await siteWith(setup, change);
    expect((await findings()).map(({ id }) => id)).toEqual(['not-uniform']);
    for (const request of [add, remove]) {
      const planned = await plan(request);
      expect(planned.isRefused).toBe(true);
      expect(flat(planned)).toContain('weave-console adopt');
      expect(flat(planned)).not.toMatch(/sync/i);
    }
    expect(await attempt(adopt)).toMatchObject({ isRefused: false });
    expect(await findings()).toEqual([]);
    expect(await plan(remove)).toMatchObject({ isRefused: false });
  });

  it('names the file and the line of a list that is computed', async () => {
    const { findings, plan } = await siteWith({ ...guide, list: 'computed' });
    expect((await findings()).map(({ id }) => id)).toEqual(['setup-unclear']);
    for (const request of [adopt, remove]) {
      const planned = await plan(request);
      expect(planned.isRefused).toBe(true);
      expect(flat(planned)).toMatch(/weave\.service:5 .*Change the unit by hand/);
    }
  });
});

it('warns before a restart by a unit that resets weave', async () => {
  const reset = 'ExecStartPre=-/usr/local/bin/weave reset --force\n$&';
  const { plan } = await siteWith(
    guide,
    inUnit((unit) => unit.replace('ExecStartPre=', reset)),
  );
  expect(flat(await plan({ kind: 'restart-peer', target: h2 }))).toMatch(
    /▲.*service:5 runs weave reset on h2/,
  );
});

it.each<[string, Change, string[]]>([
  ['add', add, [h1, h2, h3, h4]],
  ['remove', remove, [h1, h2]],
  ['replace', { kind: 'replace-peer', target: h3, newHosts: [h4] }, [h1, h2, h4]],
])("warns once of a managed file, and ends the record with a member's line: %s", async (_, change, peers) => {
  const { attempt } = await siteWith({ ...guide, header: 'Ansible', password: 'file' });
  const done = await attempt(change);
  expect(flat(done).match(/managed by Ansible, whose next run will undo this change/g)).toHaveLength(1);
  const record = buildChangeRecord(done.log);
  expect(record && changePage(record).slice(-2)).toEqual([
    '  # /etc/sysconfig/weave',
    `  PEERS="${peers.join(' ')}"`,
  ]);
});

it('says in one sentence that it cannot change a weave that Kubernetes runs', async () => {
  const { machine, plan, findings } = await siteWith({ ...guide, type: 'none' });
  for (const { files, host } of [h1, h2, h3].map(machine)) {
    for (const folder of ['kubelet', 'weave']) files.folder(`var/lib/${folder}`);
    files.write('bin/docker', '#!/bin/sh\nexit 1\n', 0o755);
    expect(runningWeaver(host)).toBeDefined();
  }
  const sentence =
    "Kubernetes runs weave on h1 h2 h3, so weave-console can show this cluster but can't change it.";
  expect((await findings()).map(({ because }) => because)).toEqual([sentence]);
  for (const request of [add, remove, adopt]) expect((await plan(request)).text).toBe(sentence);
});

it.each([
  ['password', 'WEAVE_PASSWORD=new', 'The file on h1 sets a password, the others run without one.'],
  ['range', 'RANGE=10.50.0.0/16', `with the IP range 10.50.0.0/16, but the peers run with ${RANGE}.`],
])('refuses to add a host with a %s that the peers do not run with', async (_, line, because) => {
  const { machine, plan } = await siteWith({ ...guide, range: 'variable' });
  for (const { files } of [h1, h2, h3].map(machine))
    files.write(guide.file, `${files.read(guide.file)}${line}\n`, 0o600);
  const planned = await plan(add);
  expect(planned.isRefused).toBe(true);
  expect(flat(planned)).toContain(because);
});

it('finds no difference between hosts that all name the first one', async () => {
  const { view } = await siteWith({ ...guide, list: 'launch-line' }, (files) =>
    inUnit((unit) => unit.replace(` ${h2} ${h3}`, ''))(files, 0),
  );
  expect((await view()).peers.flatMap(({ drift }) => drift)).toEqual([]);
});
