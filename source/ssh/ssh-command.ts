import { formatHostPort, type HostConfig, type Jump } from '../host/inventory.ts';
import { quote } from '../remote/quote.ts';
import { hasTokens } from './ssh-settings.ts';

const formatJump = ({ user, host, port, ssh }: Jump): string =>
  `${user}@${formatHostPort({ host: ssh?.name ?? host, port })}`;

const asOptions = (options: readonly string[]): readonly string[] => options.flatMap((one) => ['-o', one]);
const pathOption = (path: string): string => (/\s/.test(path) ? `"${path}"` : path);

/** Returns the `ssh` command that reaches this host, with the settings of our own config. ssh_config adds the rest. */
export const sshCommand = (peer: HostConfig): readonly string[] => {
  const { host, port, user, jump, ssh } = peer;
  const { identity = [], knownHosts } = ssh?.given ?? peer;
  const files = knownHosts?.map(pathOption).join(' ').replaceAll('%', '%%');
  return [
    'ssh',
    ...(jump.length === 0 ? [] : ['-J', jump.map(formatJump).join(',')]),
    '-p',
    String(port),
    ...identity.flatMap((path) =>
      hasTokens(path) ? ['-o', `IdentityFile=${pathOption(path)}`] : ['-i', path],
    ),
    ...(files === undefined ? [] : ['-o', `UserKnownHostsFile=${files || '/dev/null'}`]),
    `${user}@${ssh?.name ?? host}`,
  ];
};

/** Returns `sshCommand` as one quoted line, for the user to copy. */
export const sshCommandLine = (peer: HostConfig): string => sshCommand(peer).map(quote).join(' ');

/**
 * Returns an `ssh` command that only logs in, and shares its connection at `socket`. `seconds` is its ConnectTimeout, and
 * `proxy` a ProxyCommand that stands in for the jump hosts.
 */
export const masterCommand = (
  peer: HostConfig,
  { socket, seconds, proxy }: { readonly socket: string; readonly seconds: number; readonly proxy?: string },
): readonly string[] => [
  ...['ssh', '-MN', '-S', socket],
  ...asOptions([
    ...(proxy === undefined && peer.ssh?.hasProxyCommand
      ? []
      : [`ProxyCommand=${proxy ?? 'none'}`, 'ProxyUseFdpass=no']),
    ...((peer.ssh?.given ?? peer).knownHosts
      ? ['GlobalKnownHostsFile=/dev/null', 'VerifyHostKeyDNS=no']
      : []),
    `ConnectTimeout=${seconds}`,
    'UpdateHostKeys=no',
    'ClearAllForwardings=yes',
    'ForwardAgent=no',
    'ForwardX11=no',
    'PermitLocalCommand=no',
    'FingerprintHash=sha256',
    'LogLevel=INFO',
    // The product of these two also limits each wait during the login.
    'ServerAliveInterval=15',
    'ServerAliveCountMax=8',
    // With ControlPersist, `ssh` discards what a ProxyCommand says.
    'ControlPersist=no',
  ]),
  // The first value of an option wins, so those of our own config come before these.
  ...sshCommand({ ...peer, jump: [] })
    .slice(1)
    .toSpliced(-1, 0, ...asOptions(peer.ssh?.replaced ?? ['StrictHostKeyChecking=ask'])),
];
