import { PORT_MODULES } from '../machine/kernel.ts';
import { PROXY_SOCKET, proxyClients } from '../machine/service.ts';
import { result, type StandIn, unknownCall } from './command.ts';

/** Lists the connections to weave's proxy, or the IPv6 socket of sshd. Like the real one, it loads its modules. */
export const ss: StandIn = ({ kernel, services }, args) => {
  if (args.join() === '-6lntue') {
    kernel.load(PORT_MODULES);
    return result(0, 'tcp LISTEN 0 128 [::]:22 [::]:* ino:1 sk:1 v6only:1 <->\n');
  }
  if (args.join() !== '-xnp') return unknownCall('ss', args);
  kernel.load(['unix_diag']);
  const lines = proxyClients(services).map(
    ({ pid }) =>
      `u_str ESTAB 0 0 ${PROXY_SOCKET} ${pid}1 * ${pid}2\nu_str ESTAB 0 0 * ${pid}2 * ${pid}1 users:(("docker",pid=${pid},fd=3))\n`,
  );
  return result(0, lines.join(''));
};
