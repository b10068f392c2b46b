import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { type DockerOutage, dockerOutageOf, isDockerIn } from '../../host/docker-outage.ts';
import { slownessOf } from '../../host/host-state.ts';
import { adviceWithCommands, type FindingContext, findingAbout, type Member } from '../finding.ts';

const outageOn = ({ facts }: Member): DockerOutage | undefined => (facts ? dockerOutageOf(facts) : undefined);

/**
 * Whether weave is stopped on a peer whose Docker can't be used.
 * The console can't start weave there, because it must first ask Docker whether weave's data volume still exists.
 */
export const lacksDocker = (peer: Member): boolean =>
  peer.state === 'stopped' && outageOn(peer) !== undefined;

/** Returns the peers whose outages have the same words, each group with that outage. */
const byOutage = (peers: readonly Member[]) =>
  groupsBy(
    peers.flatMap((peer) => {
      const outage = outageOn(peer);
      return outage ? { peer, outage } : [];
    }),
    ({ outage }) => [outage.kind, ...outage.commands].join('\n'),
  ).map((group) => ({ outage: group[0].outage, peers: group.map(({ peer }) => peer) }));

const outageFields = (peers: readonly Member[], outage: DockerOutage, ofWeave: string) => ({
  subject: ['docker', ...peers.map(({ id }) => id)],
  ...(outage.kind !== 'starting' && outage.kind !== 'stopping' && { denies: 'docker' as const }),
  title: msg`Docker ${outage.state} on ${listHosts(peers)}`,
  because: `${ofWeave} ${outage.detail}`.trim(),
  remedy: adviceWithCommands(msg`${outage.advice} Run there:`, outage.commands),
});

/** Reports peers on which weave is stopped, and Docker can't be used. They have the ids of a stopped weave. */
export const reportStoppedWithDocker = (context: FindingContext) =>
  byOutage(context.peers.filter(lacksDocker)).flatMap(({ peers, outage }) =>
    findingAbout(peers, {
      ...(peers.some(({ unit }) => unit?.active === 'failed')
        ? { id: 'unit-failed', severity: 'critical' }
        : { id: 'tcp-refused' }),
      ...outageFields(peers, outage, 'SSH works, but neither Docker nor weave answers.'),
    }),
  );

const outlivesDocker = ({ state, report, facts }: Member): boolean =>
  (report !== null || state === 'hung') && !isDockerIn(facts, 'down');

/** Reports peers on which weave runs, although Docker can't be used. */
export const reportUnusableDocker = (context: FindingContext) =>
  byOutage(context.peers.filter(outlivesDocker)).flatMap(({ peers, outage }) => {
    // Docker may be well, and only out of this console's reach.
    const isDoubtful =
      outage.kind === 'refuses' || (outage.kind === 'hangs' && peers.every(({ host }) => slownessOf(host)));
    return findingAbout(peers, {
      id: 'docker-unusable',
      ...(isDoubtful && { severity: 'info' }),
      ...outageFields(peers, outage, 'Weave still runs, but containers need Docker to start or stop.'),
    });
  });
