import { clean } from '../../../base/text/clean.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { describeOwner } from '../../../cluster/describe/identity.ts';
import { nameWithAddress } from '../../../cluster/describe/peer-status.ts';
import { peerNamedBy } from '../../../cluster/identity/sightings.ts';
import { findUnreachableOwners } from '../../../cluster/ipam/owners.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { PeerName, PeerRef } from '../../../weave/peer-report.ts';
import { NO_PEER, PEER_NAME_OPTION, peerNameCandidates } from '../../checks/membership/dead-peer-name.ts';
import type { Arguments, ParamsSpec } from '../../params.ts';
import type { Checklist } from '../../procedure.ts';
import { removalState, type SavedState } from '../../saved-state.ts';
import type { AddressChoice } from '../../steps/peer-entries.ts';
import { joinParams, storeAddressChoice } from './cluster-address.ts';

// If nothing tells which peer a dead host was, a person chooses among the owners of addresses that are missing.

/** Returns the name of the only one of `owners` that `word` means, or null for `NO_PEER`. Throws UsageProblem. */
function chooseOwner(word: string, owners: readonly PeerRef[], advice: string): PeerName | null {
  if (word === NO_PEER) return null;
  const byName = owners.filter(({ name }) => name === word.toLowerCase());
  const [owner, namesake] = byName.length > 0 ? byName : owners.filter(({ nickname }) => nickname === word);
  if (owner && !namesake) return owner.name;
  const problem = owner
    ? 'is the nickname of several missing peers'
    : 'is no missing peer that owns addresses';
  throw new UsageProblem(`${JSON.stringify(clean(word, 80))} ${problem}. ${advice}`);
}

function storePeerName({ peerName }: Arguments, view: ClusterView): SavedState {
  if (typeof peerName !== 'string') return {};
  const owners = findUnreachableOwners(view.reports);
  const candidates = owners.map((owner) => `\n  ${describeOwner(view, owner)}`).join('');
  const advice =
    owners.length === 0
      ? `Nothing was changed. Leave out ${PEER_NAME_OPTION}.`
      : `Nothing was changed. ${PEER_NAME_OPTION} takes "${NO_PEER}", or the name of one of these:${candidates}`;
  return removalState.write({ chosenName: chooseOwner(peerName, owners, advice) });
}

/** The parameters of `remove-dead`. The checks read the choice from the saved state. */
export const removeDeadParams: ParamsSpec<object> = {
  args: {
    peerName: {
      syntax: `${PEER_NAME_OPTION} <NAME>`,
      description: `the dead host's peer name or nickname, if nothing on record tells it; "${NO_PEER}" if it owns no addresses`,
    },
  },
  usage: 'remove-dead: one host at a time.',
  example: {},
  impliedBy: (word, view) => ({ peerName: peerNamedBy(view.identities, word) }),
  resolve: (args, { view }) => ({ saved: storePeerName(args, view) }),
  restore: () => ({}),
  toArguments: (saved) => {
    const { chosenName } = removalState.read(saved);
    return { peerName: chosenName === null ? NO_PEER : chosenName };
  },
};

/** The parameters of `replace`, which both adds a host and may remove a dead one. */
export const replaceParams: ParamsSpec<AddressChoice> = {
  ...joinParams,
  args: { ...joinParams.args, ...removeDeadParams.args },
  impliedBy: removeDeadParams.impliedBy,
  resolve: (args, { view }) => ({ saved: { ...storeAddressChoice(args), ...storePeerName(args, view) } }),
  toArguments: (saved) => ({ ...joinParams.toArguments(saved), ...removeDeadParams.toArguments(saved) }),
};

/** Returns the choice in the plan that asks which peer the dead host `id` is. There is none if that is proved. */
export const peerNameChoice =
  (id: HostAddress): Checklist['choice'] =>
  (context) => {
    const owners = peerNameCandidates(context, id);
    if (owners.length === 0 || context.view.awaitsRecords) return undefined;
    const advice = `Type a number from 1 to ${owners.length}, or "${NO_PEER}".`;
    return {
      does: 'choose which peer it is',
      label: 'choose peer',
      prompt: {
        about: (view) => [
          `Which peer is ${nameWithAddress(view, id)}?`,
          ...owners.map((owner, index) => `${index + 1}  ${describeOwner(view, owner)}`),
          `A nickname is usually the host name. If the host is none of these, type "${NO_PEER}".`,
        ],
        label: 'Number',
        toArguments: (answer) => {
          const numbered = /^\d+$/.test(answer) ? owners[Number(answer) - 1] : undefined;
          return { peerName: numbered?.name ?? chooseOwner(answer, owners, advice) ?? NO_PEER };
        },
      },
    };
  };
