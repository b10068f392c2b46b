import { listNames } from '../../base/text/formatting.ts';
import { isOnlyWatching } from '../../change/engine/run-steps.ts';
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
import { allHosts, type ClusterView, type PeerView } from '../../cluster/cluster-view.ts';
import { needsSync } from '../../cluster/describe/config-table.ts';
import {
  displayName,
  hostDisplayName,
  type PeerStatus,
  peerStatus,
} from '../../cluster/describe/peer-status.ts';
import { createEntryResolver } from '../../cluster/members/entry-resolver.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { collectFindings } from '../../findings/index.ts';
import { isPartition } from '../../findings/unreachable-owners.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { polledLiveness } from '../../host/peer-state.ts';
import { isWeaveAddress } from '../../remote/weave.ts';
import type { ScreenContext } from '../screen-context.ts';
import { showChange } from '../ui-state.ts';
import { argumentsPrompt, askArguments } from './ask-arguments.ts';
import { goTo, type KeyBinding, type KeyContext, type Label, type Ui } from './key-binding.ts';
import type { KeyName } from './key-names.ts';

/**
 * Opens the plan of a change once the hosts were read, or shows a notice that says why the change isn't possible.
 * Nothing is locked or changed yet. `target` is ignored for a change of the whole cluster.
 */
export const openChangePlan = async (
  ui: Ui,
  kind: ChangeKind,
  target: HostAddress | null,
  reason = '',
  args?: Arguments,
  newHosts: readonly HostAddress[] = [],
): Promise<void> => {
  const { maintenance, say, update } = ui;
  const question = procedures[kind].params?.openQuestion?.(args ?? {});
  if (question)
    return askArguments(
      ui,
      procedures[kind],
      question,
      (answers) => void openChangePlan(ui, kind, target, reason, answers),
    );
  say('Checking the hosts.');
  const host = procedures[kind].scope === 'cluster' ? null : target;
  const why = await maintenance.plan({
    kind,
    target: host,
    ...(newHosts.length > 0 && { newHosts }),
    reason,
    args,
  });
  if (why === null) update(showChange);
  else say(why);
};

/** Returns the hosts that a typed answer names. A name that a known host has stands for its address. */
const typedHosts = ({ session }: Ui, answer: string): readonly HostAddress[] => {
  const hostOf = createEntryResolver(allHosts(session.snapshot().view));
  return answer.split(/[\s,]+/).flatMap((word) => (word === '' ? [] : (hostOf(word) ?? word)));
};

/** Returns why these typed hosts can't be taken, or null. */
const refuseHosts = (hosts: readonly string[]): string | null => {
  if (hosts.length === 0) return 'Type an address, or press Esc.';
  const wrong = hosts.find((host) => !isWeaveAddress(host));
  return wrong === undefined ? null : `"${wrong}" is not an address.`;
};

/** Shows the plan to add these hosts. */
export const openPlanToAdd = (ui: Ui, hosts: readonly HostAddress[]): void =>
  void openChangePlan(ui, addPeer.kind, hosts[0] ?? null, '', undefined, hosts.slice(1));

/** Asks for the addresses of hosts, which the config need not have, then shows the plan to add them. */
export const askAddressToAdd = (ui: Ui) =>
  ui.ask({
    about: ['Add which hosts? Their addresses, as they should be in PEERS, with spaces between them.'],
    prompt: 'Address',
    refuse: (text) => refuseHosts(typedHosts(ui, text)),
    onAnswer: (text) => openPlanToAdd(ui, typedHosts(ui, text)),
  });

/** Asks for the host that takes the place of the peer under the cursor, then shows the plan. */
const askReplacement = (ui: Ui): void => {
  const { cursor } = ui.drawing();
  if (cursor === null) return;
  const { view } = ui.session.snapshot();
  const name = displayName(view, cursor);
  const spares = view.outside.map(({ peer }) => hostDisplayName(view, peer.address));
  ui.ask({
    about: [
      `Replace ${name} with which host? If ${name} was reinstalled, name it again.`,
      ...(spares.length > 0 ? [`Other hosts of the config: ${listNames(spares)}.`] : []),
    ],
    prompt: 'Address',
    refuse: (text) => {
      const hosts = typedHosts(ui, text);
      return hosts.length > 1 ? 'Type one address.' : refuseHosts(hosts);
    },
    onAnswer: (text) =>
      void openChangePlan(ui, replacePeer.kind, cursor, '', undefined, typedHosts(ui, text)),
  });
};

/** Returns the message that says why this console can't change anything. */
export const whyReadOnly = ({ inventory }: ScreenContext['model']): string =>
  inventory.copy
    ? 'A snapshot is read-only. To try a change on it: weave-console rehearse FILE'
    : 'This console is read-only.';

/** Returns why no change can be started now, or null if one can. */
export const whyChangeCannotStart = ({ can, lock, change, model }: ScreenContext): string | null => {
  if (!can.change) return whyReadOnly(model);
  if (change?.run.ended === null)
    return isOnlyWatching(change.run) ? null : 'A change is in progress: w shows it.';
  if (lock.view?.kind === 'held')
    return lock.view.record === null
      ? 'Somebody is just taking or releasing the lock. Press the key again in a moment.'
      : `Locked by ${lock.view.record.who}: l shows what they do.`;
  if (lock.view?.kind === 'left-behind') return 'A change is unfinished. Resume it first: u.';
  return null;
};

/** For each peer status that rules a change out, the message that says why. */
type Refusals = Readonly<Partial<Record<PeerStatus, string>>>;

const notChecked = 'This peer was not checked yet.';
const notReady: Refusals = {
  unseen: notChecked,
  'reading-ssh-config': notChecked,
  'logging-in': notChecked,
  'not-installed': 'Weave is not installed there.',
};
const noSsh = 'SSH to this peer fails, so nothing can be run there. Fix that first.';
const unreachable: Refusals = { ...notReady, silent: noSsh, 'login-failed': noSsh, down: noSsh };
const restartRefusals: Refusals = {
  ...unreachable,
  'stale-data': 'This peer has stale data. Reset it first: W.',
};
const notRunning = 'This peer is not running. To start it: R. If it is gone for good: D.';
const hangs = "Weave runs there, but doesn't respond. Restart it first: R.";
const removalRefusals: Refusals = {
  ...restartRefusals,
  down: 'This peer is down. If it is gone for good: D.',
  stopped: notRunning,
  hung: hangs,
};

/**
 * Returns why a peer can't be removed as dead, as far as polling shows. If SSH works but polling can't tell, the plan
 * decides.
 */
const aliveRefusal = ({ host, seenBy, state }: PeerView, status: PeerStatus): string | undefined => {
  const life = polledLiveness(host, seenBy).state;
  if (status in notReady) return notReady[status];
  if (life === 'unknown' && state === 'silent') return 'This peer may be alive. Fix SSH to it first.';
  if (life !== 'alive' && state !== 'garbled') return undefined;
  return state === 'hung' ? hangs : 'This peer is alive: remove it with d.';
};

const selectedPeer = ({ context, target }: KeyContext) =>
  context.model.view.peers.find(({ id }) => id === target);

/** Builds the label function of a key that changes the selected peer: it gives `remove h1`, or why that is refused. */
const peerChangeLabel =
  (verb: string, refuse: Refusals | typeof aliveRefusal) =>
  ({ context, target }: KeyContext): Label => {
    const { view } = context.model;
    const peer = view.peers.find(({ id }) => id === target);
    if (peer === undefined) return null;
    const status = peerStatus(peer, view);
    const no =
      whyChangeCannotStart(context) ?? (typeof refuse === 'function' ? refuse(peer, status) : refuse[status]);
    return no === undefined ? `${verb} ${displayName(view, peer.id)}` : { no };
  };

/** Builds the label function of a key that starts a change: it gives `label`, or why no change can start now. */
export const clusterChangeLabel =
  (label: string) =>
  ({ context }: KeyContext): Label => {
    const no = whyChangeCannotStart(context);
    return no === null ? label : { no };
  };

/** Whether there is no cluster yet. */
const hasNoClusterYet = ({ context }: KeyContext): boolean => context.model.view.isFresh;

const procedureKeys = (kind: ChangeKind): readonly KeyName[] => [procedures[kind].key?.name ?? []].flat();

/** Returns the fields of a key binding that opens the plan of `kind` for the host under the cursor. */
const planKeyFields = (kind: ChangeKind): Pick<KeyBinding, 'keys' | 'starts' | 'decides' | 'run'> => ({
  keys: procedureKeys(kind),
  starts: kind,
  decides: true,
  run: (ui) => void openChangePlan(ui, kind, ui.drawing().cursor),
});

/** Returns a host whose stale data must be reset, preferring `target`. It may no longer be a peer. */
const staleHost = (view: ClusterView, target: HostAddress | null): HostAddress | null => {
  const stale = collectFindings(view).flatMap(({ suggestedChange }) =>
    suggestedChange?.kind === resetPeer.kind ? (suggestedChange.target ?? []) : [],
  );
  return stale.find((id) => id === target) ?? stale[0] ?? null;
};

/** Returns the old peer name that a finding offers to remove. All peers are alive then, so the key can mean nothing else. */
const removableOldName = (view: ClusterView): string | null =>
  collectFindings(view).find(({ fix }) => fix && targetsOldName(fix.kind, fix.target))?.fix?.target ?? null;

/** The keys whose label or target depends on the cluster's state. Starting a stopped peer is offered before removing it. */
const specialKeys: readonly KeyBinding[] = [
  {
    on: ['grid', 'peer', 'findings', 'traffic'],
    help: 'reset a host that came back with old data',
    label: (where) => {
      const { view } = where.context.model;
      const stale = staleHost(view, where.target);
      return stale === null || (where.on === 'peer' && stale !== where.target)
        ? null
        : clusterChangeLabel(`reset ${hostDisplayName(view, stale)}`)(where);
    },
    ...planKeyFields(resetPeer.kind),
    run: (ui) =>
      void openChangePlan(ui, resetPeer.kind, staleHost(ui.session.snapshot().view, ui.drawing().cursor)),
  },
  {
    keys: procedureKeys(addPeer.kind),
    starts: addPeer.kind,
    on: ['grid'],
    help: 'add a peer',
    label: (where) => (hasNoClusterYet(where) ? null : clusterChangeLabel('add')(where)),
    run: goTo({ screen: 'add' }),
  },
  {
    on: ['grid', 'peer', 'findings', 'traffic', 'prime'],
    help: 'restart a peer, or start a stopped one',
    label: (where) =>
      peerChangeLabel(selectedPeer(where)?.state === 'stopped' ? 'start' : 'restart', restartRefusals)(where),
    ...planKeyFields(restartPeer.kind),
  },
  {
    on: ['grid', 'peer', 'findings', 'traffic'],
    help: 'remove a dead peer',
    label: (where) => {
      if (removableOldName(where.context.model.view) !== null)
        return clusterChangeLabel('remove old name')(where);
      const label = peerChangeLabel('remove dead', aliveRefusal)(where);
      // A stopped peer should more likely be started, so the bar doesn't offer this key. It still works.
      // Nor for one that has probably moved.
      const isAlive =
        selectedPeer(where)?.state === 'stopped' ||
        findMoves(where.context.model.view).some(({ host }) => host === where.target);
      return typeof label === 'string' && isAlive ? '' : label;
    },
    ...planKeyFields(removeDeadPeer.kind),
    run: (ui) =>
      void openChangePlan(
        ui,
        removeDeadPeer.kind,
        removableOldName(ui.session.snapshot().view) ?? ui.drawing().cursor,
      ),
  },
  {
    on: ['grid', 'peer'],
    help: 'remove a peer',
    label: (where) => {
      const label = peerChangeLabel('remove', removalRefusals)(where);
      // The finding of a split says to remove no peer, so the bar doesn't offer it. The plan tells why.
      return typeof label === 'string' && collectFindings(where.context.model.view).some(isPartition)
        ? ''
        : label;
    },
    ...planKeyFields(removePeer.kind),
  },
  {
    keys: procedureKeys(replacePeer.kind),
    starts: replacePeer.kind,
    on: ['grid', 'peer', 'findings'],
    help: 'replace a peer with another host',
    label: (where) => {
      if (hasNoClusterYet(where) || !selectedPeer(where)) return null;
      // The bar offers it only for a peer that is down. The key works for any.
      const { view } = where.context.model;
      const isDown = view.peers.some((peer) => peer.id === where.target && peerStatus(peer, view) === 'down');
      return clusterChangeLabel(isDown ? 'replace' : '')(where);
    },
    run: askReplacement,
  },
  {
    on: ['grid', 'findings', 'traffic'],
    help: 'create a cluster of new hosts',
    label: (where) => (hasNoClusterYet(where) ? clusterChangeLabel('create cluster')(where) : null),
    ...planKeyFields(createCluster.kind),
  },
  {
    on: ['config'],
    help: 'copy the config files of one peer to all others',
    label: (where) =>
      needsSync(where.context.model.view)
        ? clusterChangeLabel('sync config')(where)
        : { no: 'Nothing to sync: all peers have the same files and start at boot.' },
    ...planKeyFields(syncConfig.kind),
    run: goTo({ screen: 'sync' }),
  },
  {
    on: ['grid', 'findings', 'traffic'],
    help: 'adopt a cluster whose list of peers is in no file',
    label: (where) =>
      collectFindings(where.context.model.view).some(
        ({ suggestedChange }) => suggestedChange?.kind === adoptCluster.kind,
      )
        ? clusterChangeLabel('adopt')(where)
        : null,
    ...planKeyFields(adoptCluster.kind),
  },
  {
    on: ['prime'],
    help: 'run weave prime',
    label: (where) =>
      where.context.model.view.quorum.ipam.phase === 'awaiting-consensus'
        ? null
        : peerChangeLabel('prime', unreachable)(where),
    ...planKeyFields(primePeer.kind),
  },
];

/** Builds the key binding of a procedure from its spec alone. */
const declaredKey = (kind: ChangeKind): KeyBinding => {
  const spec = procedures[kind];
  const { key, scope, description, variant } = spec;
  const command = [spec.command, variant?.flag ?? []].flat().join(' ');
  const prompt = argumentsPrompt(spec);
  const askThenStart = (ui: Ui, question: Prompt) => {
    const { cursor } = ui.drawing();
    const { view } = ui.session.snapshot();
    const words = collectFindings(view).find(({ suggestedChange }) => suggestedChange?.kind === kind)
      ?.suggestedChange?.args;
    if (words) return void openChangePlan(ui, kind, cursor, '', assignWords(spec.params?.args, words).args);
    if (question.isNeeded?.(view) === false) return void openChangePlan(ui, kind, cursor);
    const target = scope === 'cluster' ? null : cursor;
    askArguments(ui, spec, question, (args) => void openChangePlan(ui, kind, cursor, '', args), target);
  };
  return {
    ...planKeyFields(kind),
    on: key ? ['grid', 'findings', 'traffic'] : ['grid'],
    help: description,
    label: (where) => {
      if (scope !== 'cluster') return peerChangeLabel(command, unreachable)(where);
      return clusterChangeLabel(key?.isOffered?.(where.context.model.view) ? command : '')(where);
    },
    ...(prompt && { decides: undefined, run: (ui: Ui) => askThenStart(ui, prompt) }),
  };
};

/** The keys that start changes: one for every procedure. Adding a peer starts from a menu of hosts. */
export const startKeys: readonly KeyBinding[] = [
  ...specialKeys,
  ...changeKinds
    .filter(
      (kind) =>
        kind !== addPeer.kind &&
        !procedures[kind].isChosen &&
        !specialKeys.some((key) => key.starts === kind),
    )
    .map(declaredKey),
];
