import { upperFirst } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { Names } from '../../base/text/render.ts';
import { wrapLine, wrapMessage } from '../../base/text/wrap-message.ts';
import { healSplit } from '../../change/procedures/heal.ts';
import { removeDeadPeer } from '../../change/procedures/remove-dead.ts';
import { resetPeer } from '../../change/procedures/reset.ts';
import { mayOnlyLook } from '../../cluster/account.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentContainerCount, formatKnownCount } from '../../cluster/containers/listing.ts';
import { describeUnchecked } from '../../cluster/describe/gaps.ts';
import { withLabels } from '../../cluster/describe/labels.ts';
import { formatHosts, viewNames } from '../../cluster/describe/names.ts';
import { describeQuorum, describeRow } from '../../cluster/describe/peer-status.ts';
import { describeAddressUse, peerAddressUse } from '../../cluster/ipam/address-use.ts';
import { stageOf } from '../../cluster/members/stages.ts';
import { describeLastTest, describeStaleness } from '../../cluster/traffic/describe-last-test.ts';
import { type Fix, fixCommand } from '../../findings/finding.ts';
import { describeHealth, type Finding, findingsInWorkOrder } from '../../findings/index.ts';
import { currentReport } from '../../host/host-state.ts';
import { adviceGivenLock, firstStepAdvice, lockCommands } from '../../session/change/lock-advice.ts';
import {
  describeChangeInLock,
  groupMessagesByText,
  isLocked,
  type LockView,
  lockDocument,
  lockLine,
} from '../../session/change/lock-view.ts';
import { formatWideTable } from '../text-table.ts';
import type { Status } from './read-status.ts';

/** The labels of the commands that can't be undone. Such a command must not look like an ordinary `fix`. */
const fixLabels: Partial<Record<Fix['kind'], string>> = {
  [removeDeadPeer.kind]: 'only if gone for good',
  [resetPeer.kind]: "fix, which can't be undone",
  [healSplit.kind]: "fix, which can't be undone",
};

/**
 * Returns the lines of a finding (a problem with its cause and advice), after an empty one. `columns` is the width
 * of the terminal, if there is one.
 */
export const findingLines = (
  finding: Finding,
  view: ClusterView,
  lock: LockView,
  columns?: number,
): readonly string[] => {
  const { severity, title, because, fix, blockReason } = finding;
  const detail = (text: Message, names: Names = viewNames(view)) => wrapMessage(text, names, columns, '  ');
  const lines = [
    '',
    ...wrapLine(`${severity === 'info' ? 'note' : severity}: ${title}`, columns),
    ...detail(because),
    ...detail(adviceGivenLock(lock, finding, lockCommands)),
  ];
  // No change can start while the cluster is locked, nor by an account that may only look.
  if (isLocked(lock) || mayOnlyLook(view)) return lines;
  if (fix) {
    // Nobody needs to vouch for the death of a host that is seen to be reset.
    const isSeenReset =
      fix.kind === removeDeadPeer.kind && stageOf(view, fix.target ?? '').evidence === 'reset';
    const label = fixLabels[isSeenReset ? resetPeer.kind : fix.kind] ?? 'fix';
    lines.push(...detail(msg`${label}: ${fixCommand(fix, view)}`, { clusterOptions: view.naming }));
  }
  if (blockReason) lines.push(...detail(msg`blocked now: ${blockReason}`));
  return lines;
};

/** Returns what `status` can say from weave's reports alone, before the slower reading of the hosts is done. */
export const earlyStatusLines = (view: ClusterView): readonly string[] => {
  const labelled = withLabels(view);
  const states = view.peers.map((peer) => {
    const state = currentReport(peer.host) ? describeRow(view, peer).state.text : 'no report';
    return [peer.id, state] as const;
  });
  return [
    `${view.cluster} so far: ${groupMessagesByText(states, (ids) => formatHosts(labelled, ids)).join('; ')}`,
    describeQuorum(view).text,
    'Still reading config, containers, firewall and lock.',
  ];
};

/** Returns the health of the cluster. A running or unfinished change comes first, since it explains much of the rest. */
const headline = (view: ClusterView, lock: LockView): string => {
  const health = describeHealth(view, lockDocument(lock).state).text;
  const change = describeChangeInLock(lock, viewNames(view).host);
  return change === null ? health : `${change}; ${health}`;
};

const peerRows = (view: ClusterView): readonly (readonly string[])[] => [
  ['PEER', 'ADDRESS', 'STATE', 'LINKS', 'IP SHARE', 'CONFIG', 'VERSION', 'CONTAINERS', 'USED', 'FREE'],
  ...view.peers.map((peer) => {
    const { name, address, state, links, share, files } = describeRow(view, peer);
    const { used, free } = peerAddressUse(view, peer);
    const counts = [currentContainerCount(peer.host), used, free].map(formatKnownCount);
    return [name, address, state.text, links, share, files.text, peer.version ?? '-', ...counts];
  }),
];

/**
 * Returns the lines that `status` prints for one cluster. Without `columns`, as for a pipe, nothing is
 * wrapped, and the table has full names.
 */
export const statusPage = (
  { view: withFullNames, lock, clock }: Status,
  columns?: number,
): readonly string[] => {
  // Labels are the shortened names of the hosts.
  const view = withLabels(withFullNames);
  const wrapped = (...texts: readonly Message[]) =>
    texts.flatMap((text) => wrapMessage(text, viewNames(view), columns));
  const { text: quorumLine, meaning } = describeQuorum(view);
  return [
    ...wrapped(`${view.cluster}: ${headline(view, lock)}`, quorumLine, lockLine(lock, viewNames(view))),
    ...(lock.kind === 'left-behind' ? wrapped(firstStepAdvice(lock, lockCommands)) : []),
    '',
    ...formatWideTable(peerRows(columns ? view : withFullNames), columns),
    '',
    ...wrapped(
      ...(meaning ? [meaning] : []),
      ...describeAddressUse(view),
      `${upperFirst(describeLastTest(view, clock.wall()).text)}.`,
      ...describeStaleness(view),
      ...describeUnchecked(view),
    ),
    ...findingsInWorkOrder(view).flatMap((finding) => findingLines(finding, view, lock, columns)),
  ];
};
