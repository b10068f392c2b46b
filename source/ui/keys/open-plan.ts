import { listNames } from '../../base/text/formatting.ts';
import type { Arguments } from '../../change/params.ts';
import { impossibleReason } from '../../change/planning.ts';
import { addPeer } from '../../change/procedures/add.ts';
import { type ChangeKind, chooseKind, procedures } from '../../change/procedures/index.ts';
import { replacePeer } from '../../change/procedures/replace.ts';
import { hostWithLabel } from '../../cluster/describe/labels.ts';
import { displayName, hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { outsidersIn } from '../../cluster/members/queries.ts';
import { parseDestination, withLoginOf } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { wasRead } from '../../host/peer-state.ts';
import { isWeaveAddress } from '../../remote/weave.ts';
import type { ChangeRequest } from '../../session/change/model.ts';
import { showChange } from '../ui-state.ts';
import { askArguments } from './ask-arguments.ts';
import type { Ui } from './key-binding.ts';

/**
 * Opens the plan of a change, after asking for any argument that it still needs. Nothing is locked or changed yet.
 * `target` is ignored for a change of the whole cluster. If the change isn't possible, `onRefused` gets the reason,
 * which by default is shown as a notice.
 */
export const openChangePlan = async (
  ui: Ui,
  request: Pick<ChangeRequest, 'kind'> & Partial<ChangeRequest>,
  onRefused = ui.say,
): Promise<void> => {
  const { maintenance, say, update } = ui;
  const { kind, target = null, reason = '', args, newHosts = [], reviewed } = request;
  const question = procedures[kind].params?.openQuestion?.(args ?? {});
  const reopen = (answers: Arguments) => void openChangePlan(ui, { ...request, args: answers });
  if (question) return askArguments(ui, procedures[kind], question, reopen);
  say('Checking the hosts.');
  const isForWholeCluster = procedures[kind].scope === 'cluster';
  const hostFields = { target: isForWholeCluster ? null : target, ...(newHosts.length > 0 && { newHosts }) };
  const refusal = await maintenance.plan({ kind, ...hostFields, reason, args, reviewed });
  if (refusal === null) update(showChange);
  else onRefused(refusal);
};

/** Returns the hosts that a typed answer names. A name or label that a known host has stands for its address. */
const typedHosts = ({ session }: Ui, answer: string): readonly HostAddress[] => {
  const { view } = session.snapshot();
  const { hostOf } = view.identities;
  return answer
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((word) => {
      const { host } = parseDestination(word);
      return withLoginOf(word, hostOf(host) ?? hostWithLabel(view, host) ?? host);
    });
};

/** Returns why these typed hosts can't be taken, or null. */
const whyHostsAreInvalid = (hosts: readonly string[]): string | null => {
  if (hosts.length === 0) return 'Type an address, or press Esc.';
  const wrong = hosts.find((host) => !isWeaveAddress(parseDestination(host).host));
  return wrong === undefined ? null : `"${wrong}" is not an address.`;
};

/**
 * Returns why a change can't apply to these hosts, so that the prompt stays open with the reason. Returns null if it
 * can, and also while a peer is unread or a host is not in the config: the plan reads them and decides then.
 */
const whyChangeIsImpossible = (
  { session }: Ui,
  kind: ChangeKind,
  hosts: readonly HostAddress[],
): string | null => {
  const model = session.snapshot();
  const isInConfig = (id: HostAddress) => model.inventory.hosts.some(({ address }) => address === id);
  if (!model.view.peers.every(wasRead) || !hosts.every(isInConfig)) return null;
  const [target = null, ...newHosts] = hosts;
  return impossibleReason(chooseKind(kind, { target, newHosts }, model.view), target, model, newHosts);
};

/** Shows the plan to add these hosts. A request names its first host as `target`, and the others as `newHosts`. */
export const openPlanToAdd = (ui: Ui, hosts: readonly HostAddress[]): void =>
  void openChangePlan(ui, { kind: addPeer.kind, target: hosts[0], newHosts: hosts.slice(1) });

/** Asks for the addresses of hosts, which the config need not have, then shows the plan to add them. */
export const askAddressToAdd = (ui: Ui) =>
  ui.ask({
    about: ['Add which hosts? Name each as you log in to it, [USER@]HOST, with spaces between them.'],
    prompt: 'Address',
    refuse: (text) =>
      whyHostsAreInvalid(typedHosts(ui, text)) ??
      whyChangeIsImpossible(ui, addPeer.kind, typedHosts(ui, text)),
    onAnswer: (text) => openPlanToAdd(ui, typedHosts(ui, text)),
  });

/** Asks for the host that takes the place of the peer under the cursor, then shows the plan. */
export const askReplacement = (ui: Ui): void => {
  const { cursor } = ui.drawing();
  if (cursor === null) return;
  const { view } = ui.session.snapshot();
  const name = displayName(view, cursor);
  const spares = outsidersIn(view, 'spare').map(({ peer }) => hostDisplayName(view, peer.address));
  ui.ask({
    about: [
      `Replace ${name} with which host? If ${name} was reinstalled, name it again.`,
      ...(spares.length > 0 ? [`Spare hosts: ${listNames(spares)}.`] : []),
    ],
    prompt: 'Address',
    refuse: (text) => {
      const hosts = typedHosts(ui, text);
      if (hosts.length > 1) return 'Type one address.';
      return whyHostsAreInvalid(hosts) ?? whyChangeIsImpossible(ui, replacePeer.kind, [cursor, ...hosts]);
    },
    onAnswer: (text) =>
      void openChangePlan(ui, { kind: replacePeer.kind, target: cursor, newHosts: typedHosts(ui, text) }),
  });
};
