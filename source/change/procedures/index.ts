import type { ClusterView, RunningChange } from '../../cluster/cluster-view.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isPeerName } from '../../remote/weave.ts';
import type { NamedHosts, ProcedureSpec } from '../procedure.ts';
import { addPeer } from './add.ts';
import { adoptCluster } from './adopt.ts';
import { createCluster } from './create.ts';
import { healSplit } from './heal.ts';
import { movePeer } from './move.ts';
import { removePassword, setPassword } from './password.ts';
import { primePeer } from './prime.ts';
import { removePeer } from './remove.ts';
import { removeDeadPeer } from './remove-dead.ts';
import { replacePeer } from './replace.ts';
import { replaceDeadPeer, replaceReinstalledPeer } from './replace-dead.ts';
import { resetPeer } from './reset.ts';
import { restartPeer } from './restart.ts';
import { restartAllPeers } from './restart-all.ts';
import { restartAllTogether } from './restart-together.ts';
import { setSettings } from './set.ts';
import { syncConfig } from './sync.ts';
import { rollBackUpgrade, upgradeWeave } from './upgrade.ts';

/** Every procedure, in the order of the help. */
const declaredProcedures = [
  createCluster,
  primePeer,
  addPeer,
  removePeer,
  removeDeadPeer,
  replacePeer,
  replaceDeadPeer,
  replaceReinstalledPeer,
  restartPeer,
  restartAllPeers,
  restartAllTogether,
  setSettings,
  setPassword,
  removePassword,
  syncConfig,
  adoptCluster,
  resetPeer,
  healSplit,
  movePeer,
  upgradeWeave,
  rollBackUpgrade,
] as const;

/** The stored name of a procedure. */
export type ChangeKind = (typeof declaredProcedures)[number]['kind'];

/** The declarations of all procedures, by their stored names. */
export const procedures = Object.fromEntries(declaredProcedures.map((spec) => [spec.kind, spec])) as Readonly<
  Record<ChangeKind, ProcedureSpec<ChangeKind>>
>;

/** The stored names of all procedures. */
export const changeKinds: readonly ChangeKind[] = declaredProcedures.map(({ kind }) => kind);

/** Whether a word from a log or a lock record names a procedure. */
export const isChangeKind = (word: string): word is ChangeKind => Object.hasOwn(procedures, word);

/** Returns the declaration of a procedure that a log or a lock record names, if there is one. */
export const findProcedure = (kind: string): ProcedureSpec<ChangeKind> | undefined =>
  isChangeKind(kind) ? procedures[kind] : undefined;

/**
 * Chooses among the procedures that share the command of `kind`. For example, `replace` has one for a running peer and
 * one for a dead peer. The first whose `isChosen` applies wins, and otherwise `kind` itself.
 */
export const chooseKind = (kind: ChangeKind, hosts: NamedHosts, view: ClusterView): ChangeKind =>
  changeKinds.find(
    (other) =>
      procedures[other].command === procedures[kind].command && procedures[other].isChosen?.(hosts, view),
  ) ?? kind;

/** Whether the target of a change is not a host, but a weave peer name that no host has any more. */
export const targetsOldName = (kind: string, target: string | null): boolean => {
  const spec = findProcedure(kind);
  return spec?.scope !== 'cluster' && spec?.buildForOldName !== undefined && isPeerName(target ?? '');
};

/** Describes a change as a verb phrase, such as `add 10.0.0.16` or `restart all peers`. */
export const describeChangeKind = (
  kind: ChangeKind,
  target: HostAddress | null,
  newHosts: readonly HostAddress[] = [],
): string => {
  const { phrase, command, scope } = procedures[kind];
  if (phrase) return phrase(target, newHosts);
  if (scope === 'cluster') return `run ${command}`;
  return `${command} ${target ?? 'a peer'}`;
};

/** Returns the summary of a running change for the cluster view, which then doesn't report its effects as faults. */
export const runningChange = (
  kind: string,
  target: HostAddress | null,
  newHosts?: readonly HostAddress[],
): RunningChange => ({
  kind,
  target,
  ...(newHosts && { newHosts }),
  effect: findProcedure(kind)?.effect,
});
