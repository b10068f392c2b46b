import { disablesCheckpoint } from '../../host/release.ts';
import type { Weaver } from '../world/host.ts';

/** Returns the arguments with which the weave script starts the router's container. */
export const containerArguments = ({ options, host }: Weaver): readonly string[] => {
  const { variables = {}, typed = options.peers, range } = options;
  return [
    ...['--port', variables.WEAVE_PORT || '6783', '--nickname', host.name, '--host-root=/host'],
    ...['--docker-bridge', variables.DOCKER_BRIDGE || 'docker0'],
    ...['--weave-bridge', 'weave', '--datapath', 'datapath'],
    ...(variables.WEAVE_MTU ? ['--mtu', variables.WEAVE_MTU] : []),
    ...(variables.WEAVE_NO_FASTDP ? ['--no-fastdp'] : []),
    ...(variables.WEAVE_NO_BRIDGED_FASTDP ? ['--no-bridged-fastdp'] : []),
    ...['--ipalloc-range', range, '--dns-listen-address', '172.17.0.1:53'],
    ...['--http-addr', variables.WEAVE_HTTP_ADDR || '127.0.0.1:6784'],
    ...['--status-addr', variables.WEAVE_STATUS_ADDR || '127.0.0.1:6782'],
    ...['--resolv-conf', '/var/run/weave/etc/resolv.conf'],
    ...(typed.some((word) => /^-H(?:=|$)/.test(word)) ? [] : ['-H', 'unix:///var/run/weave/weave.sock']),
    ...['--plugin', '--proxy', ...typed],
  ];
};

/** Returns the variables of the router's container. One that the script hands on without a value has only its name. */
export const containerVariables = ({ options, version }: Weaver): readonly string[] => {
  const values: Readonly<Record<string, string | null>> = {
    ...options.variables,
    ...(disablesCheckpoint(version) && { CHECKPOINT_DISABLE: '1' }),
    WEAVE_PASSWORD: options.password,
  };
  return [
    ...['DOCKER_BRIDGE', 'WEAVE_DEBUG', 'WEAVE_HTTP_ADDR', 'WEAVE_PASSWORD', 'CHECKPOINT_DISABLE'].map(
      (name) => (values[name] ? `${name}=${values[name]}` : name),
    ),
    'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
  ];
};
