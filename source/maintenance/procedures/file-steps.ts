import { withList, withOwnSettings } from '../../cluster/environment-edit.ts';
import { fileDiff, type WrittenFile } from '../../cluster/file-diff.ts';
import { hasByteOrderMark } from '../../cluster/host-facts.ts';
import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { memoize } from '../../cluster/memoize.ts';
import { environmentParts, type FilePart, unitParts } from '../../cluster/redaction.ts';
import type { Command } from '../../commands/command.ts';
import {
  editUnchanged,
  retireEnvironmentFile,
  writeEnvironmentFile,
  writeUnit,
} from '../../commands/edit-file.ts';
import { unitDisable, unitName, unitPathsArePlain, unitText } from '../../commands/unit.ts';
import { BYTE_ORDER_MARK } from '../../text/bytes.ts';
import { Secret } from '../../text/secret.ts';
import type { World } from '../checks/check.ts';
import {
  fileWritten,
  newHostFile,
  nothingHidden,
  secretStaysSecret,
  staysItself,
} from '../checks/copied-files.ts';
import { fileRetired } from '../checks/files.ts';
import { asRoot } from '../checks/hosts.ts';
import { hostIn } from '../checks/known-hosts.ts';
import { unitDisabled, unitLoaded } from '../checks/service.ts';
import { unitCopied, unitFitsThere, unitReplaceable, unitWorks } from '../checks/unit-files.ts';
import { type Plan, type Step, sends, step } from './procedure.ts';

const MARK: FilePart = { text: BYTE_ORDER_MARK, shown: '(byte order mark)', sets: null };

/** The new environment file of a host. What is shown and what is written come from the same bytes. */
export const fileEdit = (
  run: string,
  host: InventoryPeer,
  /** Whose file it is made from. Null: nobody's. */
  from: PeerId | null,
  make: (text: string, world: World) => string | null,
) => {
  const fileOf = (world: World, id: PeerId) => hostIn(world, id).facts?.file;
  const written = memoize((world: World): WrittenFile | null => {
    const source = from === null ? '' : fileOf(world, from)?.content?.reveal();
    const own = fileOf(world, host.address);
    const text = source === undefined ? null : make(source, world);
    if (text === null || own === undefined || own.state === 'unreadable') return null;
    const before = [
      ...(hasByteOrderMark(own) ? [MARK] : []),
      ...environmentParts(own.content?.reveal() ?? ''),
    ];
    return { text: new Secret(text), diff: fileDiff(before, environmentParts(text)) };
  });
  const command = (world: World): Command<'changes'> | null => {
    const [made, own] = [written(world), fileOf(world, host.address)];
    if (made === null || own === undefined) return null;
    const usual = from === null ? null : fileOf(world, from)?.mode;
    const mode = made.diff.hidden.length === 0 && (usual === '640' || usual === '644') ? usual : '600';
    return writeEnvironmentFile(host, own.digest ?? 'missing', run, made.text, mode);
  };
  return { written, command, diff: (world: World) => written(world)?.diff ?? null };
};

type FileStep = Partial<Step> & {
  /** Null: nobody's, so the file gets the list alone. Empty: unknown, so nothing is written. */
  readonly from: PeerId | null;
  /** Replaces its PEERS. */
  readonly list?: readonly PeerId[] | null;
};

/** Gives a host the environment file of another one. */
export const fileStep = (
  run: string,
  host: InventoryPeer,
  { from, list = null, before = [], ...given }: FileStep,
): Step => {
  const id = host.address;
  const { written, command, diff } = fileEdit(run, host, from, (source, world) => {
    const text = list === null ? source : withList(source, list);
    return text && withOwnSettings(text, hostIn(world, id).facts?.file.content?.reveal() ?? '');
  });
  const sources = from === null || from === '' || from === id ? [] : [from];
  return step({
    id: `file:${id}`,
    title: `Write PEERS on ${id}`,
    why: 'Nothing restarts. Weave reads the file at its next start.',
    on: id,
    file: host.environmentFile,
    diff,
    copies: true,
    needsReadingOf: [id, ...sources],
    before: [
      ...asRoot(id),
      newHostFile(from, id),
      ...before,
      ...sources.flatMap((source) => [
        staysItself(source, id, written),
        secretStaysSecret(source, id, written),
        nothingHidden(source, diff),
      ]),
    ],
    action: sends(command, editUnchanged),
    after: [fileWritten(id, written)],
    undo: (world) =>
      hostIn(world, id).facts?.file.state === 'missing'
        ? `On ${id}, delete ${host.environmentFile}.`
        : `On ${id}, copy ${host.environmentFile}.weave-console-${run} back.`,
    ...given,
  });
};

/** Gives a host the unit of another one. Without `from`: the standard unit, or the site's own, if it has none. */
export const unitStep = (
  run: string,
  host: InventoryPeer,
  { from = null, ...given }: Partial<Step> & { readonly from?: PeerId | null } = {},
): Step => {
  const id = host.address;
  const text = (world: World): Secret | null => {
    if (from !== null) return hostIn(world, from).facts?.unitFile.content ?? null;
    const isMissing = hostIn(world, id).unit?.load === 'not-found';
    return isMissing && unitPathsArePlain(host) ? new Secret(unitText(host)) : null;
  };
  const diff = memoize((world: World) => {
    const [before, after] = [hostIn(world, id).facts?.unitFile.content, text(world)];
    return after === null ? null : fileDiff(unitParts(before?.reveal() ?? ''), unitParts(after.reveal()));
  });
  const command = (world: World): Command<'changes'> | null => {
    const { unit, facts } = hostIn(world, id);
    const base = unit?.load === 'not-found' ? 'missing' : (facts?.unitFile.digest ?? null);
    const wanted = text(world);
    return base === null || wanted === null ? null : writeUnit(host, base, run, wanted);
  };
  return step({
    id: `unit:${id}`,
    title: `Install ${unitName(host.unit)} on ${id}`,
    why: host.siteUnit === null ? 'The standard unit.' : `The unit of ${host.siteUnit.path}.`,
    on: id,
    file: `/etc/systemd/system/${unitName(host.unit)}`,
    diff,
    copies: from !== null,
    needsReadingOf: from === null ? [id] : [id, from],
    before: [
      ...asRoot(id),
      ...(from === null
        ? [unitWorks(host)]
        : [unitReplaceable(from, id), unitFitsThere(from, host), nothingHidden(from, diff)]),
    ],
    action: sends(command, editUnchanged),
    after: [from === null ? unitLoaded(id) : unitCopied(from, id, diff)],
    undo: (world) =>
      hostIn(world, id).unit?.load === 'not-found'
        ? `On ${id}, delete /etc/systemd/system/${unitName(host.unit)}, then systemctl daemon-reload.`
        : `On ${id}, copy ${unitName(host.unit)}.weave-console-${run} back, then systemctl daemon-reload.`,
    ...given,
  });
};

/** `orAway`: done for a host that SSH can't reach, because a person vouched for it. */
export const disableStep = (
  target: InventoryPeer,
  { before = [], orAway, ...given }: Pick<Step, 'why'> & Partial<Step> & { readonly orAway?: boolean },
): Step => {
  const id = target.address;
  return step({
    id: 'disable',
    title: `Disable weave at boot on ${id}`,
    on: id,
    before: [...asRoot(id), ...before],
    action: sends(() => unitDisable(target)),
    after: [unitDisabled(id, { orAway })],
    undo: `systemctl enable ${unitName(target.unit)} on ${id}.`,
    ...given,
  });
};

/** Renames the environment file of a removed host. */
export const retireStep = ({ target, id: run }: Pick<Plan, 'target' | 'id'>): Step => {
  const id = target.address;
  return step({
    id: 'retire-file',
    title: `Rename the config file on ${id}`,
    why: 'With the old PEERS, a start by hand would bring the host back.',
    on: id,
    file: target.environmentFile,
    optional: 'only if the host will be deleted or reinstalled',
    before: asRoot(id),
    action: sends((world) => {
      const digest = hostIn(world, id).facts?.file.digest;
      return digest ? retireEnvironmentFile(target, digest, run) : null;
    }, editUnchanged),
    after: [fileRetired(id)],
    undo: `On ${id}, rename it back from ${target.environmentFile}.weave-console-${run}.`,
  });
};
