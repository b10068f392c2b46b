import { endSentence } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { isAccepted, isWaived } from '../decisions.ts';
import { repairCommands } from './advice.ts';
import { type Application, isOwed, NEVER_STOPPED, savedBaseline } from './baseline.ts';
import { type Comparison, compareOn } from './compare.ts';
import { type Absence, isAbsence } from './health.ts';

// Decides what a change does about each application that is not back.

export type Missing = Comparison & {
  readonly verdict: Absence;
  /** The step waits for it, asks once, or warns before the next stop. `none` means that a person has decided. */
  readonly response: 'wait' | 'ask' | 'warn' | 'none';
};

const unitOf = (application: Application) => (application.kind === 'container' ? application.unit : null);

function responseTo({ saved }: CheckContext, { host, application, current }: Comparison, { state }: Absence) {
  const { name } = application;
  if (state === 'lost' || state === 'deleted') return isOwed(application) ? 'none' : 'ask';
  if (isAccepted(saved, { host, name })) return 'none';
  if (isWaived(saved, host, name) || isWaived(saved, host, unitOf(application)))
    return state === 'unproved' || state === 'unknown' ? 'none' : 'warn';
  // Before the first stop, a failure is not the change's doing, so nothing says that it will pass.
  if (savedBaseline(saved, host)?.backAt !== NEVER_STOPPED) return 'wait';
  if (state === 'unknown') return 'none';
  return state === 'failed' || current?.health === 'unhealthy' ? 'warn' : 'wait';
}

/** Returns the applications of a host that are not back. A unit that is down stands for its containers. */
export function findMissing(context: CheckContext, id: HostAddress): readonly Missing[] {
  const all = compareOn(context, id).flatMap((one): Missing | readonly [] =>
    isAbsence(one.verdict)
      ? { ...one, verdict: one.verdict, response: responseTo(context, one, one.verdict) }
      : [],
  );
  const down = new Set(all.flatMap(({ application: { kind, name } }) => (kind === 'unit' ? name : [])));
  return all.filter(({ application }) => !down.has(unitOf(application) ?? ''));
}

/** Says what is wrong with an application, and which commands help. `resetHosts` have lost weave's data. */
export function explain(context: CheckContext, missing: Missing, resetHosts: readonly HostAddress[]) {
  const { host, application, current, verdict } = missing;
  const commands = repairCommands(context, missing, resetHosts.includes(host));
  const says = `${verdict.says}${commands === null && current ? ', and must be recreated' : ''}`;
  const successor = current && current.name !== application.name ? `, now ${current.name},` : '';
  const sentence: Message = endSentence(
    msg`The ${application.kind} ${application.name} on ${hostRef(host)}${successor} ${says}`,
  );
  return { says, sentence, commands: commands ?? [] };
}
