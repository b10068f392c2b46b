import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { loginEnvironment } from '../../source/demo/sandbox/sandbox.ts';
import { statusAfter } from '../support/change/change-journey.ts';
import { fileOn, folderOn, type Site } from '../support/change/change-site.ts';
import { unitPlace } from '../support/change/change-state.ts';
import { addresses, changeTest, run } from '../support/change/change-test.ts';
import { runCli } from '../support/program/cli.ts';

const { openSite, openConsole, closeConsole } = changeTest();

const editLine = (path: string, sign: string, line: string): void => {
  mkdirSync(dirname(path), { recursive: true });
  const text = readFileSync(path, { encoding: 'utf8', flag: 'a+' });
  // A removed line leaves a mark, so that the line that follows takes its place.
  if (sign === '-') writeFileSync(path, text.replace(`${line}\n`, '\0'));
  else writeFileSync(path, text.includes('\0') ? text.replace('\0', () => `${line}\n`) : `${text}${line}\n`);
};

/** Does what a printed plan says: edits the files, and pastes each line with `$` into a shell of its hosts. */
const followByHand = async ({ demo }: Site, plan: string): Promise<void> => {
  let hosts: readonly string[] = [];
  let file = '';
  for (const line of plan.slice(plan.indexOf('checks passed')).split('\n')) {
    const [, path, heading] = /^ {5}(?:(\/\S+) )?on ([h\d ]+)[,:]/.exec(line) ?? [];
    const place = heading ?? /^\d+ .* (h\d+)/.exec(line)?.[1];
    if (place) [hosts, file] = [place.split(' '), path ?? ''];
    const [, sign = '', text = ''] = /^ {7}([$+-]) (.*)/.exec(line) ?? [];
    for (const { root } of sign ? hosts.map((name) => demo.testbed.machine(name).files) : []) {
      const env = loginEnvironment(root, 'root', process.env.PATH ?? '');
      // The files of a simulated host lie below its folder.
      if (sign === '$') await promisify(execFile)('sh', ['-ec', text.replaceAll(' /', ` ${root}/`)], { env });
      else editLine(root + file, sign, text);
    }
  }
};

/** Returns what the hosts have and run, without the backups that only the console makes. */
const clusterOf = async (site: Site) => {
  await expect
    .poll(async () => (await statusAfter(site.demo)).findings.filter((id) => id !== 'host-slow'))
    .toEqual([]);
  const { states, members, owned } = await statusAfter(site.demo);
  const hosts = addresses(4).map((address) => ({
    files: ['etc/sysconfig/weave', unitPlace].map((place) => fileOn(site, address, place)?.replace('\0', '')),
    enabled: folderOn(site, address, 'etc/systemd/system/multi-user.target.wants'),
  }));
  const dialled = site.demo.testbed.world.weavers().map(({ direct }) => direct.toSorted());
  return { states, members, owned, hosts, dialled };
};

it.each([
  ['add', 'add-peer', '127.77.0.14'],
  ['remove', 'remove-peer', '127.77.0.13'],
] as const)(
  'following the plan of %s by hand gives the cluster that the console makes',
  async (verb, kind, target) => {
    const byHand = await openSite({ peers: 3 });
    const { code, stdout } = await runCli(['plan', verb, target, '--config', byHand.demo.configFile]);
    expect(code).toBe(0);
    await followByHand(byHand, stdout);
    const expected = await clusterOf(byHand);
    await byHand.stop();

    const byConsole = await openSite({ peers: 3 });
    const anna = openConsole();
    expect(await run(anna, { kind, target, reason: '' }, { expects: ['*'] })).toMatchObject({
      how: 'finished',
    });
    await closeConsole(anna);
    expect(await clusterOf(byConsole)).toEqual(expected);
    expect(expected.members.includes(target)).toBe(verb === 'add');
  },
);
