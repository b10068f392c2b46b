import { createHash } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Metafile } from 'esbuild';

/** The file in a build that holds the digest of what it was made from. */
const DIGEST_FILE = '.inputs';

/** What a build depends on, besides `source/`. */
const OTHER_INPUTS = ['cli.tsx', 'package.json', 'tsconfig.json', 'node_modules/.package-lock.json'];

/** Returns a digest of the names and contents of all inputs. Their times would miss an older file that was copied back. */
const digestInputs = (): string => {
  const sources = readdirSync('source', { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  const hash = createHash('sha256');
  for (const path of [...sources.sort(), ...OTHER_INPUTS.filter(existsSync)])
    hash.update(`\0${path}\0`).update(readFileSync(path));
  return hash.digest('hex');
};

/** Whether the build in this folder was made from the checkout as it is now. */
export const isBuildCurrent = (folder: string): boolean => {
  const path = join(folder, DIGEST_FILE);
  return existsSync(path) && readFileSync(path, 'utf8') === digestInputs();
};

/** Builds the program into a folder. Each file is replaced in one step, since another console may be starting from there. */
export const updateBuild = async (folder: string): Promise<Metafile> => {
  // Taken first, so that an edit during the build leaves it out of date.
  const digest = digestInputs();
  // Loaded late, because most starts need no bundler.
  const { bundleProgram } = await import('./bundle.ts');
  mkdirSync(folder, { recursive: true });
  const draft = mkdtempSync(join(folder, '.draft-'));
  try {
    const metafile = await bundleProgram(draft);
    chmodSync(join(draft, 'cli.js'), 0o755);
    rmSync(join(folder, DIGEST_FILE), { force: true });
    for (const name of readdirSync(draft)) renameSync(join(draft, name), join(folder, name));
    writeFileSync(join(folder, DIGEST_FILE), digest);
    return metafile;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
};
