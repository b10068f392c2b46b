import type { InventoryPeer } from '../cluster/inventory.ts';
import type { Command } from './command.ts';
import { HOST_SCRIPT } from './host-script.ts';
import { isWeaveAddress } from './weave.ts';

/** The port on which peers connect to each other, if their entry in PEERS names none. */
const WEAVE_PORT = '6783';

/** Splits `h2:6790`, `h2`, `[fd00::1]` or `fd00::1` into host and port. */
const hostAndPort = (address: string): readonly [host: string, port: string] => {
  const bracketed = /^\[(.*)\](?::(\d+))?$/.exec(address);
  if (bracketed) return [bracketed[1] ?? '', bracketed[2] ?? WEAVE_PORT];
  const named = /^([^:]+):(\d+)$/.exec(address);
  return named ? [named[1] ?? '', named[2] ?? WEAVE_PORT] : [address, WEAVE_PORT];
};

/** What a change wants to know of a host besides. */
export type Questions = {
  /** Entries of PEERS: whether they resolve there. Invalid entries are skipped. */
  readonly ask?: readonly string[];
  /** Also whether their weave ports can be reached from there. Weave logs each attempt as a failed handshake. */
  readonly ports?: boolean;
  /**
   * The containers on the weave network. `weave ps` starts a short-lived container for that, but only it knows containers
   * that were attached by the proxy or by hand.
   */
  readonly attached?: boolean;
  /** Weave will be started there. */
  readonly starts?: boolean;
};

/**
 * Reads everything about a host that weave doesn't report, in one command. With `sudo: passwordless` the script uses `sudo -n`
 * only where it needs root. If sudo wants a password, the whole script runs by sudo once that is known.
 * `salt`: for the digests by which hosts are compared; without it there are none. It is the same for all hosts.
 * `questions`: also reads what a change needs, and the environment file with its secrets, because the new file is made from it.
 */
export const readHostCommand = (peer: InventoryPeer, salt = '', questions?: Questions): Command<'reads'> => {
  const ask = (questions?.ask ?? []).filter(
    (address) => isWeaveAddress(address) || /^[0-9A-Fa-f:]{2,45}$/.test(address),
  );
  return {
    name: questions ? 'inspect' : 'probe',
    script: HOST_SCRIPT,
    args: [
      peer.unit,
      peer.environmentFile,
      peer.weave,
      peer.machineIdFile,
      peer.bootIdFile,
      peer.sudo === 'passwordless' ? 'sudo' : 'no-sudo',
      peer.stateDir,
      salt,
      ...(questions ? [(['attached', 'starts'] as const).filter((one) => questions[one]).join() || '-'] : []),
      ...ask.flatMap((address) => {
        const [host, port] = hostAndPort(address);
        return [address, host, questions?.ports ? port : '-'];
      }),
    ],
    effect: 'reads',
    timeout: questions ? 60_000 + Math.ceil(ask.length / 16) * 10_000 : 30_000,
    privileged: peer.sudo === 'prompt' && (questions ? true : 'if-possible'),
  };
};

/** The last lines that weave's unit logged. Needs root, or a user who may read the journal. */
export const readLogCommand = (peer: InventoryPeer, lines: number): Command<'reads'> => ({
  name: 'log',
  script: 'exec journalctl -u "$1" -n "$2" --no-pager -o short-iso',
  args: [peer.unit, String(lines)],
  effect: 'reads',
  timeout: 15_000,
  privileged: true,
});
