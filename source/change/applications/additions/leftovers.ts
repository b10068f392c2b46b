import { plural } from '../../../base/text/formatting.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { isReadAsRoot } from '../../../host/facts/account.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { isContainerId } from '../../../host/unattached-containers.ts';
import { additionsFile } from '../../../remote/restore.ts';
import { typedPath } from '../../../remote/typed-line.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../../checks/check.ts';
import { lookUpHost } from '../../checks/host-lookup.ts';
import { mergeIssues } from '../../checks/merge-results.ts';
import { unchecked, warn } from '../../checks/result.ts';
import { containersOn } from '../../checks/running.ts';
import { hostAddresses } from '../../steps/step.ts';
import {
  type Additions,
  containerOfUnit,
  countAdditions,
  findMissingAdditions,
  followContainer,
  leadsElsewhere,
  mergeAdditions,
  NO_ADDITIONS,
  ofNames,
} from './additions.ts';
import { listAdditions } from './describe.ts';
import { countDamagedLines, keptOnHost } from './saved-additions.ts';

// A change that ends early leaves its saved additions on the host, at any age. People may have moved or removed some
// since, so a later change restores none of them without a word.

type Leftovers = {
  /** What weave lacks, and can still get back. */
  readonly wanted: Additions;
  /** The names whose container no longer exists. */
  readonly orphaned: Additions;
  /** The names and addresses that somebody else has by now. */
  readonly superseded: Additions;
};

/** Sorts what a host's file has and its weave lacks. */
export function findLeftovers(context: CheckContext, id: HostAddress): Leftovers {
  const kept = keptOnHost(context, id) ?? NO_ADDITIONS;
  const { attached, otherIds = [], stoppedIds = [], unattached = [] } = containersOn(context, id) ?? {};
  const listed = [...(attached ?? []), ...unattached].map((container) => container.id);
  const existing = new Set([...listed, ...otherIds, ...stoppedIds]);
  const {
    orphaned,
    moved,
    other = [],
  } = Object.groupBy(
    kept.names.map((entry) => followContainer(context, id, entry)),
    (entry) => {
      const isDeleted = attached && isContainerId(entry.owner) && !existing.has(entry.owner);
      if (isDeleted && !containerOfUnit(context, id, entry.owner)) return 'orphaned';
      return entry.wasSole && leadsElsewhere(context, entry) ? 'moved' : 'other';
    },
  );
  const rest = { ...kept, names: other };
  // A stopped weave lists no names, and lacks them all.
  const missing = findMissingAdditions(context, id, rest);
  return {
    wanted: missing ? mergeAdditions(missing.restorable, ofNames(missing.waiting)) : rest,
    orphaned: ofNames(orphaned),
    superseded: mergeAdditions(ofNames(moved), missing?.taken ?? NO_ADDITIONS),
  };
}

function unreadableFileIssue(context: CheckContext, id: HostAddress, file: string) {
  const { facts } = lookUpHost(context, id);
  if (!facts) return null;
  const kept = facts.keptAdditions;
  const damaged = kept.known ? countDamagedLines(kept.value) : null;
  if (damaged === 0) return null;
  const what = msg`${damaged === null ? '' : `${plural(damaged, 'line')} of `}${file} on ${hostRef(id)} can't be read`;
  // Without root, the file may not even exist.
  if (!kept.known && !isReadAsRoot(facts)) return unchecked(msg`${what} without root.`);
  return warn(msg`${what}. Names or addresses that an earlier change has saved there won't come back.`);
}

function leftoverIssues(context: CheckContext, host: HostConfig) {
  const { wanted, orphaned, superseded } = findLeftovers(context, host.address);
  const sentence = (additions: Additions, fate: string) =>
    countAdditions(additions) === 0
      ? null
      : warn(msg`An earlier change saved ${listAdditions(additions)} on ${hostRef(host.address)}. ${fate}`);
  const shared = wanted.names.filter((entry) => leadsElsewhere(context, entry));
  const sharing =
    shared.length === 0 ? '' : `, although ${listAdditions(ofNames(shared))} also leads elsewhere`;
  const file = typedPath(host, additionsFile(host));
  return [
    unreadableFileIssue(context, host.address, file),
    sentence(
      wanted,
      `Weave lacks that now, and gets it back${sharing}. If it is outdated, first delete its lines from ${file} there.`,
    ),
    sentence(superseded, 'That stays away, because another container or host has the name or address now.'),
    sentence(orphaned, "That can't come back, because its container was deleted."),
  ];
}

/** Warns of what earlier changes have left in the files of these hosts, and says what becomes of it. */
export const warnOfLeftovers = (hosts: readonly HostConfig[]): Check =>
  checkOn(
    readsOn(hostAddresses(hosts), 'names'),
    'saved-names',
    'No earlier change has left names or addresses to restore',
    (context) => {
      const issue = mergeIssues(hosts.flatMap((host) => leftoverIssues(context, host)));
      return issue && { ...issue, varies: true };
    },
  );
