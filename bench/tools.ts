import { spawn } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { projectionPath } from '../source/remote/report.ts';
import { CannotMeasure, end, forkModule, messagesOf, requireProgram, run } from './processes.ts';
import type { Site } from './site/site.ts';

/** A parallel ssh that an operator would use instead of the console. */
type Tool = {
  readonly name: string;
  readonly debianPackage: string;
  /** Returns the arguments that run a command on all hosts at once, with these options of `ssh`. */
  readonly args: (site: Site, sshOptions: string) => readonly string[];
};

export const tools: readonly Tool[] = [
  {
    name: 'clush',
    debianPackage: 'clustershell',
    // 100 logins through one jump host take longer than its default timeout.
    args: ({ hosts: { length } }, ssh) => [
      '-q',
      '-N',
      '-t',
      '600',
      '-w',
      `h[1-${length}]`,
      '-f',
      `${length}`,
      '-o',
      ssh,
    ],
  },
  {
    name: 'parallel-ssh',
    debianPackage: 'pssh',
    args: ({ folder, hosts }, ssh) => {
      const list = join(folder, 'hosts');
      writeFileSync(list, hosts.map(({ name }) => `${name}\n`).join(''));
      return ['-h', list, '-p', `${hosts.length}`, '-t', '0', '--inline-stdout', '-x', ssh];
    },
  },
];

const limit = 120_000;

/** Throws CannotMeasure unless all tools are installed. */
export const requireTools = (): void => {
  for (const { name, debianPackage } of [...tools, { name: 'curl', debianPackage: 'curl' }])
    requireProgram(name, debianPackage);
};

const controlPath = ({ folder }: Site, name: string): string => join(folder, `${name}.socket`);

/** Returns the time in which a tool fetches the console's report from all peers. `isKept`: over `keepConnections`. */
export const timeTool = async ({ name, args }: Tool, site: Site, isKept: boolean): Promise<number> => {
  const { hosts, weave, sshConfig } = site;
  // clush takes no `%` among its options.
  const keptConfig = join(site.folder, 'ssh_config_kept');
  writeFileSync(keptConfig, `Include ${sshConfig}\nControlPath ${controlPath(site, '%n')}\n`);
  const ssh = `-F ${isKept ? keptConfig : sshConfig} -oBatchMode=yes`;
  // On a real cluster, too, the URL is the same on all hosts.
  const curl = `${requireProgram('curl', 'curl')} -q -sS -g --noproxy '*' -H 'Accept:' 'http://${hosts[0]?.address}:${weave.port}${projectionPath}'`;
  await site.rest();
  const { code, took, stdout, stderr } = await run(name, [...args(site, ssh), curl], { limit });
  const answers = stdout.split('"Ready":true').length - 1;
  if (answers === hosts.length) return took;
  const errors = stderr.trim().split('\n').slice(0, 3).join(' | ');
  throw new CannotMeasure(`${name}: ${answers} of ${hosts.length} peers answered (exit ${code}): ${errors}`);
};

/** Opens a connection to each peer and keeps it until the site ends, as ControlMaster with ControlPersist does. */
export const keepConnections = async (site: Site): Promise<void> => {
  const children = site.hosts.map(({ name }) =>
    spawn('ssh', ['-F', site.sshConfig, '-MN', '-S', controlPath(site, name), name], { stdio: 'ignore' }),
  );
  site.cleanup.add(async () => void (await Promise.all(children.map(end))));
  for (let waited = 0; waited < limit; waited += 100) {
    if (site.hosts.every(({ name }) => existsSync(controlPath(site, name)))) return;
    if (children.some((child) => child.exitCode !== null)) break;
    await sleep(100);
  }
  throw new CannotMeasure(`ssh could not keep ${site.hosts.length} connections open`);
};

/** Returns the time that the logins alone take: see logins-worker.ts. */
export const timeBareLogins = async (site: Site): Promise<number> => {
  const { hosts, jumpPort, sshd, identity } = site;
  await site.rest();
  const child = forkModule(
    'logins-worker.ts',
    [userInfo().username, identity, jumpPort, sshd.port, hosts.length].map(String),
  );
  site.cleanup.add(() => end(child));
  return messagesOf<number>(child, 'the bare logins')
    .next(limit)
    .finally(() => end(child));
};
