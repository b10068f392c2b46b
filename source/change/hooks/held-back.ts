import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { areLinked, linkedPeerNames } from '../../weave/peer-report.ts';
import type { CheckContext } from '../checks/check.ts';
import { acceptedAbsentPeers, lookUpHost } from '../checks/host-lookup.ts';
import { trafficAsBefore } from '../checks/network/traffic.ts';
import { answeringPeerReports } from '../checks/reports.ts';
import { type AwaitedResult, block, type CheckResult, isBlocking } from '../checks/result.ts';
import { isWaived } from '../decisions.ts';
import { defineState, type SavedState, saveEach, textField } from '../saved-state.ts';
import { hostAddresses } from '../steps/step.ts';
import type { ChangeScope } from '../steps/turn.ts';
import { awaitsStop, hooksOn, plannedHosts } from './state.ts';

// A host that can't serve is held back: it stays drained and owes after-start, unless a person decides otherwise.

/** The name under which that decision is saved. No unit or container has such a name. */
const NETWORK = 'its network';

/** `needed` or `not-needed`, as judged just before the host was drained, stopped or started. */
const linkState = defineState({ link: textField('hook-link') });

/** Whether weave on a host has a link that the other end doesn't deny; undefined if it doesn't answer. */
function hasLink(context: CheckContext, id: HostAddress, { hosts }: ChangeScope): boolean | undefined {
  const { report } = lookUpHost(context, id);
  if (report === null) return undefined;
  const others = answeringPeerReports(context, hostAddresses(hosts)).map((other) => other.report);
  return [...linkedPeerNames(report)].some((name) =>
    others.every((other) => other.name !== name || areLinked(report, other)),
  );
}

/** Whether after-start waits for a link. It doesn't where the host has served without one, or no other peer is there. */
export function needsLink(context: CheckContext, id: HostAddress, change: ChangeScope): boolean {
  if (isWaived(context.saved, id, NETWORK)) return false;
  if (hasLink(context, id, change)) return true;
  const { link } = linkState.read(context.saved, id);
  if (link) return link === 'needed';
  const servesAlone = hasLink(context, id, change) === false && hooksOn(context, id)?.debt === null;
  const absent = acceptedAbsentPeers(context);
  return !servesAlone && change.hosts.some(({ address }) => address !== id && !absent.includes(address));
}

export const saveLinkNeeds = (
  context: CheckContext,
  ids: readonly HostAddress[],
  change: ChangeScope,
): SavedState =>
  saveEach(ids, (id) =>
    linkState.write({ link: needsLink(context, id, change) ? 'needed' : 'not-needed' }, id),
  );

const mayBeHeld = (context: CheckContext, id: HostAddress, change: ChangeScope): boolean =>
  Boolean(hooksOn(context, id)?.debt) &&
  !awaitsStop(context, id, change.id) &&
  !isWaived(context.saved, id, NETWORK);

function describeStay({ saved }: CheckContext, id: HostAddress, until: string): Message {
  const state = plannedHosts(saved, 'before-stop').includes(id) ? 'drained' : 'out of service';
  return msg`${hostRef(id)} stays ${state}, and owes its hook after-start, until ${until}.`;
}

const holding = (result: CheckResult, host: HostAddress, hasFailed: boolean): AwaitedResult => ({
  ...result,
  awaited: { host, name: NETWORK, hasFailed, holdsHost: true },
});

/** Returns the result that holds a host back for lack of a link; null if nothing does. */
export function whyUnlinked(
  context: CheckContext,
  id: HostAddress,
  change: ChangeScope,
): AwaitedResult | null {
  if (
    hasLink(context, id, change) !== false ||
    !mayBeHeld(context, id, change) ||
    !needsLink(context, id, change)
  )
    return null;
  return holding(block(describeStay(context, id, 'it has a link to another peer')), id, false);
}

/** The same for the traffic test of the current step. */
export function whyUntested(
  context: CheckContext,
  id: HostAddress,
  change: ChangeScope,
): AwaitedResult | null {
  const result = trafficAsBefore.run(context);
  if (!isBlocking(result) || !mayBeHeld(context, id, change)) return null;
  const because = msg`${describeStay(context, id, 'its traffic test passes')} ${result.because}`;
  return holding({ ...result, because }, id, result.level === 'block');
}

/** The same while a host that has waited for its link runs the hook by itself. */
export function whyBusy(context: CheckContext, id: HostAddress): AwaitedResult | null {
  const isBusy = knownValue(lookUpHost(context, id).facts?.running);
  if (!isBusy || !hooksOn(context, id)?.debt?.failure?.awaitsLink) return null;
  return holding(block(msg`${hostRef(id)} has a link now, and runs its hook after-start.`), id, false);
}
