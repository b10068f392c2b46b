import { APPLICATION_QUERIES } from '../../remote/applications.ts';
import { CONTAINER_QUERIES } from '../../remote/containers.ts';
import { PLACEMENT_FORMAT } from '../../remote/read-host.ts';
import type { Machine } from '../machine/machine.ts';
import { openTestScript, type TestScript } from '../machine/test-endpoint.ts';
import { sendSignal } from '../shell.ts';
import { type Container, runningWeaver, SIGKILL_EXIT_CODE } from '../world/host.ts';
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
import { endpointId } from './network.ts';
import { containerStateLine } from './services.ts';

// The simulated docker commands for containers. A `StandIn` acts as a program on a simulated host: it gets the
// arguments, and returns `result(exit code, stdout, stderr)`. A container's `method` says how it joined weave: by
// weave's Docker proxy, by its plugin, or by `weave attach`.

const { RUNNING_FORMAT, ENDPOINTS_FORMAT, POLICY_FORMAT, PROCESS_FORMAT, NAME_SERVERS_FORMAT } =
  CONTAINER_QUERIES;

/** A container as Docker lists it. */
type Listed = Partial<Pick<Container, 'dnsNames' | 'removedDnsNames'>> &
  Pick<Container, 'id' | 'name' | 'restartPolicy' | 'pid'> & { readonly command: string };

/** Returns all containers of a host, including weave's own, newest first as `docker ps` lists them. */
export const listContainers = ({ host, scriptVersion }: Machine): readonly Listed[] => {
  // `index` only makes the invented id unique on the host.
  const weaveContainer = (index: number, name: string, command: string, pid: number | null): Listed => ({
    id: `${index}${host.machineId.slice(-11)}`.padEnd(64, 'e'),
    name,
    command,
    pid,
    restartPolicy: 'no',
  });
  const volumes = host.volume === null ? [] : [`weavevolumes-${scriptVersion}`, 'weavedb'];
  const applications = host.containers.map((container) => {
    // Weave's proxy puts its own entry point before the command.
    const entryPoint = container.method === 'proxy' ? '/w/w ' : '';
    return { ...container, command: `${entryPoint}/bin/serve` };
  });
  const router = host.weaver
    ? [weaveContainer(1, 'weave', '/home/weave/weaver …', runningWeaver(host)?.pid ?? null)]
    : [];
  const volumeContainers = volumes.map((name, index) => weaveContainer(index + 2, name, 'data-only', null));
  return [...applications.toReversed(), ...router, ...volumeContainers];
};

const shortId = ({ id }: Listed): string => id.slice(0, 12);

/** A line of `docker ps`, for each format that the console uses. */
const listFormats: Readonly<Record<string, (container: Listed) => string>> = {
  '{{.Names}}': ({ name }) => name,
  '{{.ID}} {{.Names}}': (container) => `${shortId(container)} ${container.name}`,
  [RUNNING_FORMAT]: (container) => {
    const status = container.pid ? 'Up 10 minutes' : 'Exited (0) 10 minutes ago';
    return `${shortId(container)} ${container.name} "${container.command}" ${status} on=bridge`;
  },
};

/** The simulated `docker ps`. */
export const dockerPs: StandIn = (machine, args) => {
  const print =
    args.includes('-aq') || args.includes('-q')
      ? shortId
      : listFormats[optionValue(args, '--format') ?? '{{.Names}}'];
  if (print === undefined) return unknownCall('docker ps', args);
  const isAll = args.includes('-a') || args.includes('-aq');
  const shown = listContainers(machine).filter(({ pid }) => isAll || pid);
  return printed(shown.map(print));
};

const inspectFormats: Readonly<Record<string, (container: Listed, machine: Machine) => string>> = {
  [APPLICATION_QUERIES.STATE_FORMAT]: containerStateLine,
  [APPLICATION_QUERIES.NETWORK_FORMAT]: ({ id, name, pid }) =>
    `${id} ${pid ?? 0} ${name === 'weave' ? 'host' : 'default'}`,
  [PLACEMENT_FORMAT]: ({ id }) => `${id.slice(0, 12)}  |`,
  [POLICY_FORMAT]: ({ id, restartPolicy }) => `${id} ${restartPolicy}`,
  [NAME_SERVERS_FORMAT]: ({ id }) => `${id} 172.17.0.1,`,
  [CONTAINER_QUERIES.HOST_NAME_FORMAT]: ({ id, name, dnsNames = [], removedDnsNames = [] }) =>
    `${id} ${dnsNames[0] ?? removedDnsNames[0] ?? name}.`,
  [PROCESS_FORMAT]: ({ id, pid }) => `${id} ${pid ?? 0}`,
};

/** The simulated `docker inspect -f FORMAT --type container ID...`. */
export const inspectContainers: StandIn = (machine, args) => {
  const print = inspectFormats[optionValue(args, '-f') ?? ''];
  if (print === undefined) return unknownCall('docker inspect', args);
  if (optionValue(args, '-f') === APPLICATION_QUERIES.NETWORK_FORMAT)
    machine.proc.writeSockets(machine.host, [...machine.world.hosts.values()]);
  const byId = new Map(
    listContainers(machine).flatMap((container) =>
      [shortId(container), container.name].map((key) => [key, print(container, machine)]),
    ),
  );
  const ids = args.slice(args.indexOf('container') + 1);
  const errors = ids.filter((id) => !byId.has(id)).map((id) => `Error: No such container: ${id}`);
  const found = ids.flatMap((id) => byId.get(id) ?? []);
  return result(errors.length > 0 ? 1 : 0, lines(found), lines(errors));
};

/** The simulated `docker network`, which knows the network of weave's plugin. */
export const dockerNetwork: StandIn = ({ host }, args) => {
  const linked = host.containers.filter(({ method, link }) => method === 'plugin' && link !== null);
  // `weave reset` removes weave's volume and the network, but the network stays while containers use it.
  if (args[0] === 'ls') return result(0, host.volume === null && linked.length === 0 ? '' : 'weave\n');
  if (optionValue(args, '-f') === CONTAINER_QUERIES.SUBNET_FORMAT)
    return host.weaver
      ? result(0, `weavemesh ${host.weaver.options.range} \n`)
      : failure(1, 'Error: No such network');
  if (optionValue(args, '-f') !== ENDPOINTS_FORMAT) return unknownCall('docker network', args);
  const endpoints = linked.map(
    (container) => `${container.id} ${endpointId(container)} ${container.addresses[0]}`,
  );
  return result(0, `${lines(endpoints)}\n`);
};

/** Builds the failure of `docker exec` in a weave that doesn't run. */
export const weaveIsNotRunning = (machine: Machine): Result => {
  const id = listContainers(machine).find(({ name }) => name === 'weave')?.id;
  return failure(
    1,
    id ? `Error response from daemon: ${machine.system.notRunning(id)}` : 'Error: No such container: weave',
  );
};

const scriptsByPid = new WeakMap<Machine, Map<string, TestScript>>();

/**
 * Simulates the long-running `docker exec` of a traffic test. `stand-in.sh` splits it into separate calls, each with
 * the PID of the calling process:
 * - `PID start trace ...` starts the firewall trace.
 * - `PID start ROLE NUMBER ...`, with any other role, starts an endpoint of the test with that number.
 * - `PID LINE` passes a line of input to the started script.
 */
export const trafficScript: StandIn = async (machine, [pid = '', line = '', role = '', ...args]) => {
  const earlierScripts = [...(scriptsByPid.get(machine) ?? [])];
  const scripts = new Map(earlierScripts.filter(([, { isThere }]) => isThere()));
  scriptsByPid.set(machine, scripts);
  if (line === 'start') {
    if (runningWeaver(machine.host) === null) return weaveIsNotRunning(machine);
    const traceOrTestNumber = role === 'trace' ? role : Number(args[0]);
    // Signal 0 only checks that the process exists.
    const isCallerAlive = () => sendSignal(Number(pid), 0);
    const scriptOrError = openTestScript(machine, traceOrTestNumber, isCallerAlive);
    if (typeof scriptOrError === 'string') return result(0, `${scriptOrError}\n`);
    scripts.set(pid, scriptOrError);
    return printed(scriptOrError.start);
  }
  const script = scripts.get(pid);
  const answer = await script?.answer(line);
  // The end of weave's container kills what runs in it.
  return answer && script?.isThere() ? printed(answer) : result(SIGKILL_EXIT_CODE);
};
