import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { unitValue } from '../../../source/demo/machine/launch.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { restartsAtBoot, runningWeaver } from '../../../source/demo/world/host.ts';
import { type FileRecord, type HostRecord, isOfConsole } from './record.ts';

/** What only the simulation of a host uses, and the stand-ins for all programs but weave. */
const SIMULATED = /^\/(?:\.world|proc|run)$|\/bin\/(?!weave)/;

function filesBelow(root: string, folder = ''): (readonly [string, FileRecord])[] {
  return readdirSync(join(root, folder)).flatMap((name) => {
    const path = `${folder}/${name}`;
    const stat = statSync(join(root, path), { throwIfNoEntry: false });
    if (!stat || SIMULATED.test(path) || isOfConsole(path)) return [];
    if (stat.isDirectory()) return filesBelow(root, path);
    const file = {
      text: readFileSync(join(root, path), 'utf8'),
      owner: `${stat.uid}:${stat.gid}`,
      mode: (stat.mode & 0o7777).toString(8),
      target: realpathSync(join(root, path)).replace(realpathSync(root), ''),
      inode: `${stat.dev}:${stat.ino}`,
    };
    return [[path, file] as const];
  });
}

/** Records a host of the demo, which can't expose an address. */
export function recordMachine(machine: Machine): HostRecord {
  const { host, files, services, unit } = machine;
  const { weaver } = host;
  const entries = host.containers.flatMap(({ dnsNames, removedDnsNames }) => [
    ...removedDnsNames.map((name) => [name, 'removed']),
    ...dnsNames.map((name) => [name, 'listed']),
  ]);
  // The demo forgets these names only at the next start.
  const added = (runningWeaver(host) ? host.path.foreignNames : []).map(({ name }) => [name, 'listed']);
  return {
    files: Object.fromEntries(filesBelow(files.root)),
    units: Object.fromEntries([
      [
        machine.unitName,
        {
          isEnabled: machine.enabled,
          isActive: unit.active === 'active',
          restart: unitValue(machine.readUnit(), 'Restart') ?? 'no',
        },
      ],
      ...services.map(({ unit, isEnabled, state }) => [
        unit,
        { isEnabled, isActive: state === 'active', restart: 'no' },
      ]),
    ]),
    containers: Object.fromEntries([
      ...(weaver
        ? [
            [
              'weave',
              { pid: runningWeaver(host)?.pid ?? 0, restart: restartsAtBoot(weaver) ? 'always' : 'no' },
            ],
          ]
        : []),
      ...host.containers.map(({ name, pid, restartPolicy }) => [
        name,
        { pid: pid ?? 0, restart: restartPolicy },
      ]),
    ]),
    names: Object.fromEntries([...entries, ...added]),
    exposed: [],
  };
}
