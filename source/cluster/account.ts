import { isReadAsRoot } from '../host/facts/account.ts';
import type { HostState } from '../host/host-state.ts';
import type { ClusterView } from './cluster-view.ts';

/** Whether the account can't become root on a host: it has no shell, or must not use sudo. Undefined if unknown. */
function lacksRoot({ peer, reading }: HostState): boolean | undefined {
  if (reading?.kind === 'facts') return peer.sudo === 'never' && !isReadAsRoot(reading.facts);
  return reading?.why.kind === 'no-shell' ? true : undefined;
}

/** Whether the account can change none of the peers that it has reached. */
export function mayOnlyLook({ peers }: Pick<ClusterView, 'peers'>): boolean {
  const answers = peers.flatMap(({ host }) => lacksRoot(host) ?? []);
  return answers.length > 0 && answers.every(Boolean);
}
