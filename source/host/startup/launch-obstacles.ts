import { memoize } from '../../base/memoize.ts';
import { clean } from '../../base/text/clean.ts';
import { listNames } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import { REDACTED } from '../../base/text/secret.ts';
import { parseLaunchArguments, parseLaunchOptions } from '../../weave/launch-arguments.ts';
import { SCRIPT_OPTION, whyContainerArgsFail, whyOptionInvalid } from '../../weave/valid-values.ts';
import { formatIpv4, ipv4Range, isIpv4Range, rangesOverlap } from '../address.ts';
import { listValue } from '../files/environment-file.ts';
import { formatLocation } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { withSecretsRevealed } from '../predicted-facts.ts';
import { isOlderVersion, isVersion, NEWEST_VERSION } from '../release.ts';
import { BY_SCRIPT, FROM_VARIABLE } from './container-launch.ts';
import { namesAfterPeers } from './expand-launch.ts';
import { nextLaunch, nextRange } from './next-launch.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle } from './obstacle.ts';
import { analyzeStartup, launchOption, launchVariable, malformedEntries } from './startup.ts';

// Finds the launch options and variables in a host's files that would make weave exit at its start.
// The systemd unit calls the `weave` script, which starts the router, weave's daemon, with these options.

/** A function that returns the last value that the router gets for an option; null if it gets none. */
type OptionLookup = (option: string) => string | null;

/**
 * Returns the options that the router gets at its next start: from the launch line, a variable, or the script's
 * defaults.
 */
export const nextOptions =
  (facts: HostFacts): OptionLookup =>
  (option) =>
    launchOption(facts, option) ??
    launchVariable(facts, FROM_VARIABLE[option] ?? '') ??
    BY_SCRIPT[option] ??
    null;

/** Returns the options that the router runs with. If it doesn't run, they are those of its next start. */
export const runningOptions = memoize((facts: HostFacts): OptionLookup => {
  const all = parseLaunchOptions(facts.setup?.containerArguments ?? '');
  return all.length === 0
    ? nextOptions(facts)
    : (option) => all.findLast((given) => given.option === option)?.value ?? null;
});

/** A port that the router opens, such as `6783/tcp`, and what for. An empty `host` stands for all addresses. */
export type Listener = { readonly port: string; readonly host: string; readonly use: string };

/** The `host` of a listener at the address of Docker's bridge. */
export const ON_DOCKER_BRIDGE = 'docker0';
/** The `use` of the port that the kernel opens for weave. */
export const FAST_DATAPATH = 'fast datapath';

const LISTEN_OPTIONS = {
  'http-addr': 'its control API',
  'status-addr': 'its status API',
  'metrics-addr': 'its metrics',
  // The option `-H`, named after Docker's own.
  H: 'its Docker proxy',
};

/** Whether a switch is given, and not turned off as in `--no-dns=false`. */
export const isOn = (value: string | null): boolean => value !== null && !/^(?:false|f|0)$/i.test(value);

/** Matches `[tcp://]HOST:PORT`. It captures the port, and the host unless that stands for all addresses. */
const LISTEN_ADDRESS = /^(?:tcp:\/\/)?(?:0\.0\.0\.0|\[::\]|([^/]*)):(\d+)$/;

/** Returns the ports that a router with these options opens. */
export const listeners = (option: OptionLookup): readonly Listener[] => {
  const listenersAt = (address: string | null, use: string, ...protocols: readonly string[]) => {
    const [, host = '', port] = LISTEN_ADDRESS.exec(address ?? '') ?? [];
    return port ? protocols.map((protocol) => ({ port: `${port}/${protocol}`, host, use })) : [];
  };
  const host = option('host') ?? '';
  const port = Number(option('port'));
  const dns = isOn(option('no-dns')) ? null : (option('dns-listen-address') ?? `${ON_DOCKER_BRIDGE}:53`);
  return [
    ...listenersAt(`${host}:${port}`, 'its peers', 'tcp', 'udp'),
    ...listenersAt(`${host}:${port + 1}`, FAST_DATAPATH, 'udp'),
    ...listenersAt(dns, 'weaveDNS', 'tcp', 'udp'),
    ...Object.entries(LISTEN_OPTIONS).flatMap(([name, use]) => listenersAt(option(name), use, 'tcp')),
  ];
};

/** Returns the reason if two of weave's own listeners need the same port. */
const whyPortsCollide = (all: readonly Listener[]): string | undefined => {
  for (const [index, listener] of all.entries()) {
    const collides = ({ port, host }: Listener) =>
      port === listener.port && (host === listener.host || !host || !listener.host);
    const other = all.slice(index + 1).find(collides);
    if (other) return `it would need port ${listener.port} both for ${listener.use} and for ${other.use}`;
  }
  return undefined;
};

/**
 * Whether weave refuses to allocate from this IP range: it has fewer than 4 addresses, or is not written with
 * its first address, as in `10.32.0.1/12`.
 */
const isBadSubnet = (text: string | null): boolean => {
  if (!text?.includes('/')) return false;
  const range = ipv4Range(text);
  if (range === null) return false;
  const [first, last] = range;
  const size = last - first + 1;
  return size < 4 || !text.startsWith(`${formatIpv4(first)}/`);
};

/** Returns why the router refuses its options for IP address allocation. */
const whyAllocationFails = (
  option: OptionLookup,
  range: string | null,
  subnet: string,
  hasVpc: boolean,
): string | undefined => {
  const isAllocationOff = range === '';
  if (isAllocationOff && (hasVpc || subnet || option('ipalloc-init')))
    return '--awsvpc, --ipalloc-init and --ipalloc-default-subnet need an --ipalloc-range';
  if (range && isIpv4Range(subnet) && !rangesOverlap(range, subnet))
    return `--ipalloc-default-subnet is outside the IP range ${range}`;
  if (isBadSubnet(range) || isBadSubnet(subnet))
    return 'an IP range must begin with its first address, and be a /30 or larger';
  return undefined;
};

/** Returns the reason if an option for the router comes after a peer. */
const whyOrderFails = (facts: HostFacts, optionsAfterPeers: readonly string[]): string | undefined => {
  // `optionsAfterPeers` misses options inside the peer list, as in `PEERS="h1 --no-dns"`, so parse that list, too.
  const list = parseLaunchArguments(listValue(facts.file.content?.reveal() ?? '', facts.file.variable));
  const misplaced = [...optionsAfterPeers, ...namesAfterPeers(list)]
    .filter((name) => !SCRIPT_OPTION.test(name))
    .map((name) => `--${name}`);
  if (misplaced.length === 0) return undefined;
  return `it takes ${listNames(misplaced)} for a peer, because options must come before the peers`;
};

const RESUME_WITH_PEERS = "--resume doesn't work with a list of peers";

/** Returns why the router refuses options that are each valid alone. */
const whyOptionsConflict = (
  facts: HostFacts,
  { areAllOptionsKnown }: { readonly areAllOptionsKnown: boolean },
): string | undefined => {
  const { password, peers, optionsAfterPeers } = analyzeStartup(facts);
  const option = nextOptions(facts);
  const range = nextRange(facts);
  const subnet = option('ipalloc-default-subnet') ?? '';
  const hasVpc = isOn(option('awsvpc'));

  if (hasVpc && password?.value) return "--awsvpc doesn't work with a password";
  if (hasVpc && isOn(option('no-masq-local'))) return "--awsvpc doesn't work with --no-masq-local";
  const whyAllocation = whyAllocationFails(option, range, subnet, hasVpc);
  if (whyAllocation) return whyAllocation;
  if (areAllOptionsKnown && isOn(option('tlsverify')) && option('tlscacert') === null)
    return '--tlsverify needs --tlscacert';
  if (isOn(option('resume')) && peers?.length) return RESUME_WITH_PEERS;
  if (!areAllOptionsKnown) return undefined;
  return whyOrderFails(facts, optionsAfterPeers);
};

/**
 * Returns why weave exits at its next start with the files of a host, without a full stop; undefined if nothing is
 * known.
 */
const whyLaunchFails = memoize((given: HostFacts): string | undefined => {
  const facts = withSecretsRevealed(given);
  const next = nextLaunch(facts);
  const version = nextVersion(facts);
  // Other releases, and a site's own script, may take other options.
  const isKnownRelease =
    isVersion(version) && !isOlderVersion(version, '2.8') && !isOlderVersion(NEWEST_VERSION, version);
  const dockerArgs = launchVariable(facts, 'WEAVE_DOCKER_ARGS');
  const hasReadableDockerArgs = dockerArgs !== null && dockerArgs !== REDACTED;
  if (isKnownRelease && next && hasReadableDockerArgs) {
    const whyArgs = whyContainerArgsFail(dockerArgs);
    if (whyArgs) return `WEAVE_DOCKER_ARGS ${whyArgs}`;
  }
  const options = isKnownRelease && next?.hasAllOptions ? next.options : [];
  return (
    options.map(({ option, value }) => whyOptionInvalid(option, value)).find(Boolean) ??
    whyOptionsConflict(facts, { areAllOptionsKnown: options.length > 0 }) ??
    whyPortsCollide(listeners(nextOptions(facts)))
  );
});

/**
 * Returns an obstacle if weave exits at the launch options or variables in the files of a host.
 * `subject` begins its sentence.
 */
export const launchObstacle = (facts: HostFacts, subject = 'Weave'): Obstacle | null => {
  const obstacle = (why: string, remedy: Message) =>
    fatalObstacle((on) => msg`${subject} can't start on ${on}: ${why}.`, remedy);
  const why = whyLaunchFails(facts);
  if (why === RESUME_WITH_PEERS) return obstacle(why, 'Take --resume out of the launch line first.');
  if (why) return obstacle(why, 'Correct that first.');
  const [entry] = malformedEntries(withSecretsRevealed(facts));
  if (entry === undefined) return null;
  // Any other word may be a misplaced secret.
  const named = /^[\d.:,;/]+$/.test(entry) ? `the entry ${clean(entry, 80)}` : 'an entry';
  return obstacle(
    `${named} of its list of peers is not an address or a host name`,
    msg`Correct the entry, or write the complete list on every host: ${consoleCommand('adopt')}.`,
  );
};

/**
 * Returns an obstacle if an edit empties the variable that an option takes its value from. systemd drops an empty `$NAME`,
 * so the option would take the next word. That may be the IP range, without which weave discards its addresses.
 */
export function emptiedOptionObstacle(before: HostFacts, after: HostFacts): Obstacle | null {
  const { options, launch } = analyzeStartup(withSecretsRevealed(after));
  const isBare = (name: string) =>
    launch?.words.some(({ start, end }) => launch.directive.value.slice(start, end) === `$${name}`);
  const emptied = options.find(
    ({ value, valueFrom }) =>
      value === '' && valueFrom && isBare(valueFrom) && launchVariable(before, valueFrom),
  );
  if (!emptied || !launch) return null;
  const words = clean(`--${emptied.option} $${emptied.valueFrom}`, 120);
  return fatalObstacle(
    (on) => msg`After this change, ${words} on ${on} would have no value, and take the next word for it.`,
    `Take the option out of ${formatLocation(launch.directive)} first, and run systemctl daemon-reload.`,
  );
}
