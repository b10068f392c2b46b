import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostState } from '../../host/host-state.ts';
import { loginName, type Route } from '../../host/inventory.ts';
import { loginInUse } from '../../host/routes.ts';
import type { ClusterView } from '../cluster-view.ts';

/**
 * Says which peers SSH doesn't reach at their addresses in PEERS, as in `h2 by name in your ssh_config; h4 through h1`.
 * Null if it reaches all there.
 */
export const describeRoutes = ({ peers }: ClusterView): Message | null => {
  const reachedBy = (kind: Route['kind']) => peers.filter(({ host }) => host.poll?.route?.kind === kind);
  const byAlias = reachedBy('ssh-config');
  const byJump = reachedBy('jump');
  const parts: Message[] = [];
  if (byAlias.length > 0) parts.push(msg`${listHosts(byAlias)} by name in your ssh_config`);
  if (byJump.length > 0)
    parts.push(msg`${listHosts(byJump)} through ${hostRef(byJump[0]?.host.poll?.route?.through)}`);
  return parts.length === 0 ? null : joinMessages(parts, '; ');
};

/** Says where SSH logs in for a host, as in `ops@10.0.1.12, through web1`. */
export const describeLogin = (state: HostState): string => {
  const login = loginInUse(state);
  const account = `${login.user}@${login.host}`;
  const parts = [login.port === 22 ? account : `${account}:${login.port}`];
  if (state.poll?.route?.kind === 'ssh-config') parts.push(`as ${loginName(login)} in your ssh_config`);
  if (login.jump.length > 0) parts.push(`through ${login.jump.map(loginName).join(', then ')}`);
  return parts.join(', ');
};
