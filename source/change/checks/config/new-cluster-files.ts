import { mostCommon } from '../../../base/majority.ts';
import { listHosts, listNames } from '../../../base/text/formatting.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { copyEnvironmentFile, sharedSettings } from '../../../host/files/environment-edit.ts';
import { listSettingNames } from '../../../host/files/redaction.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { withoutApi } from '../../../host/startup/docker-api.ts';
import { launchPeers } from '../../../host/startup/startup.ts';
import { type Check, type CheckContext, check, checkOn, predictable } from '../check.ts';
import { checkFactsOfEach, lookUpHost, readableHosts, resolvePeerList } from '../host-lookup.ts';
import { whyNotEditable } from '../membership/peer-lists.ts';
import { mergeIssues } from '../merge-results.ts';
import { warn } from '../result.ts';
import { symptomId } from '../symptoms.ts';

// Checks for a new cluster, whose hosts all get a copy of one host's environment file.

/** Returns the settings in a host's environment file that should be the same on all hosts, by name. */
const sharedFileSettings = (context: CheckContext, id: HostAddress): ReadonlyMap<string, string> =>
  sharedSettings(withoutApi(lookUpHost(context, id).facts?.file.content?.reveal() ?? ''));

/**
 * Returns the host whose environment file has the most shared settings, or null if no host has a file. A new
 * cluster copies that file to all hosts.
 */
export const hostWithMostSettings = (
  context: CheckContext,
  ids: readonly HostAddress[],
): HostAddress | null =>
  readableHosts(context, ids)
    .filter((id) => lookUpHost(context, id).facts?.file.state === 'there')
    .toSorted((a, b) => sharedFileSettings(context, b).size - sharedFileSettings(context, a).size)[0] ?? null;

/**
 * Checks that every environment file can be replaced by the one with the most settings, without losing or
 * changing any.
 */
export const noSettingLost = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'files-fit', 'No setting in the files gets lost', (context) => {
    const from = hostWithMostSettings(context, ids);
    const kept = from === null ? new Map() : sharedFileSettings(context, from);
    return checkFactsOfEach(context, readableHosts(context, ids), ({ file }, id) => {
      const lost = [...sharedFileSettings(context, id)].flatMap(([name, value]) =>
        kept.get(name) === value ? [] : name,
      );
      if (lost.length === 0) return whyNotEditable(context, id, file);
      const names = listSettingNames(lost, undefined, file.content?.reveal());
      const advice = 'Make them the same by hand.';
      return msg`${file.path} on ${hostRef(id)} sets ${names} otherwise than ${hostRef(from)}. ${advice}`;
    });
  });

/**
 * Returns a check that warns if PEERS on a readable host names a host outside `ids`, because the new list drops that
 * entry.
 */
export const noPeerEntryDropped = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, symptomId('strangers'), 'PEERS names nobody else', (context) =>
    mergeIssues(
      readableHosts(context, ids).map((host) => {
        const droppedEntries = resolvePeerList(
          context,
          launchPeers(lookUpHost(context, host).facts) ?? [],
        ).filter((entry) => !ids.includes(entry));
        if (droppedEntries.length === 0) return null;
        return warn(
          msg`PEERS on ${hostRef(host)} names ${listNames(droppedEntries)}, which is no host of the new cluster. The new list drops it.`,
        );
      }),
    ),
  );

/** Checks that all readable hosts have the same environment file, byte for byte, except for host-specific settings. */
export const sameEnvironmentFiles = (ids: readonly HostAddress[]): Check =>
  predictable(
    check('same-files', 'Every host has the same environment file', (context) => {
      const hostsRead = readableHosts(context, ids).filter((id) => lookUpHost(context, id).facts !== null);
      const files = hostsRead.map((id) => {
        const text = lookUpHost(context, id).facts?.file.content?.reveal() ?? '';
        // A copy onto an empty file leaves out the host-specific settings.
        return { id, sharedText: withoutApi(copyEnvironmentFile(text, '') ?? '') };
      });
      const usualText = mostCommon(files.map(({ sharedText }) => sharedText));
      const differing = files.filter(({ sharedText }) => sharedText !== usualText).map(({ id }) => id);
      if (differing.length === 0) return null;
      return msg`The environment file on ${listHosts(differing)} differs from the others. Make them the same by hand.`;
    }),
  );
