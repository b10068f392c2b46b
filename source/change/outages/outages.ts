import type { Millis } from '../../base/time.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseInteger } from '../../host/probe-fields.ts';
import type { LoggedOutage } from '../../journal/outage.ts';
import type { CheckContext } from '../checks/check.ts';
import { isWeaveStopped, lookUpHost } from '../checks/host-lookup.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';

// Measures how long a change has weave stopped. Both ends are read from the host's clock and kept in the saved state,
// so the result is the same whether a console has watched, has come back late, or is a colleague's.

/** The outage of one host. Times are in seconds since 1970. */
export type HostOutage = Pick<LoggedOutage, 'host' | 'announced' | 'seconds' | 'isUpperBound'> & {
  readonly since: number | null;
  /** Set until weave is seen back: the step that stops it, and which start of weave ran before. */
  readonly open?: {
    readonly step: string;
    readonly oldStart: string;
    /** Set if the other peers have restarted without this one, which cuts it off although its weave runs. */
    readonly isMissed?: boolean;
  };
};

/** Lines of `HOST ANNOUNCED SINCE`, and then `open STEP OLD-START [missed]`, `took SECONDS` or `within SECONDS`. */
const outageState = defineState({ lines: listField('outages') });

const UNKNOWN = '-';

function formatOutage({ host, announced, since, seconds, isUpperBound, open }: HostOutage): string {
  const end = open
    ? ['open', open.step, open.oldStart, ...(open.isMissed ? ['missed'] : [])]
    : [isUpperBound ? 'within' : 'took', seconds ?? UNKNOWN];
  return [host, announced, since ?? UNKNOWN, ...end].join(' ');
}

function parseOutage(line: string): HostOutage {
  const [host = '', lasts = '', since = '', state, value = '', oldStart = UNKNOWN, mark] = line.split(' ');
  return {
    host,
    announced: lasts === 'for-good' ? lasts : (parseInteger(lasts) ?? 'until-started'),
    since: /^\d{1,11}$/.test(since) ? Number(since) : null,
    seconds: state === 'open' ? null : parseInteger(value),
    ...(state === 'open' && {
      open: { step: value, oldStart, ...(mark === 'missed' && { isMissed: true }) },
    }),
    ...(state === 'within' && { isUpperBound: true }),
  };
}

/** Returns the outages of a change so far. */
export const savedOutages = (saved: SavedState): readonly HostOutage[] =>
  (outageState.read(saved).lines ?? []).map(parseOutage);

/** Returns the state with these outages. It is the same object if they are unchanged, since steps are cached by it. */
export function withOutages(saved: SavedState, outages: readonly HostOutage[]): SavedState {
  const lines = outages.map(formatOutage);
  const isUnchanged = lines.join() === (outageState.read(saved).lines ?? []).join();
  return isUnchanged ? saved : { ...saved, ...outageState.write({ lines }) };
}

/** Returns when weave's container was started, in ms; NaN if there is none. */
export const startTime = (context: CheckContext, id: HostAddress): number =>
  Date.parse(lookUpHost(context, id).container?.startedAt ?? '');

/** Returns a word that tells one start of weave from the next. It is short, because a lock record has little room. */
const startWord = (context: CheckContext, id: HostAddress): string => startTime(context, id).toString(36);

/** Whether the weave that a step was to stop still runs. Null if that is not known. */
export function runsOldWeave(context: CheckContext, id: HostAddress): boolean | null {
  const { container } = lookUpHost(context, id);
  if (container === null) return null;
  const open = savedOutages(context.saved).findLast(({ host }) => host === id)?.open;
  return container.status === 'running' && open?.oldStart === startWord(context, id);
}

/** Whether this step was sent to stop a weave that is gone by now. */
export const hasEndedOldWeave = (context: CheckContext, id: HostAddress, step: string): boolean =>
  savedOutages(context.saved).some(({ host, open }) => host === id && open?.step === step) &&
  runsOldWeave(context, id) === false;

/** Returns the outage that begins if this step is sent now; none if weave is stopped already. */
export function beginOutage(
  context: CheckContext,
  { host, announced }: Pick<HostOutage, 'host' | 'announced'>,
  step: string,
  now: Millis,
): readonly HostOutage[] {
  if (isWeaveStopped(context, host)) return [];
  const { skew } = lookUpHost(context, host);
  const { wall } = context;
  const since =
    wall === undefined || skew === null ? null : Math.round((wall + now - context.now + skew) / 1000);
  return [{ host, announced, since, seconds: null, open: { step, oldStart: startWord(context, host) } }];
}

/** How long after `systemctl start` a unit may still be launching weave. */
const LAUNCH_TIME = 60_000;

/** Whether a new weave runs on the host and, if there is another to link with, is linked. */
function isBack(context: CheckContext, id: HostAddress, oldStart: string): boolean {
  const { container, report } = lookUpHost(context, id);
  if (container?.status !== 'running' || report === null || startWord(context, id) === oldStart) return false;
  const missed = savedOutages(context.saved).flatMap(({ host, open }) => (open?.isMissed ? host : []));
  const canLink = (other: HostAddress) =>
    other !== id && !missed.includes(other) && lookUpHost(context, other).report !== null;
  return report.peers.length > 1 || !context.view.peers.some((peer) => canLink(peer.id));
}

/** Returns those of the hosts with an outage that have a new weave, and see this peer again. */
export function restartedPeersSeeing(context: CheckContext, id: HostAddress): readonly HostAddress[] {
  const { name } = lookUpHost(context, id);
  return savedOutages(context.saved)
    .filter(({ host, open }) => host !== id && (!open || isBack(context, host, open.oldStart)))
    .map(({ host }) => host)
    .filter((host) => lookUpHost(context, host).report?.peers.some((peer) => peer.name === name));
}

/** Returns the time from the start of an outage to `end`. A clock that was set back, as at a boot, gives none. */
function secondsUntil({ since }: HostOutage, end: Millis): number | null {
  const backAt = Math.ceil(end / 1000);
  return since !== null && backAt >= since ? backAt - since : null;
}

/** Ends the outage of a host that has missed a restart, if its old weave is linked with the restarted peers again. */
function settleMissedRestart(context: CheckContext, outage: HostOutage): HostOutage {
  const { host, announced, since } = outage;
  const partners = runsOldWeave(context, host) ? restartedPeersSeeing(context, host) : [];
  if (partners.length === 0) return outage;
  const skewOf = (id: HostAddress) => lookUpHost(context, id).skew ?? Number.NaN;
  const lastStart = Math.max(...partners.map((id) => startTime(context, id) - skewOf(id)));
  return { host, announced, since, seconds: secondsUntil(outage, lastStart + skewOf(host)) };
}

/** Returns the outage with its end, if weave is seen back. `change` is the id of the change. */
export function settleOutage(context: CheckContext, outage: HostOutage, change: string): HostOutage {
  const { open, host, announced } = outage;
  if (open === undefined) return outage;
  if (!isBack(context, host, open.oldStart))
    return open.isMissed ? settleMissedRestart(context, outage) : outage;
  const job = knownValue(lookUpHost(context, host).facts?.job);
  const parts = job?.change === change && job.parts[0]?.step === open.step ? job.parts : [];
  const startedAt = startTime(context, host);
  const lastEnd = parts.at(-1)?.end;
  const isUpperBound = lastEnd?.code === 0 && startedAt > (lastEnd.at ?? startedAt) + LAUNCH_TIME;
  const { since } = outage;
  // Weave's container starts a moment before weave forwards packets. The end of the command that launched it is nearer.
  const launch = parts.findLast(({ beganAt }) => beganAt !== null && beganAt <= startedAt)?.end;
  const seconds = secondsUntil(outage, Math.max(startedAt, (launch?.code === 0 && launch.at) || 0));
  return { host, announced, since, seconds, ...(isUpperBound && { isUpperBound }) };
}
