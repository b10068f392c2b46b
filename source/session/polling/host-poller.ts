import { MAX_COMMAND_BYTES } from '../../base/limits.ts';
import type { Clock, Millis } from '../../base/time.ts';
import { withDetectedSetup } from '../../cluster/host-layout.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { PollResult } from '../../host/host-state.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { readLinkLog } from '../../host/link-log.ts';
import { createFactsReader } from '../../host/read-host-facts.ts';
import { USUAL_TIMEOUT } from '../../host/slowness.ts';
import { launchVariable } from '../../host/startup/startup.ts';
import type { PeerLink } from '../../ports.ts';
import { readLinkLogCommand } from '../../remote/history.ts';
import { debtFile } from '../../remote/hooks.ts';
import { readHostCommand } from '../../remote/read-host.ts';
import { summaryPath } from '../../remote/report.ts';
import { readReport, sortReportRows } from '../../weave/read-report.ts';
import type { ReportSummary } from '../../weave/report-summary.ts';
import { readHost, readHostLog } from '../read-host.ts';
import { askByCurl, askStatusPort, type ReportAnswer } from './ask-report.ts';
import { createFileWatch } from './file-watch.ts';
import type { HostPoller } from './polling.ts';
import type { FirstAnswers } from './shared-answers.ts';

// Weave can answer in three sizes: its full report, a short report with only the fields that the console reads, and a
// summary, which is just enough to tell that the last report still holds. The poller asks for the smallest it can.

const timeout = USUAL_TIMEOUT;
/** How long a failure of curl is cached, since running it again would be costly and say the same. */
const curlFailureLifetime: Millis = 30_000;
/** The dates of files, and on some hosts the clock, are read in whole seconds. */
const clockMargin: Millis = 2_000;
/** With fewer peers, a summary saves too little. */
const peersForSummary = 8;
/** The longest time for which summaries may stand in for a report. Weave resets its counters at a restart. */
const summaryTime: Millis = 60_000;

/**
 * A report that came twice in a row, apart from the usage of addresses. A cheaper summary may stand in for it until
 * `until`. If reports keep changing, a summary would only be one more request.
 */
type SteadyReport = { readonly summary: ReportSummary; readonly until: Millis };

type Answered = Extract<PollResult, { kind: 'report' | 'garbled' }>;
/** `refused`: nothing listens there. `barred`: this account can't ask in that way. `failed`: SSH or weave is broken. */
type Unanswered = Exclude<ReportAnswer, { kind: 'answer' }>;
/** The result of asking in one way: at the status port, or by curl. */
type PollAttempt = Answered | Unanswered;

const hasAnswered = (attempt: PollAttempt): attempt is Answered =>
  attempt.kind === 'report' || attempt.kind === 'garbled';

/** Returns the problem to show if neither the status port nor curl gave an answer. */
const explainSilence = (byPort: Unanswered, byCurl: Unanswered): Unanswered['why'] => {
  if (byCurl.kind !== 'barred') return byCurl.why;
  if (byPort.kind === 'refused') return byPort.why;
  // Both ways are barred, so the state of weave is unknown. It must not look like a stopped weave.
  return { ...byCurl.why, layer: 'ssh', text: `${byPort.why.text} ${byCurl.why.text}` };
};

/** Whether curl need not run again for a while. */
const mayCacheCurlFailure = (byPort: Unanswered, byCurl: PollAttempt): boolean => {
  // If both were refused, the port will tell when weave is back.
  const areBothRefused = byCurl.kind === 'refused' && byPort.kind === 'refused';
  return byCurl.kind === 'barred' || areBothRefused;
};

/** Returns the files by which a host starts weave, and the folders in which one may appear or vanish. */
function startupPaths({ file, setup }: HostFacts): readonly string[] {
  if (!setup) return [file.name];
  const { otherFiles, patterns, directives, dropIns, script, root, unit } = setup;
  const unitPaths = [
    ...(directives ?? []).map(({ path }) => path),
    ...dropIns,
    `${root}/etc/systemd/system/${unit}.d`,
  ];
  const paths = [
    ...[file, ...otherFiles].map(({ name }) => name),
    ...patterns.map(({ path }) => path.replace(/\/[^/]*[*?[].*/, '/')),
    ...unitPaths,
    script,
    // Only systemd looks for files in folders. That of an environment file also changes with a plan's trial write.
    ...unitPaths.map((path) => path.replace(/[^/]*$/, '')),
  ];
  return [...new Set(paths.filter(Boolean))];
}

/** An object into which a poller writes the last answers of its host, unparsed. Snapshots store them. */
export type RawAnswers = { report: string; facts: string };

/**
 * Creates the poller of one host. It asks weave's status port first, and falls back to curl on the host. `salt` must be
 * the same for all hosts of a session, since secrets are compared by their salted digests. `known` stands in for the
 * first poll and the first reading.
 */
export const createHostPoller = (
  link: PeerLink,
  peer: HostConfig,
  clock: Clock,
  salt = () => '',
  raw?: RawAnswers,
  known?: FirstAnswers,
): HostPoller => {
  /** Whether this weave can only send its whole report. */
  let needsFullReport = false;
  let cachedCurlFailure: { readonly until: Millis; readonly attempt: PollAttempt } | null = null;
  let lastParsed = { text: '', read: readReport('') };
  /** The report that a summary may confirm at the next poll; null if the report itself must be fetched. */
  let steady: SteadyReport | null = null;
  /** The host's config, plus the systemd unit and weave script that the last reading found. This saves a search. */
  let detectedConfig = peer;
  const parse = createFactsReader();
  const areUnchanged = createFileWatch();
  let readingBeganAt =
    known?.poll.kind === 'report' ? clock.wall() - (clock.now() - known.poll.at + known.poll.took) : 0;
  const unused: { poll?: FirstAnswers['poll']; reading?: FirstAnswers['reading'] } = { ...known };

  /** Parses a report. An unchanged text gives the same object, so that all that was memoized for it stays valid. */
  const parseCached = (body: string) => {
    const text = sortReportRows(body);
    if (text !== lastParsed.text) lastParsed = { text, read: readReport(body) };
    return lastParsed.read;
  };

  /** Asks for the short report, and for the full one if the answer to that is unreadable. */
  const ask = async (transport: typeof askStatusPort): Promise<PollAttempt> => {
    const started = clock.now();
    const request = async ({ full }: { readonly full: boolean }) => {
      const answer = await transport(link, detectedConfig, { full, timeout });
      const isReadable = answer.kind === 'answer' && answer.problem === null;
      return { answer, read: isReadable ? parseCached(answer.body) : null };
    };
    let { answer, read } = await request({ full: needsFullReport });
    const isGarbled = answer.kind === 'answer' && read?.kind !== 'report';
    if (isGarbled && !needsFullReport) {
      ({ answer, read } = await request({ full: true }));
      needsFullReport = read?.kind === 'report';
    }
    if (answer.kind !== 'answer') return answer;
    if (raw) raw.report = answer.body;
    const { via, problem } = answer;
    const at = clock.now();
    if (read?.kind === 'report') return { kind: 'report', at, took: at - started, via, report: read.report };
    return { kind: 'garbled', at, via, why: read?.why ?? problem ?? '' };
  };

  /** Brings the steady report up to date by a summary. Returns null if the report must be fetched. */
  const askSummary = async ({ summary }: SteadyReport): Promise<PollAttempt | null> => {
    const started = clock.now();
    const answer = await askStatusPort(link, peer, { full: false, timeout }, summaryPath);
    const isReadable = answer.kind === 'answer' && answer.problem === null;
    const report = isReadable ? summary.reportAt(answer.body) : null;
    const at = clock.now();
    if (report) return { kind: 'report', at, took: at - started, via: answer.via, report };
    steady = null;
    // An answer that doesn't confirm the report calls for a new report. No answer at all is the result of the poll.
    return answer.kind === 'answer' ? null : answer;
  };

  const lastSummary = () => (lastParsed.read.kind === 'report' ? lastParsed.read.summary : null);

  /** Asks the status port for a summary while the report is steady, and otherwise for the report. */
  const askSummaryOrReport = async (): Promise<PollAttempt> => {
    const bySummary = steady && clock.now() < steady.until ? await askSummary(steady) : null;
    if (bySummary !== null) return bySummary;
    const previousSummary = lastSummary();
    const attempt = await ask(askStatusPort);
    // If `ask` got a report, it has updated `lastParsed`, so this is the summary of the new one.
    const summary = lastSummary();
    const mayUseSummary =
      attempt.kind === 'report' && !needsFullReport && attempt.report.peers.length >= peersForSummary;
    if (mayUseSummary && previousSummary && summary?.repeats(previousSummary)) {
      // The jitter keeps the peers from all sending their next report at the same time.
      steady = { summary, until: clock.now() + summaryTime * (1 - clock.random() / 2) };
    } else steady = null;
    return attempt;
  };

  const recentCurlFailure = (): PollAttempt | null =>
    cachedCurlFailure !== null && clock.now() < cachedCurlFailure.until ? cachedCurlFailure.attempt : null;

  /** `onlyWatching`: no change depends on this poll, so a summary is good enough. */
  const poll = async (onlyWatching: boolean): Promise<PollResult> => {
    if (!onlyWatching) steady = null;
    const byPort = await (onlyWatching ? askSummaryOrReport() : ask(askStatusPort));
    if (hasAnswered(byPort)) return byPort;
    if (byPort.kind === 'failed') return { kind: 'silent', at: clock.now(), why: byPort.why };

    // The port is closed or forwarding is prohibited, so curl on the host gets a try.
    let byCurl = recentCurlFailure();
    if (byCurl === null) {
      byCurl = await ask(askByCurl);
      cachedCurlFailure = mayCacheCurlFailure(byPort, byCurl)
        ? { until: clock.now() + curlFailureLifetime, attempt: byCurl }
        : null;
    }
    if (hasAnswered(byCurl)) return byCurl;
    return { kind: 'silent', at: clock.now(), why: explainSilence(byPort, byCurl) };
  };

  const readNow = () => {
    readingBeganAt = clock.wall();
    const command = readHostCommand({ ...peer, unit: detectedConfig.unit }, salt());
    return readHost(link.shell, peer, command, clock, { raw, parse });
  };

  /** Adds to an answer how slow the host is, if the connection has found it to be slow. */
  const withSlowness = <T>(answer: T, slowness = link.slowness?.()): T =>
    slowness ? { ...answer, slowness } : answer;

  return {
    poll: async (onlyWatching = false) => {
      const { poll: knownPoll } = unused;
      unused.poll = undefined;
      if (knownPoll) return knownPoll;
      const result = withSlowness(await poll(onlyWatching));
      const bySystemSsh = link.bySystemSsh?.();
      const route = link.route?.();
      if (bySystemSsh === undefined && route === undefined) return result;
      return { ...result, bySystemSsh, route };
    },
    read: async () => {
      const { reading: knownReading } = unused;
      unused.reading = undefined;
      const reading = knownReading ?? (await readNow());
      if (reading.kind === 'facts') detectedConfig = withDetectedSetup(peer, reading.facts);
      return withSlowness(reading);
    },
    areFilesUnchanged: ({ facts, skew }) =>
      areUnchanged(link.shell, peer, startupPaths(facts), {
        // A lock closes the state folder, and a hook opens it. Each write there, the end of a debt included, changes it.
        ifVisible: [knownValue(facts.debt) ? peer.stateDir : debtFile(peer)],
        areOld: ({ bootId, changedAt }) => {
          const isSameBoot = facts.bootId.known && facts.bootId.value === bootId;
          return isSameBoot && skew !== null && changedAt < readingBeganAt + skew - clockMargin;
        },
      }),
    log: (lines) => readHostLog(link.shell, detectedConfig, lines),
    links: async ({ facts, skew }) => {
      const container = launchVariable(facts, 'WEAVE_CONTAINER_NAME');
      const command = readLinkLogCommand(withDetectedSetup(peer, facts), facts.sudo === true, container);
      const outcome = await link.shell.read(command, { maxBytes: MAX_COMMAND_BYTES });
      return 'why' in outcome ? null : readLinkLog(outcome.stdout, { wall: clock.wall(), skew, facts });
    },
  };
};
