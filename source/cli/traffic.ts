import type { Message } from '../base/text/message.ts';
import { wrapMessage } from '../base/text/wrap-message.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { withLabels } from '../cluster/describe/labels.ts';
import { viewNames } from '../cluster/describe/names.ts';
import {
  describeStandIns,
  describeTraffic,
  describeUntested,
  summarizeTraffic,
} from '../cluster/traffic/describe.ts';
import { MAX_HOSTS_FOR_ALL_PAIRS } from '../cluster/traffic/sample.ts';
import { trafficTable } from '../cluster/traffic/table.ts';
import { type TrafficTest, trafficVerdict } from '../cluster/traffic/traffic-test.ts';
import { trafficDocument, trafficFindings } from '../findings/json/traffic-document.ts';
import { findingGivenLock } from '../session/change/lock-advice.ts';
import type { LockView } from '../session/change/lock-view.ts';
import { loadCluster, withClusterArgument } from './cluster/choose-cluster.ts';
import { connectForTest } from './cluster/connect.ts';
import { runConnectionTest } from './connection.ts';
import { print } from './console/terminal.ts';
import { testExitCodes } from './exit-code.ts';
import { addClusterArgument, addCommonOptions, type CommandLine, type CommonOptions } from './options.ts';
import { findingLines } from './status/page.ts';
import { readStatus, refuseTestIfReadOnly } from './status/read-status.ts';
import { formatTable } from './text-table.ts';

type Options = CommonOptions & {
  readonly allPairs?: boolean;
  readonly json?: boolean;
  readonly target?: string;
};

/** Registers `traffic`, which tests with real packets whether containers can reach other hosts. */
export const trafficCommand = ({ program, start }: CommandLine): void => {
  const command = addClusterArgument(addCommonOptions(program.command('traffic')))
    .description('test whether containers can reach other hosts, or FROM can reach TO')
    .argument('[FROM]', 'test only from this container: its name, address or id')
    .argument('[TO[:PORT]]', 'a container, DNS name or address; without a port it is pinged')
    .option(
      '--all-pairs',
      `test every pair of hosts (default up to ${MAX_HOSTS_FOR_ALL_PAIRS} peers, else a sample)`,
    )
    .option('--json', 'as JSON (schema/traffic.schema.json; with FROM, connection.schema.json)');
  command.action(() => {
    const options = command.opts<Options>();
    const [first, second, third] = command.args;
    // The words are `[CLUSTER]`, `FROM TO` or `CLUSTER FROM TO`.
    if (first === undefined || second === undefined) start(runTraffic, { ...options, target: first });
    else if (third === undefined) start(runConnectionTest, { ...options, from: first, to: second });
    else start(runConnectionTest, { ...options, target: first, from: second, to: third });
  });
};

const trafficPage = (view: ClusterView, test: TrafficTest, lock: LockView): readonly string[] => {
  const { columns } = process.stdout;
  const say = (text: Message) => wrapMessage(text, viewNames(view), columns);
  const { rows, legend } = trafficTable(test, viewNames(view).host, columns || 120);
  return [
    ...say(`${view.cluster}: ${describeTraffic(test).text}`),
    ...say(summarizeTraffic(test)),
    '',
    ...formatTable(rows.map((row) => row.map(({ text }) => text))),
    ...say(legend),
    ...[...describeUntested(test), ...describeStandIns(test)].flatMap((text) => ['', ...say(text)]),
    ...trafficFindings(view, test).flatMap((finding) => findingLines(finding, view, lock, columns)),
  ];
};

const runTraffic = async (given: Options): Promise<number> => {
  const options = await withClusterArgument(
    given,
    'To test from a container, also name the target: traffic FROM TO',
  );
  const { inventory } = await loadCluster(options);
  refuseTestIfReadOnly(inventory);
  const { view, lock } = await readStatus(await connectForTest(inventory), { allPairs: options.allPairs });
  const test = view.traffic as TrafficTest;
  if (options.json) print(JSON.stringify(trafficDocument(view, test, findingGivenLock(lock)), null, 2));
  else print(...trafficPage(withLabels(view), test, lock));
  return testExitCodes[trafficVerdict(test)];
};
