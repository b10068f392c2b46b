import { listHosts, listNames } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { warnOfOutdatedPeerLists } from '../checks/membership/peer-lists.ts';
import { type Checklist, defineProcedure, type TargetedInput } from '../procedure.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { joinCluster } from '../steps/join.ts';
import type { AddressChoice } from '../steps/peer-entries.ts';
import { askedWithLists, updatePeerLists } from '../steps/peer-lists.ts';
import { hostAddresses } from '../steps/step.ts';
import { joinParams } from './params/cluster-address.ts';

/**
 * Builds the steps of `add`: configure the new hosts like a peer, start weave on one after the other, then update and
 * connect the other peers.
 */
const buildChecklist = ({
  id: run,
  target,
  newHosts: furtherNewHosts,
  others: members,
  params,
}: TargetedInput<AddressChoice>): Checklist => {
  const join = joinCluster({ run, members, newHosts: [target, ...furtherNewHosts], addressChoice: params });
  const ids = hostAddresses(join.hosts);
  const isSingle = furtherNewHosts.length === 0;
  return {
    title: msg`Add ${listHosts(ids)}`,
    aboutHosts: join.describe,
    hosts: [...members, ...join.hosts],
    undo: msg`Remove ${listHosts(ids)} again${isSingle ? '' : ', one after the other'}: d in the console.`,
    wayBack: { kind: 'remove-peer', target: target.address },
    steps: (saved) => [
      preCheck({
        why: `The cluster must be healthy, and ${isSingle ? 'the' : 'each'} new host clean and reachable.`,
        preconditions: [...join.clusterChecks, ...join.hostChecks],
        expects: join.expects,
        saveState: join.saveState,
      }),
      ...join.configure(saved),
      ...join.start(saved),
      ...updatePeerLists(run, members, { add: ids }, saved),
      ...askedWithLists(join.connect(saved)),
      finalCheck({
        why: `${isSingle ? 'The' : 'A'} new peer gets addresses when its first container asks for one.`,
        preconditions: [...join.finalChecks, warnOfOutdatedPeerLists()],
      }),
    ],
  };
};

/** Adds hosts to the cluster, as *Adding a Peer* in Weave's guide describes. */
export const addPeer = defineProcedure({
  kind: 'add-peer',
  command: 'add',
  description: 'add one host or several to the cluster',
  phrase: (host, newHosts) => `add ${host === null ? 'a peer' : listNames([host, ...newHosts])}`,
  scope: 'spare',
  newHosts: 'any',
  key: { name: 'a' },
  effect: 'adds',
  params: joinParams,
  build: buildChecklist,
});
