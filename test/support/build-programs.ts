import { bundle, bundleProgram } from '../../scripts/bundle.ts';
import { temporaryFolder } from './keys.ts';
import { programsLieIn, testPrograms } from './programs.ts';

/** Builds what tests start, once before all of them. Returns what removes it. */
export default async function buildPrograms(): Promise<() => void> {
  const { path, remove } = temporaryFolder();
  await Promise.all([bundleProgram(`${path}/dist`), bundle(testPrograms, path, { splitting: true })]);
  programsLieIn(path);
  return remove;
}
