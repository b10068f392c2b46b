import { Secret } from '../base/text/secret.ts';
import { hostAndPort } from '../host/address.ts';
import type { HostConfig, StartSetting } from '../host/inventory.ts';
import { type Command, reads } from './command.ts';
import { HOST_SCRIPT } from './host-script.ts';
import { DOCKER_UPDATE, UPGRADE_FACTS } from './upgrade-script.ts';
import { isWeaveAddress } from './weave.ts';

/** What a change wants to know of a host besides. */
export type ProbeOptions = {
  /** Entries of PEERS: whether they resolve there. Invalid entries are skipped. */
  readonly ask?: readonly string[];
  /** Also whether their weave ports can be reached from there. Weave logs each attempt as a failed handshake. */
  readonly ports?: boolean;
  /** For an entry that names no port. */
  readonly portOf?: (entry: string) => number;
  /**
   * The containers on the weave network. `weave ps` starts a short-lived container for that, but only it knows containers
   * that were attached by the proxy or by hand.
   */
  readonly attached?: boolean;
  /** Weave will be started there. */
  readonly starts?: boolean;
  readonly upgrade?: boolean;
  /** Which Docker an update would install. */
  readonly packages?: boolean;
  /** The arguments and the password of the running weave, to write a unit for it. */
  readonly launch?: boolean;
};

const EXTRAS = ['attached', 'starts', 'upgrade', 'packages', 'launch'] as const;

/** A setting that the config doesn't give is only what to expect. */
const argumentFor = (peer: HostConfig, setting: StartSetting): string =>
  `${peer.detect?.includes(setting) ? '?' : ''}${peer[setting]}`;

const layoutArguments = ({ layout }: HostConfig): readonly string[] => [
  ...(layout?.environmentFiles ?? []).flatMap((path) => ['--environment', path]),
  ...(layout?.unitFiles ?? []).flatMap((path) => ['--unit-file', path]),
  ...(layout?.needs ?? []).flatMap((name) => ['--needs', name]),
];

/**
 * Reads everything about a host that weave doesn't report, in one command. With `sudo: passwordless` the script uses `sudo -n`
 * only where it needs root. If sudo wants a password, the whole script runs by sudo once that is known.
 * `salt`: for the digests by which hosts are compared; without it there are none. It is the same for all hosts.
 * `questions`: also reads what a change needs, and the environment file with its secrets, because the new file is made from it.
 */
export const readHostCommand = (peer: HostConfig, salt = '', questions?: ProbeOptions): Command<'reads'> => {
  const ask = (questions?.ask ?? []).filter(
    (address) => isWeaveAddress(address) || /^[0-9A-Fa-f:]{2,45}$/.test(address),
  );
  return {
    name: questions ? 'inspect' : 'probe',
    // As an argument, the script would be longer than an SSH packet may be.
    script: 'eval "$(cat)"',
    input: new Secret(
      `${questions?.upgrade ? UPGRADE_FACTS : ''}${questions?.packages ? DOCKER_UPDATE : ''}${HOST_SCRIPT}`,
    ),
    args: [
      argumentFor(peer, 'unit'),
      argumentFor(peer, 'environmentFile'),
      argumentFor(peer, 'weave'),
      peer.machineIdFile,
      peer.bootIdFile,
      peer.sudo === 'passwordless' ? 'sudo' : 'no-sudo',
      peer.stateDir,
      salt,
      ...(questions ? [EXTRAS.filter((one) => questions[one]).join() || '-', ...layoutArguments(peer)] : []),
      ...ask.flatMap((address) => {
        const { host, port } = hostAndPort(address, questions?.portOf?.(address));
        return [address, host, questions?.ports ? String(port) : '-'];
      }),
    ],
    effect: 'reads',
    timeout: questions ? 60_000 + Math.ceil(ask.length / 16) * 10_000 : 30_000,
    privileged: peer.sudo === 'prompt' && (questions ? true : 'if-possible'),
  };
};

/** The last lines that weave's unit logged. Needs root, or a user who may read the journal. */
export const readLogCommand = (peer: HostConfig, lines: number): Command<'reads'> =>
  reads('log', 'exec journalctl -u "$1" -n "$2" --no-pager -o short-iso', [peer.unit, String(lines)], 15_000);
