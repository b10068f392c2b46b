import { endSentence, plural } from '../base/text/formatting.ts';
import type { Message } from '../base/text/message.ts';
import type { Procedure } from '../change/procedure.ts';
import { findProcedure } from '../change/procedures/index.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { collectFindings, type Finding } from './index.ts';
import { isFixedBy } from './likely-cause.ts';

// The checks of a plan ask only what its change needs. So they can all pass while the cluster is broken.

type Plan = Pick<Procedure, 'kind' | 'target'>;

const MAX_NAMED = 3;

/** Whether a finding is only about the peer that a plan removes or resets. */
function isReasonFor({ peers }: Finding, { kind, target }: Plan): boolean {
  const effect = findProcedure(kind)?.effect;
  return (effect === 'removes' || effect === 'resets') && peers.length === 1 && peers[0] === target;
}

/** Returns the critical findings that a plan repeats: all but those that its change is for. */
export const openFindings = (view: ClusterView, plan: Plan): readonly Finding[] =>
  collectFindings(view).filter(
    (finding) => finding.severity === 'critical' && !isFixedBy(finding, plan) && !isReasonFor(finding, plan),
  );

/** Returns the lines of a plan about those findings. */
export function describeOpenFindings(view: ClusterView, plan: Plan): readonly Message[] {
  const lines = openFindings(view, plan).map(({ title }) => `Critical now: ${endSentence(title)}`);
  if (lines.length <= MAX_NAMED) return lines;
  const named = lines.slice(0, MAX_NAMED - 1);
  return [...named, `And ${plural(lines.length - named.length, 'more critical finding')}.`];
}
