import { endSentence } from '../base/text/formatting.ts';
import { commandLines, type Message, messageKey, partsOf } from '../base/text/message.ts';
import type { Procedure } from '../change/procedure.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { fixCommand } from './finding.ts';
import { collectFindings, type Finding } from './index.ts';

type Plan = Pick<Procedure, 'kind' | 'target'>;

/** Returns the worst finding, as the likely cause of a blocked plan. One that this very plan is meant to fix doesn't count. */
export const findLikelyCause = (view: ClusterView, { kind, target }: Plan): Finding | undefined =>
  collectFindings(view).find(
    ({ suggestedChange: own }) => own?.kind !== kind || (own.target ?? target) !== target,
  );

/**
 * Returns the lines that name the likely cause of a blocked plan, and what to do about it. A check only sees that a link or
 * a peer is missing; the findings know why.
 */
export const describeLikelyCause = (view: ClusterView, plan: Plan): readonly Message[] => {
  const finding = findLikelyCause(view, plan);
  if (finding === undefined) return [];
  const { title, remedy, fix } = finding;
  const command = fix && fixCommand(fix);
  const isInRemedy = partsOf(remedy).some(
    (part) => command && messageKey({ parts: [part] }) === messageKey(command),
  );
  return [
    `The cause may be this finding: ${endSentence(title)}`,
    remedy,
    ...(command && !isInRemedy ? [commandLines([command])] : []),
  ];
};
