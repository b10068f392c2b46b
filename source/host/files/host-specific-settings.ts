import { joinArguments, type LaunchArgument, parseLaunchOptions } from '../../weave/launch-arguments.ts';
import { hostPart, isLoopback } from '../address.ts';

// Host-specific settings are those that identify one host, such as its peer name.
// They don't count as a difference between hosts, and are never copied: two peers with one name break the mesh.

/** A variable or a launch option with its value. The name of an option has `--` in front. */
export type Setting = { readonly name: string; readonly value: string };

export type HostSpecificTest = (setting: Setting) => boolean;

const IDENTITY_SETTING = /^(?:WEAVE_(?:PUBLIC|EXPOSE)_IP|--(?:name|nickname|host|advertise-address))$/;
const LISTEN_SETTING =
  /^(?:WEAVE_(?:HTTP|STATUS|METRICS)_ADDR|--(?:(?:http|status|metrics)-addr|dns-listen-address|H))$/;
const ANY_ADDRESS: readonly string[] = ['0.0.0.0', '::'];
const DOCKER_BRIDGE = /^172\.\d+\.0\.1$/;

export const isListenAddressSetting = (name: string): boolean => LISTEN_SETTING.test(name);

/** Whether a setting makes weave listen on an address that only this host has. */
export const isHostSpecificListener = ({ name, value }: Setting): boolean => {
  const [, address] = /^(?:tcp:\/\/)?([^/]+:\d+)$/.exec(value) ?? [];
  if (!LISTEN_SETTING.test(name) || address === undefined) return false;
  const host = hostPart(address);
  return !ANY_ADDRESS.includes(host) && !isLoopback(host) && !DOCKER_BRIDGE.test(host);
};

/** Whether a setting is host-specific by its nature: a name or an address of the host. */
export const isHostSpecific = (setting: Setting): boolean =>
  IDENTITY_SETTING.test(setting.name)
    ? !ANY_ADDRESS.includes(setting.value)
    : isHostSpecificListener(setting);

export const asSetting = ({ option, value }: LaunchArgument): Setting => ({ name: `--${option}`, value });

/** Returns the launch options in the value of a variable such as PEERS as written, without the host-specific ones. */
export const sharedOptions = (list: string, isSpecificToHost: HostSpecificTest = isHostSpecific): string => {
  // Most lists have only peers, and may have hundreds. They need no parsing.
  const hasOptions = /(?:^|[\s"'])-/.test(list);
  if (!hasOptions) return '';
  return joinArguments(parseLaunchOptions(list).filter((option) => !isSpecificToHost(asSetting(option))));
};
