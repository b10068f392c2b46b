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

/** One host's end of a traffic test, with its address on weave, and that on Docker's bridge if it has one. */
export type Endpoint = {
  readonly id: HostAddress;
  readonly channel: Channel;
  readonly address: string;
  readonly asker: string | undefined;
  readonly dnsPort: number;
  readonly dnsAddress: string | undefined;
  readonly isStandIn: boolean;
};

/** The ends of a test that are ready, and for each other host a clause that says why it has none. */
type Endpoints = {
  readonly ready: readonly Endpoint[];
  readonly missing: ReadonlyMap<HostAddress, string>;
  readonly withTcp: boolean;
  readonly close: () => Promise<unknown>;
};

/** Why an end that has started was not there for the whole test. */
export const BROKE_OFF = 'its end of the test broke off';

/** How long a test waits for a person to type sudo's password, and how often it checks. */
const passwordTimeout: Millis = 60_000;
const passwordInterval: Millis = 500;

/** Makes the console ask for sudo's password, which it does only for a command that reads. Resolves with whether sudo works now. */
const askForRoot = async (id: HostAddress, { read, clock }: TrafficPorts): Promise<boolean> => {
  for (const began = clock.now(); clock.now() - began < passwordTimeout; ) {
    const outcome = await read(id).read(reads('sudo', 'true', [], 10_000));
    if (outcome.kind !== 'unsent' || !outcome.why.waitsForSudo) return succeeded(outcome);
    await new Promise<void>((resolve) => clock.after(passwordInterval, resolve));
  }
  return false;
};

/** Starts the script on every host. They all start again if another test has the number on any host, or once sudo has its password. */
const startScripts = async (hosts: readonly Participant[], ports: TrafficPorts, slowness: number) => {
  const { change, clock } = ports;
  for (let attempt = 1; ; attempt += 1) {
    const test = Math.floor(clock.random() * MOST_TESTS);
    const scripts = await Promise.all(
      hosts.map(async ({ config, report }) => {
        const command = { ...trafficEndpointCommand(config, test), slowness };
        const channel = openChannel(change(config.address), command, clock, startTimeout(hosts.length));
        return { id: config.address, report, channel, start: await channel.started };
      }),
    );
    const close = () => Promise.all(scripts.map(({ channel }) => channel.close()));
    const refused =
      attempt === 1 ? scripts.filter(({ start }) => start.kind === 'failed' && start.wantsPassword) : [];
    const hasRootNow = (await Promise.all(refused.map(({ id }) => askForRoot(id, ports)))).includes(true);
    const isTaken = attempt < 2 * MOST_TESTS && scripts.some(({ start }) => start.kind === 'taken');
    if (!hasRootNow && !isTaken) return { test, scripts, close };
    await close();
  }
};

const bare = (cidr: string): string => cidr.replace(/\/.*/, '');

/** Starts an end of a test on every host, and gives each its addresses. All get the same `slowness`, since they wait for each other. */
export const openEndpoints = async (
  hosts: readonly Participant[],
  ports: TrafficPorts,
  slowness: number,
): Promise<Endpoints> => {
  const { test, scripts, close } = await startScripts(hosts, ports, slowness);
  const up = scripts.flatMap(({ start, ...script }) =>
    start.kind === 'up' ? { ...script, ...parseEndpointFacts(start.lines) } : [],
  );
  const withTcp = up.every(({ hasTcp }) => hasTcp);
  const addresses = chooseWeaveAddresses(
    up.map(({ report, isUseKnown }) => (isUseKnown ? report : { ...report, ipam: null })),
    up.flatMap(({ used }) => used),
    test,
  );
  const joining = up.map(async ({ id, channel, gateway, used, dnsPort, dnsAddress }, at) => {
    const address = addresses[at] ?? standInAddress(test, at);
    const leg = (gateway && chooseDockerAddress(gateway, used, test)) || undefined;
    const answer = await channel.ask(['join', withTcp ? 'tcp' : 'icmp', address, leg ?? []].flat().join(' '));
    const isStandIn = addresses[at] === null;
    return answer
      ? { id, channel, dnsPort, dnsAddress, isStandIn, address: bare(address), asker: leg && bare(leg) }
      : [];
  });
  const missing = scripts.flatMap(({ id, start }) =>
    start.kind === 'up'
      ? []
      : [[id, start.kind === 'failed' ? start.because : 'too many other tests run there'] as const],
  );
  return { ready: (await Promise.all(joining)).flat(), missing: new Map(missing), withTcp, close };
};
