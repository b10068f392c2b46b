import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type ChangeKind, changeKinds } from '../../source/change/procedures/index.ts';
import type { PlanDocument } from '../../source/change/review/plan-schema.ts';
import type { DemoOptions } from '../../source/demo/cluster.ts';
import { runWorkload } from '../../source/demo/workload.ts';
import { formatPlan, withChecksum } from '../../source/disk/plan-file.ts';
import { historySchema } from '../../source/findings/json/history-document.ts';
import { append, changeExamples, PASSWORD } from '../support/change/change-examples.ts';
import { boxOf, walk } from '../support/change/change-journey.ts';
import type { Site } from '../support/change/change-site.ts';
import { changeTest } from '../support/change/change-test.ts';
import { runCli } from '../support/program/cli.ts';
import { violations } from '../support/program/json-schema.ts';
import { openScreen } from '../support/program/pty.ts';
import { byDepth, fullOnly } from '../support/runner/depth.ts';

const { openSite, openConsole } = changeTest();
const schema = JSON.parse(readFileSync('schema/plan.schema.json', 'utf8'));

/** Starts a demo, on which Anna plans and Ben applies. Each has a state folder, and Ben's config has the hosts in another order. */
const openReview = async (options: Partial<DemoOptions> = {}) => {
  const site = await openSite({ peers: 3, ...options });
  const inFolder = (name: string) => join(site.demo.configFile, '..', name);
  const config = JSON.parse(readFileSync(site.demo.configFile, 'utf8'));
  config.clusters[site.demo.cluster].hosts.reverse();
  writeFileSync(inFolder('ben.json'), JSON.stringify(config));
  const file = inFolder('plan.json');
  const ben = [['--config', inFolder('ben.json')], { XDG_STATE_HOME: inFolder('ben') }] as const;
  const asBen = (...args: string[]) => runCli([...args, ...ben[0]], ben[1]);
  return {
    site,
    file,
    inFolder,
    asBen,
    plan: async (words: string) => {
      const args = ['plan', ...words.split(' '), '--json', '--out', file, '--config', site.demo.configFile];
      const ran = await runCli(args, { XDG_STATE_HOME: inFolder('anna') });
      expect(ran, words).toMatchObject({ code: 0, stderr: '' });
      expect(readFileSync(file, 'utf8')).toBe(ran.stdout);
      return JSON.parse(ran.stdout) as PlanDocument;
    },
    check: () => asBen('apply', file, '--check'),
    apply: () => {
      const screen = openScreen(['apply', file, ...ben[0]], { columns: 140, rows: 44 }, ben[1]);
      onTestFinished(() => screen.kill());
      return screen;
    },
  };
};

describe('a saved plan', () => {
  it.each(byDepth<readonly ChangeKind[]>({ sample: ['reclaim-peer'], full: changeKinds }))(
    'holds on another machine after containers came and went: %s',
    async (kind) => {
      const { words, demo, prepare } = changeExamples[kind];
      const { site, plan, check } = await openReview({ peers: 2, containers: 2, ...demo });
      await prepare?.(site, openConsole);
      site.done.length = 0;
      const saved = await plan(words);
      expect(saved.procedure).toBe(kind);
      expect(violations(saved, schema, 'plan')).toEqual([]);
      expect(JSON.stringify(saved)).not.toContain(PASSWORD);
      const { world, peers } = site.demo.testbed;
      for (const [at, { host }] of peers.entries())
        if (host.containers.splice(0).length > 0) runWorkload(world, host, at * 2);
      expect(await check()).toMatchObject({
        code: 0,
        stderr: '',
        stdout: expect.stringContaining('still holds'),
      });
      expect(site.done).toEqual([]);
    },
  );

  it('has no chosen password, and takes its file from another place', fullOnly, async () => {
    const { plan, inFolder, file, asBen } = await openReview();
    writeFileSync(inFolder('secret'), PASSWORD);
    expect(JSON.stringify(await plan(`password --password-file ${inFolder('secret')}`))).not.toContain(
      PASSWORD,
    );
    writeFileSync(inFolder('secret'), '');
    writeFileSync(inFolder('copy'), PASSWORD);
    expect((await asBen('apply', file, '--check')).code).toBe(2);
    expect((await asBen('apply', file, '--check', '--password-file', inFolder('copy'))).code).toBe(0);
  });

  it('runs to its end with its checksum in the record, and then other plans name the new peer', async () => {
    const { plan, apply, check, asBen, file, site, inFolder } = await openReview();
    const other = await plan('restart --all');
    const { checksum } = await plan('add h4');
    const screen = apply();
    await walk(screen);
    await expect.poll(async () => (await asBen('lock')).code).toBe(0);
    screen.type('q');
    expect(await screen.ended).toBe(0);
    expect((await asBen('history', 'show', 'last', '--demo')).stdout).toContain(checksum);
    // Anna has no log of it.
    const history = async (...args: string[]) =>
      (
        await runCli(['history', ...args, '--config', site.demo.configFile], {
          XDG_STATE_HOME: inFolder('anna'),
        })
      ).stdout;
    const [own = '', ...older] = (await asBen('history')).stdout.split('\n');
    const [listed, ...same] = (await history()).split('\n');
    expect(own).toMatch(/ Add h4 .*: done$/);
    expect(listed?.replace(/ \S+@\S+,/, ' BEN,')).toMatch(
      new RegExp(`^${own.split(' ')[0]} .* Add h4: done {2}By BEN, whose log has the details\\.$`),
    );
    expect(same).toEqual(older);
    expect(historySchema.parse(JSON.parse(await history('--json'))).changes[0]).toMatchObject({
      procedure: 'add-peer',
      end: 'finished',
      hasLog: false,
    });
    expect(await history('--local')).toBe('No change was made from this machine yet.\n');
    writeFileSync(file, formatPlan(other));
    expect(await check()).toMatchObject({ code: 3, stdout: expect.stringContaining('New peer: h4') });
  });

  it.each([
    [
      'an edited file',
      (site: Site) => append(site, 'h2', 'WEAVE_MTU=1300'),
      /\/etc\/sysconfig\/weave was edited: h2 \(127\.77\.0\.12\)\n {2}now: +WEAVE_MTU=1300\n/,
    ],
    ['a peer that is down', (site: Site) => site.demo.faults.run('off h2'), /no longer answers: h2/],
  ])('is refused after %s, before the console opens', fullOnly, async (_, happen, difference) => {
    const { site, plan, apply } = await openReview();
    await plan('add h4');
    await happen(site);
    const screen = apply();
    expect(await screen.ended).toBe(3);
    expect(screen.raw().replaceAll('\r', '')).toMatch(difference);
    expect(site.done).toEqual([]);
  });

  it('is compared again under the lock, which is free afterwards', fullOnly, async () => {
    const { site, plan, apply, asBen } = await openReview();
    await plan('add h4');
    const screen = apply();
    await screen.until((now) => boxOf(now).title.startsWith('plan'));
    for (const host of ['h1', 'h2', 'h3']) append(site, host, 'WEAVE_MTU=1300');
    screen.type('y');
    await screen.until(/Not started: nothing was changed[\s\S]*now: +WEAVE_MTU=1300/);
    screen.type('q');
    expect(await screen.ended).toBe(3);
    expect((await asBen('lock')).code).toBe(0);
    expect(site.done).toEqual([]);
  });

  it('runs nothing of an edited command, even with a new checksum', fullOnly, async () => {
    const { site, plan, apply, file } = await openReview();
    const edited = formatPlan(await plan('restart h2')).replaceAll('weave.service', 'docker.service');
    writeFileSync(file, edited);
    expect(await apply().ended).toBe(2);
    writeFileSync(file, formatPlan(withChecksum(JSON.parse(edited))));
    const screen = apply();
    expect(await screen.ended).toBe(3);
    expect(screen.raw()).toContain('planned: $ systemctl stop docker.service');
    expect(site.heard.filter(({ line }) => line.includes('stop -- docker'))).toEqual([]);
    expect(site.done).toEqual([]);
  });

  it('is refused on another cluster', fullOnly, async () => {
    const { site, plan, check, inFolder } = await openReview();
    await plan('restart h2');
    site.heard.length = 0;
    const config = inFolder('ben.json');
    writeFileSync(config, readFileSync(config, 'utf8').replaceAll('demo-healthy', 'staging'));
    expect(await check()).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('The plan is for the cluster demo-healthy, and this is staging.'),
    });
    expect(site.heard).toEqual([]);
  });
});
