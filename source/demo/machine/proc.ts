import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Clients, findClients } from '../world/clients.ts';
import { addressNumber } from '../world/containers.ts';
import { type Container, type Host, runningWeaver } from '../world/host.ts';
import type { HostFiles } from './files.ts';
import { PROXY_SOCKET, proxyClients, type Service } from './service.ts';

/** Formats an address as `/proc/PID/net/route` does on a little-endian processor. */
const routeHex = (address: number): string =>
  (address.toString(16).toUpperCase().padStart(8, '0').match(/../g) ?? []).toReversed().join('');

/** Returns the lines of `net/route` and `net/fib_trie` for one address of the link `ethwe`. */
const addressLines = (cidr: string): string => {
  const [address, prefix] = cidr.split('/');
  const size = 2 ** (32 - Number(prefix));
  const network = Math.floor(addressNumber(cidr) / size) * size;
  return (
    `ethwe\t${routeHex(network)}\t00000000\t0001\t0\t0\t0\t${routeHex(2 ** 32 - size)}\t0\t0\t0\n` +
    `        |-- ${address}\n           /32 host LOCAL\n`
  );
};

/** Returns all that `/proc/PID` tells about a container, in one text: its cgroup, then its routes and addresses. */
const processText = ({ id, link, addresses }: Container): string =>
  `0::/system.slice/docker-${id}.scope\n${link === null ? '' : addresses.map(addressLines).join('')}`;

function socketLines({ port, addresses }: Clients): string {
  const own = `00000000:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const connected = addresses.map((cidr) => `1: ${own} ${routeHex(addressNumber(cidr))}:C350 01\n`);
  return `0: ${own} 00000000:0000 0A\n${connected.join('')}`;
}

/** Fakes `/proc` on a simulated host for the probe. Writes only what has changed. */
export class ProcFiles {
  readonly #files: HostFiles;
  readonly #writtenValues = new Map<string, string>();
  /** The text that was last written for each pid. */
  #processes = new Map<number, string>();
  readonly #services: readonly Service[];
  #clients: ReturnType<typeof proxyClients> = [];

  constructor(files: HostFiles, services: readonly Service[]) {
    this.#files = files;
    this.#services = services;
    this.#set('net/tcp6', `0: ${'0'.repeat(32)}:0016 ${'0'.repeat(32)}:0000 0A`);
  }

  /** Brings the files up to date. Call it before a program tells the probe what to look up there. */
  update(host: Host): void {
    const { path: packetPath, containers } = host;
    this.#set('1/cgroup', '0::/init.scope');
    // No real host has this file. It spares the demo a call of nft at every reading.
    this.#set('net/nftables', packetPath.firewalld ? 'firewalld' : '');
    this.writeListeners(host);
    this.#writeProxyClients();
    this.#set('sys/net/bridge/bridge-nf-call-iptables', '1');
    this.#set('sys/net/netfilter/nf_conntrack_count', String(packetPath.conntrack.count));
    this.#set('sys/net/netfilter/nf_conntrack_max', String(packetPath.conntrack.max));
    const processes = new Map<number, string>();
    for (const container of containers)
      if (container.pid !== null) processes.set(container.pid, processText(container));
    for (const pid of this.#processes.keys()) if (!processes.has(pid)) this.#files.remove(`proc/${pid}`);
    for (const [pid, text] of processes) if (this.#processes.get(pid) !== text) this.#writeProcess(pid, text);
    this.#processes = processes;
  }

  /** Writes the ports in use. Only those of sshd and weaveDNS are listed. */
  writeListeners(host: Host): void {
    this.#set('net/tcp', '0: 00000000:0016 00000000:0000 0A');
    const weaveDns = runningWeaver(host) ? '\n0: 010011AC:0035 00000000:0000 07' : '';
    this.#set('net/udp', `sl local_address rem_address st${weaveDns}`);
  }

  /** Writes the TCP sockets of the containers that serve others. */
  writeSockets(host: Host, hosts: readonly Host[]): void {
    this.update(host);
    for (const container of host.containers) {
      const clients = findClients(hosts, host, container);
      if (clients) writeFileSync(this.#files.path(`proc/${container.pid}/tcp`), socketLines(clients));
    }
  }

  #writeProxyClients(): void {
    const clients = proxyClients(this.#services);
    this.#set('net/unix', clients.map(({ pid }) => `0: 3 0 0 0001 03 ${pid}1 ${PROXY_SOCKET}`).join('\n'));
    if (isDeepStrictEqual(clients, this.#clients)) return;
    for (const { pid } of this.#clients) this.#files.remove(`proc/${pid}`);
    for (const { pid, unit } of clients) {
      this.#files.write(`proc/${pid}/comm`, 'docker\n');
      this.#files.write(`proc/${pid}/cgroup`, `0::/system.slice/${unit}\n`);
      this.#files.write(`proc/${pid}/environ`, `DOCKER_HOST=unix://${PROXY_SOCKET}\0`);
    }
    this.#clients = clients;
  }

  #set(place: string, value: string): void {
    if (this.#writtenValues.get(place) !== value) this.#files.write(`proc/${place}`, `${value}\n`);
    this.#writtenValues.set(place, value);
  }

  /**
   * Writes `cgroup`, `net/route`, `net/fib_trie` and `net/dev` of a process.
   * They are links to one file, since each reader skips the others' lines, and a large demo has thousands of processes.
   */
  #writeProcess(pid: number, text: string): void {
    const folder = this.#files.path(`proc/${pid}`);
    if (!this.#processes.has(pid)) {
      mkdirSync(folder);
      symlinkSync('.', join(folder, 'net'));
      for (const name of ['route', 'fib_trie', 'dev']) symlinkSync('cgroup', join(folder, name));
    }
    writeFileSync(join(folder, 'cgroup'), text);
  }
}
