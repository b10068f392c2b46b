import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { type ClusterView, changedHosts } from '../../../source/cluster/cluster-view.ts';
import { describePeer } from '../../../source/cluster/describe/peer-status.ts';
import { withoutMaintenance } from '../../../source/cluster/maintenance.ts';
import { collectFindings, describeHealth } from '../../../source/findings/index.ts';
import { isBeingChecked } from '../../../source/host/peer-state.ts';

/** How header, rows, findings and exit code of a view contradict each other; null if they agree. */
export const contradictionIn = (view: ClusterView): string | null => {
  // Maintenance changes what people are told, and neither the states nor the exit code.
  if (view.maintenance) return contradictionIn(withoutMaintenance(view));
  const { peers, change } = view;
  const header = describeHealth(view);
  const findings = collectFindings(view);
  const problems = findings.filter(({ severity }) => severity !== 'info');
  const code = statusExitCode(view, 'free');
  const unready = peers.filter(({ state }) => state !== 'ready');
  // Until a host was polled and read, its row is a first guess.
  const unnamed = unready.filter(
    (peer) =>
      !isBeingChecked(peer) &&
      !(changedHosts(change).includes(peer.id) ? findings : problems).some((finding) =>
        finding.peers.includes(peer.id),
      ),
  );
  const isUnlinked = (id: string, other: (typeof peers)[number]) =>
    other.id !== id && other.reported !== null && other.reported.states.get(id) !== 'established';
  const isTroubled = unready.length > 0 || problems.length > 0;
  const rules = {
    'a green header over trouble':
      (header.tone === 'good' || header.text.startsWith('healthy')) && isTroubled,
    'exit code 0 with trouble': code === 0 && isTroubled,
    'an alarm without trouble': !isTroubled && (['warning', 'critical'].includes(header.tone) || code === 3),
    'a peer that is not ready has no finding': unnamed.length > 0,
    'header and findings differ in red':
      (header.tone === 'critical') !== problems.some(({ severity }) => severity === 'critical'),
    'both ends of a missing link are ready': peers.some(
      ({ id, state }) =>
        state === 'ready' && peers.some((other) => other.state === 'ready' && isUnlinked(id, other)),
    ),
    'a split is not red': problems.some(
      ({ title, severity }) => /^SPLIT/.test(title) && severity !== 'critical',
    ),
  };
  const [broken] = Object.entries(rules).find(([, isBroken]) => isBroken) ?? [];
  if (broken === undefined) return null;
  const rows = peers.map((peer) => `${peer.id} ${describePeer(peer, view).text}`).join(', ');
  const titles = findings.map(({ title }) => title).join('; ') || 'none';
  return `${broken}. Header: ${header.text}. Rows: ${rows}. Findings: ${titles}. Exit code ${code}.`;
};
