import { clean } from '../../base/text/clean.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { describeUnchecked } from '../../cluster/describe/gaps.ts';
import { renderForView, viewNames } from '../../cluster/describe/names.ts';
import {
  describeQuorum,
  describeRow,
  type PeerRow,
  type StyledText,
} from '../../cluster/describe/peer-status.ts';
import { shownSeverity } from '../../cluster/describe/shown-severity.ts';
import { collectFindings, describeHealth } from '../../findings/index.ts';
import {
  isKnownVerdict,
  isOnlyMaintenance,
  judgeCluster,
  type Verdict,
  verdicts,
} from '../../findings/verdict.ts';
import { loginWaitsFor } from '../../host/host-state.ts';
import { hasKnownOwner, type LockView, lockDocument, lockLine } from '../change/lock-view.ts';

// Condenses a cluster to one row. Findings are its diagnosed problems, the verdict is one word for its whole state, and
// a tone is the severity in which a text is shown.

/** A text with its tone. `unknown` is neither fine nor failed. */
export type SummaryText = { readonly tone: StyledText['tone'] | 'unknown'; readonly text: string };

/** One cluster among others, as `status --all` and the overview show it. */
export type ClusterSummary = {
  /** The name in the config, which may not be printable if the entry is wrong. */
  readonly name: string;
  /** Null while the first answers are awaited. */
  readonly verdict: Verdict | null;
  /** The worst problem, or `healthy`. */
  readonly headline: SummaryText;
  /** How many peers are ready: `4 of 5`. It is null if that is not known, and so is `lock`. */
  readonly ready: string | null;
  readonly lock: SummaryText | null;
  /** Its findings with their causes, its lock and its quorum; or why nothing is known. */
  readonly details: readonly SummaryText[];
  /** Its peers, those that aren't ready first; none if no peer answers. */
  readonly peers: readonly PeerRow[];
};

/** What is known of a cluster. `lock` is null before it was read. */
export type ClusterFacts = {
  readonly view: ClusterView;
  readonly lock: LockView | null;

  /** Whether a login or sudo waits for a person's answer. */
  readonly isAsking?: boolean;
};

const plain = (text: string): SummaryText => ({ tone: 'plain', text });

const openToAnswer = plain('A host asks for a password, or its host key is new. Open the cluster to answer.');

/** Returns the summary of a cluster of whose peers and lock nothing is known. */
const summarizeUnknown = (
  name: string,
  verdict: Verdict | null,
  text: string,
  details: readonly string[],
): ClusterSummary => ({
  name,
  verdict,
  headline: { tone: verdict === null ? 'plain' : 'unknown', text },
  ready: null,
  lock: null,
  peers: [],
  details: details.map((line) => plain(clean(line, 500))),
});

/** Returns the summary of a cluster whose first answers are awaited. */
export const summarizePending = (name: string): ClusterSummary =>
  summarizeUnknown(name, null, 'checking', []);

/** Returns the summary of a cluster that can't be used, because its entry or its ssh_config is wrong. */
export const summarizeProblem = (name: string, problem: string): ClusterSummary =>
  summarizeUnknown(name, 'bad-config', 'not checked: its config is wrong', problem.split('\n'));

/** Returns the summary of a cluster whose check was given up after this many seconds. */
export const summarizeTimeout = (name: string, seconds: number, statusCommand: string): ClusterSummary =>
  summarizeUnknown(name, 'no-answer', `no result within ${seconds}s`, [
    `Run ${statusCommand} to see which host is slow, or raise --time-limit.`,
  ]);

const lockState = (lock: LockView | null) => (lock === null ? undefined : lockDocument(lock).state);

const describeLock = (lock: LockView | null): SummaryText | null => {
  let by = '';
  if (hasKnownOwner(lock)) by = lock.whose === 'other' ? ` by ${lock.record.who}` : ' by you';
  switch (lock?.kind) {
    case 'free':
      return plain('free');
    case 'held':
      return { tone: 'warning', text: `held${by}` };
    case 'left-behind':
      return { tone: 'critical', text: `UNFINISHED${by}` };
    case 'broken':
      return { tone: 'critical', text: 'UNREADABLE' };
    default:
      return null;
  }
};

/** Summarizes a cluster of which no peer answers. The error of its first peer stands for all. */
const summarizeSilent = ({ cluster: name, peers }: ClusterView, verdict: Verdict): ClusterSummary => {
  if (peers.some(({ host }) => loginWaitsFor(host.poll) === 'person'))
    return summarizeUnknown(name, 'no-login', 'not checked: the login needs you', [openToAnswer.text]);
  const errors = peers
    .map(({ host }) => host.poll)
    .filter((poll) => poll?.kind === 'silent')
    .map(({ why }) => why.text);
  const headline = verdict === 'no-login' ? 'not checked: the login failed' : 'no peer answers';
  return summarizeUnknown(name, verdict, headline, errors.slice(0, 1));
};

/** Puts the loss of the quorum in front of a headline. */
const withLostQuorum = (headline: SummaryText, quorum: ReturnType<typeof describeQuorum>): SummaryText => {
  if (quorum.tone === 'plain') return headline;
  return {
    tone: quorum.tone === 'critical' ? 'critical' : headline.tone,
    text: `${quorum.short ?? quorum.text}; ${headline.text}`,
  };
};

/** Returns the headline: the worst finding, or else a problem with the lock, or else the cluster's health. */
const describeWorst = ({ view, lock }: ClusterFacts, verdict: Verdict): SummaryText => {
  const health = describeHealth(view, lockState(lock));
  const quorum = describeQuorum(view);
  const [worst, ...others] = collectFindings(view).filter(({ severity }) => severity !== 'info');
  if (worst !== undefined) {
    // `health.text` replaces a long title by a count, such as "2 findings". The summary shows the title instead.
    const title = health.isCount ? worst.title : health.text;
    const text = others.length > 0 ? `${title} (and ${others.length} more)` : title;
    const headline = { tone: health.tone, text };
    return verdict === 'no-quorum' ? withLostQuorum(headline, quorum) : headline;
  }
  if (lock?.kind === 'left-behind') return { tone: 'critical', text: 'a change is unfinished: resume it' };
  if (lock?.kind === 'broken') return { tone: 'critical', text: "the lock can't be read" };
  if (isOnlyMaintenance(view)) return health;
  if (verdict === 'not-checked') return { ...health, tone: 'unknown' };
  const soundsBetterThanVerdict = ['good', 'info'].includes(health.tone) && verdict !== 'healthy';
  if (soundsBetterThanVerdict)
    return { tone: 'warning', text: quorum.tone === 'good' ? 'not all peers are ready' : quorum.text };
  return health;
};

const listDetails = (
  { view, lock, isAsking }: ClusterFacts,
  lockTone: SummaryText['tone'],
): SummaryText[] => {
  const details: SummaryText[] = [];
  if (isAsking) details.push(openToAnswer);
  for (const { severity, title, because, peers } of collectFindings(view))
    details.push({ tone: shownSeverity(view, severity, peers), text: title }, plain(because));
  for (const text of describeUnchecked(view)) details.push(plain(renderForView(view, text)));
  if (lock !== null && lock.kind !== 'free')
    details.push({ tone: lockTone, text: lockLine(lock, viewNames(view)) });
  details.push(describeQuorum(view));
  return details;
};

/** Summarizes a cluster whose peers were all asked. */
export const summarizeCluster = (facts: ClusterFacts): ClusterSummary => {
  const { view, lock } = facts;
  const verdict = judgeCluster(view, lockState(lock));
  if (!isKnownVerdict(verdict)) return summarizeSilent(view, verdict);
  const shownLock = describeLock(lock);
  const lockTone = shownLock?.tone ?? 'plain';
  const peers = view.peers
    .toSorted((a, b) => Number(a.state === 'ready') - Number(b.state === 'ready'))
    .map((peer) => describeRow(view, peer));
  const worst = describeWorst(facts, verdict);
  return {
    name: view.cluster,
    verdict,
    headline: { ...worst, tone: lockTone === 'critical' ? lockTone : shownSeverity(view, worst.tone) },
    ready: `${view.peers.filter(({ state }) => state === 'ready').length} of ${view.peers.length}`,
    lock: shownLock,
    peers,
    details: listDetails(facts, lockTone),
  };
};

const toneOrder: readonly SummaryText['tone'][] = ['critical', 'warning', 'unknown', 'info', 'plain', 'good'];

/** Returns the place in `verdicts`, worst first. A cluster that is still being checked stands just above `healthy`. */
const rank = ({ verdict }: ClusterSummary): number =>
  verdict === null ? verdicts.indexOf('healthy') - 0.5 : verdicts.indexOf(verdict);

/** Compares two clusters for sorting, worst first: by verdict, then by the tone of the headline. */
export const worstFirst = (a: ClusterSummary, b: ClusterSummary): number =>
  rank(a) - rank(b) || toneOrder.indexOf(a.headline.tone) - toneOrder.indexOf(b.headline.tone);
