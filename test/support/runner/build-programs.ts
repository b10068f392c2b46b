import { bundle, bundleProgram } from '../../../source/bundle/bundle.ts';
import { temporaryFolder } from '../ssh/keys.ts';
import { areProgramsBuilt, programsLieIn, testPrograms } from './programs.ts';

/** Builds what tests start, once before all of them. Each project of a run asks for it. Returns what removes it. */
export default async function buildPrograms(): Promise<() => void> {
  if (areProgramsBuilt()) return () => {};
  const { path, remove } = temporaryFolder();
  await Promise.all([bundleProgram(`${path}/dist`), bundle(testPrograms, path, { splitting: true })]);
  programsLieIn(path);
  return remove;
}
