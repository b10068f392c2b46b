import { listHosts, listNames } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { REDACTED } from '../../base/text/secret.ts';
import { findFile } from '../../cluster/host-layout.ts';
import { isReadAsRoot } from '../../host/facts/account.ts';
import { fileItems } from '../../host/files/environment-file.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { environmentFiles } from '../../host/startup/effective-unit.ts';
import { hasPassword, retiredEnvironmentText, retiredUnitText } from '../../host/startup/retired-files.ts';
import { nextPassword } from '../../host/startup/settings-edit.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import {
  filesWithOwnBackups,
  isBackupOf,
  isSameFile,
  lacksOrigin,
  mayBeMounted,
  type StoredFile,
  storedFiles,
} from '../../host/startup/stored-files.ts';
import { deleteBackups } from '../../remote/edit-file.ts';
import {
  type Check,
  type CheckContext,
  checkOn,
  onlyInPlan,
  predictable,
  readsOnlyFiles,
} from '../checks/check.ts';
import { hostCheck, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { type CheckIssue, inconclusive, warn } from '../checks/result.ts';
import type { TargetedInput } from '../procedure.ts';
import { defineState, flagField, listField, type SavedState, textField } from '../saved-state.ts';
import { type CommandAction, commandAction } from './action.ts';
import { alsoChecking, alsoSaving, step } from './builders.ts';
import { environmentFileEdit } from './files.ts';
import { capturePassword, warnOfPasswordCopies } from './password-outside.ts';
import { hostAddresses, type Step, type StepFields } from './step.ts';
import { undoByHand } from './undo.ts';
import { unitFileEdit } from './unit.ts';

// The steps that take the list of peers and the password out of the files of a removed host. They leave alone a file
// that a member also reads. The last step deletes the backups, also those of these edits.

/** The leaving host, and the hosts that are members after it has left. */
type Retirement = Pick<TargetedInput, 'id' | 'target' | 'others' | 'newHosts'>;

const membersOf = ({ others, newHosts }: Retirement) => [...new Set(hostAddresses([...others, ...newHosts]))];

/** The pre-check decides which files are shared. After an edit, a network file system shows hosts different versions. */
const state = defineState({
  /** The files that a member reads, or may read. They stay as they are. */
  sharedFiles: listField('shared-files'),
  /** Those of them that have peers or the password, and that a member was seen to read. */
  keptFiles: listField('kept-files'),
  /** The others that have peers or the password. */
  keptInDoubt: listField('kept-in-doubt'),
  /** Whether a host that is removed as dead lets the change edit its files. */
  isEditable: textField('dead-host-editable'),
  /** Set if the pre-check could not read the host. */
  wasUnread: flagField('dead-host-unread'),
});

/** Returns the members that read a file of the leaving host, and those of which that is unknown. */
function readersOf(plan: Retirement, file: StoredFile, context: CheckContext) {
  const reads = (id: HostAddress): boolean | null => {
    const { facts } = lookUpHost(context, id);
    if (!facts) return mayBeMounted(file) ? null : false;
    const answers = storedFiles(facts).map((other) => isSameFile(file, other));
    return answers.includes(true) || (answers.includes(null) ? null : false);
  };
  const members = Map.groupBy(membersOf(plan), reads);
  const [seen = [], possible = []] = [members.get(true), members.get(null)];
  return { seen, possible, hasAny: seen.length + possible.length > 0 };
}

/** Null if the pre-check has saved nothing, and the host doesn't say where the file is stored. */
function isShared(plan: Retirement, file: StoredFile, context: CheckContext): boolean | null {
  const { sharedFiles, wasUnread } = state.read(context.saved);
  if (sharedFiles) return sharedFiles.includes(file.name);
  if (lacksOrigin(file)) return null;
  return mayBeMounted(file) || (wasUnread === true && readersOf(plan, file, context).hasAny);
}

/** Returns, as saved state, whether the files of a host that is removed as dead can be edited now. */
export function captureEditable(context: CheckContext, id: HostAddress): SavedState {
  const { facts } = lookUpHost(context, id);
  const isEditable =
    facts !== null &&
    isReadAsRoot(facts) &&
    environmentFiles(facts).every((file) => file.state !== 'unreadable');
  if (isEditable) return state.write({ isEditable: 'yes' });
  return wasEditable(context.saved) ? state.write({ isEditable: 'no' }) : {};
}

/** Whether `captureEditable` has last found that they can. */
export const wasEditable = (saved: SavedState): boolean => state.read(saved).isEditable === 'yes';

/** Says in which files the removed host keeps peers or the password; undefined if in none. */
export function describeSharedFiles(saved: SavedState): string | undefined {
  const { keptFiles = [], keptInDoubt = [] } = state.read(saved);
  const clause = (names: readonly string[], verb: string) =>
    names.length > 0 ? `${listNames(names.map(displayPath))}, which it ${verb} with the members` : [];
  const places = [clause(keptFiles, 'shares'), clause(keptInDoubt, 'may share')].flat();
  if (places.length === 0) return undefined;
  return `The removed host can still read any peers and password in ${places.join(', and in ')}.`;
}

/** Returns the passwords to look for. A member still has the one that an earlier edit has taken from the host. */
const passwordsOf = (plan: Retirement, context: CheckContext): readonly string[] =>
  [plan.target.address, ...membersOf(plan).slice(0, 1)]
    .flatMap((id) => nextPassword(lookUpHost(context, id).lastFacts) || [])
    .filter((password) => password !== REDACTED);

/** Returns a file of the leaving host with its text before and after the edit; null if it was not read. */
function retire(plan: Retirement, facts: HostFacts, name: string, context: CheckContext) {
  const isEnvironment = environmentFiles(facts).some((file) => file.name === name);
  const file = name === facts.unitFile.path ? facts.unitFile : findFile(facts, name);
  if (!file || ('state' in file && file.state === 'unreadable')) return null;
  const text = file.content?.reveal() ?? '';
  const retiredText = isEnvironment ? retiredEnvironmentText : retiredUnitText;
  return { mode: file.mode, text, retired: retiredText(facts, text, passwordsOf(plan, context)) };
}

/** Whether a file of the leaving host has peers or the password. */
function needsEdit(plan: Retirement, facts: HostFacts, { name }: StoredFile, context: CheckContext): boolean {
  const file = retire(plan, facts, name, context);
  return file !== null && file.text !== file.retired;
}

/** Says why a file that members read, or may read, stays as it is, and what helps. */
function describeSharing(plan: Retirement, file: StoredFile, context: CheckContext): Message {
  const [host, path] = [hostRef(plan.target.address), displayPath(file.name)];
  const { seen, possible } = readersOf(plan, file, context);
  const kept = 'so that file keeps its peers and any password';
  const advice = file.origin?.isMounted
    ? msg`Afterwards, take it away from ${host} alone, by deleting its link or its mount.`
    : msg`It is stored on ${host}, so move it before you turn that host off.`;
  if (seen.length > 0) return msg`${host} shares ${path} with ${listHosts(seen)}, ${kept}. ${advice}`;
  const silent = lacksOrigin(file)
    ? [plan.target.address]
    : possible.filter((id) => lookUpHost(context, id).facts !== null);
  const sharing = msg`${host} may share ${path} with ${listHosts(possible)}`;
  if (silent.length === 0) return msg`${sharing}, which can't be read, ${kept}. ${advice}`;
  return msg`${sharing}, ${kept}. On ${listHosts(silent)}, stat and awk did not tell where it is stored. Make them work there and begin again, or edit the file afterwards if only ${host} reads it.`;
}

const deleteOrChange = msg`Delete it there afterwards, or change it: ${consoleCommand('password')}.`;

/** Says that a file keeps the list of peers or the password, and why. */
function keptIssue(plan: Retirement, facts: HostFacts, file: StoredFile, context: CheckContext): CheckIssue {
  if (needsEdit(plan, facts, file, context) && readersOf(plan, file, context).hasAny)
    return warn(describeSharing(plan, file, context));
  const [host, path] = [hostRef(plan.target.address), displayPath(file.name)];
  const { retired = '' } = retire(plan, facts, file.name, context) ?? {};
  const names = fileItems(retired).flatMap(
    (item) => (hasPassword(item.text, passwordsOf(plan, context)) && item.name) || [],
  );
  if (names.length === 0) return null;
  return warn(
    msg`${path} on ${host} also has weave's password in ${listNames(names)}, which this change leaves alone. ${deleteOrChange}`,
  );
}

/** Warns if a peer encrypts with a password that neither its unit nor its environment files have, as from a script. */
function foreignPasswordIssue(id: HostAddress, context: CheckContext): CheckIssue {
  const { facts, report } = lookUpHost(context, id);
  if (!facts || !report?.encryption || analyzeStartup(facts).list.kind === 'no-unit') return null;
  const password = nextPassword(facts);
  if (password && password !== REDACTED && !/^(?:\$\(|`)/.test(password)) return null;
  return warn(
    msg`${hostRef(id)} gets its password from a place that this change leaves alone. ${deleteOrChange}`,
  );
}

/** Returns the pre-check of a change that ends with `retireFilesSteps`. It warns of what the host will keep. */
export function beforeRetiring(plan: Retirement, preCheck: Step): Step {
  const id = plan.target.address;
  const check = checkOn(
    [id],
    'password-found',
    msg`PEERS and the password on ${hostRef(id)} can be deleted`,
    (context) => {
      const { facts } = lookUpHost(context, id);
      const kept = facts ? storedFiles(facts).map((file) => keptIssue(plan, facts, file, context)) : [];
      return mergeIssues([foreignPasswordIssue(id, context), ...kept]);
    },
  );
  const save = (context: CheckContext): SavedState => {
    const { facts } = lookUpHost(context, id);
    if (!facts) return state.write({ wasUnread: true });
    const files = storedFiles(facts);
    const shared = files.filter((file) => readersOf(plan, file, context).hasAny);
    if (shared.length === 0 && !files.some(mayBeMounted)) return {};
    const kept = Map.groupBy(
      shared.filter((file) => needsEdit(plan, facts, file, context)),
      (file) => readersOf(plan, file, context).seen.length > 0,
    );
    const namesOf = (some: readonly StoredFile[] = []) => some.map(({ name }) => name);
    return state.write({
      sharedFiles: namesOf(shared),
      keptFiles: namesOf(kept.get(true)),
      keptInDoubt: namesOf(kept.get(false)),
    });
  };
  const checks = [onlyInPlan({ ...check, isQuiet: true }), warnOfPasswordCopies(id)];
  return alsoSaving(alsoChecking(preCheck, checks), (context) => ({
    ...save(context),
    ...capturePassword(context, id),
  }));
}

/** An edit of one file. */
type Edit = Pick<ReturnType<typeof unitFileEdit>, 'action' | 'diff'> & { readonly id: string };

/** Returns the edits of all files. The one with the list comes last, since it tells the password to look for. */
function editsOf(plan: Retirement): readonly Edit[] {
  const { id: runId, target } = plan;
  const { address, environmentFile, layout } = target;
  /** `path` is null for the unit. */
  const edited = (path: string | null, context: CheckContext) => {
    const { facts } = lookUpHost(context, address);
    const name = path === null ? facts?.unitFile.path : findFile(facts, path)?.name;
    const file = facts && name !== undefined && retire(plan, facts, name, context);
    if (!file) return null;
    const stored = storedFiles(facts).find((one) => one.name === name);
    const stays = stored !== undefined && isShared(plan, stored, context);
    if (stays === null && file.text !== file.retired) return null;
    return { path, mode: file.mode, text: stays ? file.text : file.retired };
  };
  const ofEnvironment = (path: string) =>
    environmentFileEdit(runId, target, { path, text: (context) => edited(path, context)?.text ?? null });
  const dropIns = (layout?.unitFiles ?? []).filter((path) => path.endsWith('.conf'));
  const others = [
    ...(layout?.environmentFiles ?? []).map(ofEnvironment),
    ...[null, ...dropIns].map((path) =>
      unitFileEdit(runId, target, { path }, (context) => edited(path, context)),
    ),
  ];
  // The file with the list counts as the first.
  return [
    ...others.map((edit, index) => ({ ...edit, id: `retire-lines-${index + 2}` })),
    { ...ofEnvironment(environmentFile), id: 'retire-file' },
  ];
}

/** Returns a check of the files of the removed host. */
const filesCheck = (id: string, find: Parameters<typeof hostCheck>[3]): Check =>
  readsOnlyFiles(
    hostCheck(
      id,
      'file-retired',
      msg`Weave's files on ${hostRef(id)} have neither PEERS nor a password`,
      find,
    ),
  );

function editIssue(id: string, { action, diff }: Edit, context: CheckContext): CheckIssue {
  const [path, lines] = [displayPath(action.file?.path ?? ''), diff(context)?.lines];
  if (lines === undefined) return inconclusive(msg`${path} on ${hostRef(id)} can't be read.`);
  return lines.length === 0 ? null : msg`${path} on ${hostRef(id)} still has PEERS or a password.`;
}

const ownFiles = (plan: Retirement, facts: HostFacts, context: CheckContext) =>
  filesWithOwnBackups(facts, (file) => isShared(plan, file, context) !== false);

/** Returns the steps after which a removed host doesn't rejoin by a manual start. */
export function retireFilesSteps(plan: Retirement, saved: SavedState): readonly Step[] {
  const id = plan.target.address;
  const title = msg`Delete PEERS and the password on ${hostRef(id)}`;
  const label = 'clean config';
  const retireStep = (fields: StepFields<'id' | 'action' | 'postconditions'>) =>
    step({
      title,
      label,
      group: { id: 'retire', title: () => title, label: () => label },
      why:
        describeSharedFiles(saved) ??
        msg`Then a start of weave on ${hostRef(id)} no longer joins it to the cluster. Its other settings stay.`,
      on: id,
      optional: msg`only if the disk of ${hostRef(id)} will be wiped`,
      preconditions: canRunAsRoot(id).map(readsOnlyFiles),
      undo:
        membersOf(plan).length > 0
          ? undoByHand(msg`Add ${hostRef(id)} again, which copies them from a peer.`)
          : undoByHand('Create a new cluster, which writes them anew.'),
      ...fields,
    });
  const edits = editsOf(plan);
  const deletion: CommandAction['command'] = (context) => {
    const { facts } = lookUpHost(context, id);
    return facts && deleteBackups(ownFiles(plan, facts, context));
  };
  const nothingLeft = filesCheck(id, (facts, context) => {
    const own = ownFiles(plan, facts, context);
    const left = facts.setup?.backups?.find((backup) => own.some((path) => isBackupOf(backup, path)));
    if (left !== undefined) return msg`${displayPath(left)} on ${hostRef(id)} is still there.`;
    return mergeIssues(edits.map((edit) => editIssue(id, edit, context)));
  });
  return [
    ...edits.map((edit) =>
      retireStep({
        id: edit.id,
        action: {
          ...edit.action,
          isRare: true,
          file: edit.action.file && { ...edit.action.file, isRetired: true },
        },
        postconditions: [predictable(filesCheck(id, (_, context) => editIssue(id, edit, context)))],
      }),
    ),
    retireStep({
      id: 'retire-backups',
      action: commandAction(deletion, {
        file: { path: plan.target.environmentFile, isRetired: true },
        predict: (facts) => facts,
      }),
      postconditions: [nothingLeft],
    }),
  ];
}
