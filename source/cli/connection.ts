import { UsageProblem } from '../base/text/usage-problem.ts';
import { findSource, parseTarget, planConnection } from '../cluster/connection/request.ts';
import { withLabels } from '../cluster/describe/labels.ts';
import { reportConnection } from '../findings/connection/report.ts';
import { connectionDocument } from '../findings/json/connection-document.ts';
import { findingGivenLock } from '../session/change/lock-advice.ts';
import { testConnection } from '../session/traffic/test-connection.ts';
import { loadCluster, withClusterArgument } from './cluster/choose-cluster.ts';
import { connectForTest, withPoll } from './cluster/connect.ts';
import { print, wrapForTerminal } from './console/terminal.ts';
import { testExitCodes } from './exit-code.ts';
import { readLock } from './lock.ts';
import type { CommonOptions } from './options.ts';
import { findingLines } from './status/page.ts';

type Options = CommonOptions & {
  readonly target?: string;
  readonly from: string;
  readonly to: string;
  readonly allPairs?: boolean;
  readonly json?: boolean;
};

/** Runs `traffic FROM TO[:PORT]`, which says whether one container can reach a target, and why not. */
export const runConnectionTest = async (options: Options): Promise<number> => {
  if (options.allPairs)
    throw new UsageProblem('--all-pairs tests all hosts. Leave out either it, or FROM and TO.');
  const target = parseTarget(options.to);
  const { inventory } = await loadCluster(await withClusterArgument(options));
  if (inventory.readOnly)
    throw new UsageProblem(
      `${inventory.cluster} is read-only here, and this test sends packets from a container and traces them. Nothing was tested.`,
    );
  const connections = await connectForTest(inventory);
  const io = { ...connections, clock: connections.parts.clock };
  return withPoll(connections, async (polled, read) => {
    const view = options.json ? polled : withLabels(polled);
    const at = new Date(io.clock.wall()).toISOString();
    const test = await testConnection(view, planConnection(view, findSource(view, options.from), target), io);
    const report = reportConnection(view, test);
    const lock = await readLock(view, read);
    // If the lock shows an unfinished change, the findings advise resuming it, and offer no other change.
    const jsonReport = { ...report, findings: report.findings.map(findingGivenLock(lock)) };
    if (options.json) print(JSON.stringify(connectionDocument(view, test, jsonReport, at), null, 2));
    else {
      const findings = report.findings.flatMap((finding) =>
        findingLines(finding, view, lock, process.stdout.columns),
      );
      print(...wrapForTerminal([report.headline, ...report.steps.map((step) => `  ${step}`)]), ...findings);
    }
    return testExitCodes[report.verdict];
  });
};
