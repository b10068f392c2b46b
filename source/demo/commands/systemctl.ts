import { places } from '../machine/files.ts';
import { environmentFiles } from '../machine/launch.ts';
import type { Machine } from '../machine/machine.ts';
import { failure, optionValue, type Result, result, type StandIn, unknownCall } from './command.ts';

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

/** A list is printed as one line for each value. */
const properties = (machine: Machine): Readonly<Record<string, string | readonly string[]>> => {
  const text = machine.files.read(places.unit);
  const { unit } = machine;
  return {
    Restart: machine.unitValue('Restart') ?? 'no',
    Result: unit.result,
    ExecMainStatus: String(unit.mainStatus),
    EnvironmentFiles: environmentFiles(machine.files).map(
      ({ path, optional }) => `${path} (ignore_errors=${optional ? 'yes' : 'no'})`,
    ),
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
    : failure(
        1,
        'Job for weave.service failed because the control process exited with error code.\n' +
          'See "systemctl status weave.service" and "journalctl -xeu weave.service" for details.',
      );

const noUnit = ({ system }: Machine, verb: string): Result => {
  if (verb === 'enable' || verb === 'disable')
    return failure(1, `Failed to ${verb} unit: ${system.noUnitFile}`);
  const state = verb === 'start' ? 'found' : 'loaded';
  return failure(5, `Failed to ${verb} weave.service: Unit weave.service not ${state}.`);
};

/** systemctl for weave.service. */
export const systemctl: StandIn = async (machine, args) => {
  const { files, system, enabled } = machine;
  const [verb = ''] = args;
  if (verb === 'daemon-reload') return result(0);
  if (verb === '--version') return result(0, `systemd ${system.systemd} (${system.systemd}-1)\n`);
  if (verb === 'show') {
    const wanted = (optionValue(args, '-p') ?? '').split(',');
    const lines = Object.entries(properties(machine)).filter(([name]) => wanted.includes(name));
    return result(
      0,
      lines.flatMap(([name, values]) => [values].flat().map((value) => `${name}=${value}\n`)).join(''),
    );
  }
  if (args.at(-1) !== 'weave.service') return unknownCall('systemctl', args);
  if (!files.has(places.unit)) return noUnit(machine, verb);
  switch (verb) {
    case 'start':
      return start(machine);
    case 'stop':
      await machine.stop();
      return result(0);
    case 'reset-failed':
      machine.resetFailed();
      return result(0);
    case 'enable': {
      files.link(places.wants, files.path(places.unit));
      const made = enabled ? '' : `${system.linkMade(`/${places.wants}`, `/${places.unit}`)}\n`;
      const { code, stderr } = args.includes('--now') ? await start(machine) : result(0);
      return result(code, '', made + stderr);
    }
    case 'disable':
      files.remove(places.wants);
      if (args.includes('--now')) await machine.stop();
      return result(0, '', enabled ? `${system.linkRemoved(`/${places.wants}`)}\n` : '');
    default:
      return unknownCall('systemctl', args);
  }
};
