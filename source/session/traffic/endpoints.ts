import type { Millis } from '../../base/time.ts';
import {
  chooseDockerAddress,
  chooseWeaveAddresses,
  MOST_TESTS,
  standInAddress,
} from '../../cluster/traffic/addresses.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { reads, succeeded } from '../../remote/command.ts';
import { parseEndpointFacts, trafficEndpointCommand } from '../../remote/traffic.ts';
import type { PeerReport } from '../../weave/peer-report.ts';
import { type Channel, openChannel, startTimeout, type TrafficPorts } from './channel.ts';

/** A host that takes part in a traffic test, with the report of its weave. */
export type Participant = { readonly config: HostConfig; readonly report: PeerReport };

/** One host's endpoint in a traffic test: a script that is attached to the bridges as a container is. */
export type Endpoint = {
  readonly id: HostAddress;
  readonly channel: Channel;
  /** Its address on the weave network. */
  readonly address: string;
  /** Its address on Docker's bridge, from which it sends DNS queries. */
  readonly asker: string | undefined;
  readonly dnsPort: number;
  readonly dnsAddress: string | undefined;
  /** Whether `address` is a link-local substitute, because weave's range had none to spare. */
  readonly isStandIn: boolean;
};

/** The endpoints of a test that are ready, and for each other host a clause that says why it has none. */
type Endpoints = {
  readonly ready: readonly Endpoint[];
  readonly missing: ReadonlyMap<HostAddress, string>;
  readonly withTcp: boolean;
  readonly close: () => Promise<unknown>;
};

/** Why an endpoint that has started was not there for the whole test. */
export const BROKE_OFF = 'its end of the test broke off';

/** How long a test waits for a person to type sudo's password, and how often it checks. */
const passwordTimeout: Millis = 60_000;
const passwordInterval: Millis = 500;

/**
 * Makes the console ask for sudo's password, which it does only for a command that reads. Resolves with whether sudo
 * works now.
 */
const askForRoot = async (id: HostAddress, { read, clock }: TrafficPorts): Promise<boolean> => {
  for (const began = clock.now(); clock.now() - began < passwordTimeout; ) {
    const outcome = await read(id).read(reads('sudo', 'true', [], 10_000));
    if (outcome.kind !== 'unsent' || !outcome.why.waitsForSudo) return succeeded(outcome);
    await new Promise<void>((resolve) => clock.after(passwordInterval, resolve));
  }
  return false;
};

/**
 * Starts the script on every host, under a random test number, which keeps the links and addresses of simultaneous
 * tests apart. All start again if that number is in use on any host, or once sudo has its password.
 */
const startScripts = async (hosts: readonly Participant[], ports: TrafficPorts, slowness: number) => {
  const { change, clock } = ports;
  for (let attempt = 1; ; attempt += 1) {
    const testNumber = Math.floor(clock.random() * MOST_TESTS);
    const scripts = await Promise.all(
      hosts.map(async ({ config, report }) => {
        const command = { ...trafficEndpointCommand(config, testNumber), slowness };
        const channel = openChannel(change(config.address), command, clock, startTimeout(hosts.length));
        return { id: config.address, report, channel, start: await channel.started };
      }),
    );
    const close = () => Promise.all(scripts.map(({ channel }) => channel.close()));
    const needPassword = scripts.filter(({ start }) => start.kind === 'failed' && start.wantsPassword);
    // A person is asked only once.
    const hostsToAsk = attempt === 1 ? needPassword : [];
    const sudoResults = await Promise.all(hostsToAsk.map(({ id }) => askForRoot(id, ports)));
    const hasRootNow = sudoResults.includes(true);

    const isNumberTaken = scripts.some(({ start }) => start.kind === 'taken');
    // A random draw may repeat a number, so there are more attempts than numbers.
    const triesAnotherNumber = isNumberTaken && attempt < 2 * MOST_TESTS;
    if (!hasRootNow && !triesAnotherNumber) return { testNumber, scripts, close };
    await close();
  }
};

const withoutPrefixLength = (cidr: string): string => cidr.replace(/\/.*/, '');

/**
 * Starts an endpoint of a test on every host, and gives each its addresses. All get the same `slowness`, the factor
 * for their time limits, since they wait for each other.
 */
export const openEndpoints = async (
  hosts: readonly Participant[],
  ports: TrafficPorts,
  slowness: number,
): Promise<Endpoints> => {
  const { testNumber, scripts, close } = await startScripts(hosts, ports, slowness);
  const started = [];
  const missing = new Map<HostAddress, string>();
  for (const { start, ...script } of scripts) {
    if (start.kind === 'up') started.push({ ...script, ...parseEndpointFacts(start.lines) });
    else if (start.kind === 'failed') missing.set(script.id, start.because);
    else missing.set(script.id, 'too many other tests run there');
  }
  const withTcp = started.every(({ hasTcp }) => hasTcp);
  // One address for each started script, in the same order; null where weave's range has none to spare.
  const addresses = chooseWeaveAddresses(
    // Take no address from the range of a peer that has not told which ones are in use: hide its `ipam` data.
    started.map(({ report, isUseKnown }) => (isUseKnown ? report : { ...report, ipam: null })),
    started.flatMap(({ used }) => used),
    testNumber,
  );
  const joining = started.map(async ({ id, channel, gateway, used, dnsPort, dnsAddress }, index) => {
    const address = addresses[index] ?? standInAddress(testNumber, index);
    const dockerAddress = gateway ? chooseDockerAddress(gateway, used, testNumber) : null;
    // `join` makes the script take its addresses on weave's bridge, and on Docker's if it got one.
    const request = ['join', withTcp ? 'tcp' : 'icmp', address];
    if (dockerAddress) request.push(dockerAddress);
    const answer = await channel.ask(request.join(' '));
    if (answer === null) return null;
    const isStandIn = addresses[index] === null;
    const asker = dockerAddress ? withoutPrefixLength(dockerAddress) : undefined;
    return { id, channel, dnsPort, dnsAddress, isStandIn, address: withoutPrefixLength(address), asker };
  });
  const ready = (await Promise.all(joining)).filter((endpoint) => endpoint !== null);
  return { ready, missing, withTcp, close };
};
