import { isContainerId } from '../unattached-containers.ts';
import { allOf, drop } from './disguise.ts';
import { defineFact } from './fact.ts';
import { knownIfParsed } from './known.ts';

/** The open connections between a container and one address, at one port. */
export type OpenSockets = {
  readonly containerId: string;
  /** `incoming` if the container listens at `port`. Otherwise the other end does. */
  readonly direction: 'incoming' | 'outgoing';
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  readonly address: string;
  readonly count: number;
};

const SOCKET_LINE = /^(\S+) (in|out) (tcp|udp) (\d{1,5}) (\d{1,3}(?:\.\d{1,3}){3}) (\d{1,9})$/;

function parseSockets(line: string): OpenSockets | readonly [] {
  const [, containerId = '', way, protocol, port, address = '', count] = SOCKET_LINE.exec(line) ?? [];
  if (!isContainerId(containerId)) return [];
  return {
    containerId,
    direction: way === 'in' ? 'incoming' : 'outgoing',
    protocol: protocol === 'tcp' ? 'tcp' : 'udp',
    port: Number(port),
    address,
    count: Number(count),
  };
}

export const sockets = defineFact({
  subject: 'connections',
  readWhen: 'sockets',
  fields: allOf('socket sockets-known', drop),
  example: ['sockets-known yes'],
  read: (fields) => {
    const extent = fields.first('sockets-known');
    return knownIfParsed(
      extent ? { open: fields.all('socket').flatMap(parseSockets), isWhole: extent === 'yes' } : null,
    );
  },
});
