import type { Container, Host } from './host.ts';

/** The port at which each service of the demo listens, and the service on the next host that is connected to it. */
const SERVED: Readonly<Record<string, { readonly port: number; readonly client: string }>> = {
  db: { port: 5432, client: 'web' },
  cache: { port: 6379, client: 'web' },
};

export type Clients = { readonly port: number; readonly addresses: readonly string[] };

const isOnNetwork = ({ pid, link }: Container): boolean => pid !== null && link === 'ok';
const serviceOf = ({ name }: Container): string => name.replace(/-.*/, '');

/** Returns who is connected to a container of this host; null if it listens nowhere. */
export function findClients(hosts: readonly Host[], host: Host, container: Container): Clients | null {
  const served = SERVED[serviceOf(container)];
  if (served === undefined || !isOnNetwork(container)) return null;
  const at = hosts.indexOf(host);
  const client = [...hosts.slice(at + 1), ...hosts.slice(0, at)]
    .flatMap(({ up, containers }) => (up ? containers : []))
    .find((other) => serviceOf(other) === served.client && isOnNetwork(other));
  return { port: served.port, addresses: client?.addresses.slice(0, 1) ?? [] };
}
