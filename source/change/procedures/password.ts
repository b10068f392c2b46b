import { memoize } from '../../base/memoize.ts';
import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { Secret } from '../../base/text/secret.ts';
import { parseEnvironmentFile } from '../../host/files/environment-file.ts';
import { compareNumerically } from '../../host/release.ts';
import {
  assignPassword,
  factsAfterEdit,
  nextPassword,
  restoreBackup,
} from '../../host/startup/settings-edit.ts';
import { type CheckContext, check, readsOn } from '../checks/check.ts';
import {
  linksEncrypted,
  passwordInUse,
  passwordReachesWeave,
  warnOfOpenNetwork,
  warnOfWeakEncryption,
} from '../checks/config/password.ts';
import { checkHostFacts, lookUpHost, withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { fastdpWorksWithPassword } from '../checks/network/fastdp.ts';
import { exceptPresentSettings } from '../checks/service/start.ts';
import { defineParams } from '../params.ts';
import { type Checklist, defineProcedure, type ProcedureInput } from '../procedure.ts';
import { defineState, flagField, type SavedState } from '../saved-state.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { captureFileModes, editSettingsSteps } from '../steps/edit-settings.ts';
import { restartTogether } from '../steps/restart-together.ts';
import { hostAddresses } from '../steps/step.ts';
import { type NewPassword, passwordParams } from './params/password.ts';
import { warnOfShortPassword, warnOfSubstitute } from './params/password-warnings.ts';
import {
  captureForRollback,
  describeNoRollback,
  settingsRollbackSteps,
  undoByRollback,
  whenToRollBack,
} from './settings-rollback.ts';

// The `password` command, which sets, changes or removes the password with which weave encrypts. It edits the
// environment files of all peers, and then restarts them together. The password is kept out of the saved state, so much
// of this file is about how a change that was interrupted and resumed finds it again.

/**
 * `isOnFirstHost`: the first host has the new password in its files, from where whoever resumes reads it. A host that
 * takes the place of one that was left out has its own copy.
 */
const passwordState = defineState({
  isOnFirstHost: flagField('password-written'),
});

/**
 * Returns the functions that find the password to write. It is never saved, so a resumed change reads it from the host
 * whose files are written first. `password` is null if the change removes it.
 */
function passwordLookup(runId: string, all: readonly string[], password: NewPassword | null) {
  /** A host that was left out doesn't count: it may have missed the password, and checks no longer see it. */
  const firstHostOf = (saved: SavedState): string => withoutLeftOutHosts({ saved }, all)[0] ?? '';
  const flagOwner = (firstHost: string) => (firstHost === all[0] ? undefined : firstHost);
  /** The first host may take several steps, one per file. So the flag is set only by the steps of later hosts. */
  const captureFlag = ({ saved }: CheckContext, id: string): SavedState => {
    const firstHost = firstHostOf(saved);
    const isLater = all.indexOf(id) > all.indexOf(firstHost);
    return isLater ? passwordState.write({ isOnFirstHost: true }, flagOwner(firstHost)) : {};
  };
  /** Whether the first host has the new password: by the saved state, or because its file differs from the backup. */
  const hasReachedFirstHost = (context: CheckContext): boolean => {
    const firstHost = firstHostOf(context.saved);
    const { facts } = lookUpHost(context, firstHost);
    // `nextPassword` is the password that the files give weave at its next start: empty for none, null if unknown.
    const inBackup = facts && nextPassword(factsAfterEdit(facts, restoreBackup(runId)));
    const differsFromBackup = inBackup !== null && inBackup !== nextPassword(facts);
    return passwordState.read(context.saved, flagOwner(firstHost)).isOnFirstHost ?? differsFromBackup;
  };
  /** Returns the password to write; null to remove it, and undefined if it isn't known now. */
  const passwordToWrite = memoize((context: CheckContext): Secret | null | undefined => {
    if (password === null) return null;
    if (password.secret) return password.secret;

    // The change was resumed, so the password is no longer in memory. Read it back from the first host.
    // If it was never written there, use `substitute`, a password that was generated on resume.
    const onFirstHost = nextPassword(lookUpHost(context, firstHostOf(context.saved)).facts);
    if (onFirstHost === null) return undefined;
    if (!hasReachedFirstHost(context)) return password.substitute;
    return onFirstHost ? new Secret(onFirstHost) : undefined;
  });
  /** Names the host that a resumed change waits for, so that a person can go on without it. */
  const firstHostIsRead = check('password-source', 'The host with the new password can be read', (context) =>
    checkHostFacts(context, firstHostOf(context.saved), () => null),
  );
  return { firstHostOf, captureFlag, firstHostIsRead, passwordToWrite };
}

/** Returns the texts of the change that sets a password on the peers `all`. */
function describeNewPassword({ isChosen }: NewPassword, all: readonly string[]): Omit<Checklist, 'steps'> {
  const origin = isChosen
    ? 'The new password is the one that you gave.'
    : 'The new password is generated, and never shown.';
  const askPassword = consoleCommand('password', '--ask-password');
  const turnOff = consoleCommand('password', '--off');
  return {
    title: 'Set a new password on all peers',
    about: [origin],
    aboutHosts: (context) => {
      const reports = all.map((id) => lookUpHost(context, id).report);
      const notes: string[] = [];
      if (!reports.some((report) => report?.encryption))
        notes.push('Encryption is off now. This turns it on.');
      if (reports.some((report) => report?.hasFastdp))
        notes.push(
          'Fast datapath encrypts with ESP (IP protocol 50), which must pass between all hosts. Otherwise their links fall back to the slower sleeve.',
        );
      return [...notes, ...describeNoRollback(context, all)];
    },
    choice: () => ({
      does: 'type a password of your own',
      label: 'own password',
      args: { askPassword: true },
    }),
    afterwards:
      'The password is in the environment file of each peer. The backups beside it have the old one, if there was one.',
    undo: msg`${askPassword}, and type the old one from a backup of the environment file. If there was none: ${turnOff}.`,
  };
}

/** Returns the texts of the change that removes the password from the peers `all`. */
const describeRemoval = (all: readonly string[]): Omit<Checklist, 'steps'> => ({
  title: 'Turn encryption off on all peers',
  aboutHosts: (context) => describeNoRollback(context, all),
  undo: msg`${consoleCommand('password')}.`,
});

/**
 * Builds the steps that write a new password on all peers, or remove it if `password` is null, and restart
 * them together.
 */
const buildChecklist = (
  { id: runId, members: unsortedMembers }: ProcedureInput,
  password: NewPassword | null,
): Checklist => {
  // Whoever resumes may have another order in the config, but must find the same first host.
  const members = unsortedMembers.toSorted((a, b) => compareNumerically(a.address, b.address));
  const all = hostAddresses(members);
  const { firstHostOf, captureFlag, firstHostIsRead, passwordToWrite } = passwordLookup(runId, all, password);
  const { kind } = password ? setPassword : removePassword;
  const verb = password ? 'Write the new password' : 'Remove the password';
  const restart = restartTogether(members, 'It would keep the old password, and be cut off.');
  const resultChecks = [passwordInUse(all), linksEncrypted(all, password !== null)];
  const preCheckStep = preCheck({
    why: 'Every peer must get the change, and be able to start with it.',
    preconditions: [
      ...exceptPresentSettings(restart.preconditions),
      passwordReachesWeave(all, passwordToWrite),
      ...(password ? [fastdpWorksWithPassword(all)] : []),
      ...(password ? [warnOfWeakEncryption(all), warnOfShortPassword(password)] : [warnOfOpenNetwork(all)]),
    ],
    saveState: (context) => ({
      ...restart.saveState(context),
      ...captureForRollback(context, all),
      ...(password && captureFileModes(context, members)),
    }),
  });
  const stepsFrom = (firstHost: string) => [
    preCheckStep,
    ...members.flatMap((peer) =>
      editSettingsSteps(runId, peer, {
        name: 'password',
        undo: undoByRollback,
        title: msg`${verb} on ${hostRef(peer.address)}`,
        label: password ? 'write new password' : 'remove password',
        why: 'Nothing restarts yet. Until the next step, a peer that reboots is cut off.',
        group: { id: 'password', title: (hosts) => `${verb} on ${hosts} peers` },
        edit: (context) => {
          const secret = passwordToWrite(context);
          return secret === undefined ? null : assignPassword(secret);
        },
        ...(password && {
          // A resumed change needs the first host's files and backups to find the password.
          editReads: password.secret ? [] : readsOn([firstHost], 'backups'),
          // The file that gets the password also gets mode 600.
          isPrivate: (text, context) =>
            parseEnvironmentFile(text).entries.some(
              ({ value }) => value === passwordToWrite(context)?.reveal(),
            ),
          preconditions: [
            ...(password.secret || peer.address === firstHost ? [] : [firstHostIsRead]),
            warnOfSubstitute(
              password,
              (context) => passwordToWrite(context) === password.substitute,
              all.slice(0, all.indexOf(firstHost)),
            ),
          ],
          saveState: (context) => captureFlag(context, peer.address),
        }),
      }),
    ),
    {
      stop: restart.step({
        preconditions: [passwordReachesWeave(all, passwordToWrite)],
        postconditions: resultChecks,
        undo: undoByRollback,
      }),
    },
    finalCheck({ preconditions: [...restart.finalChecks, ...resultChecks] }),
  ];
  const usualSteps = stepsFrom(firstHostOf({}));
  const texts = password ? describeNewPassword(password, all) : describeRemoval(all);
  return {
    ...texts,
    steps: (saved) => (firstHostOf(saved) === all[0] ? usualSteps : stepsFrom(firstHostOf(saved))),
    rollback: {
      title: 'Roll back the change of the password',
      ...whenToRollBack,
      steps: (saved) => [preCheckStep, ...settingsRollbackSteps({ id: runId, kind, members }, saved)],
    },
  };
};

/**
 * Turns encryption on or changes the password. Peers with different passwords refuse each other, so all
 * restart together.
 */
export const setPassword = defineProcedure({
  kind: 'password',
  command: 'password',
  description: 'turn encryption on, or change the password',
  phrase: () => 'set a new password',
  scope: 'cluster',
  params: passwordParams,
  key: { name: 'E' },
  effect: 'restarts-all',
  build: (input) => buildChecklist(input, input.params),
});

/** Turns encryption off on all peers. */
export const removePassword = defineProcedure({
  kind: 'password-off',
  command: 'password',
  variant: {
    flag: 'off',
    description: 'remove the password, and so turn encryption off',
    conflicts: ['passwordFile', 'askPassword'],
  },
  description: 'turn encryption off',
  phrase: () => 'turn encryption off',
  scope: 'cluster',
  params: { ...defineParams({ args: {}, example: {}, parse: () => null }), hidesWords: true },
  effect: 'restarts-all',
  build: (input) => buildChecklist(input, null),
});
