import { type DiagModule, PORT_MODULES } from '../../../source/demo/machine/kernel.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { proxyClients } from '../../../source/demo/machine/service.ts';
import { result } from '../../../source/demo/programs/command.ts';
import { listContainers } from '../../../source/demo/programs/docker-containers.ts';
import { containerStateLine, findService } from '../../../source/demo/programs/services.ts';
import { APPLICATION_QUERIES } from '../../../source/remote/applications.ts';
import { type Command, revealInput } from '../../../source/remote/command.ts';
import { exitLines, findDockerContainer } from './docker.ts';
import { call, linesOf, type Script } from './programs.ts';
import { activeStateOf, withTransition } from './units.ts';

/** Models a call of `ss` behind `must_not_load`: returns why the field is unknown, or else loads the modules. */
function loadOrRefuse({ kernel }: Machine, extras: string, field: string, modules: readonly DiagModule[]) {
  const missing = modules.find((name) => !kernel.loaded.has(name));
  if (missing && !extras.includes('modules')) return `! ${field} would-load ${missing}\n`;
  if (missing) kernel.load(modules);
  return null;
}

/** Prints what `emit_single_stack` does. */
export const singleStackLines = (machine: Machine, extras: string): string =>
  loadOrRefuse(machine, extras, 'single-stack', PORT_MODULES) ?? '= single-stack 22/tcp\n';

/** Prints what `emit_clients` does. */
export function clientLines(machine: Machine, extras: string): string {
  const clients = proxyClients(machine.services);
  const refusal = clients.length > 0 && loadOrRefuse(machine, extras, 'proxy-clients', ['unix_diag']);
  const field = refusal ? 'likely-proxy-client' : 'proxy-client';
  const lines = clients.map(({ unit, pid }) => `= ${field} ${unit} ${pid} docker\n`);
  return [refusal || '= proxy-clients-known yes\n', ...lines].join('');
}

/** Returns the other lines that `probe/applications.sh` prints, without their `= `. */
export async function applicationFields(machine: Machine, stateDir = ''): Promise<readonly string[]> {
  const { services, files, unitName, enabled, dockerRuns } = machine;
  const units = [unitName, ...services.map(({ unit }) => unit)];
  const { stdout } = await call(
    machine,
    'systemctl',
    'show',
    '-p',
    APPLICATION_QUERIES.UNIT_PROPERTIES,
    '--',
    ...units,
  );
  const ownerOf = (name: string) => services.find(({ containerName }) => containerName === name)?.unit ?? '-';
  return [
    ...linesOf(files.read(`${stateDir}/applications`)).map((line) => `kept-application ${line}`),
    ...linesOf(files.read(`${stateDir}/units`)).map((line) => `kept-unit ${line}`),
    ...(enabled ? ['enabled-by multi-user.target'] : []),
    ...stdout.split('\n\n').map(
      (unit) =>
        `related-unit ${withTransition(machine, linesOf(unit))
          .filter((line) => /^\w+=[^;]+$/.test(line))
          .join(';')}${unit.includes('docker run') ? ';RunsContainers=yes' : ''}`,
    ),
    ...services.flatMap(({ unit, state, startError }) =>
      state === 'failed' && startError ? `unit-error ${unit} ${startError}` : [],
    ),
    ...(dockerRuns ? listContainers(machine) : []).flatMap((one) => {
      if (one.name === 'weave') return [];
      const line = findDockerContainer(machine, one.id)?.stateLine ?? containerStateLine(one, machine);
      const [state, traits = ''] = line.split(' | ');
      return [
        `container-state ${ownerOf(one.name)} ${state}`,
        `container-traits ${one.id.slice(0, 12)} ${traits.split(' ', 4).join(' ')}`,
      ];
    }),
    ...exitLines(machine).map((line) => `container-exit ${line}`),
    'applications-read yes',
  ];
}

/** Models `lock/keep-list.sh`. */
export function keepList({ files }: Machine, command: Command, record: string | null) {
  const [prefix = '', ...lines] = linesOf(revealInput(command));
  if (!record?.startsWith(prefix)) return result(1);
  files.write(`${command.args[0]}/applications`, `${lines.slice(0, -1).join('\n')}\n`, 0o600);
  return result(0);
}

/** Models `weave/keep-units.sh`, up to the script that it runs. */
export function keepUnits(machine: Machine, stateDir: string, input: string): void {
  const lines = linesOf(input)
    .slice(0, -1)
    .flatMap((line) => {
      const [kind, unit] = line.split(' ');
      if (kind !== 'if-active') return line;
      return /^activ/.test(activeStateOf(findService(machine, unit)) ?? '') ? `stopped ${unit}` : [];
    });
  machine.files.write(`${stateDir}/units`, `${lines.join('\n')}\n`, 0o600);
}

/** Models `weave/restore.sh` for units. These hosts have no added names. */
export const restoreUnits: Script = async (machine, args, input) => {
  const path = `${args.at(-1)}/units`;
  const file = machine.files.read(path);
  if (file === null || !linesOf(input).includes('units')) return result(0);
  const units = linesOf(file).flatMap((line) => /^stopped (\S+)/.exec(line)?.[1] ?? []);
  for (const unit of units)
    await call(machine, 'systemctl', 'start', '--no-block', '--job-mode=ignore-requirements', '--', unit);
  machine.files.write(path, file.replaceAll(/^stopped /gm, 'started '), 0o600);
  return result(0, units.map((unit) => `start ${unit}\n`).join(''));
};
