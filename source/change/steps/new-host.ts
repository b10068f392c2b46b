import { hostRef, msg, shellRef } from '../../base/text/message.ts';
import { bootTargets } from '../../cluster/host-layout.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { typedWeave } from '../../remote/typed-line.ts';
import { unitEnableNow, unitName } from '../../remote/unit.ts';
import { sameRing } from '../checks/addresses/addresses.ts';
import { startsWithSameRange } from '../checks/addresses/range.ts';
import { type Check, type CheckContext, mandatory } from '../checks/check.ts';
import { unitReadsPeerList } from '../checks/config/startup.ts';
import { launchesLikeSource } from '../checks/config/unit-files.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { hostsReachable } from '../checks/hosts.ts';
import { listsOtherPeers } from '../checks/membership/peer-lists.ts';
import { noPendingAllocations, peerNamesUnique, sameNetworkSettings } from '../checks/membership/peers.ts';
import { linkedWithAllPeers, noPartition } from '../checks/network/links.ts';
import { unitCanBeEnabled, unitLoaded, unitRuns } from '../checks/service/service.ts';
import { scriptWorks, willStillStart } from '../checks/service/start.ts';
import { step } from './builders.ts';
import { copyEnvironmentFileStep, copyExtraEnvironmentFileSteps } from './files.ts';
import { primeStep } from './prime.ts';
import { startWeaveFields } from './restart.ts';
import type { Step } from './step.ts';
import type { Turn } from './turn.ts';
import { undoByHand } from './undo.ts';
import { copyUnitSteps, installUnitStep } from './unit.ts';

// The steps for one host that joins a running cluster: copy the files of an existing peer (its `source`), start weave,
// and run `weave prime`, which waits until the new peer knows who owns which addresses. `join.ts` puts them together.

/** A host that joins a running cluster. */
export type NewHost = {
  readonly host: HostConfig;
  /** The peer whose files it gets. */
  readonly source: HostAddress;
  /** Whether other hosts join in the same change. */
  readonly isOneOfSeveral: boolean;
};

/**
 * Returns the id of a new host's step: `launch:10.0.0.1` if several hosts join, else `launch`.
 */
const stepId = ({ host, isOneOfSeveral }: NewHost, name: string): string =>
  isOneOfSeveral ? `${name}:${host.address}` : name;

/** Returns the steps that install the unit from the config (`siteUnit`), or else copy that of the source. */
function unitSteps(runId: string, newHost: NewHost, group: Step['group']): readonly Step[] {
  const { host, source } = newHost;
  const id = stepId(newHost, 'unit');
  if (host.siteUnit) return [installUnitStep(runId, host, { id, group })];
  return copyUnitSteps(runId, host, { id, from: source, part: 'launch', group });
}

/**
 * Returns the steps that give a new host the environment files and the systemd unit of its source. `list` returns the
 * entries for its PEERS.
 */
export const configureNewHostSteps = (
  runId: string,
  newHost: NewHost,
  list: (context: CheckContext) => readonly string[],
  group: Step['group'],
): readonly Step[] => {
  const { host, source: from } = newHost;
  return [
    copyEnvironmentFileStep(runId, host, {
      from,
      list,
      id: stepId(newHost, 'write-file'),
      why: 'All other settings are copied from the peers.',
      // A bare host has only just got its script.
      preconditions: [scriptWorks([host.address])],
      group,
    }),
    ...copyExtraEnvironmentFileSteps(runId, host, { from, group }),
    ...unitSteps(runId, newHost, group),
  ];
};

/** Returns the checks that weave starts with the files of a configured host, and joins the `peers`. */
export const newHostStarts = (
  { host, host: { address: id }, source }: NewHost,
  peers: readonly HostAddress[],
): readonly Check[] => [
  listsOtherPeers(id, peers),
  unitLoaded(id),
  unitCanBeEnabled(id),
  unitReadsPeerList(id),
  launchesLikeSource(source, host),
  ...willStillStart(id),
  startsWithSameRange(id),
];

/** Returns the systemd targets that start weave at boot on the source, and whose files the new host got from there. */
function copiedBootTargets(context: CheckContext, { host, source }: NewHost): readonly string[] {
  const { facts } = lookUpHost(context, source);
  // A host with a unit from the config (`siteUnit`) gets no copies of systemd files.
  if (!facts || host.siteUnit) return [];
  const wasCopied = (name: string) =>
    facts.setup?.unitFiles.some((file) => file.content && file.name.endsWith(`/${name}`));
  return bootTargets(facts).filter(wasCopied);
}

/**
 * Returns the turn that starts weave on a new host, and waits until it is linked with the `peers` and knows who owns
 * which addresses. The given `preconditions` are added to those of the start step, and `overrides` replace its fields.
 */
export const newHostTurn = (
  newHost: NewHost,
  peers: readonly HostAddress[],
  { preconditions = [], ...overrides }: Partial<Step>,
): Turn => {
  const { host, isOneOfSeveral } = newHost;
  const id = host.address;
  const peersAndHost = [...peers, id];
  const group = {
    id: stepId(newHost, 'start'),
    title: () => msg`Start weave on ${hostRef(id)}`,
    label: () => msg`start ${hostRef(id)}`,
    isTurn: isOneOfSeveral || undefined,
  };
  const start = startWeaveFields(host, (context) => unitEnableNow(host, copiedBootTargets(context, newHost)));
  return {
    start: step({
      ...start,
      id: stepId(newHost, 'launch'),
      why: 'It joins the cluster. The other peers are not touched.',
      group,
      preconditions: [
        hostsReachable([id]),
        mandatory(sameRing(peers)),
        noPendingAllocations(peers),
        noPartition(peers),
        ...newHostStarts(newHost, peers),
        ...preconditions,
      ],
      postconditions: [
        unitRuns(id),
        linkedWithAllPeers(id, peers),
        // The step waits until these pass without a warning. So it ignores another version and a shared host name,
        // whose warnings would never go away.
        ...sameNetworkSettings(peersAndHost, { version: false }),
        sameRing(peersAndHost),
        peerNamesUnique(peersAndHost, { hostNames: false }),
      ],
      wait: { ...start.wait, stableFor: 5_000 },
      undo: undoByHand(
        msg`On ${hostRef(id)}: ${shellRef(`systemctl disable ${unitName(host.unit)}`)}, then ${shellRef(typedWeave(host, 'reset'))}.`,
      ),
      ...overrides,
    }),
    prime: primeStep(host, peersAndHost, {
      id: stepId(newHost, 'prime'),
      why: 'Not needed where the new peer knows the addresses already.',
      group,
      preconditions: [unitRuns(id), linkedWithAllPeers(id, peers), mandatory(sameRing(peers))],
      postconditions: [sameRing(peersAndHost), linkedWithAllPeers(id, peers), unitRuns(id)],
      // The cluster has divided its addresses already, so `weave prime` need not wait for a quorum.
      timeout: 60_000,
    }),
  };
};
