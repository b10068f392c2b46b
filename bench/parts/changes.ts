import { environmentFile, unitFile } from '../../scripts/lab/weave.ts';
import { guide } from '../change/guide.ts';
import { withBystanderUsage } from '../change/host-usage.ts';
import { openOnLab, type RealCluster, startRealCluster, WEAVE_VERSION } from '../change/real-cluster.ts';
import { READING_TIMES, timeChange, type Waits } from '../change/time-change.ts';
import type { Cleanup } from '../cleanup.ts';
import { figure, seconds, table } from '../markdown.ts';
import { CannotMeasure } from '../processes.ts';
import { inTurns, median } from '../stats.ts';
import type { Build, Part } from './part.ts';

const CHANGES = ['add', 'remove', 'restart'] as const;
type Change = (typeof CHANGES)[number];

/** The console can work while a person reads, so their waits depend on their pace. */
const READERS = [
  { suffix: '', time: READING_TIMES.glance },
  { suffix: `, reading for ${READING_TIMES.careful / 1000} s`, time: READING_TIMES.careful },
];

const PRINT_START = "docker inspect -f '{{.State.StartedAt}}' weave";

/** A way to run a change on a host. It returns how long that took. */
type Method = (change: Change, host: string) => Promise<Pick<Waits, 'done'> & Partial<Waits>>;

const byConsole =
  (cluster: RealCluster, { program }: Build, readingTime: number, cleanup: Cleanup): Method =>
  (change, host) =>
    timeChange(openOnLab(cluster, [...program, change, host], cleanup), readingTime);

const byGuide =
  (cluster: RealCluster): Method =>
  async (change, host) => {
    const began = performance.now();
    await guide[change](cluster, host);
    return { done: performance.now() - began };
  };

/** Throws unless the spare host is in the file and among the links of every peer, or else of none. */
const requireResult = async ({ peers, spare, ssh }: RealCluster, isPeer: boolean): Promise<void> => {
  const checkPeer = async (peer: string) => {
    const output = await ssh(peer, `cat ${environmentFile} && curl -fsS 127.0.0.1:6784/status/connections`);
    const lines = output.split('\n').filter((line) => line.includes(spare));
    const isListed = lines.some((line) => line.startsWith('PEERS='));
    const isLinked = lines.some((line) => line.includes(' established '));
    if (isListed !== isPeer || isLinked !== isPeer)
      throw new CannotMeasure(`the change has not reached ${peer}:\n${output}`);
  };
  await Promise.all(peers.map(checkPeer));
};

/** Waits until weave on this peer has started anew, has all its links, and has run for long enough to be judged. */
const requireRestart = async ({ peers, ssh }: RealCluster, host: string, startBefore: string) => {
  if ((await ssh(host, PRINT_START)) === startBefore)
    throw new CannotMeasure(`weave on ${host} has not restarted`);
  const links = 'curl -fsS 127.0.0.1:6784/status/connections | grep -c " established "';
  await ssh(host, `until [ "$(${links})" = ${peers.length - 1} ]; do sleep 1; done; sleep 5`);
};

/** Adds the spare host, removes it, and restarts the last peer. It leaves all as it was for the next contestant. */
const runChanges = async (cluster: RealCluster, method: Method) => {
  const { peers, spare, ssh } = cluster;
  const measure = (change: Change, host: string) => withBystanderUsage(cluster, () => method(change, host));
  const add = await measure('add', spare);
  // With its first address the new peer gets a range, which it must hand over when it leaves.
  await ssh(spare, 'weave expose && weave hide');
  await requireResult(cluster, true);
  const remove = await measure('remove', spare);
  await requireResult(cluster, false);
  await ssh(
    spare,
    `rm -f ${environmentFile}* ${unitFile} && systemctl daemon-reload && systemctl reset-failed`,
  );
  const lastPeer = peers.at(-1) ?? '';
  const startBefore = await ssh(lastPeer, PRINT_START);
  const restart = await measure('restart', lastPeer);
  await requireRestart(cluster, lastPeer, startBefore);
  return { add, remove, restart };
};

type Measured = Awaited<ReturnType<typeof runChanges>>[Change];

/** The figures of a change. One that a method lacks is undefined. */
const FIGURES: Record<string, [(run: Measured) => number | undefined, (value: number) => string]> = {
  'until the plan': [({ result }) => result.plan, seconds],
  'until the first question': [({ result }) => result.firstQuestion, seconds],
  'in all': [({ result }) => result.done, seconds],
  "a bystander's CPU time": [({ usage }) => usage.cpuMs, seconds],
  "a bystander's log": [({ usage }) => usage.logBytes, (bytes) => `${figure(bytes / 1000)} kB`],
};

const medianCells = (runs: readonly Measured[]): string[] =>
  Object.values(FIGURES).map(([pick, format]) => {
    const values = runs.map(pick).filter((value) => value !== undefined);
    return values.length === 0 ? '' : format(median(values));
  });

/** Measures `add`, `remove` and `restart` with real weave, beside the commands of Weave's guide. */
export const changes: Part = async ({ isQuick, rounds, builds, cleanup }) => {
  const size = isQuick ? 3 : 5;
  const cluster = await startRealCluster(size, cleanup);
  const contestant = (name: string, method: Method) => ({ name, measure: () => runChanges(cluster, method) });
  const values = await inTurns(rounds, [
    ...READERS.flatMap(({ suffix, time }) =>
      builds.map((build) => contestant(build.name + suffix, byConsole(cluster, build, time, cleanup))),
    ),
    contestant("the guide's commands", byGuide(cluster)),
  ]).finally(() => cluster.lab.destroy());
  const head = [`${size} peers with weave ${WEAVE_VERSION}, median of ${rounds}`, ...Object.keys(FIGURES)];
  const rows = CHANGES.flatMap((change) =>
    Object.entries(values).map(([name, runs]) => [
      `${change} by ${name}`,
      ...medianCells(runs.map((run) => run[change])),
    ]),
  );
  return { values, text: table([head, ...rows]) };
};
