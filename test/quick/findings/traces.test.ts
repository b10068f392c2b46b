import { describe, expect, it } from 'vitest';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { hostState, silent } from '../../support/cluster/host-state.ts';
import { traceFolders, traceWatches } from '../../support/cluster/traces.ts';

/** The hosts of each recording. Those without a report don't answer. */
const hostsOf: readonly (readonly [RegExp, string])[] = [
  [/^(?:06|18-golden-add\/[37]|19-golden-remove\/[15])/, 'h1 h2 h3 h4 h5 h6'],
  [/^07/, 'h1 h2 h3 h4 h5 h6 h7'],
  [/^10-remove\/c/, 'h1 h2 h3 h4'],
  [/^10-remove\/d/, 'h7 h8'],
  [/^(?:19|20|21)/, 'h1 h2 h4 h5 h6'],
  [/^22/, 'h1 h2 h3'],
  [/^23/, 'h7'],
  [/^/, 'h1 h2 h3 h4 h5'],
];

const recordings = traceFolders
  .filter((folder) => folder !== '16-http')
  .map((folder) => {
    const names = hostsOf.find(([pattern]) => pattern.test(folder))?.[1] ?? '';
    return { folder, hosts: traceWatches(folder, names.split(' ')) };
  });
const view = (hosts: readonly HostState[]) => buildView('traces', hosts, { now: 1000 });

const nameOf = (id: string): string => `h${id.slice(-1)}`;

/** 0.1875 as 3/16 */
const fraction = (share: number | null): string => {
  if (share === null) return '-';
  let [top, bottom] = [share * 16, 16];
  while (top > 0 && top % 2 === 0 && bottom > 1) [top, bottom] = [top / 2, bottom / 2];
  return top === 0 || bottom === 1 ? String(top) : `${top}/${bottom}`;
};

const summary = (view: ClusterView): readonly string[] => {
  const { ipam, mesh } = view.quorum;
  const election = ipam.quorum === null ? '' : ` ${ipam.known}/${ipam.quorum}`;
  const groups = mesh.cliques.map((clique) => clique.map(nameOf).join(' ')).join(' | ');
  return [
    `exit ${statusExitCode(view, 'free')}, IPAM ${ipam.phase}${election}, groups ${groups}`,
    ...view.peers.map(({ id, state, ipam: { share } }) => `${nameOf(id)} ${state} ${fraction(share)}`),
    ...collectFindings(view).map(({ severity, id, title }) => `${severity} ${id}: ${title}`),
  ].map((line) => `  ${line}`);
};

describe('recordings of a real cluster', () => {
  it('give these states and findings', async () => {
    const lines = recordings.flatMap(({ folder, hosts }) => [folder, ...summary(view(hosts))]);
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot('../../golden/traces.txt');
  });

  it.each(recordings)('$folder: give no new alarm if any peers are silent', ({ hosts }) => {
    const allowed = new Set([...collectFindings(view(hosts)).map(({ id }) => id), 'unseen']);
    // If only peers answer that nobody primed, the cluster looks not primed.
    if (allowed.has('awaiting-consensus')) allowed.add('not-primed');
    // If nobody tells what a dead peer owns, the links to it are the finding.
    if (allowed.has('owner-unreachable')) for (const id of ['tcp-refused', 'tcp-no-route']) allowed.add(id);
    for (let answering = 1; answering < 1 << hosts.length; answering += 1) {
      const some = hosts.map((host, index) =>
        answering & (1 << index) ? host : hostState(host.peer.address, silent()),
      );
      expect(collectFindings(view(some)).filter(({ id }) => !allowed.has(id))).toEqual([]);
    }
  });
});
