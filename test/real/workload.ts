import {
  type Attachment,
  addressOf,
  type Container,
  fetchName,
  inWeaveDns,
  ping,
  runIn,
  startContainer,
} from '../../scripts/lab/containers.ts';
import type { Host } from '../../scripts/lab/host.ts';
import { onAll, waitUntil } from '../../scripts/lab/processes.ts';
import { startByUnit } from './units.ts';

/** Who has put a container on the network. A unit makes it anew at each start, perhaps with another address. */
type Starter = Attachment | 'unit';

/** A container, or an address of `weave expose`, which is then also its name. */
export type Endpoint = Container & {
  readonly by: Starter | 'expose';
  readonly subnet?: string;
  readonly dnsNames: string[];
  address: string;
};

/** For each address and name of an endpoint, a script that tries it, and what that must print. */
const probesOf = ({ by, name, address, dnsNames }: Endpoint) =>
  by === 'expose'
    ? [{ target: address, script: ping(address), answer: 'pong' }]
    : [address, ...dnsNames].map((target) => ({ target, script: fetchName(target), answer: name }));

/** What runs on a site's weave network. It is the judge: each container must reach all endpoints of its subnet. */
export class Workload {
  #endpoints: Endpoint[] = [];
  readonly #hasDns: boolean;

  constructor(hasDns: boolean) {
    this.#hasDns = hasDns;
  }

  on(host: Host): Endpoint[] {
    return this.#endpoints.filter((endpoint) => endpoint.host === host);
  }

  /** The containers that units keep on the hosts that are up. */
  get applications(): Endpoint[] {
    return this.#endpoints.filter(({ host, by }) => host.isUp && by === 'unit');
  }

  /** Does what the plan of a removal demands: an enabled unit would start weave again at the next boot. */
  async disableUnits(host: Host): Promise<void> {
    for (const { name } of this.applications.filter((one) => one.host === host))
      await host.run(`systemctl disable ${name}`);
  }

  async start(host: Host, name: string, { by = 'proxy', subnet }: { by?: Starter; subnet?: string } = {}) {
    const container = await (by === 'unit'
      ? startByUnit(host, name)
      : startContainer(host, name, { by, cidr: subnet && `net:${subnet}` }));
    const endpoint = {
      ...container,
      by,
      subnet,
      address: '',
      dnsNames: this.#hasDns ? [inWeaveDns(name)] : [],
    };
    await this.readAddress(endpoint);
    this.#endpoints.push(endpoint);
  }

  readAddress(endpoint: Endpoint): Promise<void> {
    return waitUntil(`${endpoint.name} has an address`, async () => {
      endpoint.address = await addressOf(endpoint);
      return endpoint.address !== '';
    });
  }

  /** Gives the first container of a host one more name. */
  async addName(host: Host, name: string): Promise<void> {
    const [container] = this.on(host);
    if (!container) throw new Error(`${host.name} has no container.`);
    await host.run(`weave dns-add ${container.name} -h ${inWeaveDns(name)}`);
    container.dnsNames.push(inWeaveDns(name));
  }

  async expose(host: Host): Promise<void> {
    const address = await host.run('weave expose');
    this.#endpoints.push({ host, name: address, by: 'expose', address, dnsNames: [] });
  }

  /** Deletes endpoints, as their owner does once they are lost. */
  async discard(lost: readonly Endpoint[]): Promise<void> {
    this.#endpoints = this.#endpoints.filter((endpoint) => !lost.includes(endpoint));
    const containers = lost.filter(({ host, by }) => host.isUp && by !== 'expose');
    await onAll(containers, ({ host, name, by }) =>
      host.run(`${by === 'unit' ? `systemctl disable --now ${name}; ` : ''}docker rm -f ${name}`),
    );
  }

  /** Returns a line for each request that the right endpoint doesn't answer. Hosts that are off are left out. */
  async failures(): Promise<string[]> {
    for (const application of this.applications) application.address = await addressOf(application);
    const alive = this.#endpoints.filter(({ host }) => host.isUp);
    const clients = alive.filter(({ by }) => by !== 'expose');
    const failed = await onAll(clients, async (client) => {
      const probes = alive.filter(({ subnet }) => subnet === client.subnet).flatMap(probesOf);
      const jobs = probes.map(({ target, script }) => `echo "${target} $(${script})" &`);
      const answers = (await runIn(client, `${jobs.join(' ')} wait`)).split('\n');
      return probes
        .filter(({ target, answer }) => !answers.includes(`${target} ${answer}`))
        .map(({ target }) => `${client.name} doesn't reach ${target}`);
    });
    return failed.flat();
  }
}
