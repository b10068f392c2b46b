import { upperFirst } from '../../base/text/formatting.ts';
import { formatLine, render, renderLines } from '../../base/text/render.ts';
import { healSplit } from '../../change/procedures/heal.ts';
import { removeDeadPeer } from '../../change/procedures/remove-dead.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentContainerCount, formatKnownCount } from '../../cluster/containers.ts';
import { renderForView, viewNames } from '../../cluster/describe/names.ts';
import { describeQuorum, describeRow, displayName } from '../../cluster/describe/peer-status.ts';
import { describeAddressUse, peerAddressUse } from '../../cluster/ipam/address-use.ts';
import { describeLastTest, describeStaleness, describeUnchecked } from '../../cluster/traffic/describe.ts';
import { type Fix, fixCommand } from '../../findings/finding.ts';
import { describeHealth, type Finding, findingsInWorkOrder } from '../../findings/index.ts';
import { currentReport } from '../../host/host-state.ts';
import {
  adviceGivenLock,
  describeLockedChange,
  groupMessagesByText,
  isLocked,
  type LockView,
  lockCommands,
  lockLine,
} from '../../session/change/lock-view.ts';
import { formatTable } from '../text-table.ts';
import type { Status } from './read-status.ts';

/** The labels of the commands that can't be undone. Such a command must not look like an ordinary `fix`. */
const fixLabels: Partial<Record<Fix['kind'], string>> = {
  [removeDeadPeer.kind]: 'only if gone for good',
  [resetPeer.kind]: "fix, which can't be undone",
  [healSplit.kind]: "fix, which can't be undone",
};

/** Returns the lines of a finding as `status` prints it, after an empty one. */
export const findingLines = (finding: Finding, view: ClusterView, lock: LockView): readonly string[] => {
  const { severity, title, because, fix, blocked } = finding;
  const remedy = adviceGivenLock(lock, finding, lockCommands);
  return [
    '',
    `${severity === 'info' ? 'note' : severity}: ${title}`,
    `  ${because}`,
    ...renderLines(remedy, viewNames(view)).map((one) => `  ${formatLine(one)}`),
    ...(fix && !isLocked(lock)
      ? [`  ${fixLabels[fix.kind] ?? 'fix'}: ${render(fixCommand(fix), { clusterOptions: view.naming })}`]
      : []),
    ...(blocked && !isLocked(lock) ? [`  blocked now: ${blocked}`] : []),
  ];
};

/** Returns what `status` can say from weave's reports alone. Why a peer gave none takes a reading of its host. */
export const earlyStatusLines = (view: ClusterView): readonly string[] => {
  const states = view.peers.map((peer) => {
    const state = currentReport(peer.host) ? describeRow(view, peer).state.text : 'no report';
    return [displayName(view, peer.id), state] as const;
  });
  return [
    `${view.cluster} so far: ${groupMessagesByText(states).join('; ')}`,
    describeQuorum(view).text,
    'Still reading config, containers, firewall and lock.',
  ];
};

/** Returns the health of the cluster. A running change comes first, since it explains much of the rest. */
const headline = (view: ClusterView, lock: LockView): string => {
  const health = describeHealth(view).text;
  if (lock.kind !== 'held' || lock.record === null) return health;
  return `change in progress, ${describeLockedChange(lock.record, viewNames(view).host)}; ${health}`;
};

/** Returns the lines that `status` prints for one cluster. */
export const statusPage = ({ view, lock, clock }: Status): readonly string[] => [
  `${view.cluster}: ${headline(view, lock)}${'timedOut' in lock ? '; reading the lock ran out of time' : ''}`,
  describeQuorum(view).text,
  lockLine(lock, viewNames(view)),
  ...(lock.kind === 'left-behind' ? [`Resume it first: ${renderForView(view, lockCommands.resume)}`] : []),
  '',
  ...formatTable([
    ['PEER', 'ADDRESS', 'STATE', 'LINKS', 'ADDRESSES', 'CONFIG', 'VERSION', 'CONTAINERS', 'USED', 'FREE'],
    ...view.peers.map((peer) => {
      const { name, address, state, links, share, files } = describeRow(view, peer);
      const { used, free } = peerAddressUse(view, peer);
      const counts = [currentContainerCount(peer.host), used, free].map(formatKnownCount);
      return [name, address, state.text, links, share, files.text, peer.version ?? '-', ...counts];
    }),
  ]),
  '',
  ...describeAddressUse(view),
  `${upperFirst(describeLastTest(view, clock.wall()).text)}.`,
  ...describeStaleness(view).map((text) => renderForView(view, text)),
  ...describeUnchecked(view).flatMap((text) => ['', renderForView(view, text)]),
  ...findingsInWorkOrder(view).flatMap((finding) => findingLines(finding, view, lock)),
];
