// Builds the npm package into `dist/`.
import { rm, writeFile } from 'node:fs/promises';
import { updateBuild } from '../source/bundle/current-build.ts';
import { licenceFile, licenceList, readBundledLicences } from './licences.ts';

/** Where the bundle goes; another folder where `dist` is in use. */
const outdir = process.argv[2] ?? 'dist';

await rm(outdir, { recursive: true, force: true });
const metafile = await updateBuild(outdir);
await writeFile(`${outdir}/${licenceFile}`, licenceList(readBundledLicences(metafile)));
