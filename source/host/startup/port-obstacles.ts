import { listNames } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { ContainerFacts } from '../facts/docker.ts';
import { type HostGap, unsupported, whyUnknown } from '../facts/fact-gaps.ts';
import { knownValue } from '../facts/known.ts';
import { type HostFacts, hasLastRunFailed } from '../host-facts.ts';
import {
  FAST_DATAPATH,
  type Listener,
  listeners,
  nextOptions,
  ON_DOCKER_BRIDGE,
  runningOptions,
} from './launch-obstacles.ts';
import {
  fatalObstacle,
  type Obstacle,
  type ObstacleResult,
  possibleObstacle,
  uncheckedObstacle,
} from './obstacle.ts';

// Finds two obstacles, or reasons why weave would not start: a port in use, and an error at its last start.

/** Returns the ports that weave will open at its next start, and doesn't hold itself now. */
const portsToOpen = (facts: HostFacts, { status }: ContainerFacts): readonly Listener[] => {
  const holdsPorts = ['running', 'paused'].includes(status);
  const held = holdsPorts ? listeners(runningOptions(facts)).map(({ port }) => port) : [];
  // The kernel holds the port of fast datapath even while weave is stopped, so finding it in use is no conflict.
  return listeners(nextOptions(facts)).filter(
    ({ port, use }) => use !== FAST_DATAPATH && !held.includes(port),
  );
};

const describePorts = (ports: readonly Listener[]): string =>
  `port ${listNames(ports.map(({ port }) => port))}, which weave needs for ${[...new Set(ports.map(({ use }) => use))].join(' and ')}`;

/**
 * Returns an obstacle if another program has a port that weave needs.
 * The same port on another address is harmless, such as systemd-resolved on 127.0.0.53:53.
 */
export const portObstacle = (facts: HostFacts): ObstacleResult => {
  const { unit, container, ipv6OnlyPorts } = facts;
  const inUse = knownValue(facts.inUse);
  if (!container.known || !inUse) {
    const reason = whyUnknown(facts, container.known ? facts.inUse : container);
    return reason && { subject: 'ports', ...reason };
  }
  // A weave that is just starting may have opened its ports since its container was read.
  if (unit.known && unit.value.sub.startsWith('start'))
    return { subject: 'ports', ...unsupported('weave is just starting') };
  const bridgeAddress = inUse.linkAddresses.get(nextOptions(facts)('docker-bridge') ?? '');
  const needed = portsToOpen(facts, container.value);
  const hasSocket = (port: string, matches: (address: string) => boolean) =>
    inUse.sockets.some(
      (socket) => socket.port === port && socket.address !== null && matches(socket.address),
    );
  const taken = needed.filter(({ port, host }) => {
    const wanted = host === ON_DOCKER_BRIDGE ? bridgeAddress : host;
    const takesIpv4 = ipv6OnlyPorts.known && !ipv6OnlyPorts.value.includes(port);
    return hasSocket(port, (address) =>
      address === '::' ? takesIpv4 : host === '' || address === '0.0.0.0' || address === wanted,
    );
  });
  if (taken.length > 0)
    return fatalObstacle(
      (on) => msg`Weave can't start on ${on}: another program has ${describePorts(taken)}.`,
      'Stop that program, or bind it to another address. ss -lntup there names it.',
    );
  const onAllOfIpv6 = needed.filter(({ port }) => hasSocket(port, (address) => address === '::'));
  if (ipv6OnlyPorts.known || onAllOfIpv6.length === 0) return null;
  return uncheckedObstacle(
    (on) =>
      msg`Another program on ${on} listens for IPv6 on ${describePorts(onAllOfIpv6)}. Whether it takes IPv4, too, is not known, because ${ipv6OnlyPorts.because}.`,
    ipv6OnlyPorts.reason === 'would-load'
      ? 'The change checks that before its first step.'
      : "If it does, weave can't start. Check the settings of that program.",
  );
};

/** The errors whose cause has a check of its own, which can tell whether it is gone. */
const CHECKED_ERRORS =
  /address already in use|overlaps with existing route| lookup |client version|environment files|Existing bridge type|Inconsistent bridge state/;

const hasFailed = (unit: HostFacts['unit']): boolean => unit.known && hasLastRunFailed(unit.value);

/** Returns a gap if it is not known whether weave's last start has failed, or why. */
export const lastFailureGap = (facts: HostFacts): HostGap | null => {
  const isUnexplained = hasFailed(facts.unit) && facts.lastLine === null;
  const reason = isUnexplained ? unsupported('the journal names no cause') : whyUnknown(facts, facts.unit);
  return reason && { subject: 'log', ...reason };
};

/** Returns a possible obstacle if weave's last start failed with an error that no other check covers. */
export const lastFailureObstacle = ({ unit, lastLine }: HostFacts): Obstacle | null => {
  const isFatal = lastLine !== null && /^(?:FATA|panic: |ERROR:|docker: |unable to )|Aborting/.test(lastLine);
  if (!hasFailed(unit) || !isFatal || CHECKED_ERRORS.test(lastLine)) return null;
  // Remove the timestamp, or each failed start would count as a new warning.
  const error = lastLine.replace(/^FATA: [\d/]+ [\d:.]+ /, '');
  return possibleObstacle(
    (on) => msg`Weave on ${on} last failed with “${error}”.`,
    'It will fail again unless that is fixed.',
  );
};

/** Whether the router itself has exited at its last start, for a cause that may lie in its data. */
export const hasRouterDied = (facts: HostFacts): boolean =>
  lastFailureObstacle(facts) !== null && /^(?:FATA|panic: )/.test(facts.lastLine ?? '');
