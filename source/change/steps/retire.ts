import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { REDACTED } from '../../base/text/secret.ts';
import { findFile } from '../../cluster/host-layout.ts';
import { redactEnvironmentFile } from '../../host/files/redaction.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import type { FileState, HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { withEnvironmentFile } from '../../host/predicted-facts.ts';
import { environmentFiles } from '../../host/startup/effective-unit.ts';
import { isOnlyWeaves, retiredEnvironmentText, retiredUnitText } from '../../host/startup/retired-files.ts';
import { nextPassword } from '../../host/startup/settings-edit.ts';
import { analyzeStartup, passedVariables } from '../../host/startup/startup.ts';
import { fileUnchangedCodes, retireEnvironmentFile } from '../../remote/edit-file.ts';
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
import { inconclusive, warn } from '../checks/result.ts';
import type { TargetedInput } from '../procedure.ts';
import { type CommandAction, commandAction } from './action.ts';
import { step } from './builders.ts';
import { environmentFileEdit } from './files.ts';
import type { Step, StepFields } from './step.ts';
import { undoByHand } from './undo.ts';
import { unitFileEdit } from './unit.ts';

// The steps that leave a removed host without the list of peers and without the password. Files that have other lines
// too are edited. The last step deletes the file that has only weave's, and all backups, also those of these edits.

/** An edit of one file. `stays` says whether the file needs none, and is null if it could not be read. */
type Edit = {
  readonly path: string;
  readonly action: CommandAction;
  readonly stays: (context: CheckContext) => boolean | null;
};

const isDeleted = (facts: HostFacts, file: FileState): boolean =>
  file.name === facts.file.name && isOnlyWeaves(facts, file);

function environmentEdit({ id: runId, target }: TargetedInput, path: string): Edit {
  const fileOf = (context: CheckContext) => findFile(lookUpHost(context, target.address).facts, path);
  const { action, diff } = environmentFileEdit(runId, target, {
    path,
    text: (context) => {
      const [{ facts }, file] = [lookUpHost(context, target.address), fileOf(context)];
      if (!facts || !file) return null;
      if (file.state === 'missing' || isDeleted(facts, file)) return file.content?.reveal() ?? '';
      return retiredEnvironmentText(facts, file);
    },
  });
  return { path, action, stays: (context) => (diff(context) ? diff(context)?.lines.length === 0 : null) };
}

/** `path` is that of a drop-in, or null for the unit itself. */
function unitEdit({ id: runId, target }: TargetedInput, path: string | null): Edit {
  const { action, diff } = unitFileEdit(runId, target, { path }, (context) => {
    const { facts } = lookUpHost(context, target.address);
    const file = path === null ? facts?.unitFile : findFile(facts, path);
    if (!facts || !file) return null;
    return { path, mode: file.mode, text: retiredUnitText(facts, file.content?.reveal() ?? '') };
  });
  const stays = (context: CheckContext) => (diff(context) ? diff(context)?.lines.length === 0 : null);
  return { path: action.file?.path ?? '', action, stays };
}

/** Returns a check of the files of the removed host. */
const filesCheck = (id: string, find: Parameters<typeof hostCheck>[3]): Check =>
  readsOnlyFiles(hostCheck(id, 'file-retired', msg`${hostRef(id)} has neither PEERS nor a password`, find));

function editIssue(id: string, { path, stays }: Edit, context: CheckContext) {
  const isDone = stays(context);
  if (isDone === null) return inconclusive(msg`${displayPath(path)} on ${hostRef(id)} can't be read.`);
  return isDone ? null : msg`${displayPath(path)} on ${hostRef(id)} still has PEERS or a password.`;
}

/** Returns the action that deletes the file with the list of peers, if that is weave's alone, and all backups. */
function deletion({ target }: TargetedInput): CommandAction {
  const command = (context: CheckContext) => {
    const { facts } = lookUpHost(context, target.address);
    if (!facts || facts.file.state === 'unreadable') return null;
    const { file, unitFile, setup } = facts;
    const others = [
      ...environmentFiles(facts)
        .slice(1)
        .map(({ name }) => name),
      unitFile.path,
      ...(setup?.dropIns ?? []),
    ];
    const base = (isDeleted(facts, file) && file.digest) || 'missing';
    const retire = retireEnvironmentFile(
      { ...target, environmentFile: file.name },
      base,
      others.filter(Boolean),
    );
    const parts = redactEnvironmentFile(file.content?.reveal() ?? '', passedVariables(facts));
    const names = [...new Set(parts.flatMap(({ sets, variables }) => variables?.[0] ?? sets ?? []))];
    if (base === 'missing' || names.length === 0) return retire;
    return { ...retire, does: msg`The file has ${names.join(', ')}. ${retire.does}` };
  };
  return commandAction(command, {
    unchanged: fileUnchangedCodes,
    file: { path: target.environmentFile, isRetired: true },
    predict: (facts) =>
      isDeleted(facts, facts.file) ? withEnvironmentFile(facts, facts.file.name, null) : facts,
  });
}

/** Warns if a peer encrypts with a password that neither its unit nor its environment files have, as from a script. */
export const warnOfForeignPassword = (id: HostAddress): Check =>
  onlyInPlan({
    isQuiet: true,
    ...checkOn([id], 'password-found', msg`The password on ${hostRef(id)} can be deleted`, (context) => {
      const { facts, report } = lookUpHost(context, id);
      if (!facts || !report?.encryption || analyzeStartup(facts).list.kind === 'no-unit') return null;
      const password = nextPassword(facts);
      if (password && password !== REDACTED && !/^(?:\$\(|`)/.test(password)) return null;
      return warn(
        msg`${hostRef(id)} gets its password from a place that this change leaves alone. Delete it there afterwards, or change it: ${consoleCommand('password')}.`,
      );
    }),
  });

/** Returns the steps after which a removed host can't rejoin by a manual start, and has no copy of the password. */
export function retireFilesSteps(plan: TargetedInput): readonly Step[] {
  const { address: id, environmentFile, layout } = plan.target;
  const title = msg`Delete PEERS and the password on ${hostRef(id)}`;
  const label = 'delete config';
  const retireStep = (fields: StepFields<'id' | 'action' | 'postconditions'>) =>
    step({
      title,
      label,
      group: { id: 'retire', title: () => title, label: () => label },
      why: msg`${hostRef(id)} keeps neither PEERS nor a password, so it can't join again.`,
      on: id,
      optional: msg`only if the disk of ${hostRef(id)} will be wiped`,
      preconditions: canRunAsRoot(id).map(readsOnlyFiles),
      undo: undoByHand(msg`Add ${hostRef(id)} again, which copies the files from a peer.`),
      ...fields,
    });
  const dropIns = (layout?.unitFiles ?? []).filter((path) => path.endsWith('.conf'));
  const edits = [
    ...[environmentFile, ...(layout?.environmentFiles ?? [])].map((path) => environmentEdit(plan, path)),
    ...[null, ...dropIns].map((path) => unitEdit(plan, path)),
  ];
  const nothingLeft = filesCheck(id, (facts, context) => {
    const left = [
      ...(isDeleted(facts, facts.file) ? [facts.file.name] : []),
      ...(facts.setup?.backups ?? []),
    ];
    if (left[0] !== undefined) return msg`${displayPath(left[0])} on ${hostRef(id)} is still there.`;
    return mergeIssues(edits.map((edit) => editIssue(id, edit, context)));
  });
  return [
    ...edits.map((edit, index) =>
      retireStep({
        id: `retire-lines-${index + 1}`,
        action: {
          ...edit.action,
          isRare: true,
          file: { ...edit.action.file, path: edit.path, isRetired: true },
        },
        postconditions: [predictable(filesCheck(id, (_, context) => editIssue(id, edit, context)))],
      }),
    ),
    retireStep({ id: 'retire-file', action: deletion(plan), postconditions: [nothingLeft] }),
  ];
}
