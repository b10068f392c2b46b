import { withList } from '../../cluster/environment-edit.ts';
import { fileDiff, type WrittenFile } from '../../cluster/file-diff.ts';
import { type FileState, type HostFacts, hasByteOrderMark } from '../../cluster/host-facts.ts';
import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { fileAt } from '../../cluster/layout.ts';
import { memoize } from '../../cluster/memoize.ts';
import { withEnvironmentFile } from '../../cluster/predicted-facts.ts';
import { environmentParts, type FilePart } from '../../cluster/redaction.ts';
import { passedVariables } from '../../cluster/startup.ts';
import type { Command } from '../../commands/command.ts';
import { editUnchanged, retireEnvironmentFile, writeEnvironmentFile } from '../../commands/edit-file.ts';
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
import { copyBetween, environmentText, sourceFile } from '../checks/copies.ts';
import { fileRetired } from '../checks/files.ts';
import { asRoot } from '../checks/hosts.ts';
import { hostIn } from '../checks/known-hosts.ts';
import { type Plan, type Step, sends, step } from './procedure.ts';

const MARK: FilePart = { text: BYTE_ORDER_MARK, shown: '(byte order mark)', sets: null };

type FileEdit = {
  /** Default: the file with the list. */
  readonly path?: string;
  /** The new text; null if it is not known. */
  readonly text: (world: World) => string | null;
  /** The host whose unit says which variables go to weave, and the file whose mode a new one gets. */
  readonly like?: (world: World) => { readonly facts: HostFacts; readonly file?: FileState } | null;
};

/** The new environment file of a host. What is shown, what is written and what is predicted come from the same bytes. */
export const fileEdit = (run: string, id: PeerId, { path, text: make, like }: FileEdit) => {
  const fileIn = (world: World) => {
    const { facts } = hostIn(world, id);
    return path === undefined ? facts?.file : fileAt(facts, path);
  };
  const written = memoize((world: World): WrittenFile | null => {
    const [own, facts] = [fileIn(world), like?.(world)?.facts ?? hostIn(world, id).facts];
    const text = own === undefined || own.state === 'unreadable' ? null : make(world);
    if (text === null || !own || !facts) return null;
    const passed = passedVariables(facts);
    const before = [
      ...(hasByteOrderMark(own) ? [MARK] : []),
      ...environmentParts(own.content?.reveal() ?? '', passed),
    ];
    return { text: new Secret(text), diff: fileDiff(before, environmentParts(text, passed)) };
  });
  const command = (world: World): Command<'changes'> | null => {
    const [made, own] = [written(world), fileIn(world)];
    if (made === null || own === undefined) return null;
    const usual = like?.(world)?.file?.mode;
    const mode = made.diff.hidden.length === 0 && (usual === '640' || usual === '644') ? usual : '600';
    return writeEnvironmentFile({ environmentFile: own.name }, own.digest ?? 'missing', run, made.text, mode);
  };
  const predict: Step['predict'] = (facts, world) => {
    const [made, own] = [written(world), fileIn(world)];
    return made && own ? withEnvironmentFile(facts, own.name, made.text.reveal()) : null;
  };
  const undo = (world: World): string => {
    const own = fileIn(world);
    const name = own?.path ?? path ?? 'the environment file';
    return own?.state === 'missing'
      ? `On ${id}, delete ${name}.`
      : `On ${id}, copy ${name}.weave-console-${run} back.`;
  };
  return { written, command, predict, undo, diff: (world: World) => written(world)?.diff ?? null };
};

type FileStep = Partial<Step> & {
  /** Null: nobody's, so the file gets the list alone. Empty: unknown, so nothing is written. */
  readonly from: PeerId | null;
  /** Default: the file with the list. */
  readonly path?: string;
  /** Replaces its peers. */
  readonly list?: (world: World) => readonly PeerId[];
};

/** Gives a host an environment file of another one. */
export const fileStep = (
  run: string,
  host: InventoryPeer,
  { from, path = host.environmentFile, list, before = [], ...given }: FileStep,
): Step => {
  const id = host.address;
  const copyIn = memoize((world: World) => (from ? copyBetween(world, from, host) : null));
  const { written, command, diff, predict, undo } = fileEdit(run, id, {
    path,
    text: (world) => {
      if (from === null) return withList('', list?.(world) ?? []);
      const copy = copyIn(world);
      return copy && environmentText(copy, path, list?.(world) ?? null);
    },
    like: (world) => {
      const copy = copyIn(world);
      return copy && { facts: copy.theirs, file: sourceFile(copy, path) };
    },
  });
  const sources = from === null || from === '' || from === id ? [] : [from];
  return step({
    id: `file:${id}`,
    title: `Write PEERS on ${id}`,
    why: 'Nothing restarts. Weave reads the file at its next start.',
    on: id,
    file: path,
    diff,
    predict,
    copies: true,
    needsReadingOf: [id, ...sources],
    before: [
      ...asRoot(id),
      newHostFile(from, id, path),
      ...before,
      ...sources.flatMap((source) => [
        staysItself(copyIn, id, path, written),
        secretStaysSecret(copyIn, id, path, written),
        nothingHidden(source, diff),
      ]),
    ],
    action: sends(command, editUnchanged),
    after: [fileWritten(id, path, written)],
    undo,
    ...given,
  });
};

/** The same for the other environment files that the unit reads. */
export const otherFileSteps = (run: string, host: InventoryPeer, given: FileStep): readonly Step[] =>
  (host.layout?.environmentFiles ?? []).map((path, index) =>
    fileStep(run, host, {
      ...given,
      path,
      id: `file-${index + 2}:${host.address}`,
      title: `Write ${path} on ${host.address}`,
    }),
  );

/** Renames the environment file of a removed host. */
export const retireStep = ({ target, id: run }: Pick<Plan, 'target' | 'id'>): Step => {
  const id = target.address;
  const fileIn = (world: World) => fileAt(hostIn(world, id).facts, target.environmentFile);
  return step({
    id: 'retire-file',
    title: `Rename the config file on ${id}`,
    why: 'With the old PEERS, a start by hand would bring the host back.',
    on: id,
    file: target.environmentFile,
    optional: 'only if the host will be deleted or reinstalled',
    before: asRoot(id),
    action: sends((world) => {
      const file = fileIn(world);
      return file?.digest ? retireEnvironmentFile({ environmentFile: file.name }, file.digest, run) : null;
    }, editUnchanged),
    predict: (facts, world) => {
      const file = fileIn(world);
      return file?.digest ? withEnvironmentFile(facts, file.name, null) : null;
    },
    after: [fileRetired(id, target.environmentFile)],
    undo: `On ${id}, rename it back from ${target.environmentFile}.weave-console-${run}.`,
  });
};
