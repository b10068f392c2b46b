import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, messageKey } from '../../base/text/message.ts';
import type { HostGap } from '../facts/fact-gaps.ts';
import type { HostAddress } from '../inventory.ts';

/** A reason why weave won't start on a host, or not as its files say. It is shown to the user. */
export type Obstacle = {
  /** Returns the explanation, given the names of the hosts that have the obstacle. */
  readonly because: (hosts: Message) => Message;
  /** What the user should do about it. */
  readonly remedy: Message;
  /**
   * `fatal`: the problem is certain. `doubt`: weave may start all the same. With the other two a fact is missing: a
   * person must accept that (`unchecked`), or the step must wait for it (`undecided`).
   */
  readonly weight: 'fatal' | 'doubt' | 'unchecked' | 'undecided';
};

/** What a search for an obstacle ends with: the obstacle, the gap that kept it from looking, or null if all is clear. */
export type ObstacleResult = Obstacle | HostGap | null;

export const isGap = (result: ObstacleResult): result is HostGap => result !== null && 'subject' in result;

type SharedObstacle = Omit<Obstacle, 'because'> & {
  readonly because: Message;
  readonly hosts: readonly HostAddress[];
  /** A key for the obstacle on each of them. */
  readonly causes: readonly string[];
};

/** Returns a key that is the same for equal obstacles on different hosts: the explanation without host names. */
const obstacleKey = (obstacle: Obstacle | null) => messageKey(obstacle?.because(''));

/** Groups equal obstacles, and returns each once with all hosts that have it. */
export const groupObstacles = (
  found: readonly (readonly [HostAddress, Obstacle | null])[],
): readonly SharedObstacle[] =>
  groupsBy(found, ([, obstacle]) => obstacleKey(obstacle)).flatMap((group) => {
    const [, obstacle] = group[0];
    const hosts = group.map(([id]) => id);
    const causes = hosts.map((id) => `${id} ${obstacleKey(obstacle)}`);
    return obstacle ? { ...obstacle, hosts, causes, because: obstacle.because(listHosts(hosts)) } : [];
  });

type ObstacleFactory = (because: Obstacle['because'], remedy: Message) => Obstacle;

/** Creates an `Obstacle` of weight `fatal`: the problem is certain. */
export const fatalObstacle: ObstacleFactory = (because, remedy) => ({ because, remedy, weight: 'fatal' });
/** Creates an `Obstacle` of weight `doubt`: weave may start all the same. */
export const possibleObstacle: ObstacleFactory = (because, remedy) => ({ because, remedy, weight: 'doubt' });
/** Creates the doubt about a missing fact that matters so much that a person must accept it. */
export const uncheckedObstacle: ObstacleFactory = (because, remedy) => ({
  because,
  remedy,
  weight: 'unchecked',
});
/** Creates the obstacle of a missing fact that a step can't do without. */
export const undecidedObstacle = (because: Obstacle['because']): Obstacle => ({
  because,
  remedy: '',
  weight: 'undecided',
});
