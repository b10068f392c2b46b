import { asWritten, type LaunchArgument, optionsIn } from '../../weave/launch-arguments.ts';
import { hostPart, isLoopback } from '../address.ts';

// Settings that name one host. They are no difference between hosts, and are never copied: two peers with one name break the mesh.

/** A variable, or an option with `--` in front. */
export type Setting = { readonly name: string; readonly value: string };

/** Whether a setting belongs to one host alone. */
export type OwnRule = (setting: Setting) => boolean;

const NAMES = /^(?:WEAVE_(?:PUBLIC|EXPOSE)_IP|--(?:name|nickname|host|advertise-address))$/;
const LISTENS =
  /^(?:WEAVE_(?:HTTP|STATUS|METRICS)_ADDR|--(?:(?:http|status|metrics)-addr|dns-listen-address|H))$/;
const ANY_ADDRESS: readonly string[] = ['0.0.0.0', '::'];
const DOCKER_BRIDGE = /^172\.\d+\.0\.1$/;

export const isListener = (name: string): boolean => LISTENS.test(name);

/** Whether weave listens there on an address that other hosts don't have. */
export const isOwnListener = ({ name, value }: Setting): boolean => {
  const [, address] = /^(?:tcp:\/\/)?([^/]+:\d+)$/.exec(value) ?? [];
  if (!LISTENS.test(name) || address === undefined) return false;
  const host = hostPart(address);
  return !ANY_ADDRESS.includes(host) && !isLoopback(host) && !DOCKER_BRIDGE.test(host);
};

export const isOwnSetting = (setting: Setting): boolean =>
  NAMES.test(setting.name) ? !ANY_ADDRESS.includes(setting.value) : isOwnListener(setting);

export const asSetting = ({ option, value }: LaunchArgument): Setting => ({ name: `--${option}`, value });

/** The options in a variable such as PEERS that all hosts should have. */
export const sharedOptions = (list: string, isOwn: OwnRule = isOwnSetting): string =>
  asWritten(optionsIn(list).filter((one) => !isOwn(asSetting(one))));
