import { memoize } from '../base/memoize.ts';
import { endSentence } from '../base/text/formatting.ts';
import type { Millis } from '../base/time.ts';
import { type Demand, NEEDS, type Need, type Obstacle } from '../change/describe/obstacles.ts';
import { panelAction } from '../change/describe/panel.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { withoutMaintenance } from '../cluster/maintenance.ts';
import type { HostAddress } from '../host/inventory.ts';
import { collectFindings, type Finding } from './index.ts';
import { traitsOf } from './table.ts';

// Joins a wait with the findings about its hosts.

/** A view, and when each of its findings was first seen. */
export type Knowledge = { readonly view: ClusterView; readonly found?: ReadonlyMap<string, Millis> };

/** After a stop, a start or a boot, a healthy host shows what is left of that for up to this long. */
const SETTLING_TIME: Millis = 30_000;

const MAX_SHOWN = 2;

/** The findings of a view hide nearly all about the host of a running change. */
const withoutChange = memoize(
  (view: ClusterView): ClusterView =>
    view.change ? { ...view, change: null, maintenance: undefined } : view,
);

/** Returns what a finding denies a host; undefined if it holds no change up, or is what a change causes. */
function deniedBy(finding: Finding): Need | undefined {
  const { denies, isLinkFault, isStop, isAboutTraffic } = traitsOf(finding);
  if (finding.severity === 'info') return undefined;
  if (finding.denies ?? denies) return finding.denies ?? denies;
  if (isLinkFault && !isStop) return 'links';
  return isAboutTraffic && finding.severity === 'critical' ? 'applications' : undefined;
}

/** Whether a host has shown since its last stop or start that it lacks this. */
function isSettled(view: ClusterView, id: HostAddress, need: Need): boolean {
  const peer = view.peers.find((one) => one.id === id);
  const since = peer?.host.since ?? 0;
  if (peer === undefined || view.at - since < SETTLING_TIME) return false;
  // The others report their last error with a peer until it dials them.
  if (need === 'links') return peer.state !== 'stopped' && peer.state !== 'silent';
  return (peer.host.reading?.at ?? 0) >= since;
}

function asObstacle(finding: Finding): Obstacle {
  const { title, because, remedy, peers, denies, suggestedChange } = finding;
  const isLogin = denies === 'login';
  return {
    text: endSentence(title),
    details: [because, remedy],
    ...(isLogin && { explains: peers }),
    // A refused login is repeated only rarely, for fear of a ban.
    ...(isLogin &&
      !suggestedChange && { actions: [panelAction('check', 'log in again now', 'log in again')] }),
  };
}

/** Returns the findings that stand in the way of what a change needs of some hosts. */
export function findObstacles(
  { view, found }: Knowledge,
  { hosts, needs, since }: Demand,
): readonly Obstacle[] {
  const ownHosts = ({ peers }: Finding) => peers.filter((id) => hosts.includes(id));
  const hasLasted = ({ key, mayPass }: Finding) =>
    !mayPass || view.at - (found?.get(key) ?? since) >= SETTLING_TIME;
  const logins = collectFindings(withoutMaintenance(view)).filter(
    (finding) => finding.denies === 'login' && ownHosts(finding).length > 0 && hasLasted(finding),
  );
  const needsMore = needs !== 'login' && view.at - since >= SETTLING_TIME;
  const others = (needsMore ? collectFindings(withoutChange(view)) : []).filter((finding) => {
    const need = deniedBy(finding);
    if (need === undefined || need === 'login' || NEEDS.indexOf(need) > NEEDS.indexOf(needs)) return false;
    return ownHosts(finding).some((id) => isSettled(view, id, need));
  });
  return [...logins, ...others].slice(0, MAX_SHOWN).map(asObstacle);
}
