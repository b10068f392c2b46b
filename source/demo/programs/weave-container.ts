import { disablesCheckpoint } from '../../host/release.ts';
import type { Weaver } from '../world/host.ts';

// What the demo's `docker inspect` shows of the container of a simulated weave router (a `Weaver`). The console compares
// it with the host's files, so it must be what the real weave script would have made of them.

/** Returns the arguments with which the weave script starts the router's container. */
export const containerArguments = ({ options, host }: Weaver): readonly string[] => {
  const { variables = {}, range } = options;
  // The words after `weave launch` that the script passes on unchanged: options, and the peers.
  const launchArguments = options.typed ?? options.peers;
  const args = ['--port', variables.WEAVE_PORT || '6783', '--nickname', host.name, '--host-root=/host'];
  args.push('--docker-bridge', variables.DOCKER_BRIDGE || 'docker0');
  args.push('--weave-bridge', 'weave', '--datapath', 'datapath');
  if (variables.WEAVE_MTU) args.push('--mtu', variables.WEAVE_MTU);
  if (variables.WEAVE_NO_FASTDP) args.push('--no-fastdp');
  if (variables.WEAVE_NO_BRIDGED_FASTDP) args.push('--no-bridged-fastdp');
  args.push('--ipalloc-range', range, '--dns-listen-address', '172.17.0.1:53');
  args.push('--http-addr', variables.WEAVE_HTTP_ADDR || '127.0.0.1:6784');
  args.push('--status-addr', variables.WEAVE_STATUS_ADDR || '127.0.0.1:6782');
  args.push('--resolv-conf', '/var/run/weave/etc/resolv.conf');
  const hasProxyAddress = launchArguments.some((word) => /^-H(?:=|$)/.test(word));
  if (!hasProxyAddress) args.push('-H', 'unix:///var/run/weave/weave.sock');
  return [...args, '--plugin', '--proxy', ...launchArguments];
};

/** Returns the variables of the router's container. One that the script hands on without a value has only its name. */
export const containerVariables = ({ options, version }: Weaver): readonly string[] => {
  const values: Record<string, string | null> = { ...options.variables, WEAVE_PASSWORD: options.password };
  if (disablesCheckpoint(version)) values.CHECKPOINT_DISABLE = '1';
  const names = ['DOCKER_BRIDGE', 'WEAVE_DEBUG', 'WEAVE_HTTP_ADDR', 'WEAVE_PASSWORD', 'CHECKPOINT_DISABLE'];
  const passed = names.map((name) => (values[name] ? `${name}=${values[name]}` : name));
  return [...passed, 'PATH=/usr/sbin:/usr/bin:/sbin:/bin'];
};
