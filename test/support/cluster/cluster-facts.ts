import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';
import type { LockView } from '../../../source/session/change/lock-view.ts';
import type { Model } from '../../../source/session/model.ts';
import type { ClusterFacts } from '../../../source/session/overview/summary.ts';
import { modelOf, NOW } from '../screens/models.ts';
import { models } from '../screens/samples.ts';
import { silent } from './host-state.ts';

/** What is known of the cluster of a model, under another name. */
export const factsOf = (
  cluster: string,
  { view }: Model,
  lock: LockView | null = { kind: 'free' },
): ClusterFacts => ({
  view: { ...view, cluster },
  lock,
});

/** A healthy cluster of five, whose first `count` hosts SSH never reached. */
export const shutOut = (why: Partial<ConnectionProblem>, count = 5): Model =>
  modelOf(
    models
      .healthy()
      .view.peers.map(({ host }, at) =>
        at < count
          ? { ...host, poll: silent(why, NOW), reading: null, lastReport: null, lastReading: null }
          : host,
      ),
  );
