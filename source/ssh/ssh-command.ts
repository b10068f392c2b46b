import { type HostConfig, hostPort, type Jump } from '../host/inventory.ts';
import { quote } from '../remote/quote.ts';
import { hasTokens } from './ssh-settings.ts';

const jumpOf = ({ user, host, port, ssh }: Jump): string =>
  `${user}@${hostPort({ host: ssh?.name ?? host, port })}`;

const asOptions = (options: readonly string[]): readonly string[] => options.flatMap((one) => ['-o', one]);
const pathOption = (path: string): string => (/\s/.test(path) ? `"${path}"` : path);

/** The `ssh` command that reaches this host: what our own config says. ssh_config adds the rest. */
export const sshCommand = (peer: HostConfig): readonly string[] => {
  const { host, port, user, jump, ssh } = peer;
  const { identity = [], knownHosts } = ssh?.given ?? peer;
  const files = knownHosts?.map(pathOption).join(' ').replaceAll('%', '%%');
  return [
    'ssh',
    ...(jump.length === 0 ? [] : ['-J', jump.map(jumpOf).join(',')]),
    '-p',
    String(port),
    ...identity.flatMap((path) =>
      hasTokens(path) ? ['-o', `IdentityFile=${pathOption(path)}`] : ['-i', path],
    ),
    ...(files === undefined ? [] : ['-o', `UserKnownHostsFile=${files || '/dev/null'}`]),
    `${user}@${ssh?.name ?? host}`,
  ];
};

/** `sshCommand` as people type it. */
export const sshLine = (peer: HostConfig): string => sshCommand(peer).map(quote).join(' ');

/** An `ssh` that logs in, does nothing else, and shares its connection at `socket`. `proxy` stands in for the jump hosts. */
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
    // Their product also limits each wait during the login.
    'ServerAliveInterval=15',
    'ServerAliveCountMax=8',
    // Else `ssh` discards what a ProxyCommand says.
    'ControlPersist=no',
  ]),
  // The first value of an option wins, so those of our own config come before these.
  ...sshCommand({ ...peer, jump: [] })
    .slice(1)
    .toSpliced(-1, 0, ...asOptions(peer.ssh?.replaced ?? ['StrictHostKeyChecking=ask'])),
];
