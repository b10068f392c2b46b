import { parseArguments } from '../../weave/launch-arguments.ts';

// `weave launch` is a shell script that starts the router, weave's daemon, in a container. It passes on the user's
// arguments and adds its own. This file separates the two again: the container's arguments
// `--port 7000 --resolv-conf /x --no-dns 10.0.0.1` come from `WEAVE_PORT=7000 weave launch --no-dns 10.0.0.1`.

type Option = { readonly option: string; readonly value: string };

/** What `weave launch` was given, as far as the container shows it. */
export type RunningLaunch = {
  readonly options: readonly Option[];
  /** Variables that the weave script turned into arguments. */
  readonly variables: Readonly<Record<string, string>>;
  readonly peers: readonly string[];
};

/**
 * The options that the weave script passes to the router by itself, with their default values.
 * Null stands for any value.
 */
export const BY_SCRIPT: Readonly<Record<string, string | null>> = {
  port: '6783',
  'host-root': null,
  'docker-bridge': 'docker0',
  'weave-bridge': null,
  datapath: null,
  'ipalloc-range': '10.32.0.0/12',
  'dns-listen-address': null,
  'http-addr': '127.0.0.1:6784',
  'status-addr': '127.0.0.1:6782',
  'resolv-conf': null,
  H: 'unix:///var/run/weave/weave.sock',
  plugin: '',
  proxy: '',
};

/**
 * The options that the script makes of variables.
 * They come before `--resolv-conf`; the user's own options come after it.
 */
export const FROM_VARIABLE: Readonly<Record<string, string>> = {
  port: 'WEAVE_PORT',
  mtu: 'WEAVE_MTU',
  'no-fastdp': 'WEAVE_NO_FASTDP',
  'no-bridged-fastdp': 'WEAVE_NO_BRIDGED_FASTDP',
  'docker-bridge': 'DOCKER_BRIDGE',
  'http-addr': 'WEAVE_HTTP_ADDR',
  'status-addr': 'WEAVE_STATUS_ADDR',
};

/** Whether the router gets this option and value even if `weave launch` is given nothing. */
const isScriptDefault = ({ option, value }: Option, hostname: string, isFromScript: boolean): boolean => {
  const scriptDefault = option === 'nickname' ? hostname : BY_SCRIPT[option];
  const isChosenByScript = isFromScript && scriptDefault === null;
  return scriptDefault === value || isChosenByScript;
};

/**
 * Reconstructs what `weave launch` was given from the arguments of the router's container.
 * It fits weave 2.8.1 and 2.9.0.
 */
export const reconstructLaunch = (
  words: readonly { readonly text: string }[],
  hostname: string,
): RunningLaunch => {
  const all = parseArguments(words);
  const lastOfScript = all.findIndex(({ option }) => option === 'resolv-conf');
  const options: Option[] = [];
  const variables: Record<string, string> = {};
  for (const [at, { option, value: written }] of all.entries()) {
    if (option === null) continue;
    // The host prints `-` for an empty argument.
    const value = written === '-' ? '' : written;
    const isFromScript = at <= lastOfScript;
    if (isScriptDefault({ option, value }, hostname, isFromScript)) continue;
    const name = isFromScript ? FROM_VARIABLE[option] : undefined;
    if (name === undefined) options.push({ option, value });
    else variables[name] = value || '1';
  }
  return { options, variables, peers: all.flatMap(({ option, value }) => (option === null ? value : [])) };
};
