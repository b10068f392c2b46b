import { describe, expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { guide, PASSWORD } from '../../support/setups/generate.ts';
import { type Change, h1, h2, h3, h4, siteWith } from '../../support/setups/site.ts';

const [UNIT, FILE, OWN] = ['/etc/systemd/system/weave.service', '/etc/sysconfig/weave', '/etc/weave.env'];
const remove: Change = { kind: 'remove-peer', target: h3 };
const newPassword: Change = { kind: 'password', target: null };

type Site = Awaited<ReturnType<typeof siteWith>>;

const flat = ({ text }: { text: string }) => text.replace(/\s+/g, ' ');
const idsOf = async ({ findings }: Site) => (await findings()).map(({ id, severity }) => `${severity} ${id}`);
const edit = ({ files }: Machine, path: string, old: string | RegExp, text: string) =>
  files.write(path, (files.read(path) ?? '').replace(old, text), 0o600);
const encrypted = () => siteWith({ ...guide, password: 'file' });

describe('a line that systemd skips', () => {
  it.each<[string, string, Change]>([
    [`export WEAVE_PASSWORD=${PASSWORD}`, 'weave-console password', newPassword],
    [
      'WEAVE_MTU: 1300',
      'weave-console set WEAVE_MTU=VALUE',
      { kind: 'set', target: null, args: { settings: ['WEAVE_MTU=1300'] } },
    ],
  ])('is a finding, which its advice ends: %s', async (line, advice, change) => {
    const site = await siteWith(guide, (files) => ({ ...files, [FILE]: `${files[FILE]}${line}\n` }));
    expect((await site.findings()).map(({ id, remedy }) => [id, render(remedy)])).toEqual([
      ['file-misread', expect.stringContaining(advice)],
    ]);
    const done = await site.attempt(change);
    expect(flat(done)).not.toMatch(new RegExp(`doesn't take|${PASSWORD}`));
    expect(await site.findings()).toEqual([]);
  });
});

describe('a removed host', () => {
  it.each<[string, (site: Site) => Promise<unknown>]>([
    ['the password is changed', (site) => site.attempt(newPassword)],
    ['it is added again', (site) => site.attempt({ kind: 'add-peer', target: h3 })],
    [
      'the password is changed by hand',
      (site) => {
        for (const machine of [h1, h2].map(site.machine)) {
          edit(machine, FILE, PASSWORD, 'from-the-vault-4711');
          // These hosts only model the audit log, and the probe compares backups only if that has a removal.
          machine.files.write('/var/lib/weave-console/lock.log', '{"id":"r","procedure":"remove-peer"}\n');
        }
        return site.attempt({ kind: 'restart-together', target: null });
      },
    ],
  ])('may know the password until %s', async (_, work) => {
    const site = await encrypted();
    await site.attempt(remove);
    expect(await idsOf(site)).toEqual(['info password-outside']);
    await work(site);
    expect(await idsOf(site)).toEqual([]);
  });

  it('keeps the copies that are its own, and the plan and the record name them', async () => {
    const { attempt, machine } = await encrypted();
    const { files } = machine(h3);
    const copies = [`${FILE}~`, '/etc/sysconfig/.weave.swp', `${UNIT}.orig`];
    for (const path of copies) files.write(path, `x${PASSWORD}\n`);
    files.write(`${FILE}.dist`, '#WEAVE_PASSWORD=\n');
    const removal = await attempt(remove);
    const closing = JSON.stringify(removal.log.at(-1));
    for (const text of [flat(removal), closing]) {
      expect([...copies, `${FILE}.dist`].filter((path) => text.includes(path))).toEqual(copies);
      expect(text).not.toContain(PASSWORD);
    }
    expect(closing).toMatch(/may still know the password.*several seconds/);
    expect(copies.map((path) => files.read(path))).toEqual(copies.map(() => `x${PASSWORD}\n`));
  });

  it.each<Change>([
    { kind: 'reclaim-peer', target: h3 },
    { kind: 'replace-dead-peer', target: h3, newHosts: [h4] },
  ])('loses the password from its file although weave is stopped there: $kind', async (change) => {
    const site = await encrypted();
    await site.site.complete(site.machine(h3).stop());
    await site.site.demo.testbed.pass(90_000);
    const removal = await site.attempt(change);
    expect(removal.isRefused, removal.text).toBe(false);
    expect(site.machine(h3).files.read(FILE) ?? '').not.toMatch(/PEERS|PASSWORD/);
    expect(await idsOf(site)).toContain('info password-outside');
  });
});

describe("a secret goes only into a file that is weave's alone", () => {
  it.each([
    ['/etc/environment', {}, 'whose variables every login gets'],
    ['/etc/default/site', {}, 'which has variables of other programs'],
    [
      '/etc/default/weave',
      { '/etc/systemd/system/shop.service': '[Service]\nEnvironmentFile=-/etc/default/weave\n' },
      'which is also read by shop.service',
    ],
  ])('and not into %s', async (path, more, reason) => {
    const site = await siteWith(guide, (files) => ({
      ...more,
      [UNIT]: files[UNIT]?.replace(FILE, path) ?? '',
      [path]: `EDITOR=ed\n${files[FILE]}`,
    }));
    const refused = await site.plan(newPassword);
    expect([refused.isRefused, flat(refused)]).toEqual([true, expect.stringContaining(`${path}, ${reason}`)]);

    for (const machine of [h1, h2, h3].map(site.machine)) {
      machine.files.write(OWN, '', 0o600);
      edit(machine, UNIT, '[Service]\n', `$&EnvironmentFile=${OWN}\n`);
    }
    const done = await site.attempt(newPassword);
    expect(done.isRefused, done.text).toBe(false);
    const { files } = site.machine(h2);
    expect([path, OWN].map((file) => files.read(file)?.includes('WEAVE_PASSWORD'))).toEqual([false, true]);
  });

  it('also if add would copy it from such a file', async () => {
    const { plan } = await siteWith({ ...guide, password: 'file' }, (files) => ({
      [UNIT]: files[UNIT]?.replace(FILE, '/etc/environment') ?? '',
      '/etc/environment': files[FILE] ?? '',
    }));
    const refused = await plan({ kind: 'add-peer', target: h4 });
    expect([refused.isRefused, flat(refused)]).toEqual([true, expect.stringContaining('every login gets')]);
  });
});
