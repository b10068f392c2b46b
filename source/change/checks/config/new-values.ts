import { listNames } from '../../../base/text/formatting.ts';
import { consoleCommand, type Message, msg, shellRef } from '../../../base/text/message.ts';
import { bridgeMtu } from '../../../cluster/traffic/path-faults.ts';
import { isIpv4, isLoopback, rangesOverlap } from '../../../host/address.ts';
import { knownValue } from '../../../host/facts/known.ts';
import { referencedVariable } from '../../../host/files/unit-directives.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { withSecretsRevealed } from '../../../host/predicted-facts.ts';
import { LAST_WITH_LEGACY } from '../../../host/release.ts';
import { fallbackObstacle } from '../../../host/startup/bridge-obstacles.ts';
import { listeners, nextOptions, runningOptions } from '../../../host/startup/launch-obstacles.ts';
import { configuredMtu } from '../../../host/startup/next-launch.ts';
import { fatalObstacle, type Obstacle, possibleObstacle } from '../../../host/startup/obstacle.ts';
import { type Assignments, assignVariables, factsAfterEdit } from '../../../host/startup/settings-edit.ts';
import { analyzeStartup } from '../../../host/startup/startup.ts';
import { DEFAULT_MTUS } from '../../../remote/bridge.ts';
import { parseArguments } from '../../../weave/launch-arguments.ts';
import { weaveSettings } from '../../../weave/settings.ts';
import { whyOptionInvalid, whyValueInvalid } from '../../../weave/valid-values.ts';
import { type Check, checkOn, readsOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { obstaclesToIssues } from '../service/obstacles.ts';

// Checks whether weave works with the values that the command `set` is given. Each `...Obstacle` function looks at one
// host's predicted files, and returns a problem with its remedy, or null. A fatal one blocks, a possible one warns.
//
// The parser of the arguments must not refuse these values: it also reads lock records, and a change that has one must
// still be resumed or rolled back.

const NO_REMEDY = '';

/** A host before and after the edit of its files. */
type Edited = {
  readonly peer: HostConfig | undefined;
  readonly before: HostFacts;
  readonly after: HostFacts;
  readonly values: Assignments;
};

/** Returns why this assignment is wrong on any host, or undefined if it isn't. A null value unsets the variable. */
const whyRefused = ([name, value]: readonly [string, string | null]): Message | undefined => {
  // The only ignored variable is IPTABLES_BACKEND, so the advice is about iptables-legacy and iptables-nft.
  if (weaveSettings.get(name)?.isIgnored) {
    const advice = msg`For legacy, use weave ${LAST_WITH_LEGACY}: ${consoleCommand('upgrade', '--download', LAST_WITH_LEGACY)}. For a later one, switch the hosts to iptables-nft and reboot them.`;
    return msg`The router ignores ${name}: its release decides which iptables it uses. ${advice}`;
  }
  const why = whyValueInvalid(name, value ?? '');
  return why && `${name} ${why}.`;
};

/** Judges the variables that the unit passes as the value of an option, as in `--mtu $MTU`. */
const optionValueObstacle = ({ after, values }: Edited): Obstacle | null => {
  for (const { option, value, words } of parseArguments(analyzeStartup(after).launch?.words ?? [])) {
    const name = referencedVariable(value) ?? '';
    if (option === null || !values.has(name)) continue;
    const text = values.get(name) ?? '';
    // If the variable is a word of its own and empty, the option would take the next word as its value.
    const lacksValue = !text && words.length > 1;
    const fault = lacksValue ? `--${option} needs a value` : whyOptionInvalid(option, text);
    if (fault)
      return fatalObstacle((on) => msg`The unit on ${on} passes ${name} to weave, and ${fault}.`, NO_REMEDY);
  }
  return null;
};

/** Judges the ports and addresses on which weave would newly listen. */
const listenerObstacle = ({ before, after }: Edited): Obstacle | null => {
  const old = listeners(runningOptions(before));
  const next = listeners(nextOptions(after));
  const routes = knownValue(after.routes);
  const unroutable = next.find(({ host }) => {
    if (!isIpv4(host) || isLoopback(host)) return false;
    const isNewAddress = !old.some((listener) => listener.host === host);
    return isNewAddress && routes?.every((route) => !rangesOverlap(route, host));
  });
  if (unroutable)
    return fatalObstacle(
      (on) => msg`Weave can't listen on ${unroutable.host}, which is no address of ${on}.`,
      NO_REMEDY,
    );
  const newPorts = next
    .map(({ port }) => port)
    .filter((port) => !old.some((listener) => listener.port === port));
  const taken = newPorts.filter((port) =>
    knownValue(after.inUse)?.sockets.some((socket) => socket.port === port),
  );
  if (taken.length > 0)
    return fatalObstacle(
      (on) => msg`Another program on ${on} has port ${listNames(taken)}, so weave would exit.`,
      'Choose a free port. ss -lntup there names the program.',
    );
  if (newPorts.length > 0 && !after.inUse.known)
    return possibleObstacle(
      (on) => msg`Whether ${listNames(newPorts)} is free on ${on} is not known.`,
      msg`Check it with ${shellRef('ss -lntu')}.`,
    );
  return null;
};

/** Judges a new Docker bridge, whose address the script needs for weaveDNS. */
const bridgeObstacle = ({ before, after }: Edited): Obstacle | null => {
  const bridge = nextOptions(after)('docker-bridge') ?? '';
  if (bridge === runningOptions(before)('docker-bridge')) return null;
  const isKnownToBeMissing = knownValue(after.inUse)?.links.includes(bridge) === false;
  if (!isKnownToBeMissing) return null;
  return fatalObstacle(
    (on) => msg`Weave can't start on ${on}: ${bridge} is no bridge of Docker with an address there.`,
    'ip -4 address there lists the links.',
  );
};

/** Judges a new limit of connections. A peer must be able to link with all others. */
const limitObstacle = ({ before, after }: Edited, otherPeerCount: number): Obstacle | null => {
  const limitOf = (facts: HostFacts) => Number(nextOptions(facts)('conn-limit'));
  const old = limitOf(before);
  const limit = limitOf(after);
  const isLimited = limit > 0;
  if (limit !== old && isLimited && limit < otherPeerCount)
    return fatalObstacle(
      (on) =>
        msg`With --conn-limit ${limit}, weave on ${on} can't link with all ${otherPeerCount} other peers.`,
      `Allow at least ${2 * otherPeerCount}, because both ends of a link may dial.`,
    );
  return null;
};

/**
 * Judges a switch between weave's two transports, fast datapath and sleeve. Each has its own type of bridge and default
 * MTU, so the hosts would differ until the last one is rebooted.
 */
const mtuObstacle = ({ before, after }: Edited, otherPeerCount: number): Obstacle | null => {
  const usesSleeve = (facts: HostFacts) => nextOptions(facts)('no-fastdp') !== null;
  if (usesSleeve(before) === usesSleeve(after) || otherPeerCount === 0) return null;
  const [ofFastdp, ofSleeve] = DEFAULT_MTUS;
  const current = bridgeMtu(before);
  const next = configuredMtu(after) ?? (usesSleeve(after) ? ofSleeve : ofFastdp);
  if (!current || !next || current === next) return null;
  const setMtu = consoleCommand('set', `WEAVE_MTU=${Math.min(current, next)}`);
  return fatalObstacle(
    (on) =>
      msg`The MTU on ${on} would go from ${current} to ${next}, so large packets would get lost until all hosts are rebooted.`,
    msg`Give all hosts one MTU first: ${setMtu}.`,
  );
};

/** Judges whether the console still finds the APIs of weave, at the ports in its config. */
const configObstacle = ({ peer, before, after }: Edited): Obstacle | null => {
  const apis = [
    { option: 'http-addr', key: 'controlAddress' },
    { option: 'status-addr', key: 'statusAddress' },
  ] as const;
  const differsFromConfig = ({ option, key }: (typeof apis)[number]) =>
    peer !== undefined && !nextOptions(after)(option)?.endsWith(`:${peer[key].port}`);
  const moved = apis.filter(
    (api) => differsFromConfig(api) && nextOptions(after)(api.option) !== nextOptions(before)(api.option),
  );
  if (moved.length === 0) return null;
  const keys = listNames(moved.map(({ key }) => key));
  const because = (on: Message) => msg`Weave on ${on} would no longer answer at the ${keys} of your config.`;
  if (apis.every(differsFromConfig))
    return fatalObstacle(
      because,
      'The console could not verify the change. Move one address at a time, and correct the config in between.',
    );
  return possibleObstacle(because, 'Correct the config after this change.');
};

const needsNewBridge = (values: Assignments): boolean =>
  [...values.keys()].some((name) => weaveSettings.get(name)?.rollout === 'reboot');

const readsFor = (ids: readonly HostAddress[], values: Assignments) => [
  ...readsOn(ids, 'launch'),
  ...(needsNewBridge(values) ? readsOn(ids, 'starts') : []),
];

/** Checks that weave on every host works with the new values. `startsAfterChange` has the rules for any edit. */
export const valuesWork = (ids: readonly HostAddress[], values: Assignments): Check =>
  checkOn(readsFor(ids, values), 'values-work', 'Weave works with the new settings', (context) => {
    const refused = mergeIssues([...values].map((assignment) => whyRefused(assignment) ?? null));
    if (refused) return refused;
    const otherPeerCount = ids.length - 1;
    const obstacleByHost = ids.map((id) => {
      const { facts, state } = lookUpHost(context, id);
      const after = facts && factsAfterEdit(facts, assignVariables(values));
      if (!facts || !after) return [id, null] as const;
      const edited = { peer: state?.peer, before: withSecretsRevealed(facts), after, values };
      const obstacles = [
        optionValueObstacle(edited),
        listenerObstacle(edited),
        bridgeObstacle(edited),
        limitObstacle(edited, otherPeerCount),
        needsNewBridge(values) ? fallbackObstacle(after) : null,
        mtuObstacle(edited, otherPeerCount),
        configObstacle(edited),
      ].filter((obstacle) => obstacle !== null);
      const worst = obstacles.find(({ weight }) => weight === 'fatal') ?? obstacles[0] ?? null;
      return [id, worst] as const;
    });
    return mergeIssues(obstaclesToIssues(obstacleByHost));
  });
