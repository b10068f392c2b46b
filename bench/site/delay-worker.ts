// The process that stands in for the network: a TCP relay that delays all bytes. Argument: the port of the jump host.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { conditions } from './conditions.ts';

const target = { host: '127.0.0.1', port: Number(process.argv[2]), noDelay: true, allowHalfOpen: true };
const oneWay = conditions.roundTrip / 2;

/** Passes on what `from` sends, in its order, each piece `oneWay` later and none before `notBefore`. */
const relay = (from: Socket, to: Socket, notBefore: number): void => {
  const waiting: { readonly due: number; readonly deliver: () => void }[] = [];
  const deliverDue = (): void => {
    // A timer may fire a little early.
    while (waiting[0] && waiting[0].due <= performance.now()) waiting.shift()?.deliver();
    if (waiting[0]) setTimeout(deliverDue, waiting[0].due - performance.now());
  };
  const later = (deliver: () => void): void => {
    const due = Math.max(performance.now(), notBefore) + oneWay;
    if (waiting.push({ due, deliver }) === 1) deliverDue();
  };
  from.on('data', (bytes) => later(() => to.write(bytes)));
  from.on('end', () => later(() => to.end()));
  from.on('error', () => later(() => to.destroy()));
};

const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
  const jump = connect(target);
  // By TCP's handshake, the client is connected after one round trip, and the server half a round trip later.
  const connectedAt = performance.now() + conditions.roundTrip;
  relay(client, jump, connectedAt);
  relay(jump, client, connectedAt + oneWay);
});
await once(server.listen(0, target.host), 'listening');
process.send?.((server.address() as AddressInfo).port);
process.once('disconnect', () => process.exit(0));
