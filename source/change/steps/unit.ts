import { memoize } from '../../base/memoize.ts';
import { Secret } from '../../base/text/secret.ts';
import { ADMIN_UNIT_DIR, findFile } from '../../cluster/host-layout.ts';
import { fileDiff } from '../../host/files/file-diff.ts';
import { redactUnit } from '../../host/files/redaction.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { withSystemdFile, withUnitFile, withUnitState } from '../../host/predicted-facts.ts';
import type { Command } from '../../remote/command.ts';
import { type FileMode, fileUnchangedCodes, writeSystemdFile, writeUnit } from '../../remote/edit-file.ts';
import { guideUnit, hasPlainUnitPaths, unitDisable, unitName, unitText } from '../../remote/unit.ts';
import type { CheckContext } from '../checks/check.ts';
import { nothingHidden } from '../checks/copied-files.ts';
import { unitText as copiedText, copyBetween, sourceFile } from '../checks/copies.ts';
import { hostIn } from '../checks/host-lookup.ts';
import { asRoot } from '../checks/hosts.ts';
import { unitDisabled, unitLoaded } from '../checks/service.ts';
import { unitFitsThere, unitReplaceable, unitWorks, unitWritten } from '../checks/unit-files.ts';
import { type Step, sends, step } from './step.ts';

/** The new text of a unit, or of its drop-in or target `path`. `mode`: that of the file that it is made from. */
export type UnitChange = {
  readonly path: string | null;
  readonly text: string;
  readonly mode?: string | null;
};

const STANDARD = 'the standard unit';

const isStandard = (text: string | undefined, host: HostConfig): boolean =>
  text === guideUnit({ ...host, weave: '/usr/local/bin/weave' });

/** A file that others may not read stays so. */
const modeFor = (mode: string | null | undefined): FileMode =>
  mode === '600' || mode === '640' || mode === '400' ? '600' : '644';

/** A unit of a package is never replaced: the new one goes into the administrator's folder, where it wins. */
export const unitEdit = (
  run: string,
  host: HostConfig,
  changeIn: (context: CheckContext) => UnitChange | null,
) => {
  const id = host.address;
  const adminUnit = `${ADMIN_UNIT_DIR}/${unitName(host.unit)}`;
  const edit = memoize((context: CheckContext) => {
    const [change, { facts, unit }] = [changeIn(context), hostIn(context, id)];
    if (change === null || facts === null) return null;
    const part = change.path === null ? undefined : findFile(facts, change.path);
    if (change.path !== null && (!part || part.state === 'unreadable')) return null;
    const old = part ?? facts.unitFile;
    const isNew = part
      ? part.state === 'missing'
      : unit?.load === 'not-found' || !old.path.endsWith(adminUnit);
    const diff = fileDiff(redactUnit(old.content?.reveal() ?? ''), redactUnit(change.text));
    return { ...change, part, diff, base: isNew ? 'missing' : old.digest };
  });
  const command = (context: CheckContext): Command<'changes'> | null => {
    const made = edit(context);
    if (!made?.base) return null;
    const [text, mode] = [new Secret(made.text), modeFor(made.mode)];
    return made.part
      ? writeSystemdFile(made.part.name, made.base, run, text, mode)
      : writeUnit(host, made.base, run, text, mode);
  };
  const predict: Step['predict'] = (facts, context) => {
    const made = edit(context);
    if (!made?.base) return null;
    return made.part
      ? withSystemdFile(facts, made.part.name, made.text)
      : withUnitFile(facts, adminUnit, made.text);
  };
  const undo = (context: CheckContext): string => {
    const made = edit(context);
    const path = made?.part?.name ?? adminUnit;
    const how = made?.base === 'missing' ? `delete ${path}` : `copy ${path}.weave-console-${run} back`;
    return `On ${id}, ${how}, then systemctl daemon-reload.`;
  };
  return {
    action: sends(command, fileUnchangedCodes),
    predict,
    undo,
    diff: (context: CheckContext) => edit(context)?.diff ?? null,
  };
};

/** Gives a host without a unit the standard one, or the site's own. */
export const standardUnitStep = (run: string, host: HostConfig, given: Partial<Step>): Step => {
  const id = host.address;
  return step({
    id: `unit:${id}`,
    title: `Install ${unitName(host.unit)} on ${id}`,
    why: host.siteUnit === null ? 'The standard unit.' : `The unit of ${host.siteUnit.path}.`,
    on: id,
    file: `${ADMIN_UNIT_DIR}/${unitName(host.unit)}`,
    ...unitEdit(run, host, (context) =>
      hostIn(context, id).unit?.load === 'not-found' && hasPlainUnitPaths(host)
        ? { path: null, text: unitText(host) }
        : null,
    ),
    knownAs: () => (host.siteUnit === null ? STANDARD : `the unit of ${host.siteUnit.path}`),
    preconditions: [...asRoot(id), unitWorks(host)],
    postconditions: [unitLoaded(id)],
    ...given,
  });
};

type CopiedUnit = Partial<Step> & {
  readonly from: HostAddress;
  /** In what the host's own unit must be like that of `from` to stay. */
  readonly part: 'all' | 'launch';
};

const copyStep = (
  run: string,
  host: HostConfig,
  path: string | null,
  { from, part, ...given }: CopiedUnit,
): Step => {
  const id = host.address;
  const copyIn = memoize((context: CheckContext) => copyBetween(context, from, host));
  const changeIn = (context: CheckContext): UnitChange | null => {
    const copy = copyIn(context);
    if (copy === null) return null;
    const source = path === null ? copy.theirs.unitFile : sourceFile(copy, path);
    // A target that the source has from a package is not copied.
    const text =
      copiedText(copy, path, part) ??
      (path && source && 'state' in source && source.state === 'missing'
        ? (findFile(copy.ours, path)?.content?.reveal() ?? '')
        : null);
    return text === null ? null : { path, text, mode: source?.mode };
  };
  const edit = unitEdit(run, host, changeIn);
  return step({
    id: `unit:${id}`,
    title: `Install ${(path ?? unitName(host.unit)).replace(/.*\//, '')} on ${id}`,
    why: `It is that of ${from}, without what belongs to that host alone. Nothing restarts.`,
    on: id,
    file: path ?? `${ADMIN_UNIT_DIR}/${unitName(host.unit)}`,
    ...edit,
    knownAs: (context) => (isStandard(changeIn(context)?.text, host) ? STANDARD : null),
    copies: true,
    preconditions: [
      ...asRoot(id),
      ...(path === null ? [unitReplaceable(copyIn, host)] : []),
      unitFitsThere(from, id, (context) => changeIn(context)?.text),
      nothingHidden(from, edit.diff),
    ],
    postconditions: [unitWritten(id, edit.diff)],
    ...given,
  });
};

/** Gives a host the unit of another one, with its drop-ins and targets. `given.id` is for the unit itself. */
export const copiedUnitSteps = (
  run: string,
  host: HostConfig,
  { title, ...given }: CopiedUnit,
): readonly Step[] => [
  copyStep(run, host, null, { ...given, ...(title && { title }) }),
  ...(host.layout?.unitFiles ?? []).map((path, index) =>
    copyStep(run, host, path, { ...given, id: `unit-${index + 2}:${host.address}` }),
  ),
];

/** `orAway`: done for a host that SSH can't reach, because a person vouched for it. */
export const disableStep = (
  target: HostConfig,
  {
    preconditions: before = [],
    orAway,
    ...given
  }: Pick<Step, 'why'> & Partial<Step> & { readonly orAway?: boolean },
): Step => {
  const id = target.address;
  return step({
    id: 'disable',
    title: `Disable weave at boot on ${id}`,
    on: id,
    preconditions: [...asRoot(id), ...before],
    action: sends(() => unitDisable(target)),
    // `systemctl disable` leaves what was enabled with --runtime.
    predict: (facts, context) =>
      hostIn(context, id).unit?.enabled === 'enabled' ? withUnitState(facts, { enabled: 'disabled' }) : facts,
    postconditions: [unitDisabled(id, { orAway })],
    undo: `systemctl enable ${unitName(target.unit)} on ${id}.`,
    ...given,
  });
};
