import type { Millis } from '../../base/time.ts';
import type { Machine } from '../machine/machine.ts';
import { CHECK_INTERVAL, type Service } from '../machine/service.ts';
import type { Container } from '../world/host.ts';
import { failure, type Result, result, unknownCall } from './command.ts';

// What the simulated systemctl and docker say of the applications of a host, and do to them.

const isoTime = ({ world }: Machine, at: Millis): string => new Date(world.wallAt(at)).toISOString();

export const findService = ({ services }: Machine, name: string | undefined): Service | undefined =>
  services.find(({ unit }) => unit === name);

/** Returns the properties of an application's unit for `systemctl show`. */
export function serviceProperties(machine: Machine, service: Service): Readonly<Record<string, string>> {
  const { unit, state, containerName, activeAt, inactiveAt } = service;
  const timestamp = (at: Millis | null) => {
    if (at === null) return '';
    const time = isoTime(machine, at);
    return `${new Date(time).toUTCString().slice(0, 3)} ${time.slice(0, 19).replace('T', ' ')} UTC`;
  };
  return {
    Id: unit,
    LoadState: 'loaded',
    ActiveState: state,
    SubState: { active: 'running', inactive: 'dead', failed: 'failed' }[state],
    UnitFileState: service.isEnabled ? 'enabled' : 'disabled',
    Result: state === 'failed' ? 'exit-code' : 'success',
    ExecMainStatus: state === 'failed' ? '125' : '0',
    ExecStart: `{ path=/usr/bin/docker ; argv[]=/usr/bin/docker run --rm --name ${containerName} serve }`,
    Requires: service.requiresWeave ? machine.unitName : '',
    After: machine.unitName,
    WantedBy: service.isEnabled ? 'multi-user.target' : '',
    ActiveEnterTimestamp: timestamp(activeAt),
    InactiveEnterTimestamp: timestamp(inactiveAt),
  };
}

/** Simulates `systemctl VERB UNIT` for an application. */
export function controlService(service: Service, args: readonly string[]): Result {
  const [verb = ''] = args;
  if (!['start', 'stop', 'restart', 'reset-failed', 'disable'].includes(verb))
    return unknownCall('systemctl', args);
  if (verb === 'disable') service.isEnabled = false;
  if (verb === 'reset-failed' && service.state === 'failed') service.state = 'inactive';
  if (verb === 'stop' || verb === 'restart') service.stop();
  if (!verb.endsWith('start')) return result(0);
  service.start();
  return service.state === 'active' || args.includes('--no-block')
    ? result(0)
    : failure(1, `Job for ${service.unit} failed.`);
}

function healthWords(machine: Machine, { checks }: Service): readonly string[] {
  const status = checks.at(-1)?.hasPassed ? 'healthy' : 'unhealthy';
  return [
    checks.length === 0 ? 'starting' : status,
    ...checks.map(({ at, hasPassed }) => `${hasPassed ? 0 : 1},"${isoTime(machine, at)}"`),
  ];
}

/** Returns the line of `STATE_FORMAT`. Only a boot stops a plain container. */
export function containerStateLine(
  { id, name, pid, restartPolicy }: Pick<Container, 'id' | 'name' | 'pid' | 'restartPolicy'>,
  machine: Machine,
): string {
  const service = machine.services.find(({ containerName }) => containerName === name);
  const bootedAt = machine.host.boots.at(-1) ?? 0;
  return [
    `${id.slice(0, 12)} /${name} ${pid ? 'running 0' : 'exited 143'} 0`,
    isoTime(machine, service?.activeAt ?? bootedAt),
    isoTime(machine, bootedAt),
    ...(service ? healthWords(machine, service) : ['none']),
    `| ${name.replace(/-\d+$/, '')} ${service ? `rm ${CHECK_INTERVAL * 1e6}` : `${restartPolicy} 0`} / ""`,
  ].join(' ');
}
