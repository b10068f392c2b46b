import { listHosts } from '../../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../../base/text/message.ts';
import { findFile } from '../../../cluster/host-layout.ts';
import { fixedPeers } from '../../../cluster/members/queries.ts';
import { hasNoFullList } from '../../../cluster/rules/peer-list-rules.ts';
import type { FileDiff, WrittenFile } from '../../../host/files/file-diff.ts';
import { fileDiff } from '../../../host/files/file-diff.ts';
import { redactEnvironmentFile } from '../../../host/files/redaction.ts';
import { type FileState, isWorldReadable } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, type CheckContext, check, checkOn, predictable } from '../check.ts';
import {
  checkHostFacts,
  hostCheck,
  lookUpHost,
  resolvePeerList,
  toRuleContext,
  UNKNOWN_HOST,
  unreadableHostIssue,
} from '../host-lookup.ts';
import { whyNotEditable } from '../membership/peer-lists.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CheckIssue, inconclusive, warn } from '../result.ts';
import { symptomId } from '../symptoms.ts';

/** A function that returns the file as a step writes it, or null if that is not known. */
export type WrittenFileLookup = (context: CheckContext) => WrittenFile | null;

// Whether the file can be copied

/** Checks that the source host has an environment file and a unit that can be copied. */
export const sourceHasFiles = (from: HostAddress): Check =>
  hostCheck(from, 'reference', msg`${hostRef(from)} has the files to copy`, ({ file, unitFile }) => {
    if (file.state === 'unreadable')
      return inconclusive(msg`${file.path} on ${hostRef(from)} can't be read.`);
    if (file.state === 'missing') return msg`${hostRef(from)} has no ${file.path}. Choose another host.`;
    if (file.obstacle !== null)
      return msg`${file.path} on ${hostRef(from)} ${file.obstacle}. Correct it there first.`;
    if (unitFile.content !== null) return null;
    return msg`${hostRef(from)} has no weave unit that can be read. Choose another host.`;
  });

/**
 * Checks that PEERS on the source names all members and nobody else. All hosts get this list, so it must neither drop
 * a peer nor bring back a removed one.
 */
export const sourceListsAllPeers = (from: HostAddress, members: readonly HostAddress[]): Check => {
  const title = msg`PEERS on ${hostRef(from)} names all peers, and nobody else`;
  return hostCheck(from, symptomId('strangers'), title, ({ file }, context) => {
    // If no host has a full list, no other source would be better. The check `peersComeFromFile` reports that.
    if (hasNoFullList(toRuleContext(context), members)) return null;
    const listed = resolvePeerList(context, file.peers ?? []);
    const lacks = members.filter((id) => id !== from && !listed.includes(id));
    const extra = listed.filter((host) => !members.includes(host));
    const wrong: Message[] = [];
    if (lacks.length > 0) wrong.push(msg`lacks ${listHosts(lacks)}`);
    if (extra.length > 0) wrong.push(msg`names ${listHosts(extra)}, which is no peer`);
    if (wrong.length === 0) return null;
    return msg`PEERS on ${hostRef(from)} ${joinMessages(wrong, ' and ')}. Choose another host, or correct it there first.`;
  });
};

/** Returns why the file of the host `from`, if any, can't be copied, or `targetFile` can't be replaced; else null. */
function copyIssue(
  context: CheckContext,
  from: HostAddress | null,
  id: HostAddress,
  targetFile: FileState,
): CheckIssue {
  let sourceIssue: CheckIssue = null;
  if (from !== null) {
    const source = lookUpHost(context, from);
    if (source.facts === null) return unreadableHostIssue(source);
    const fileToCopy = source.facts.file;
    if (fileToCopy.state === 'missing') return msg`${hostRef(from)} has no ${fileToCopy.path} to copy.`;
    // The source is only read, so it need not be writable.
    sourceIssue = whyNotEditable(context, from, { ...fileToCopy, writable: true });
  }
  // The target is replaced, so its content is no obstacle.
  const targetIssue = whyNotEditable(context, id, { ...targetFile, obstacle: null });
  return mergeIssues([sourceIssue, targetIssue]);
}

/**
 * Checks that the file `path` can be written on the host `id`, and that the environment file of the host `from`
 * can be copied. `from` is null if nothing is copied. It is `UNKNOWN_HOST` if the source is not known yet.
 */
export const canWriteCopiedFile = (from: HostAddress | null, id: HostAddress, path: string): Check => {
  const title = msg`The file on ${hostRef(id)} can be written`;
  return predictable(
    checkOn(from ? [id, from] : [id], 'new-file', title, (context) => {
      if (from === UNKNOWN_HOST) return inconclusive('Which host to copy from is not known.');
      return checkHostFacts(context, id, (facts) => {
        const targetFile = findFile(facts, path);
        if (targetFile === undefined)
          return inconclusive(msg`${path} on ${hostRef(id)} was not read. Open the plan again.`);
        return copyIssue(context, from, id, targetFile);
      });
    }),
  );
};

/** Whether all that a diff hides is the line with the password, and every peer has exactly that line. */
const hidesOnlySharedPassword = (context: CheckContext, { named, runs }: FileDiff): boolean =>
  runs.length === 0 &&
  fixedPeers(context.view).length > 0 &&
  fixedPeers(context.view).every(({ id }) => {
    const facts = lookUpHost(context, id).facts;
    return [facts?.file, ...(facts?.setup?.otherFiles ?? [])].some((file) => {
      const parts = redactEnvironmentFile(file?.content?.reveal() ?? '');
      return fileDiff(
        [],
        parts.filter(({ sets }) => sets === 'WEAVE_PASSWORD'),
      ).named.same(named);
    });
  });

/** Whether it hides only the password of a cluster that runs nowhere yet. Any password suits all of its hosts. */
const hidesOnlyFirstPassword = ({ view }: CheckContext, { hidden, hiddenLines, runs }: FileDiff): boolean =>
  view.reports.length + runs.length === 0 && hiddenLines.length === 1 && hidden.includes('WEAVE_PASSWORD');

/**
 * Returns a check that warns if a file copied from the host `from` has content that its diff hides, such as secrets, or
 * runs other programs as root. A person must then accept that content.
 */
export const warnOfHiddenContent = (
  from: HostAddress,
  diff: (context: CheckContext) => FileDiff | null,
): Check =>
  predictable(
    check('hidden', msg`All that comes from ${hostRef(from)} is shown`, (context) => {
      const written = diff(context);
      const { hiddenLines: hidden = [], runs: programSettings = [], named: unredactedText } = written ?? {};
      if (hidden.length + programSettings.length === 0) return null;
      if (written && (hidesOnlySharedPassword(context, written) || hidesOnlyFirstPassword(context, written)))
        return null;
      const sentences: Message[] = [];
      if (hidden.length > 0)
        sentences.push(
          msg`The copy of ${hostRef(from)}'s files has ${hidden.join(' and ')}. What may be a secret is never shown, so read it on ${hostRef(from)}, and check that it suits every host.`,
        );
      if (programSettings.length > 0)
        sentences.push(
          msg`These settings decide which programs run as root. Copied from ${hostRef(from)}: ${programSettings.join(', ')}.`,
        );
      // `about` ties the user's acceptance to the full text of these settings, so it doesn't cover other values.
      return { ...warn(joinMessages(sentences)), about: unredactedText };
    }),
  );

// The result of the copy

/**
 * Whether the write would put a secret into a `target` that every user on its host can read. A setting that
 * `target` has already doesn't count, unless it is copied from a `source` that is private.
 */
export const exposesSecret = (
  { diff }: WrittenFile,
  target: FileState | undefined,
  source?: FileState,
): boolean => {
  if (target === undefined || !isWorldReadable(target)) return false;
  const isSourcePrivate = source !== undefined && !isWorldReadable(source);
  const addedSecretNames = diff.hidden;
  return addedSecretNames.some((name) => isSourcePrivate || target.settings[name] === undefined);
};

/** Checks that the file `path` on the host now has the content that the diff showed. */
export const fileWritten = (id: HostAddress, path: string, written: WrittenFileLookup): Check =>
  predictable(
    hostCheck(id, 'same-settings', msg`The file on ${hostRef(id)} is as it was shown`, (_, context) => {
      // The diff is computed anew against the file as it is now, so it is empty after a successful write.
      const differingLines = written(context)?.diff.lines.length;
      if (differingLines === undefined)
        return inconclusive(msg`What ${path} on ${hostRef(id)} should be is not known.`);
      return differingLines === 0 ? null : msg`${path} on ${hostRef(id)} is not what it should be.`;
    }),
  );
