import { memoize } from '../../base/memoize.ts';
import { render } from '../../base/text/render.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { settingsRule, startAtBootRule, unitRule } from '../rules/consistency-rules.ts';
import { passwordRule } from '../rules/password-rules.ts';
import { peerListRule } from '../rules/peer-list-rules.ts';
import { createRuleContext, type Rule, type RuleResult } from '../rules/rule.ts';
import { hostDisplayName } from './peer-status.ts';

// A sync copies weave's configuration from one peer, the source, to the others. This file ranks the possible sources.

type Peers = Pick<ClusterView, 'peers' | 'outside' | 'identities'>;

const checkPeers = (rules: readonly Rule[], { peers, identities }: Peers) => {
  const cluster = createRuleContext(
    peers.map(({ host }) => host),
    identities.hostOf,
  );
  const ids = peers.map(({ id }) => id);
  return rules.map((rule) => ({ rule, results: rule.check(cluster, ids) }));
};

/** A peer whose files can be copied to the others, and what differs there. */
type SyncSource = { readonly id: HostAddress; readonly differences: readonly string[] };

/** The rules whose differences a sync removes. */
const syncedRules = [peerListRule, passwordRule, settingsRule, unitRule, startAtBootRule];

/**
 * Whether syncing the config may change something: on some peer, a setting that a sync copies differs or is not known.
 */
export const needsSync = (view: Peers): boolean =>
  syncSources(view).some((one) => one.differences.length > 0);

/** Returns all peers as possible sources of a sync, those with the fewest differences from the others first. */
export const syncSources = memoize((view: Peers): readonly SyncSource[] => {
  const checked = checkPeers(syncedRules, view);
  const names = { host: (id: HostAddress) => hostDisplayName(view, id) };
  const describe = ({ subject }: Rule, { state, reason }: RuleResult): string =>
    state === 'unknown' ? `${subject} not known` : `${subject} ${render(reason, names)}`;
  const differencesOn = (id: HostAddress) =>
    checked.flatMap(({ rule, results }) => {
      const differing = results.filter(({ host, state }) => host === id && state !== 'ok');
      return differing.map((result) => describe(rule, result));
    });
  return view.peers
    .map(({ id }) => ({ id, differences: differencesOn(id) }))
    .toSorted((a, b) => a.differences.length - b.differences.length);
});
