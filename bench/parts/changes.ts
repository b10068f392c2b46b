import { environmentFile, unitFile } from '../../scripts/lab/weave.ts';
import { addByGuide, removeByGuide } from '../change/guide.ts';
import { withBystanderUsage } from '../change/host-usage.ts';
import { openOnLab, type RealCluster, startRealCluster, WEAVE_VERSION } from '../change/real-cluster.ts';
import { timeChange, type Waits } from '../change/time-change.ts';
import type { Cleanup } from '../cleanup.ts';
import { figure, seconds, table } from '../markdown.ts';
import { CannotMeasure } from '../processes.ts';
import { inTurns, median } from '../stats.ts';
import type { Build, Part } from './part.ts';

const CHANGES = ['add', 'remove'] as const;

/** A way to add or remove the spare host. It returns how long that took. */
type Method = (change: (typeof CHANGES)[number]) => Promise<Pick<Waits, 'done'> & Partial<Waits>>;

const byConsole =
  (cluster: RealCluster, { program }: Build, cleanup: Cleanup): Method =>
  (change) =>
    timeChange(openOnLab(cluster, [...program, change, cluster.spare], cleanup));

const byGuide =
  (cluster: RealCluster): Method =>
  async (change) => {
    const began = performance.now();
    await (change === 'add' ? addByGuide(cluster) : removeByGuide(cluster));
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

/** Adds the spare host, removes it, and leaves it as it was for the next contestant. */
const addAndRemove = async (cluster: RealCluster, method: Method) => {
  const { spare, ssh } = cluster;
  const add = await withBystanderUsage(cluster, () => method('add'));
  // With its first address the new peer gets a range, which it must hand over when it leaves.
  await ssh(spare, 'weave expose && weave hide');
  await requireResult(cluster, true);
  const remove = await withBystanderUsage(cluster, () => method('remove'));
  await requireResult(cluster, false);
  await ssh(
    spare,
    `rm -f ${environmentFile}* ${unitFile} && systemctl daemon-reload && systemctl reset-failed`,
  );
  return { add, remove };
};

/** Measures `add` and `remove` with real weave, beside the commands of Weave's guide. */
export const changes: Part = async ({ isQuick, rounds, builds, cleanup }) => {
  const size = isQuick ? 3 : 5;
  const cluster = await startRealCluster(size, cleanup);
  const contestant = (name: string, method: Method) => ({
    name,
    measure: () => addAndRemove(cluster, method),
  });
  const values = await inTurns(rounds, [
    ...builds.map((build) => contestant(build.name, byConsole(cluster, build, cleanup))),
    contestant("the guide's commands over SSH", byGuide(cluster)),
  ]).finally(() => cluster.lab.destroy());
  const rows = Object.entries(values).map(([name, times]) => [
    name,
    ...CHANGES.map((change) => seconds(median(times.map((time) => time[change].result.done)))),
    ...CHANGES.map(
      (change) => `${figure(median(times.map((time) => time[change].usage.logBytes)) / 1000)} kB`,
    ),
  ]);
  const caption = `${size} peers with weave ${WEAVE_VERSION}, median of ${rounds}`;
  const head = [caption, ...CHANGES, ...CHANGES.map((change) => `a bystander's log in ${change}`)];
  const firstWaits = builds.flatMap(({ name }) =>
    CHANGES.map((change) => {
      const results = (values[name] ?? []).map((time) => time[change].result);
      const medianOf = (wait: (waits: Partial<Waits>) => number) => seconds(median(results.map(wait)));
      return [
        `${change} by ${name}`,
        medianOf(({ plan = 0 }) => plan),
        medianOf(({ plan = 0, firstQuestion = 0 }) => firstQuestion - plan),
        medianOf(({ firstQuestion = 0 }) => firstQuestion),
      ];
    }),
  );
  const firstHead = ['of that time', 'until the plan', 'from there to the first question', 'both'];
  return { values, text: `${table([head, ...rows])}\n\n${table([firstHead, ...firstWaits])}` };
};
