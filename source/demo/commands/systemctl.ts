import { places } from '../machine/files.ts';
import type { Machine } from '../machine/machine.ts';
import { optionValue, type Result, result, type StandIn, unknownCall } from './command.ts';

/**
 * Path of the unit file. A unit that the console wrote contains real paths of the demo's folder. The console must see the same
 * unit on all hosts, so it gets a copy with the paths of a real host.
 */
const fragment = ({ files }: Machine, text: string): string => {
  const plain = text.replaceAll(files.path('bin/weave'), '/usr/local/bin/weave').replaceAll(files.root, '');
  if (plain === text) return files.path(places.unit);
  if (files.read(places.unitAsSeen) !== plain) files.write(places.unitAsSeen, plain);
  return files.path(places.unitAsSeen);
};

/** In the order in which systemctl prints them. */
const properties = (machine: Machine): Readonly<Record<string, string>> => {
  const text = machine.files.read(places.unit);
  const { unit } = machine;
  return {
    Restart: machine.unitValue('Restart') ?? 'no',
    Result: unit.result,
    ExecMainStatus: String(unit.mainStatus),
    LoadState: text === null ? 'not-found' : 'loaded',
    ActiveState: unit.active,
    SubState: unit.sub,
    FragmentPath: text === null ? '' : fragment(machine, text),
    DropInPaths: '',
    UnitFileState: text === null ? '' : machine.enabled ? 'enabled' : 'disabled',
    NeedDaemonReload: 'no',
    UnitPath: machine.files.path('etc/systemd/system'),
  };
};

const start = async (machine: Machine): Promise<Result> =>
  (await machine.start())
    ? result(0)
    : result(1, '', 'Job for weave.service failed because the control process exited with error code.\n');

/** systemctl for weave.service. */
export const systemctl: StandIn = async (machine, args) => {
  const { files } = machine;
  const [verb = ''] = args;
  if (verb === 'daemon-reload') return result(0);
  if (verb === '--version') return result(0, 'systemd 257 (257.8-1)\n');
  if (verb === 'show') {
    const wanted = (optionValue(args, '-p') ?? '').split(',');
    const lines = Object.entries(properties(machine)).filter(([name]) => wanted.includes(name));
    return result(0, lines.map(([name, value]) => `${name}=${value}\n`).join(''));
  }
  if (args.at(-1) !== 'weave.service') return unknownCall('systemctl', args);
  if (!files.has(places.unit)) return result(5, '', `Failed to ${verb} weave.service: Unit not found.\n`);
  switch (verb) {
    case 'start':
      return start(machine);
    case 'stop':
      await machine.stop();
      return result(0);
    case 'reset-failed':
      if (machine.unit.active === 'failed') await machine.stop();
      return result(0);
    case 'enable':
      files.link(places.wants, files.path(places.unit));
      return args.includes('--now') ? start(machine) : result(0);
    case 'disable':
      files.remove(places.wants);
      return result(0);
    default:
      return unknownCall('systemctl', args);
  }
};
