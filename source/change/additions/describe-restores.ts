import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { CheckContext } from '../checks/check.ts';
import { type Step, stepHosts } from '../steps/step.ts';
import { containersOn, NO_ADDITIONS } from './additions.ts';
import { findAtRisk, restartedHosts, stopsWeave } from './at-risk.ts';
import { saveEach } from './capture.ts';
import { describeAtRisk } from './describe.ts';
import { crowdsLockRecord, saveAdditions } from './saved-additions.ts';

// "Additions" are the DNS names and exposed addresses that were added to a running weave, and that a restart can lose.
// A change saves them in the cluster's lock record, which has little room, and restores them afterwards.

/** Returns the lines of a plan about the names and addresses that its steps lose and restore. */
export const describeRestores = (steps: readonly Step[], context: CheckContext): readonly Message[] => {
  const atRisk = findAtRisk(steps, context);
  const toSave = (step: Step) =>
    saveEach(stepHosts(step), (id) => saveAdditions(atRisk.get(id) ?? NO_ADDITIONS, id));
  const mayOverflowLockRecord =
    atRisk.size > 0 && steps.filter(stopsWeave).map(toSave).some(crowdsLockRecord);
  const withoutNameList = restartedHosts(steps).filter((id) => {
    const { dns, dnsEntries } = containersOn(context, id) ?? {};
    return dns?.listenAddress && dnsEntries === undefined;
  });
  const lines: Message[] = [...describeAtRisk(atRisk)];
  if (withoutNameList.length > 0)
    lines.push(
      msg`Weave on ${listHosts(withoutNameList)} doesn't list its names. Names that were added with weave dns-add will be lost.`,
    );
  if (mayOverflowLockRecord)
    lines.push(
      'They may be too many for the lock to hold, so a resume could lose some. Save weave status dns first.',
    );
  return lines;
};
