import type { Machine } from '../machine/machine.ts';
import { apiTooOldError, dockerStoppedError, isFork } from '../releases.ts';
import { attachContainer } from '../world/containers.ts';
import type { Container } from '../world/host.ts';
import { formatPeer, type Host, runningWeaver, type Weaver } from '../world/host.ts';
import { handOverAddresses, prime, takeOverAddresses } from '../world/ipam.ts';
import { addTarget, removeTarget } from '../world/mesh.ts';
import { failure, lines, printed, type Result, result, type StandIn, unknownCall } from './command.ts';

// Simulates the `weave` script, which talks to weave's router (the weaver) with curl. A `StandIn` acts as a program on
// a simulated host: it gets the arguments, and returns `result(exit code, stdout, stderr)`.

// Exit codes for when weave doesn't run.
const SCRIPT_ERROR = 1;
const CURL_CANNOT_CONNECT = 7;

const emptyReply = failure(52, 'curl: (52) Empty reply from server');
const notRunning = 'Weave is not running (ignore on Kubernetes).\n';

/** Calls `act` as soon as weave answers. If weave doesn't run, the script exits with `code`. */
const withWeaver = async (
  machine: Machine,
  code: number,
  act: (weaver: Weaver) => Result | Promise<Result>,
): Promise<Result> => {
  let weaver = runningWeaver(machine.host);
  if (weaver === null) {
    const why = machine.host.weaver === null ? 'not present. Have you launched it?' : 'not running.';
    return failure(code, `weave container is ${why}`);
  }
  while (weaver?.hung) {
    await machine.sleep(200);
    weaver = runningWeaver(machine.host);
  }
  return weaver === null ? emptyReply : act(weaver);
};

/** The failure of `weave reset` if Docker is too new for this weave. */
const resetRefused = failure(
  1,
  `unable to connect to docker: ${apiTooOldError('1.21')}\n\n` +
    `${notRunning}unable to list containers: ${apiTooOldError('1.18')}\n`,
);

/** Returns the warning of `weave stop` and `weave reset` about containers of the plugin. */
const pluginWarning = ({ containers }: Host): string => {
  const stillAttached = containers.filter(({ method, link }) => method === 'plugin' && link !== null);
  if (stillAttached.length === 0) return '';
  return lines([
    'WARNING: the following containers are still attached to network "weave":',
    `  ${stillAttached.map(({ id }) => id.slice(0, 12)).join(' ')} `,
    'Docker operations involving those containers may pause or fail',
    'while Weave is not running',
  ]);
};

/** Simulates `weave reset`. A running weave hands its addresses over first. */
const reset = async (machine: Machine, args: readonly string[]): Promise<Result> => {
  const { world, host } = machine;
  if (runningWeaver(host) === null) {
    if (host.weaver !== null && !args.includes('--force'))
      return failure(
        1,
        'ERROR: weave is not running; unable to remove from cluster.\n' +
          'Re-launch weave before reset or use --force to override.',
      );
    if (machine.dockerRefusesWeave) return resetRefused;
    await machine.sleep(500);
    world.wipe(host.id);
    return result(0, '', notRunning);
  }
  // The script ignores the result.
  await withWeaver(machine, CURL_CANNOT_CONNECT, (weaver) =>
    result(handOverAddresses(world, weaver) ? 0 : 1),
  );
  if (machine.dockerRefusesWeave) return resetRefused;
  await machine.sleep(900);
  world.exit(host.id, 0);
  await machine.sleep(600);
  world.wipe(host.id);
  return result(0, '', pluginWarning(host));
};

/** Formats a peer and its connections as `weave status peers` does. */
const peerWithLinks = (weaver: Weaver): string => {
  const links = [...weaver.ends].map(({ outbound, address, peer, link }) => {
    const arrow = outbound ? '->' : '<-';
    const state = link.established ? 'established' : 'pending';
    return `   ${arrow} ${address.padEnd(21)} ${formatPeer(peer).padEnd(37)} ${state}`;
  });
  return lines([formatPeer(weaver), ...links]);
};

const isOnBridge = ({ link }: Container): boolean => link !== null && link !== 'off-bridge';

/** Returns the line of `weave ps` for a container. */
const psLine = ({ id, addresses }: Container): string => {
  const mac = `b2:${id.slice(0, 10).match(/../g)?.join(':')}`;
  return [id.slice(0, 12), mac, ...addresses].join(' ');
};

/** The simulated `weave attach`. A container keeps its address if weave still has it. */
const attach: StandIn = ({ world, host }, args) => {
  const container = host.containers.find(({ name }) => name === args.at(-1));
  if (container) attachContainer(world, host, container);
  return container?.link
    ? printed(container.addresses)
    : failure(1, `Container ${args.at(-1)} not running.\n`);
};

/** The part of the script that runs in a container of the image weaveexec. */
const weaveexec: StandIn = async (machine, [name, ...args]) => {
  const { world, host } = machine;
  const [peer = ''] = args;
  await machine.sleep(650);
  switch (name) {
    case 'ps': {
      if (host.bridge === null) return failure(1, 'Link not found');
      if (machine.dockerRefusesWeave) return failure(1, `${apiTooOldError('1.18')}\n`);
      const all = [`weave:expose ${host.bridge}`, ...host.containers.filter(isOnBridge).map(psLine)];
      return printed(all.filter((line) => line.startsWith(args[0] ?? '')));
    }
    case 'status':
      if (args.length === 0)
        return withWeaver(machine, SCRIPT_ERROR, ({ version }) => result(0, `Version: ${version}\n`));
      if (args[0] !== 'peers') return unknownCall('weave status', args);
      return withWeaver(machine, SCRIPT_ERROR, (weaver) =>
        result(0, [weaver, ...weaver.known.keys()].map(peerWithLinks).join('')),
      );
    case 'docker-bridge-ip':
      return result(0, '172.17.0.1');
    case 'prime':
      return withWeaver(machine, CURL_CANNOT_CONNECT, async (weaver) => {
        const isPrimed = await new Promise<boolean>((resolve) => prime(world, weaver, resolve));
        return isPrimed ? result(0) : emptyReply;
      });
    case 'connect':
    case 'forget':
      return withWeaver(machine, CURL_CANNOT_CONNECT, (weaver) => {
        const changeTarget = name === 'connect' ? addTarget : removeTarget;
        for (const target of args) changeTarget(world, weaver, target);
        return result(0);
      });
    case 'attach':
      return attach(machine, args);
    case 'rmpeer':
      return withWeaver(machine, SCRIPT_ERROR, (weaver) =>
        result(0, `${takeOverAddresses(world, weaver, peer)} IPs taken over from ${peer}\n`),
      );
    case 'stop':
      if (runningWeaver(host) === null) return result(0, '', pluginWarning(host) + notRunning);
      world.exit(host.id, 0);
      return result(0, '', pluginWarning(host));
    case 'reset':
      return reset(machine, args);
    default:
      return unknownCall('weave', [String(name), ...args]);
  }
};

/**
 * The simulated weave script.
 * The fork (release 2.9.0) runs its container with a terminal, so it has one output and ends lines with CR LF.
 */
export const weave: StandIn = async (machine, args) => {
  if (!machine.dockerRuns) return failure(125, `docker: ${dockerStoppedError}${machine.system.dockerHint}`);
  const answer = await weaveexec(machine, args);
  if (!isFork(machine.scriptVersion)) return answer;
  return result(answer.code, (answer.stdout + answer.stderr).replaceAll('\n', '\r\n'));
};
