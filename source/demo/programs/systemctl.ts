import { hostPaths, wantsLink } from '../machine/files.ts';
import { readUnit, unitValue } from '../machine/launch.ts';
import { INACTIVE, type Machine } from '../machine/machine.ts';
import {
  failure,
  lines,
  optionValue,
  printed,
  type Result,
  result,
  type StandIn,
  unknownCall,
} from './command.ts';
import { controlService, findService, serviceProperties } from './services.ts';

// A `StandIn` acts as a program on a simulated host: it gets the arguments, and returns `result(exit code, stdout,
// stderr)`.

const unitFileState = ({ files }: Machine, name: string, canBeEnabled: boolean): string => {
  if (files.has(wantsLink(name))) return 'enabled';
  return canBeEnabled ? 'disabled' : 'static';
};

/** Returns the properties of a unit for `systemctl show`. A list is printed as one line for each value. */
const properties = (machine: Machine, name: string): Readonly<Record<string, string | readonly string[]>> => {
  if (name === 'docker.service')
    return {
      LoadState: 'loaded',
      ActiveState: machine.dockerRuns ? 'active' : 'inactive',
      ExecMainStartTimestampMonotonic: String(machine.dockerGeneration),
    };
  const service = findService(machine, name);
  if (service) return serviceProperties(machine, service);
  const unit = readUnit(machine.files, name, machine.host.name);
  const state = name === machine.unitName ? machine.unit : INACTIVE;
  return {
    Restart: unitValue(unit, 'Restart') ?? 'no',
    Result: state.result,
    ExecMainStatus: String(state.mainStatus),
    Environment:
      unit?.directives
        .filter(({ key }) => key === 'Environment')
        .map(({ value }) => value)
        .join(' ') ?? '',
    EnvironmentFiles: (unit?.environmentFiles ?? []).map(
      ({ path, optional }) => `${path} (ignore_errors=${optional ? 'yes' : 'no'})`,
    ),
    LoadState: unit === null ? 'not-found' : 'loaded',
    ActiveState: state.active,
    SubState: state.sub,
    FragmentPath: unit?.path ?? '',
    DropInPaths: unit?.dropIns.join(' ') ?? '',
    UnitFileState: unit === null ? '' : unitFileState(machine, name, unitValue(unit, 'WantedBy') !== null),
    NeedDaemonReload: 'no',
    Id: name,
    RequiredBy:
      name === machine.unitName
        ? machine.services.flatMap((one) => (one.requiresWeave ? one.unit : [])).join(' ')
        : '',
    WantedBy: machine.files.has(wantsLink(name)) ? 'multi-user.target' : '',
  };
};

/** How long the kernel of a simulated host takes to start systemd. */
const KERNEL_TIME = 2000;

/**
 * Prints timestamps of systemd, in microseconds since the kernel started; 0 for what hasn't happened. The script that
 * asks for them reads /proc/uptime next, so that file is updated here.
 */
const showTimes = (
  { host, world, files, system }: Machine,
  propertyNames: readonly string[],
  isOfBoot: boolean,
): Result => {
  const bootedAt = host.boots.at(-1) ?? 0;
  const sinceKernel = (at: number) => world.wallAt(at) - world.wallAt(bootedAt) + KERNEL_TIME;
  const lastLogged = (pattern: RegExp) =>
    host.log.findLast(({ at, text }) => at >= bootedAt && pattern.test(text))?.at;
  const times: Readonly<Record<string, number | undefined>> = {
    UserspaceTimestampMonotonic: bootedAt,
    ActiveEnterTimestampMonotonic: isOfBoot ? bootedAt : lastLogged(/^Started /),
    InactiveEnterTimestampMonotonic: lastLogged(/: (?:Deactivated|Failed with)/),
  };
  files.write(hostPaths.uptime, `${(sinceKernel(world.now) / 1000).toFixed(2)} 0.00\n`);
  const micros = (at: number | undefined) => (at === undefined ? 0 : Math.round(sinceKernel(at) * 1000));
  const known = propertyNames.filter((name) => name !== 'SoftRebootsCount' || system.systemd >= 256);
  return printed(known.map((name) => `${name}=${micros(times[name])}`));
};

/** Simulates `systemctl show UNIT... -p PROPERTY,...`. */
const show = (machine: Machine, args: readonly string[]): Result => {
  const propertyArgument = optionValue(args, '-p') ?? '';
  const propertyNames = propertyArgument.split(',');
  if (/(Enter|Userspace)TimestampMonotonic$/.test(propertyArgument))
    return showTimes(machine, propertyNames, args.includes('sysinit.target'));
  const names = args.slice(1).filter((word) => !word.startsWith('-') && word !== propertyArgument);
  const showOne = (name: string) => {
    const all = Object.entries(properties(machine, name.includes('.') ? name : `${name}.service`));
    const shown = all.filter(([key]) => propertyNames.includes(key));
    return lines(shown.flatMap(([key, values]) => [values].flat().map((value) => `${key}=${value}`)));
  };
  return result(0, names.map(showOne).join('\n'));
};

const start = async (machine: Machine, name: string, hasStarted = machine.start()): Promise<Result> => {
  if (await hasStarted) return result(0);
  return failure(
    1,
    `Job for ${name} failed because the control process exited with error code.\n` +
      `See "systemctl status ${name}" and "journalctl -xeu ${name}" for details.`,
  );
};

const unitFile = (name: string): string => `etc/systemd/system/${name}`;
const linkPath = (name: string): string => `/${wantsLink(name)}`;

/** Links a unit and the targets among `args`, as `systemctl enable` does, and returns the message about it. */
const enable = (
  { files, system }: Machine,
  name: string,
  args: readonly string[],
  wasEnabled: boolean,
): string => {
  for (const unit of [name, ...args.filter((word) => word.endsWith('.target'))])
    files.link(wantsLink(unit), files.path(unitFile(unit)));
  const unitPath = `/${unitFile(name)}`;
  return wasEnabled ? '' : `${system.linkMade(linkPath(name), unitPath)}\n`;
};

/** Builds systemctl's error for a unit that doesn't exist. */
const noUnit = ({ system }: Machine, verb: string, name: string): Result => {
  if (verb === 'enable' || verb === 'disable')
    return failure(1, `Failed to ${verb} unit: ${system.noUnitFile.replace('weave.service', name)}`);
  const isStartOrRestart = verb.endsWith('start');
  const state = isStartOrRestart ? 'found' : 'loaded';
  return failure(5, `Failed to ${verb} ${name}: Unit ${name} not ${state}.`);
};

/** Simulates systemctl for the unit of weave, and for the targets that it is enabled with. */
const controlWeave: StandIn = async (machine, args) => {
  // `system` has the version of this host's systemd, and the wording of its messages.
  const { files, system, enabled: wasEnabled } = machine;
  const verb = args[0] ?? '';
  const name = args.at(-1) ?? '';
  if (verb === 'daemon-reload') return result(0);
  if (verb === '--version') return result(0, `systemd ${system.systemd} (${system.systemd}-1)\n`);
  if (!name.endsWith('.service')) return unknownCall('systemctl', args);
  if (name !== machine.unitName || machine.readUnit() === null) return noUnit(machine, verb, name);
  switch (verb) {
    case 'start':
      return start(machine, name);
    case 'stop':
      await machine.stop();
      return result(0);
    case 'restart':
      return start(machine, name, machine.restart());
    case 'reset-failed':
      machine.resetFailed();
      return result(0);
    case 'enable': {
      const linkMessage = enable(machine, name, args, wasEnabled);
      const { code, stderr } = args.includes('--now') ? await start(machine, name) : result(0);
      return result(code, '', linkMessage + stderr);
    }
    case 'disable':
      files.remove(wantsLink(name));
      if (args.includes('--now')) await machine.stop();
      return result(0, '', wasEnabled ? `${system.linkRemoved(linkPath(name))}\n` : '');
    default:
      return unknownCall('systemctl', args);
  }
};

export const systemctl: StandIn = (machine, args) => {
  if (args[0] === 'show') return show(machine, args);
  if (args[0] === 'reboot') {
    machine.reboot();
    return result(0);
  }
  if (args[0] === 'list-sockets') return result(0, '/run/docker.sock docker.socket docker.service\n');
  if (args.includes('--state=failed,activating,deactivating'))
    return printed(
      machine.services.flatMap(({ unit, state }) => (state === 'active' || state === 'inactive' ? [] : unit)),
    );
  const service = findService(machine, args.at(-1));
  return service ? controlService(service, args) : controlWeave(machine, args);
};
