import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UsageProblem } from '../../base/text/usage-problem.ts';

const MEGABYTES_NEEDED = 32;

/**
 * The paths that the demo can use.
 * They get into PATH, unit files and options of ssh, where other characters have a meaning.
 */
const PLAIN_PATH = /^[\w@+,./-]+$/;

const failures: Readonly<Record<string, string>> = {
  ENOENT: 'is not there',
  ENOTDIR: 'is not a folder',
  EACCES: 'is not writable',
  EROFS: 'is not writable',
  ENOSPC: 'is full',
  EDQUOT: 'is full',
};

/**
 * Returns the folders to try, in order.
 * Home comes last: on NFS, locks and the removal of open files work differently.
 */
const usualPlaces = (): readonly string[] =>
  [tmpdir(), '/tmp', '/var/tmp', process.env.XDG_RUNTIME_DIR, '/dev/shm', process.env.HOME].flatMap(
    (place) => place || [],
  );

/** Returns why the demo can't run in a folder, or null. It tries there what the simulated hosts will do. */
const whyUnusable = (folder: string): string | null => {
  if (!PLAIN_PATH.test(folder)) return 'has a space or a special character in its path';
  const { bavail, blocks, bsize } = statfsSync(folder);
  // A file system without a limit reports no blocks at all.
  if (blocks > 0 && bavail * bsize < MEGABYTES_NEEDED * 2 ** 20)
    return `has less than ${MEGABYTES_NEEDED} MB free`;
  const program = join(folder, 'trial');
  writeFileSync(program, '#!/bin/sh\nmkfifo "$0.pipe" && ln -s "$0" "$0.link" && rm "$0"*\n', {
    mode: 0o700,
  });
  const { error, status } = spawnSync(program);
  if (error) return "doesn't let programs run (noexec)";
  return status === 0 ? null : "can't hold named pipes or links";
};

/** Removes the demo's folder. It retries, because a process of a simulated host may still be ending. */
export const removeDemoFolder = (folder: string): void =>
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });

/**
 * Creates a private folder in the first of these places where the demo can run.
 * Throws a UsageProblem if there is none.
 */
export const makeDemoFolder = (places: readonly string[] = usualPlaces()): string => {
  const flaws: string[] = [];
  for (const place of new Set(places)) {
    let folder: string | null = null;
    try {
      // Without links: the hosts' scripts resolve paths, and must find them below the same root.
      folder = mkdtempSync(join(realpathSync(place), 'weave-demo-'));
      const flaw = whyUnusable(folder);
      if (flaw === null) return folder;
      flaws.push(`  ${place} ${flaw}`);
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      const flaw = failures[code] ?? `can't be used: ${message}`;
      flaws.push(`  ${place} ${flaw}`);
    }
    if (folder !== null) removeDemoFolder(folder);
  }
  throw new UsageProblem(
    [
      'The demo cluster did not start: it has no place for its files.',
      ...flaws,
      'Set TMPDIR to a folder where you can write files and run programs.',
    ].join('\n'),
  );
};
