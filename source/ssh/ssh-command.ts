import { formatHostPort, type HostConfig, type Jump } from '../host/inventory.ts';
import { quote } from '../remote/quote.ts';
import { hasTokens } from './ssh-settings.ts';

const formatJump = ({ user, host, port, ssh }: Jump): string =>
  `${user}@${formatHostPort({ host: ssh?.name ?? host, port })}`;

const asOptions = (options: readonly string[]): readonly string[] =>
  options.flatMap((option) => ['-o', option]);
const pathOption = (path: string): string => (/\s/.test(path) ? `"${path}"` : path);

/** Returns the `ssh` command that reaches this host, with the settings of our own config. ssh_config adds the rest. */
export const sshCommand = (peer: HostConfig): readonly string[] => {
  const { host, port, user, jump, ssh } = peer;
  // `given` has only the files that our own config names. `ssh` finds those of ssh_config by itself.
  const { identity = [], knownHosts } = ssh?.given ?? peer;
  const words = ['ssh'];
  if (jump.length > 0) words.push('-J', jump.map(formatJump).join(','));
  words.push('-p', String(port));
  for (const path of identity) {
    // Tokens such as `%h` are left for `ssh` to expand.
    if (hasTokens(path)) words.push('-o', `IdentityFile=${pathOption(path)}`);
    else words.push('-i', path);
  }
  if (knownHosts !== undefined) {
    const files = knownHosts.map(pathOption).join(' ').replaceAll('%', '%%');
    words.push('-o', `UserKnownHostsFile=${files || '/dev/null'}`);
  }
  words.push(`${user}@${ssh?.name ?? host}`);
  return words;
};

/** Returns `sshCommand` as one quoted line, for the user to copy. */
export const sshCommandLine = (peer: HostConfig): string => sshCommand(peer).map(quote).join(' ');

/**
 * Returns an `ssh` command that only logs in, and shares its connection at `socket`.
 * `seconds` is its ConnectTimeout, and `proxy` a ProxyCommand that stands in for the jump hosts.
 */
export const masterCommand = (
  peer: HostConfig,
  { socket, seconds, proxy }: { readonly socket: string; readonly seconds: number; readonly proxy?: string },
): readonly string[] => {
  const options: string[] = [];
  const keepsProxyCommand = proxy === undefined && peer.ssh?.hasProxyCommand;
  if (!keepsProxyCommand) options.push(`ProxyCommand=${proxy ?? 'none'}`, 'ProxyUseFdpass=no');
  const { knownHosts } = peer.ssh?.given ?? peer;
  if (knownHosts) options.push('GlobalKnownHostsFile=/dev/null', 'VerifyHostKeyDNS=no');
  options.push(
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
  );

  // The arguments of the usual command, without the word `ssh` and without `-J`.
  const [, ...hostArguments] = sshCommand({ ...peer, jump: [] });
  // These replace settings of ssh_config that the console can't work with, such as `StrictHostKeyChecking no`.
  const overrides = asOptions(peer.ssh?.replaced ?? ['StrictHostKeyChecking=ask']);
  // `ssh` takes the first value of an option. Our own config must win, so the overrides go last, before `user@host`.
  return ['ssh', '-MN', '-S', socket, ...asOptions(options), ...hostArguments.toSpliced(-1, 0, ...overrides)];
};
