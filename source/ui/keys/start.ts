import { type Arguments, assignWords, type Prompt } from '../../change/params.ts';
import { addPeer } from '../../change/procedures/add.ts';
import { adoptCluster } from '../../change/procedures/adopt.ts';
import { createCluster } from '../../change/procedures/create.ts';
import { type ChangeKind, changeKinds, procedures, targetsOldName } from '../../change/procedures/index.ts';
import { primePeer } from '../../change/procedures/prime.ts';
import { removePeer } from '../../change/procedures/remove.ts';
import { removeDeadPeer } from '../../change/procedures/remove-dead.ts';
import { replacePeer } from '../../change/procedures/replace.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import { restartPeer } from '../../change/procedures/restart.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { hostDisplayName, peerStatus } from '../../cluster/describe/peer-status.ts';
import { needsSync } from '../../cluster/describe/sync-sources.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { staysOut } from '../../cluster/members/stages.ts';
import { isPartition } from '../../findings/addresses/unreachable-owners.ts';
import { collectFindings } from '../../findings/index.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { argumentsPrompt, askArguments } from './ask-arguments.ts';
import {
  DISABLED,
  goTo,
  type KeyBinding,
  type KeyContext,
  type Label,
  NOT_ON_BAR,
  type Ui,
} from './key-binding.ts';
import type { KeyName } from './key-names.ts';
import { askAddressToAdd, askReplacement, openChangePlan } from './open-plan.ts';
import {
  aliveRefusal,
  clusterChangeLabel,
  peerChangeLabel,
  removalRefusals,
  restartRefusals,
  selectedPeer,
  unreachable,
} from './refusals.ts';

// The keys that start changes. A binding's `label` also decides whether its key works. It returns the text for the
// key bar, `NOT_ON_BAR` (works, but is not shown), `DISABLED`, or `{ no }` (refused with that message).

const hasNoClusterYet = ({ context }: KeyContext): boolean => context.model.view.isFresh;

/** Takes a working key off the key bar. A disabled or refused key stays as it is. */
const hideFromBar = (label: Label): Label => (typeof label === 'string' ? NOT_ON_BAR : label);

function procedureKeys(kind: ChangeKind): readonly KeyName[] {
  const { key } = procedures[kind];
  return key ? [key.name] : [];
}

/** Returns the fields that bind the key of a change. `decides` ignores the key in a paste or a burst of keys. */
const changeKeyFields = (kind: ChangeKind) => ({
  keys: procedureKeys(kind),
  starts: kind,
  decides: true as const,
});

/**
 * Returns the fields of a key binding that opens the plan of `kind` for the host under the cursor, or for
 * what `targetOf` prefers.
 */
const planKeyFields = (
  kind: ChangeKind,
  targetOf = (_: ClusterView, cursor: HostAddress | null) => cursor,
) => ({
  ...changeKeyFields(kind),
  run: (ui: Ui) =>
    void openChangePlan(ui, { kind, target: targetOf(ui.session.snapshot().view, ui.drawing().cursor) }),
});

/** Returns what the findings suggest for this kind of change, the most severe first. */
const suggestions = (view: ClusterView, kind: ChangeKind) =>
  collectFindings(view)
    .map(({ suggestedChange }) => suggestedChange)
    .filter((change) => change !== undefined)
    .filter((change) => change.kind === kind);

const isOnItsWayOut = ({ context, target }: KeyContext): boolean =>
  target !== null && staysOut(context.model.view, target);

/** Returns a host whose stale data must be reset, preferring `target`. It may no longer be a peer. */
const staleHost = (view: ClusterView, target: HostAddress | null): HostAddress | null => {
  const stale = suggestions(view, resetPeer.kind).flatMap((change) => change.target ?? []);
  return stale.find((id) => id === target) ?? stale[0] ?? null;
};

/**
 * Returns a weave peer name that no host has any more, if a finding offers to remove it. All peers are alive in that
 * case, so the "remove dead" key targets this name instead of the selected peer.
 */
const removableOldName = (view: ClusterView): string | null => {
  const finding = collectFindings(view).find(({ fix }) => fix && targetsOldName(fix.kind, fix.target));
  return finding?.fix?.target ?? null;
};

/**
 * The keys whose label or target depends on the cluster's state, in the order offered: start before remove.
 * `clusterChangeLabel(text)` refuses a key while no change can start. `peerChangeLabel(text, refusals)` also applies
 * the refusals to the selected peer, and appends the peer's name to the text.
 */
const stateDependentKeys: readonly KeyBinding[] = [
  {
    on: ['dashboard', 'peer', 'findings', 'traffic'],
    help: 'reset a host that came back with old data',
    label: (where) => {
      const { view } = where.context.model;
      const stale = staleHost(view, where.target);
      if (stale === null) return DISABLED;
      if (where.on === 'peer' && stale !== where.target) return DISABLED;
      // A narrow key bar asks for labels without host names.
      const label = where.isNameless ? 'reset' : `reset ${hostDisplayName(view, stale)}`;
      return clusterChangeLabel(label)(where);
    },
    ...planKeyFields(resetPeer.kind, staleHost),
  },
  {
    keys: procedureKeys(addPeer.kind),
    starts: addPeer.kind,
    on: ['dashboard'],
    help: 'add a peer',
    label: (where) => (hasNoClusterYet(where) ? DISABLED : clusterChangeLabel('add')(where)),
    run: (ui) => {
      const hasHostsToOffer = ui.session.snapshot().view.outside.length > 0;
      return hasHostsToOffer ? goTo({ screen: 'add' })(ui) : askAddressToAdd(ui);
    },
  },
  {
    on: ['dashboard', 'peer', 'findings', 'traffic', 'prime'],
    help: 'restart a peer, or start a stopped one',
    label: (where) => {
      const isStopped = selectedPeer(where)?.state === 'stopped';
      const label = peerChangeLabel(isStopped ? 'start' : 'restart', restartRefusals)(where);
      return isOnItsWayOut(where) ? hideFromBar(label) : label;
    },
    ...planKeyFields(restartPeer.kind),
  },
  {
    on: ['dashboard', 'peer', 'findings', 'traffic'],
    help: 'remove a dead peer',
    label: (where) => {
      if (removableOldName(where.context.model.view) !== null)
        return clusterChangeLabel('remove old name')(where);
      const label = peerChangeLabel('remove dead', aliveRefusal)(where);
      // The bar doesn't offer this key for a peer that is only stopped, or has probably moved. It still works.
      const isStoppedOrMoved =
        selectedPeer(where)?.state === 'stopped' ||
        findMoves(where.context.model.view).some(({ host }) => host === where.target);
      return isStoppedOrMoved ? hideFromBar(label) : label;
    },
    ...planKeyFields(removeDeadPeer.kind, (view, cursor) => removableOldName(view) ?? cursor),
  },
  {
    on: ['dashboard', 'peer'],
    help: 'remove a peer',
    label: (where) => {
      const label = peerChangeLabel('remove', isOnItsWayOut(where) ? {} : removalRefusals)(where);
      // The finding of a split says to remove no peer, so the bar doesn't offer it. The plan tells why.
      const isSplit = collectFindings(where.context.model.view).some(isPartition);
      return isSplit ? hideFromBar(label) : label;
    },
    ...planKeyFields(removePeer.kind),
  },
  {
    keys: procedureKeys(replacePeer.kind),
    starts: replacePeer.kind,
    on: ['dashboard', 'peer', 'findings'],
    help: 'replace a peer with another host',
    label: (where) => {
      if (hasNoClusterYet(where) || !selectedPeer(where)) return DISABLED;
      // The bar offers it only for a peer that is down. The key works for any.
      const { view } = where.context.model;
      const isDown = view.peers.some((peer) => peer.id === where.target && peerStatus(peer, view) === 'down');
      return clusterChangeLabel(isDown ? 'replace' : NOT_ON_BAR)(where);
    },
    run: askReplacement,
  },
  {
    on: ['dashboard', 'findings', 'traffic'],
    help: 'create a cluster of new hosts',
    label: (where) => (hasNoClusterYet(where) ? clusterChangeLabel('create cluster')(where) : DISABLED),
    ...changeKeyFields(createCluster.kind),
    run: (ui) => defaultBinding(createCluster.kind).run?.(ui),
  },
  {
    on: ['config'],
    help: 'copy the config files of one peer to all others',
    label: (where) => {
      if (needsSync(where.context.model.view)) return clusterChangeLabel('sync config')(where);
      return { no: 'Nothing to sync: all peers have the same files and start at boot.' };
    },
    ...changeKeyFields(syncConfig.kind),
    run: goTo({ screen: 'sync' }),
  },
  {
    on: ['dashboard', 'findings', 'traffic'],
    help: 'adopt a cluster whose list of peers is in no file',
    label: (where) => {
      if (suggestions(where.context.model.view, adoptCluster.kind).length === 0) return DISABLED;
      return clusterChangeLabel('adopt')(where);
    },
    ...planKeyFields(adoptCluster.kind),
  },
  {
    on: ['prime'],
    help: 'run weave prime',
    label: (where) => {
      if (where.context.model.view.quorum.ipam.phase === 'awaiting-consensus') return DISABLED;
      return peerChangeLabel('prime', unreachable)(where);
    },
    ...planKeyFields(primePeer.kind),
  },
];

/** Opens the plan of a change that takes arguments. It asks for them, unless a finding suggests them. */
function openPlanWithArguments(ui: Ui, kind: ChangeKind, prompt: Prompt) {
  const procedure = procedures[kind];
  const { cursor } = ui.drawing();
  const { view } = ui.session.snapshot();
  const open = (args?: Arguments): void => void openChangePlan(ui, { kind, target: cursor, args });

  const suggested = suggestions(view, kind)[0]?.args;
  if (suggested) return open(assignWords(procedure.params?.args, suggested).args);
  if (prompt.isNeeded?.(view) === false) return open();
  askArguments(ui, procedure, prompt, open, procedure.scope === 'cluster' ? null : cursor);
}

/** Builds the key binding of a procedure from its definition in `procedures` alone. */
const defaultBinding = (kind: ChangeKind): KeyBinding => {
  const procedure = procedures[kind];
  const { key, scope, description, variant } = procedure;
  const command = variant?.flag ? `${procedure.command} ${variant.flag}` : procedure.command;
  const binding: KeyBinding = {
    ...planKeyFields(kind),
    on: key ? ['dashboard', 'findings', 'traffic'] : ['dashboard'],
    help: description,
    label: (where) => {
      if (scope !== 'cluster') return peerChangeLabel(command, unreachable)(where);
      const isOffered = key?.isOffered?.(where.context.model.view);
      return clusterChangeLabel(isOffered ? command : NOT_ON_BAR)(where);
    },
  };
  const prompt = argumentsPrompt(procedure);
  if (!prompt) return binding;
  // `decides` would ignore this key in a burst of keys. A key with a prompt goes without that guard.
  return { ...binding, decides: undefined, run: (ui) => openPlanWithArguments(ui, kind, prompt) };
};

/** The keys that start changes: one for every procedure. Adding a peer starts from a menu of hosts. */
export const startKeys: readonly KeyBinding[] = [
  ...stateDependentKeys,
  ...changeKinds
    // A procedure with `isChosen` needs no key: it is picked automatically in place of another one.
    .filter((kind) => !procedures[kind].isChosen && !stateDependentKeys.some((key) => key.starts === kind))
    .map(defaultBinding),
];
