import { listUpTo } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isBackupOf, storedFiles } from '../../host/startup/stored-files.ts';
import { type Check, type CheckContext, checkOn, onlyInPlan, readsOn } from '../checks/check.ts';
import { checkFact } from '../checks/facts.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { wasExpelled } from '../checks/membership/expulsion.ts';
import { warn } from '../checks/result.ts';
import { defineState, flagField, listField, numberField, type SavedState } from '../saved-state.ts';

// A host that has had the password may still know it, whatever a change deletes there. Only a new password ends that.

export const WHERE_IT_STAYS = "containerd's database, and perhaps in journals and backups";

export const CHANGE_PASSWORD = msg`Change the password, for which all containers lose the weave network for several seconds: ${consoleCommand('password')}.`;

const state = defineState({
  /** Whether the cluster had a password when the host left. */
  hadPassword: flagField('had-password'),
  /** The first of the files with the password that no change has written, and their number. */
  copies: listField('password-copies'),
  copyCount: numberField('password-copy-count'),
});

const MAX_NAMED = 10;

/** Whether the cluster that the host `id` leaves has a password. */
const encrypts = (context: CheckContext, id: HostAddress): boolean =>
  Boolean(lookUpHost(context, id).report?.encryption) ||
  context.view.reports.some(({ report }) => report.encryption);

/** Returns those of the files with the password that are neither weave's nor the console's backups. */
function foreignCopies(facts: HostFacts, paths: readonly string[]): readonly string[] {
  const own = storedFiles(facts).flatMap(({ name, path }) => [name, path]);
  const isOwn = (path: string) =>
    own.some((file) => file === path || isBackupOf(path, file)) || facts.setup?.backups?.includes(path);
  return paths.filter((path) => !isOwn(path)).map(displayPath);
}

/** Warns of other files with the password on a host that leaves. They are somebody's own, so no change deletes them. */
export const warnOfPasswordCopies = (id: HostAddress): Check => ({
  ...onlyInPlan(
    checkOn(
      readsOn([id], 'copies'),
      'password-copies',
      msg`No other file on ${hostRef(id)} has the password`,
      (context) => {
        const { facts } = lookUpHost(context, id);
        if (!facts || !encrypts(context, id)) return null;
        return checkFact(context, id, 'passwordCopies', (paths) => {
          const copies = foreignCopies(facts, paths);
          if (copies.length === 0) return null;
          return warn(
            msg`${hostRef(id)} also has a password in ${listUpTo(copies, MAX_NAMED)}, which this change leaves alone. Delete it there afterwards.`,
          );
        });
      },
    ),
  ),
  isQuiet: true,
});

/** Returns, as saved state, whether a host that leaves has had the password, and where else it has it. */
export function capturePassword(context: CheckContext, id: HostAddress): SavedState {
  if (!encrypts(context, id)) return {};
  const { facts } = lookUpHost(context, id);
  const copies = facts ? foreignCopies(facts, knownValue(facts.passwordCopies) ?? []) : [];
  return state.write({
    hadPassword: true,
    ...(copies.length > 0 && { copies: copies.slice(0, MAX_NAMED), copyCount: copies.length }),
  });
}

/** Whether only a new password keeps out the host that a change has removed. */
export const needsNewPassword = (saved: SavedState): boolean =>
  state.read(saved).hadPassword === true || wasExpelled(saved);

/** Says that the host may still know the password, and what helps; undefined if there was none. */
export function describePasswordOutside(
  saved: SavedState,
  id: HostAddress,
  advice: Message = CHANGE_PASSWORD,
): Message | undefined {
  const { hadPassword, copies, copyCount } = state.read(saved);
  if (!hadPassword) return wasExpelled(saved) ? advice : undefined;
  const files = copies ? ` It is also in ${listUpTo(copies, MAX_NAMED, copyCount)}.` : '';
  return msg`${hostRef(id)} may still know the password: it stays in ${WHERE_IT_STAYS}.${files} ${advice}`;
}
