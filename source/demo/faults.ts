import { foldNames, shortNames } from '../base/text/short-names.ts';
import type { Faults } from '../ports.ts';
import type { Fault } from './fault.ts';
import type { Machine } from './machine/machine.ts';
import { systemByRelease } from './releases.ts';
import type { SshServer } from './ssh-server.ts';
import type { Testbed } from './testbed.ts';
import { trafficCures, trafficFaults } from './traffic-faults.ts';
import { MISSING_IMAGE } from './workload.ts';
import { runningWeaver, SIGKILL_EXIT_CODE } from './world/host.ts';
import { prime } from './world/ipam.ts';

const systemWithDocker28 = systemByRelease['2.9.0'];

const isUp = (machine: Machine) => machine.host.up;
const isRunning = (machine: Machine) => runningWeaver(machine.host) !== null;
const isHung = (machine: Machine) => runningWeaver(machine.host)?.hung === true;
const isAnswering = (machine: Machine) => isRunning(machine) && !isHung(machine);

/**
 * What the user of the demo can do to one simulated host, by verb: faults and their repairs. `done` is shown
 * afterwards, unless `run` returns a text. `*` in the texts stands for the host's name.
 */
const faults: Readonly<Record<string, Fault>> = {
  kill: {
    label: 'Kill weave on *',
    done: 'weave on * was killed with SIGKILL.',
    possible: isRunning,
    run: ({ world, host }) => world.exit(host.id, SIGKILL_EXIT_CODE),
  },
  stop: {
    label: 'Stop weave on *',
    done: 'weave.service on * was stopped.',
    possible: isAnswering,
    run: (machine) => machine.stop(),
  },
  start: {
    label: 'Start weave on *',
    done: 'weave.service on * runs.',
    possible: (machine) => isUp(machine) && !isRunning(machine),
    run: async (machine) => ((await machine.start()) ? undefined : 'weave.service on * did not start.'),
  },
  'break-app': {
    label: 'Delete the image of the application on *',
    done: "The application on * can't start again.",
    possible: (machine) => isUp(machine) && machine.services.some(({ startError }) => startError === null),
    run: ({ services }) => {
      for (const service of services) service.startError = MISSING_IMAGE;
    },
  },
  'mend-app': {
    label: 'Repair and start the application on *',
    done: 'The application on * has its image again, and was started.',
    possible: (machine) =>
      isRunning(machine) &&
      machine.services.some(({ startError, state }) => startError !== null || state !== 'active'),
    run: ({ services }) => {
      for (const service of services) {
        service.startError = null;
        service.start();
      }
    },
  },
  off: {
    label: 'Power off *',
    done: '* lost its power.',
    possible: isUp,
    run: ({ world, host }) => world.powerOff(host.id),
  },
  boot: {
    label: 'Boot *',
    done: '* boots.',
    possible: (machine) => !isUp(machine),
    run: ({ world, host }) => world.boot(host.id),
  },
  reboot: {
    label: 'Reboot *',
    done: '* goes down and comes back in about 20 s.',
    possible: isUp,
    run: (machine) => machine.reboot(),
  },
  hang: {
    label: 'Hang weave on * (SIGSTOP)',
    done: 'weave on * accepts connections and answers nothing.',
    possible: isAnswering,
    run: ({ world, host }) => world.hang(host.id, true),
  },
  resume: {
    label: 'Resume weave on * (SIGCONT)',
    done: 'weave on * goes on.',
    possible: isHung,
    run: ({ world, host }) => world.hang(host.id, false),
  },
  udp: {
    label: 'Block UDP on *',
    done: 'UDP to and from * is dropped.',
    possible: (machine) => isUp(machine) && !machine.host.udpBlocked,
    run: ({ world, host }) => world.blockUdp(host.id, true),
  },
  'no-udp': {
    label: 'Let UDP through to *',
    done: 'UDP to and from * gets through again.',
    possible: (machine) => machine.host.udpBlocked,
    run: ({ world, host }) => world.blockUdp(host.id, false),
  },
  drop: {
    label: "Drop the console's SSH connections to *",
    done: 'SSH connections to * were dropped.',
    possible: isUp,
    run: (_, server) => server.dropConnections(),
  },
  mute: {
    label: 'Let SSH to * fall silent',
    done: 'Nothing passes on SSH connections to *, and nobody is told.',
    possible: (machine, server) => isUp(machine) && !server.frozen(),
    run: (_, server) => server.freeze(true),
  },
  unmute: {
    label: 'Let SSH to * speak again',
    done: 'SSH connections to * pass data again.',
    possible: (_, server) => server.frozen(),
    run: (_, server) => server.freeze(false),
  },
  prime: {
    label: 'Run weave prime on *',
    done: 'weave prime runs on *.',
    possible: isAnswering,
    run: ({ world, host }) => host.weaver && prime(world, host.weaver),
  },
  'stop-docker': {
    label: 'Stop Docker on *',
    done: 'Docker on * was stopped, and weave with it.',
    possible: (machine) => isUp(machine) && machine.dockerRuns,
    run: (machine) => machine.stopDocker(),
  },
  'start-docker': {
    label: 'Start Docker on *',
    done: 'Docker on * runs. Weave is still stopped.',
    possible: (machine) => isUp(machine) && !machine.dockerRuns,
    run: (machine) => {
      machine.dockerRuns = true;
    },
  },
  upgrade: {
    label: 'Upgrade * to Docker 28',
    done: "* has Docker 28 now. Weave 2.8.1 can't start on it.",
    possible: (machine) => isUp(machine) && machine.system !== systemWithDocker28,
    run: (machine) => {
      machine.system = systemWithDocker28;
    },
  },
  ...trafficFaults,
  ...trafficCures,
};

/** The actions that undo a fault. */
const repairs = ['start', 'start-docker', 'boot', 'resume', 'no-udp', 'unmute', ...Object.keys(trafficCures)];

/** The faults that also make sense on a spare host without weave. */
const forSpares = ['drop', 'mute', 'unmute', 'off', 'boot', 'reboot'];

/**
 * Formats a list of hosts by its first and last, as `h1-h3`.
 * Names that have hyphens of their own are folded, as `worker-[01-03]`.
 */
const formatHostRange = (names: readonly string[]): string => {
  if (names.length < 2 || names.some((name) => name.includes('-'))) return foldNames(names).join(' ');
  return `${names[0]}-${names.at(-1)}`;
};

/**
 * Creates the demo's menu of faults, which offers only what is possible now. `tick` brings simulated time up to date.
 */
export const createFaultMenu = (
  { world, peers, spares, sides }: Testbed,
  servers: ReadonlyMap<Machine, SshServer>,
  tick: () => void,
): Faults => {
  const [left, right] = sides;
  const labels = shortNames([...peers, ...spares].map(({ host }) => host.name));
  const labelOf = (name: string) => labels.get(name) ?? name;
  const formatSide = (ids: readonly string[]) =>
    formatHostRange(ids.map((id) => labelOf(world.host(id).name)));
  const networkActions = [
    {
      id: 'cut',
      label: `Cut the network: ${formatSide(left)} | ${formatSide(right)}`,
      isListed: true,
      possible: () => !world.isCut && left.length > 0,
      run: async () => {
        world.cut(left, right);
        return 'The network is cut in two, silently: weave notices in 34 to 53 s.';
      },
    },
    {
      id: 'heal',
      isRepair: true,
      label: 'Heal the network',
      isListed: true,
      possible: () => world.isCut,
      run: async () => {
        world.heal();
        return 'The network is whole again: weave comes back at its next retry.';
      },
    },
  ];
  // In a large cluster, the menu lists only the first and the last three peers.
  const listedPeers = peers.length <= 8 ? peers : [...peers.slice(0, 3), ...peers.slice(-3)];
  // To keep the menu short, it lists the faults of traffic for one peer. By their id they run on any.
  const trafficFaultPeer = peers[1] ?? peers[0];
  const isListed = (verb: string, machine: Machine): boolean => {
    if (verb in trafficFaults) return machine === trafficFaultPeer;
    return verb in trafficCures || listedPeers.includes(machine) || spares.includes(machine);
  };
  const hostActions = [...peers, ...spares].flatMap((machine) => {
    const server = servers.get(machine) as SshServer;
    const withHostName = (words: string) => words.replace('*', labelOf(machine.host.name));
    return Object.entries(faults).map(([verb, fault]) => ({
      id: `${verb} ${machine.host.id}`,
      label: withHostName(fault.label),
      host: machine.host.address,
      isRepair: repairs.includes(verb),
      isListed: isListed(verb, machine),
      possible: () => {
        const isSpareWithoutWeave = !peers.includes(machine) && machine.host.weaver === null;
        if (isSpareWithoutWeave && !forSpares.includes(verb)) return false;
        return fault.possible(machine, server);
      },
      run: async () => {
        const result = await fault.run(machine, server);
        return withHostName(typeof result === 'string' ? result : (fault.done ?? 'Done.'));
      },
    }));
  });
  const all = [...networkActions, ...hostActions];
  const listed = all.filter((action) => action.isListed);
  return {
    items: () =>
      listed.filter(({ possible }) => possible()).map(({ possible, run, isListed, ...item }) => item),
    run: async (id) => {
      const fault = all.find((action) => action.id === id);
      if (fault === undefined) throw new Error(`There is nothing called ${id} to do.`);
      tick();
      return fault.possible() ? fault.run() : 'That is not possible now.';
    },
  };
};
