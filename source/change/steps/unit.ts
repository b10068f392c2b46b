import { memoize } from '../../base/memoize.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { Secret } from '../../base/text/secret.ts';
import { ADMIN_UNIT_DIR, findFile } from '../../cluster/host-layout.ts';
import { fileDiff } from '../../host/files/file-diff.ts';
import { redactUnit } from '../../host/files/unit-redaction.ts';
import { isWorldReadable } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { withSystemdFile, withUnitFile, withUnitState } from '../../host/predicted-facts.ts';
import type { Command } from '../../remote/command.ts';
import { type FileMode, fileUnchangedCodes, writeSystemdFile, writeUnit } from '../../remote/edit-file.ts';
import { guideUnit, hasPlainUnitPaths, unitDisable, unitName, unitText } from '../../remote/unit.ts';
import { type CheckContext, readsOnlyFiles } from '../checks/check.ts';
import { copiedUnitFileText, prepareConfigCopy, sourceFile } from '../checks/config/config-copy.ts';
import { warnOfHiddenContent } from '../checks/config/copied-files.ts';
import {
  copiedUnitIsPortable,
  newUnitWorks,
  unitReplaceable,
  unitWritten,
} from '../checks/config/unit-files.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { unitDisabled, unitLoaded } from '../checks/service/service.ts';
import { type ChangedFile, type CommandAction, commandAction } from './action.ts';
import { step } from './builders.ts';
import type { Step, StepFields } from './step.ts';
import { deleteFileCommand, restoreFileCommands, type Undo, undoByCommands } from './undo.ts';

// The steps that install, copy or disable weave's systemd unit on a host. A unit may come with further files: drop-ins,
// which override its settings, and targets that start it at boot. The "standard unit" is the one in Weave's guide, and
// a `siteUnit` is one that the console's config supplies instead.

/** The new text of a systemd unit, or of one of its drop-ins or targets (.target files). */
export type UnitChange = {
  /** The path of the drop-in or target, or null for the unit itself. */
  readonly path: string | null;
  readonly text: string;
  /** The mode of the file that the text is made from. */
  readonly mode?: string | null;
};

const STANDARD_UNIT_LABEL = 'the standard unit';

/** Whether the text is that of the unit in Weave's guide. */
const isStandardUnit = (text: string | undefined, host: HostConfig): boolean =>
  text === guideUnit({ ...host, weave: '/usr/local/bin/weave' });

/** Returns the mode of a new unit file, given that of its source. A file that others may not read stays private. */
const unitFileMode = (mode: string | null | undefined): FileMode =>
  mode && !isWorldReadable({ mode }) ? '600' : '644';

/** Returns the path to which a unit is written. A unit there overrides that of a package, which is never replaced. */
const adminUnitPathOf = (host: HostConfig): string => `${ADMIN_UNIT_DIR}/${unitName(host.unit)}`;

/** A `UnitChange`, compared with the file that the host has now. */
type PlannedWrite = UnitChange & {
  /** The drop-in or target to write. Absent if the unit itself is written. */
  readonly dropInOrTarget?: { readonly name: string };
  readonly diff: ReturnType<typeof fileDiff>;
  /** The digest that the file must still have, or `missing` for a new file. If it is unknown, nothing is written. */
  readonly oldDigest: string | null;
};

/** Compares a change with the host's present file. Returns null if the host, drop-in or target was not read. */
const compareWithHost = (
  context: CheckContext,
  host: HostConfig,
  change: UnitChange | null,
): PlannedWrite | null => {
  const { facts, unit } = lookUpHost(context, host.address);
  if (change === null || facts === null) return null;
  const diffFrom = (oldText = '') => fileDiff(redactUnit(oldText), redactUnit(change.text));
  if (change.path === null) {
    const { unitFile } = facts;
    const hasAdminUnit = unit?.load !== 'not-found' && unitFile.path.endsWith(adminUnitPathOf(host));
    const oldDigest = hasAdminUnit ? unitFile.digest : 'missing';
    return { ...change, diff: diffFrom(unitFile.content?.reveal()), oldDigest };
  }
  const dropInOrTarget = findFile(facts, change.path);
  if (!dropInOrTarget || dropInOrTarget.state === 'unreadable') return null;
  const oldDigest = dropInOrTarget.state === 'missing' ? 'missing' : dropInOrTarget.digest;
  return { ...change, dropInOrTarget, diff: diffFrom(dropInOrTarget.content?.reveal()), oldDigest };
};

/**
 * Returns the `action`, `undo` and `diff` of a step that writes a unit, drop-in or target on `host`.
 * @param file How the plan shows the file. Its path defaults to that of the new unit.
 * @param unitChange Returns what to write. If it returns null, the step has no command.
 */
export const unitFileEdit = (
  runId: string,
  host: HostConfig,
  file: Pick<ChangedFile, 'knownAs' | 'isCopy'> & { readonly path?: string | null },
  unitChange: (context: CheckContext) => UnitChange | null,
) => {
  const id = host.address;
  const adminUnitPath = adminUnitPathOf(host);
  const planWrite = memoize((context: CheckContext) => compareWithHost(context, host, unitChange(context)));
  const command = (context: CheckContext): Command<'changes'> | null => {
    const planned = planWrite(context);
    if (!planned?.oldDigest) return null;
    const text = new Secret(planned.text);
    const mode = unitFileMode(planned.mode);
    if (planned.dropInOrTarget)
      return writeSystemdFile(planned.dropInOrTarget.name, planned.oldDigest, runId, text, mode);
    return writeUnit(host, planned.oldDigest, runId, text, mode);
  };
  const predict: CommandAction['predict'] = (facts, context) => {
    const planned = planWrite(context);
    if (!planned?.oldDigest) return null;
    if (planned.dropInOrTarget) return withSystemdFile(facts, planned.dropInOrTarget.name, planned.text);
    return withUnitFile(facts, adminUnitPath, planned.text);
  };
  const undo = (context: CheckContext): Undo => {
    const planned = planWrite(context);
    const path = planned?.dropInOrTarget?.name ?? adminUnitPath;
    const fileCommands =
      planned?.oldDigest === 'missing'
        ? [deleteFileCommand(host, path)]
        : restoreFileCommands(host, path, runId);
    return undoByCommands(id, ...fileCommands, 'systemctl daemon-reload');
  };
  const diff = (context: CheckContext) => planWrite(context)?.diff ?? null;
  const shown = { ...file, path: file.path ?? adminUnitPath, diff };
  return {
    diff,
    undo,
    action: commandAction(command, { unchanged: fileUnchangedCodes, file: shown, predict }),
  };
};

/**
 * Returns the step that installs a unit on a host that has none: the site's own if one is configured, or the
 * standard one.
 */
export const installUnitStep = (runId: string, host: HostConfig, overrides: Partial<Step>): Step => {
  const id = host.address;
  const knownAs = () => (host.siteUnit === null ? STANDARD_UNIT_LABEL : `the unit of ${host.siteUnit.path}`);
  const { action, undo } = unitFileEdit(runId, host, { knownAs }, (context) => {
    if (lookUpHost(context, id).unit?.load === 'not-found' && hasPlainUnitPaths(host))
      return { path: null, text: unitText(host) };
    return null;
  });
  return step({
    id: `unit:${id}`,
    title: msg`Install ${unitName(host.unit)} on ${hostRef(id)}`,
    label: 'install unit',
    why: 'systemd starts weave by this unit, also at boot. Nothing starts yet.',
    on: id,
    action,
    undo,
    preconditions: [...canRunAsRoot(id), newUnitWorks(host)],
    postconditions: [unitLoaded(id)],
    ...overrides,
  });
};

/** The source of a unit copy, and any fields of the step that replace the defaults. */
type UnitCopyOptions = Partial<Step> & {
  readonly from: HostAddress;
  /** How much of the host's own unit must match that of `from` to be kept: all of it, or only how it launches weave. */
  readonly part: 'all' | 'launch';
};

/**
 * Returns the step that copies one systemd file to `host`: the drop-in or target `path`, or the unit itself if that is
 * null.
 */
const copyUnitFileStep = (
  runId: string,
  host: HostConfig,
  path: string | null,
  { from, part, ...overrides }: UnitCopyOptions,
): Step => {
  const id = host.address;
  const currentCopy = memoize((context: CheckContext) => prepareConfigCopy(context, from, host));
  const unitChange = (context: CheckContext): UnitChange | null => {
    const copy = currentCopy(context);
    if (copy === null) return null;
    const source = path === null ? copy.sourceFacts.unitFile : sourceFile(copy, path);
    const text = copiedUnitFileText(copy, path, part);
    if (text !== null) return { path, text, mode: source?.mode };
    // A .target file that is missing in the source's administrator folder comes from a package, and is not copied.
    const isFromPackage = source && 'state' in source && source.state === 'missing';
    if (!path || !isFromPackage) return null;
    // Null would block the step. With the text that the host already has, the step finds nothing to change.
    const unchangedText = findFile(copy.targetFacts, path)?.content?.reveal() ?? '';
    return { path, text: unchangedText, mode: source.mode };
  };
  const knownAs = (context: CheckContext) =>
    isStandardUnit(unitChange(context)?.text, host) ? STANDARD_UNIT_LABEL : null;
  const { diff, ...edit } = unitFileEdit(runId, host, { path, knownAs, isCopy: true }, unitChange);
  return step({
    id: `unit:${id}`,
    title: msg`Install ${(path ?? unitName(host.unit)).replace(/.*\//, '')} on ${hostRef(id)}`,
    label: 'install unit',
    why: msg`It is a copy of the unit of ${hostRef(from)}, without what belongs to that host alone. Nothing restarts.`,
    on: id,
    ...edit,
    preconditions: [
      ...canRunAsRoot(id),
      ...(path === null ? [unitReplaceable(currentCopy, host)] : []),
      copiedUnitIsPortable(from, id, (context) => unitChange(context)?.text),
      warnOfHiddenContent(from, diff),
    ].map(readsOnlyFiles),
    postconditions: [readsOnlyFiles(unitWritten(id, diff))],
    ...overrides,
  });
};

/**
 * Returns the steps that copy the unit of the host `from` to `host`, with its drop-ins and targets. A given `id` or
 * `title` applies only to the step for the unit itself.
 */
export const copyUnitSteps = (
  runId: string,
  host: HostConfig,
  { title, ...overrides }: UnitCopyOptions,
): readonly Step[] => [
  copyUnitFileStep(runId, host, null, { ...overrides, ...(title && { title }) }),
  // The unit itself is file 1, so the ids of the other files start at `unit-2`.
  ...(host.layout?.unitFiles ?? []).map((path, index) =>
    copyUnitFileStep(runId, host, path, { ...overrides, id: `unit-${index + 2}:${host.address}` }),
  ),
];

const DISABLE_STEP_ID = 'disable';

/**
 * Returns the step that disables weave at boot on `host`. With `orAway` it counts as done if SSH can't
 * reach the host, because the operator has confirmed that the host is dead.
 */
export const disableUnitStep = (
  host: HostConfig,
  { preconditions = [], orAway, ...overrides }: StepFields<'why'> & { readonly orAway?: boolean },
): Step => {
  const id = host.address;
  return step({
    id: DISABLE_STEP_ID,
    title: msg`Disable weave at boot on ${hostRef(id)}`,
    label: 'disable weave',
    on: id,
    preconditions: [...canRunAsRoot(id), ...preconditions],
    action: commandAction(() => unitDisable(host), {
      // `systemctl disable` leaves what was enabled with --runtime.
      predict: (facts, context) => {
        if (lookUpHost(context, id).unit?.enabled !== 'enabled') return facts;
        return withUnitState(facts, { enabled: 'disabled' });
      },
    }),
    postconditions: [unitDisabled(id, { orAway })],
    undo: undoByCommands(id, `systemctl enable ${unitName(host.unit)}`),
    ...overrides,
  });
};
