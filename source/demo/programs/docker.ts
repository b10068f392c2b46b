import { crc32 } from 'node:zlib';
import { CONTAINER_FORMAT } from '../../remote/read-host.ts';
import type { Machine } from '../machine/machine.ts';
import { dockerStoppedError, releaseImages, releases } from '../releases.ts';
import { restartContainer } from '../world/containers.ts';
import { formatPeer, restartsAtBoot, runningWeaver, type Weaver } from '../world/host.ts';
import { fellBackAt, macOf } from '../world/transport.ts';
import type { World } from '../world/world.ts';
import { failure, lines, optionValue, printed, result, type StandIn, unknownCall } from './command.ts';
import { insideContainer } from './connection.ts';
import { curl } from './curl.ts';
import {
  dockerNetwork,
  dockerPs,
  inspectContainers,
  trafficScript,
  weaveIsNotRunning,
} from './docker-containers.ts';
import { containerArguments, containerVariables } from './weave-container.ts';

// Simulates the calls of docker that the console makes. A `StandIn` acts as a program on a simulated host: it gets the
// arguments, and returns `result(exit code, stdout, stderr)`. `host.weaver` is the container `weave`, running or
// exited; null if there is none.

/**
 * Formats when weave was started, in nanoseconds as Docker does. The simulated hosts share a clock of milliseconds,
 * so the number of the host fills the rest: as on real hosts, no two starts have the same time.
 */
const formatStart = ({ startedAt, host }: Weaver, world: World): string => {
  const nanoseconds = String([...world.hosts.keys()].indexOf(host.id)).padStart(6, '0');
  return new Date(world.wallAt(startedAt)).toISOString().replace('Z', `${nanoseconds}Z`);
};

/** The output of `docker inspect -f FORMAT weave`, for each format that the console uses. */
const weaveInspectFormats: Readonly<
  Record<string, (weaver: Weaver, running: boolean, world: World) => string>
> = {
  '{{.State.Running}}': (_, running) => `${running}`,
  [CONTAINER_FORMAT]: (weaver, running, world) => {
    const { exitCode, pid } = weaver;
    const state = {
      Status: running ? 'running' : 'exited',
      Running: running,
      Pid: running ? pid : 0,
      ExitCode: exitCode,
      StartedAt: formatStart(weaver, world),
    };
    const policy = { Name: restartsAtBoot(weaver) ? 'always' : 'no', MaximumRetryCount: 0 };
    const args = containerArguments(weaver).map((word) => `- ${word}`);
    return `${JSON.stringify(state)} ${JSON.stringify(policy)}\n${lines([...args, ...containerVariables(weaver)])}`;
  },
};

/**
 * Returns the images on a host. One that came without weave (`wasBare`) has only those that it pulled or loaded. Any
 * other also has those of its weave script, even if that was replaced by hand.
 */
const imagesOn = ({ images, scriptVersion, wasBare }: Machine): readonly string[] =>
  wasBare ? [...images] : [...new Set([...releaseImages(scriptVersion), ...images])];

const imageId = (name: string): string => crc32(name).toString(16).padStart(12, '0');

/**
 * The docker commands for images. A simulated archive is filler, then a line with the image names and `end`. `load`
 * gets only the last line from `stand-in.sh`, and takes an archive without `end` as cut off.
 */
const imageVerbs: Readonly<Record<string, StandIn>> = {
  images: (machine) => printed(imagesOn(machine).map((name) => `${name} ${imageId(name)}`)),
  // `docker image inspect -f FORMAT NAME...` prints the architecture and the name of each image.
  image: (_, [_inspect, _f, _format, ...names]) => printed(names.map((name) => `amd64 ${name}`)),
  pull: async (machine, [name = '']) => {
    await machine.sleep(500);
    if (!machine.reachesRegistry || !releases.flatMap(releaseImages).includes(name)) {
      // The part before the first slash names a registry if it has a dot or a colon.
      const registry = /^[^/]*[.:][^/]*(?=\/)/.exec(name)?.[0] ?? 'registry-1.docker.io';
      return failure(
        1,
        `Error response from daemon: Get "http://${registry}/v2/": dial tcp ${registry}: connect: connection refused`,
      );
    }
    machine.images.add(name);
    return result(0, `Status: Downloaded newer image for ${name}\n`);
  },
  tag: (machine, [source = '', name = '']) => {
    if (!imagesOn(machine).includes(source))
      return failure(1, `Error response from daemon: No such image: ${source}`);
    machine.images.add(name);
    return result(0);
  },
  save: (machine, names) =>
    names.every((name) => imagesOn(machine).includes(name))
      ? result(0, `${'layer\n'.repeat(500_000)}${names.join(' ')} end\n`)
      : failure(1, 'Error response from daemon: reference does not exist'),
  load: async (machine, [lastLine = '']) => {
    const names = lastLine.split(' ');
    if (names.pop() !== 'end') return failure(1, machine.system.archiveCut);
    await machine.sleep(1500);
    for (const name of names) machine.images.add(name);
    return printed(names.map((name) => `Loaded image: ${name}`));
  },
};

/**
 * The simulated `docker exec` in weave's container.
 * Each of the console's calls is known by a word at a fixed position.
 */
const dockerExec: StandIn = (machine, args) => {
  const { host } = machine;
  // `weave busybox nsenter -n/proc/PID/ns/net -- sh -c SCRIPT connection ...`, from connection.sh.
  if (args[8] === 'connection') return insideContainer(machine, args.slice(9));
  // `weave weaveutil container-addrs ...`
  if (args[2] === 'container-addrs') {
    const rows = host.containers.map(
      (container) => `${container.id} ethwe ${macOf(container)} ${container.addresses}`,
    );
    return printed(rows);
  }
  if (args[1] !== 'curl') return unknownCall('docker exec', args);
  return runningWeaver(host) === null ? weaveIsNotRunning(machine) : curl(machine, args.slice(2));
};

/** The simulated `docker logs weave`. */
const dockerLogs: StandIn = ({ host, world }, args) => {
  if (host.weaver === null) return failure(1, 'Error: No such container: weave');
  const requestedSince = optionValue(args, '--since') === '15s' ? world.now - 15_000 : 0;
  const since = Math.max(host.weaver.startedAt, requestedSince);
  // Weave logs each link that falls back from fast datapath to its slower transport, sleeve.
  const fallbacks = [...host.weaver.ends].flatMap((end) => {
    const at = fellBackAt(world, end);
    if (at === null) return [];
    return { at, from: 'docker', text: `INFO: overlay_switch ->[${formatPeer(end.peer)}] using sleeve` };
  });
  const logged = [...host.log, ...fallbacks]
    .filter(({ at, from }) => from === 'docker' && at >= since)
    .slice(-Number(optionValue(args, '--tail')));
  const timestamp = (at: number) =>
    args.includes('-t') ? `${new Date(world.wallAt(at)).toISOString()} ` : '';
  return result(0, '', lines(logged.map(({ at, text }) => timestamp(at) + text)));
};

/** The simulated `docker inspect`. */
const dockerInspect: StandIn = (machine, args) => {
  const { host, world } = machine;
  const running = runningWeaver(host) !== null;
  const print = weaveInspectFormats[optionValue(args, '-f') ?? ''];
  if (print === undefined) return inspectContainers(machine, args);
  return host.weaver === null
    ? result(1, '\n', 'Error: No such object: weave\n')
    : result(0, `${print(host.weaver, running, world)}\n`);
};

/** The simulated `docker update --restart=no weave`. */
const dockerUpdate: StandIn = ({ host }, args) => {
  if (host.weaver === null || args[0] !== '--restart=no') return unknownCall('docker update', args);
  host.weaver.staysDown = true;
  return result(0, 'weave\n');
};

/** The simulated `docker rm weave`. */
const dockerRm: StandIn = ({ host }, args) => {
  if (args.at(-1) !== 'weave') return result(1);
  const running = runningWeaver(host) !== null;
  if (running || host.weaver === null) return result(1);
  host.weaver = null;
  return result(0, 'weave\n');
};

/** The simulated `docker start NAME`. */
const dockerStart: StandIn = ({ world, host }, [name]) => {
  const container = host.containers.find((one) => one.name === name);
  if (container?.pid === null) restartContainer(world, host, container);
  return container?.pid ? result(0, `${name}\n`) : failure(1, `Error: failed to start containers: ${name}\n`);
};

/** The verbs that need the daemon. */
const verbs: Readonly<Record<string, StandIn>> = {
  ...imageVerbs,
  inspect: dockerInspect,
  ps: dockerPs,
  network: dockerNetwork,
  // This is no verb of Docker: `stand-in.sh` turns the `docker exec` of a traffic test into it.
  'traffic-script': trafficScript,
  exec: dockerExec,
  events: () => result(0),
  plugin: () => result(0),
  update: dockerUpdate,
  start: dockerStart,
  rm: dockerRm,
  logs: dockerLogs,
  version: ({ system }, args) =>
    args.includes('{{.Server.Arch}}')
      ? result(0, 'amd64\n')
      : result(0, `${system.docker} ${system.oldestDockerApi} ${system.newestDockerApi}\n`),
  info: ({ files }) =>
    printed([files.path('var/lib/docker'), '[[Backing Filesystem extfs] [Supports d_type true]]']),
};

/** The simulated docker, which knows containers and weave's images. */
export const docker: StandIn = (machine, [verb, ...args]) => {
  if (verb === '--version') return result(0, `Docker version ${machine.system.docker}, build 297e128\n`);
  if (!machine.dockerRuns) return failure(1, dockerStoppedError);
  return verbs[String(verb)]?.(machine, args) ?? unknownCall('docker', [String(verb), ...args]);
};
