import { endSentence } from '../base/text/formatting.ts';
import {
  commandLines,
  consoleCommand,
  hostsIn,
  type Message,
  messageKey,
  msg,
  partsOf,
} from '../base/text/message.ts';
import { ruleCheckId } from '../change/checks/reports.ts';
import type { CheckRecord } from '../change/checks/result.ts';
import { checkName } from '../change/checks/result.ts';
import type { SymptomId } from '../change/checks/symptoms.ts';
import type { Procedure } from '../change/procedure.ts';
import { createCluster } from '../change/procedures/create.ts';
import { findProcedure, procedures } from '../change/procedures/index.ts';
import { movePeer } from '../change/procedures/move.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { withoutMaintenance } from '../cluster/maintenance.ts';
import { rangeRule } from '../cluster/rules/consistency-rules.ts';
import { encryptionRule, passwordRule } from '../cluster/rules/password-rules.ts';
import { fixCommand, irreversibleFixes } from './finding.ts';
import { collectFindings, type Finding } from './index.ts';
import { type FindingId, traitsOf } from './table.ts';

// Before a planned change runs, checks may block it. A "block" is the record of such a check.
// This file looks for the finding (a reported problem of the cluster) that is probably behind a block.

type Plan = Pick<Procedure, 'kind' | 'target'>;

const isOneOf =
  (...ids: readonly FindingId[]) =>
  ({ id }: Finding) =>
    ids.includes(id);

/** Whether a finding explains why a peer doesn't answer. Those with the trait `absence` say that a peer is gone. */
const explainsSilence = (finding: Finding): boolean =>
  traitsOf(finding).absence !== undefined ||
  (finding.id === 'unfinished-change' && finding.peers.length > 0) ||
  // The host is at another address, or weave has never been started.
  [movePeer, createCluster].some(({ kind }) => kind === finding.suggestedChange?.kind);

/** Whether a finding may explain missing links. Any critical one may, unless it is about the containers' traffic. */
const explainsLinks = (finding: Finding): boolean => {
  const { isLinkFault, isAboutTraffic } = traitsOf(finding);
  return isLinkFault === true || (finding.severity === 'critical' && !isAboutTraffic);
};

/**
 * Whether a finding explains wrong or missing address data: the peers have not divided the addresses yet
 * (`isElection`), or may use some twice (`isDanger`).
 */
const explainsAddresses = (finding: Finding): boolean => {
  const { isElection, isDanger } = traitsOf(finding);
  return isElection === true || isDanger === true;
};

const explainsLists = isOneOf('list-drift', 'not-uniform');
const explainsEncryption = isOneOf('password-mismatch');

type CanCause = (finding: Finding) => boolean;

const causesBySymptom: Readonly<Record<SymptomId, CanCause>> = {
  'host-reached': explainsSilence,
  answers: explainsSilence,
  'all-there': explainsSilence,
  'all-report': explainsSilence,
  majority: explainsSilence,
  'most-answer': explainsSilence,
  told: explainsSilence,
  runs: explainsSilence,
  electors: explainsSilence,
  'no-partition': explainsLinks,
  'full-mesh': explainsLinks,
  heir: explainsLinks,
  'owners-in-sight': explainsLinks,
  'same-ring': explainsAddresses,
  'nothing-pending': explainsAddresses,
  tokens: explainsAddresses,
  'others-agree': explainsAddresses,
  'at-most-one-ring': explainsAddresses,
  'quorum-fits': explainsAddresses,
  'same-lists': explainsLists,
  'whole-list': explainsLists,
  'own-list': explainsLists,
  strangers: explainsLists,
  'come-back': explainsLists,
  encrypts: explainsEncryption,
  'copy-encrypts': explainsEncryption,
  // A host that has moved is an unknown peer at its new address.
  'peers-known': ({ suggestedChange }) => suggestedChange?.kind === movePeer.kind,
  'names-unique': isOneOf('name-collision'),
};

/** The findings that can cause a block, by the id of its check without the host. All other checks name the cause. */
const causesByCheck = new Map<string, CanCause>([
  ...Object.entries(causesBySymptom),
  [ruleCheckId(rangeRule), isOneOf('range-mismatch')],
  [ruleCheckId(encryptionRule), explainsEncryption],
  [ruleCheckId(passwordRule), explainsEncryption],
]);

/** Whether a finding causes a block: it is of a kind that can, and they are about the same host if both name any. */
const causesSymptom = (finding: Finding, block: CheckRecord): boolean => {
  if (!causesByCheck.get(checkName(block))?.(finding)) return false;
  const hosts = hostsIn(block.because);
  return hosts.length === 0 || finding.peers.length === 0 || finding.peers.some((id) => hosts.includes(id));
};

/** Whether a finding causes a block whatever its check: there is no cluster yet, or the host has left its address. */
const causesRegardlessOfCheck = (finding: Finding, block: CheckRecord, plan: Plan): boolean => {
  const fix = finding.suggestedChange?.kind;
  if (fix === createCluster.kind) {
    const doesPlanCreateCluster = findProcedure(plan.kind)?.command === createCluster.command;
    return !doesPlanCreateCluster;
  }
  // A moved host is reported as silent at its old address (`unseen`), or as unknown at its new one (`not-in-config`).
  const hasLeftAddress = fix === movePeer.kind && isOneOf('unseen', 'not-in-config')(finding);
  return hasLeftAddress && hostsIn(block.because).some((id) => finding.peers.includes(id));
};

/** Whether a plan is the change that a finding suggests. A suggestion without a target matches any target. */
export const isFixedBy = ({ suggestedChange: fix }: Finding, plan: Plan): boolean => {
  if (fix?.kind !== plan.kind) return false;
  return fix.target === null || fix.target === plan.target;
};

/** Returns the worst finding that causes one of the `blocks` of a plan, other than those that the plan would fix. */
const findLikelyCause = (
  view: ClusterView,
  plan: Plan,
  blocks: readonly CheckRecord[],
): Finding | undefined =>
  collectFindings(withoutMaintenance(view))
    .filter((finding) => !isFixedBy(finding, plan))
    .find((finding) =>
      blocks.some((block) => causesSymptom(finding, block) || causesRegardlessOfCheck(finding, block, plan)),
    );

/** Whether a finding advises a change that can't be undone. */
const advisesIrreversible = ({ suggestedChange, remedy }: Finding): boolean => {
  // The text of the remedy may name a command of this console, such as `reset`, without suggesting the change.
  const commands = partsOf(remedy).flatMap((part) =>
    typeof part !== 'string' && part.kind === 'command' ? [part.words[0]] : [],
  );
  return irreversibleFixes.some(
    (kind) => kind === suggestedChange?.kind || commands.includes(procedures[kind].command),
  );
};

/**
 * Returns the lines that name the likely cause of a blocked plan, and what to do about it.
 * Advice that can't be undone is left to `status`, which shows the evidence with it.
 */
export const describeLikelyCause = (
  view: ClusterView,
  plan: Plan,
  blocks: readonly CheckRecord[],
): readonly Message[] => {
  const finding = findLikelyCause(view, plan, blocks);
  if (finding === undefined) return [];
  const { title, remedy, fix } = finding;
  const heading = `The cause may be this finding: ${endSentence(title)}`;
  if (advisesIrreversible(finding))
    return [heading, msg`To see the evidence and what to do: ${consoleCommand('status')}`];
  // `fix` is the suggested change, and is set only if its own checks allow it now.
  if (!fix) return [heading, remedy];
  const command = fixCommand(fix, view);
  const isInRemedy = partsOf(remedy).some((part) => messageKey({ parts: [part] }) === messageKey(command));
  return isInRemedy ? [heading, remedy] : [heading, remedy, commandLines([command])];
};
