import { type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../facts/known.ts';
import { describeHiddenNames } from '../files/redaction.ts';
import type { FileFlaw, HostFacts } from '../host-facts.ts';
import { SYNC_ADVICE } from '../sync-advice.ts';
import type { Obstacle } from './obstacle.ts';
import { skippedSettingObstacle } from './skipped-settings.ts';
import { analyzeStartup } from './startup.ts';

// Turns a flaw that makes systemd misread an environment file, such as a byte order mark, into an `Obstacle`: a reason
// why weave won't start as the file says. Without the right peers, password or port, the host can't join its cluster.

/** Before this version of systemd, a comment that ends with a backslash continues on the next line. */
const COMMENTS_END_SINCE = 254;

type Kind = Exclude<FileFlaw['kind'], 'skipped'>;

const FLAWS: Readonly<Record<Kind, { readonly what: string; readonly remedy: Message }>> = {
  'byte-order-mark': {
    what: 'begins with a byte order mark',
    remedy: msg`${SYNC_ADVICE}: that removes the mark.`,
  },
  'continued-comment': {
    what: `is a comment that ends with \\, so systemd before ${COMMENTS_END_SINCE} skips the next line`,
    remedy: 'Remove the \\ there.',
  },
  'trailing-comment': {
    what: 'ends with a comment, which systemd takes as part of the value',
    remedy: 'Put the comment on a line of its own.',
  },
  'not-utf-8': { what: 'is not UTF-8, so systemd drops the whole file', remedy: 'Save it as UTF-8.' },
};

/** A flaw with the path of its file. `affected` names the variable that is misread, or is "its settings". */
type LocatedFlaw = FileFlaw & { readonly kind: Kind; readonly path: string; readonly affected: string };

/** Returns the flaws in a host's environment files that matter with its version of systemd. */
const findFlaws = (facts: HostFacts): readonly LocatedFlaw[] => {
  // A systemd of unknown version counts as old.
  const continuesComments = (knownValue(facts.systemd) ?? 0) < COMMENTS_END_SINCE;
  const flaws: LocatedFlaw[] = [];
  for (const file of new Set([facts.file, ...analyzeStartup(facts).files])) {
    // A flaw that names no variable affects the whole file. In the file with the peers, their variable matters most.
    const affectedByDefault = file === facts.file ? facts.file.variable : 'its settings';
    for (const flaw of file.flaws) {
      const { kind } = flaw;
      if (kind === 'skipped' || (kind === 'continued-comment' && !continuesComments)) continue;
      flaws.push({
        ...flaw,
        kind,
        path: file.path,
        affected: describeHiddenNames(flaw.variable) || affectedByDefault,
      });
    }
  }
  return flaws;
};

const isolatesPeer = ({ affected }: LocatedFlaw, listVariable: string): boolean =>
  [listVariable, 'WEAVE_PASSWORD', 'WEAVE_PORT'].includes(affected);

const describeFlaw = (flaw: LocatedFlaw, on: Message): Message =>
  msg`Line ${flaw.line} of ${flaw.path} on ${on} ${FLAWS[flaw.kind].what}`;

/** Returns the obstacle for a comment that becomes part of a value. */
const wrongValueObstacle = (flaw: LocatedFlaw, listVariable: string): Obstacle => {
  const { remedy } = FLAWS[flaw.kind];
  const isPassword = flaw.affected === 'WEAVE_PASSWORD';
  return {
    because: (on) => msg`${describeFlaw(flaw, on)} of ${flaw.affected}.`,
    remedy: isPassword ? msg`${remedy} That changes the password, so do it on all hosts.` : remedy,
    weight: flaw.affected === listVariable ? 'fatal' : 'doubt',
  };
};

/** Returns the obstacle for a flaw that makes systemd skip a variable or a whole file. */
const lostValueObstacle = (flaw: LocatedFlaw, listVariable: string): Obstacle => {
  const result = flaw.affected === listVariable ? ', as a cluster of its own' : '';
  return {
    because: (on) => msg`${describeFlaw(flaw, on)}. Weave would start without ${flaw.affected}${result}.`,
    remedy: FLAWS[flaw.kind].remedy,
    weight: isolatesPeer(flaw, listVariable) ? 'fatal' : 'doubt',
  };
};

/**
 * Returns an obstacle if systemd misreads an environment file of the host.
 * Flaws that would isolate the peer come first.
 */
export const fileObstacle = (facts: HostFacts): Obstacle | null => {
  const listVariable = facts.file.variable;
  const flaws = findFlaws(facts);
  const flaw = flaws.find((candidate) => isolatesPeer(candidate, listVariable)) ?? flaws[0];
  if (flaw === undefined) return skippedSettingObstacle(facts);
  return flaw.kind === 'trailing-comment'
    ? wrongValueObstacle(flaw, listVariable)
    : lostValueObstacle(flaw, listVariable);
};
