import { MAX_REPORT_BYTES } from '../../base/limits.ts';
import { clean } from '../../base/text/clean.ts';
import type { Millis } from '../../base/time.ts';
import { type ConnectionProblem, weaveProblem } from '../../host/connection-problem.ts';
import type { ReportTransport } from '../../host/host-state.ts';
import { formatHostPort, type HostConfig } from '../../host/inventory.ts';
import { describeOutputLine } from '../../host/reasons.ts';
import type { PeerLink } from '../../ports.ts';
import { ACCEPT_JSON, FULL_PATH, projectionPath, reportCommand } from '../../remote/report.ts';

// Fetches weave's status report from a host, in one of two ways: through an SSH tunnel to its status port, or by curl
// on the host. A failure is classified, so that the caller knows whether the other way is worth a try.

/** A request for weave's report. `full`: the whole report, otherwise only the fields that the console reads. */
type ReportRequest = { readonly full: boolean; readonly timeout: Millis };

/** The unparsed answer to a request for weave's report, or why there is none. */
export type ReportAnswer =
  /** `problem`: why this can't be a report, if the answer itself says so. */
  | {
      readonly kind: 'answer';
      readonly via: ReportTransport;
      readonly body: string;
      readonly problem: string | null;
    }
  | {
      /**
       * - `refused`: nothing listens there.
       * - `barred`: this account or this host can't ask in this way. Another way may work.
       * - `failed`: no other way would work, because SSH is broken or weave hangs.
       */
      readonly kind: 'refused' | 'barred' | 'failed';
      readonly via: ReportTransport;
      readonly why: ConnectionProblem;
    };

const httpAnswer = (via: ReportTransport, status: number, body: string, from: string): ReportAnswer => ({
  kind: 'answer',
  via,
  body,
  // Weave may send a report with status 503 while it isn't ready.
  problem:
    status < 400 || status === 503 ? null : `${from} answered with HTTP status ${status} instead of a report`,
});

/** Requests weave's report from its status port, through a tunnel in the SSH connection. */
export const askStatusPort = async (
  { tunnel }: PeerLink,
  { statusAddress }: HostConfig,
  { full, timeout }: ReportRequest,
  path = full ? FULL_PATH : projectionPath,
): Promise<ReportAnswer> => {
  const via = 'status-port';
  const response = await tunnel.get(statusAddress, { path, ...(full && { headers: ACCEPT_JSON }), timeout });
  if (response.kind === 'answered')
    return httpAnswer(via, response.status, response.body, formatHostPort(statusAddress));
  const { why } = response;
  if (response.kind === 'closed-port') return { kind: response.prohibited ? 'barred' : 'refused', via, why };
  // Something other than HTTP answers there.
  return why.layer === 'weave' && why.kind === 'protocol'
    ? { kind: 'answer', via, body: '', problem: why.text }
    : { kind: 'failed', via, why };
};

type CurlFailure = {
  readonly kind: 'refused' | 'failed';
  readonly problem: ConnectionProblem['kind'];
  readonly words: string;
};

/** The failures of curl that say something about weave, by exit code. */
const CURL_FAILURES: Readonly<Record<number, CurlFailure>> = {
  7: { kind: 'refused', problem: 'refused', words: 'refused the connection: weave does not listen there.' },
  28: { kind: 'failed', problem: 'timeout', words: 'gave no answer in time: it hangs or is overloaded.' },
  52: { kind: 'failed', problem: 'closed', words: 'hung up without an answer.' },
  56: { kind: 'failed', problem: 'closed', words: 'hung up in the middle of the answer.' },
};

/** Requests weave's report by running curl on the host. It is the fallback if the tunnel is refused or prohibited. */
export const askByCurl = async (
  { shell }: PeerLink,
  peer: HostConfig,
  request: ReportRequest,
): Promise<ReportAnswer> => {
  const via = 'curl';
  const outcome = await shell.read(reportCommand(peer, request), { maxBytes: MAX_REPORT_BYTES });
  if (outcome.kind === 'unsent' || outcome.kind === 'lost') {
    const { why } = outcome;
    return { kind: why.kind === 'no-shell' ? 'barred' : 'failed', via, why };
  }
  // The output is the body, then a line `HTTP-STATUS ADDRESS`. `status` is undefined if that line is missing.
  const [, body = '', status, from = ''] = /^([\s\S]*)\n(\d{3}) (.+)\n$/.exec(outcome.stdout) ?? [];
  const code = outcome.kind === 'exited' ? outcome.code : null;
  if (code === 0 && status !== undefined) {
    // A login shell may print a banner before the JSON.
    const jsonStart = Math.max(0, body.search(/^\{/m));
    return httpAnswer(via, Number(status), body.slice(jsonStart), clean(from, 100));
  }
  const curlFailure = status === undefined || code === null ? undefined : CURL_FAILURES[code];
  if (curlFailure !== undefined) {
    const { kind, problem, words } = curlFailure;
    return { kind, via, why: weaveProblem(problem, clean(from, 100), peer.host, words) };
  }
  // Any other ending says nothing about weave: curl did not run, or failed for a reason of its own.
  const rawOutput = outcome.stderr || outcome.stdout;
  const output = describeOutputLine(clean(rawOutput.slice(0, 400), 160)) || 'nothing';
  const ended = outcome.kind === 'exited' ? `exit code ${code}` : `killed by ${clean(outcome.signal, 40)}`;
  const text = `This account can't ask weave on ${peer.host} (${ended}; it said: ${output}).`;
  return {
    kind: 'barred',
    via,
    why: { kind: status === undefined ? 'no-shell' : 'protocol', layer: 'ssh', text },
  };
};
