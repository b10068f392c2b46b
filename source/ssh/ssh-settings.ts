import type { Jump, SshOptions } from '../host/inventory.ts';

// Turns the output of `ssh -G HOST`, lines such as `hostname 10.0.0.2` and `port 22`, into the settings of that host.
// The console normally logs in with the ssh2 library, so this also decides whether ssh_config needs the system's `ssh`.

/**
 * The settings by which `ssh` would connect to a host. Paths may begin with `~`. Without `identity` it only tries its
 * default files.
 */
export type SshHostSettings = Jump & {
  readonly knownHosts: readonly string[];
  /** The jump hosts, in the format of `ssh -J`. */
  readonly proxyJump?: string;
  readonly ssh: SshOptions;
};

/**
 * The signature algorithms that the console's ssh2 client accepts for host keys. `ssh-rsa` is left out, since it signs
 * with SHA-1.
 */
export const keyAlgorithms = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
] as const;

/** Whether a path has tokens, variables or a `~user`, which only `ssh` can expand (TOKENS in ssh_config(5)). */
export const hasTokens = (path: string): boolean => /%|\$\{|^~[^/]/.test(path);

/** Options for terminals, forwardings and comfort. They don't decide who gets in where. */
const harmlessOptions =
  `addkeystoagent clearallforwardings compression controlmaster controlpersist dynamicforward
  enableescapecommandline escapechar exitonforwardfailure fingerprinthash forwardagent forwardx11 forwardx11timeout
  forwardx11trusted gatewayports ipqos localcommand localforward loglevel logverbose obscurekeystroketiming
  permitlocalcommand remotecommand remoteforward requesttty sendenv serveralivecountmax serveraliveinterval setenv
  streamlocalbindunlink tcpkeepalive updatehostkeys visualhostkey xauthlocation`.split(/\s+/);

/** Options that the ssh2 client follows, or for which it hands over to `ssh` when a host needs them. */
const supportedOptions =
  `host hostname port user proxyjump identitiesonly connecttimeout hashknownhosts requiredrsasize controlpath
  casignaturealgorithms hostbasedacceptedalgorithms gssapiauthentication gssapidelegatecredentials
  gssapikexalgorithms`.split(/\s+/);

/** Splits a list of files, which `ssh -G` prints without quotes. */
const splitFileList = (list: string): readonly string[] =>
  list === 'none' ? ['/dev/null'] : list.split(/ (?=[/~])/);
const arePlainPaths = (list: string): boolean =>
  !splitFileList(list).some((file) => file.includes(' ') || hasTokens(file));
/** Returns a test of whether a comma-separated list has all of these algorithms. */
const allows =
  (...needed: readonly string[]) =>
  (list: string): boolean =>
    needed.every((name) => list.split(',').includes(name));

/** Options that the ssh2 client follows only with some values. */
const supportedIf: Readonly<Record<string, (value: string) => boolean>> = {
  identityfile: (files) => !files.split('\n').some(hasTokens),
  userknownhostsfile: arePlainPaths,
  globalknownhostsfile: arePlainPaths,
  // `ssh -G` prints the values `yes` and `no` of StrictHostKeyChecking as `true` and `false`.
  stricthostkeychecking: (value) => value === 'true',
  kexalgorithms: allows('curve25519-sha256'),
  ciphers: allows('aes256-gcm@openssh.com'),
  macs: allows('hmac-sha2-256-etm@openssh.com'),
  hostkeyalgorithms: allows(...keyAlgorithms),
  pubkeyacceptedalgorithms: allows(...keyAlgorithms),
  pubkeyacceptedkeytypes: allows(...keyAlgorithms),
};

/** Whether the ssh2 client can log in although ssh_config sets this option to this value. */
const canFollow = (option: string, value = ''): boolean => {
  if (harmlessOptions.includes(option) || supportedOptions.includes(option)) return true;
  return Boolean(supportedIf[option]?.(value));
};

/** Parses the output of `ssh -G` by option. The values of a repeated option are joined as lines. */
const parseSettings = (output: string): Readonly<Record<string, string>> => {
  const settings: Record<string, string> = {};
  for (const [, key = '', value = ''] of output.matchAll(/^(\S+) (.+)$/gm))
    settings[key] = key in settings ? `${settings[key]}\n${value}` : value;
  return settings;
};

/** Returns the options by which the console overrides ssh_config when it starts the system's `ssh`. */
const overridesFor = (settings: Readonly<Record<string, string>>): readonly string[] => {
  const { userknownhostsfile = 'none', stricthostkeychecking: checking } = settings;
  const overrides: string[] = [];
  // A host whose key has changed must not get commands for root.
  if (checking === 'false') overrides.push('StrictHostKeyChecking=accept-new');
  // Without any known_hosts file, `ssh` wouldn't ask whether to accept a new key.
  if (checking === 'ask' && userknownhostsfile === 'none') overrides.push('UserKnownHostsFile=/dev/null');
  if (settings.forkafterauthentication === 'yes') overrides.push('ForkAfterAuthentication=no');
  return overrides;
};

/**
 * Parses the output of `ssh -G NAME` into the settings of that host. `defaults` is the same output without
 * any ssh_config. If an option that the ssh2 client can't follow differs from its default, `fallbackReason`
 * is set, so that `ssh` logs in instead.
 */
export const readSshSettings = (name: string, output: string, defaults: string): SshHostSettings => {
  const settings = parseSettings(output);
  const defaultSettings = parseSettings(defaults);
  const allKeys = Object.keys({ ...defaultSettings, ...settings });
  const changedKeys = allKeys.filter((key) => settings[key] !== defaultSettings[key]);
  const unsupported = changedKeys.filter((key) => !canFollow(key, settings[key]));
  const { port = '22', user = '', userknownhostsfile = 'none', stricthostkeychecking: checking } = settings;
  const host = (settings.hostname ?? name).replace(/^\[(.*)\]$/, '$1');
  const jumpTokens: Readonly<Record<string, string>> = {
    '%%': '%',
    '%h': host,
    '%n': name,
    '%p': port,
    '%r': user,
  };
  return {
    host,
    port: Number(port),
    user,
    ...(settings.identityfile !== defaultSettings.identityfile && {
      identity: settings.identityfile?.split('\n').filter((file) => file !== 'none') ?? [],
    }),
    knownHosts: [userknownhostsfile, settings.globalknownhostsfile ?? 'none'].flatMap(splitFileList),
    proxyJump: settings.proxyjump?.replace(/%./g, (token) => jumpTokens[token] ?? token),
    ssh: {
      name,
      fallbackReason: unsupported.length > 0 ? `ssh_config sets ${unsupported.join(', ')}` : undefined,
      // `given` is for key files that the console's own config names, so ssh_config adds none.
      given: {},
      identitiesOnly: settings.identitiesonly === 'yes',
      hasProxyCommand: settings.proxycommand !== undefined,
      controlPath: settings.controlpath,
      algorithms: [settings.kexalgorithms, settings.ciphers, settings.macs].join().split(','),
      minRsaBits: Number(settings.requiredrsasize ?? 0),
      // `none` and 0 both become undefined.
      connectTimeout: Number(settings.connecttimeout) * 1000 || undefined,
      kerberos: settings.gssapiauthentication === 'yes',
      hashKnownHosts: settings.hashknownhosts === 'yes',
      refusesNewHostKeys: checking === 'true' || undefined,
      // Since 8.5, OpenSSH puts `(user@host)` before a host's prompts, so a host can't fake a local prompt. `ssh -G`
      // prints no version, but the option SessionType exists only since 8.7.
      marksQuestions: 'sessiontype' in settings,
      replaced: overridesFor(settings),
    },
  };
};
