import { hostPart, isLoopback } from './address.ts';
import type { FileState, HostFacts } from './host-facts.ts';
import { asWritten, type LaunchArgument, optionsIn, optionValue } from './launch-arguments.ts';

// Settings that name one host. They are no difference between hosts, and are never copied: two peers with one name break the mesh.

type Setting = { readonly name: string; readonly value: string };

const NAMES = /^(?:WEAVE_(?:PUBLIC|EXPOSE)_IP|--(?:name|nickname|host|advertise-address))$/;
const LISTENS =
  /^(?:WEAVE_(?:HTTP|STATUS|METRICS)_ADDR|--(?:(?:http|status|metrics)-addr|dns-listen-address|H))$/;
const ANY_ADDRESS: readonly string[] = ['0.0.0.0', '::'];
const DOCKER_BRIDGE = /^172\.\d+\.0\.1$/;

/** Whether weave listens there on an address that other hosts don't have. */
export const isOwnListener = ({ name, value }: Setting): boolean => {
  const [, address] = /^(?:tcp:\/\/)?([^/]+:\d+)$/.exec(value) ?? [];
  if (!LISTENS.test(name) || address === undefined) return false;
  const host = hostPart(address);
  return !ANY_ADDRESS.includes(host) && !isLoopback(host) && !DOCKER_BRIDGE.test(host);
};

export const isOwnSetting = (setting: Setting): boolean =>
  NAMES.test(setting.name) ? !ANY_ADDRESS.includes(setting.value) : isOwnListener(setting);

const asSetting = ({ option, value }: LaunchArgument): Setting => ({ name: `--${option}`, value });

export const isOwnOption = (option: LaunchArgument): boolean => isOwnSetting(asSetting(option));

/** The options in PEERS that all hosts should have. */
export const sharedOptions = (list: string): string =>
  asWritten(optionsIn(list).filter((one) => !isOwnOption(one)));

/** The value of a hidden variable is its digest. */
export const ownSettings = ({ settings, hidden }: FileState): readonly Setting[] =>
  [
    ...optionsIn(settings.PEERS ?? '').map(asSetting),
    ...Object.entries(settings).map(([name, value]) => ({ name, value: hidden[name] ?? value })),
  ].filter((one) => one.value !== '' && isOwnSetting(one));

type Facts = HostFacts | null | undefined;

/** With `--name`, the machine-id has no part in the peer name. */
export const givenName = (facts: Facts): string | null => optionValue(facts?.file.settings.PEERS, 'name');

/**
 * `systemd-machine-id-setup` keeps a valid id. Without one it takes that of D-Bus, the VM or the container, and so may bring
 * the old id back. This needs no systemd, either.
 */
export const NEW_MACHINE_ID =
  'rm -f /etc/machine-id /var/lib/dbus/machine-id; tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id';

/**
 * Weave must be stopped first: `weave reset` on a running clone gives away the addresses of the original, which has the same
 * peer name. The name comes back from the old bridge and volume, so `--force` has to delete them.
 */
export const cloneRemedy = (facts: Facts): string =>
  `Stop weave on the newer host. ${
    givenName(facts) === null ? `Run there: ${NEW_MACHINE_ID};` : 'Give it another --name in PEERS, and run'
  } weave reset --force. Then start it.`;
