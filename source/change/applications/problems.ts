import { commandLines, hostRef, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import { applicationsOn } from '../checks/running.ts';
import { NEVER_STOPPED, savedBaseline } from './baseline.ts';
import { explain, findMissing } from './missing.ts';
import { describeLoss, describePartialList } from './wait.ts';

// What the end of a change leaves to a person of the applications.

/** Returns a sentence if the containers of a host can't be compared with those from before; otherwise none. */
export const describeUncompared = ({ saved }: CheckContext, id: HostAddress): readonly Message[] =>
  savedBaseline(saved, id)?.isPartial ? [describePartialList(id)] : [];

/** Describes the applications of a host that are still not back, with the commands for them. */
export function describeMissingApplications(
  context: CheckContext,
  id: HostAddress,
  resetHosts: readonly HostAddress[],
): readonly Message[] {
  if (!applicationsOn(context, id) || savedBaseline(context.saved, id)?.backAt === NEVER_STOPPED) return [];
  const missing = findMissing(context, id).filter(
    ({ verdict: { state }, response }) =>
      state !== 'deleted' && (state !== 'unproved' || response === 'wait'),
  );
  const { lost = [], awaited = [] } = Object.groupBy(missing, ({ verdict }) =>
    verdict.state === 'lost' ? 'lost' : 'awaited',
  );
  return [
    ...awaited.map((one) => {
      const { sentence, commands } = explain(context, one, resetHosts);
      return commands.length > 0 ? msg`${sentence} Run there:${commandLines(commands)}` : sentence;
    }),
    ...(lost.length > 0 ? [describeLoss(lost, id)] : []),
    ...lost.map((one) => {
      const { says, commands } = explain(context, one, resetHosts);
      const text = `${one.application.name} ${says}.`;
      return commands.length > 0 ? msg`${text} On ${hostRef(id)}:${commandLines(commands)}` : text;
    }),
  ];
}
