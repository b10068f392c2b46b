// Builds the npm package into `dist/`.
import { chmod, rm, writeFile } from 'node:fs/promises';
import { bundleProgram } from './bundle.ts';
import { licenceFile, licenceList, readBundledLicences } from './licences.ts';

/** Where the bundle goes; another folder where `dist` is in use. */
const outdir = process.argv[2] ?? 'dist';

await rm(outdir, { recursive: true, force: true });
const metafile = await bundleProgram(outdir);
await writeFile(`${outdir}/${licenceFile}`, licenceList(readBundledLicences(metafile)));
await chmod(`${outdir}/cli.js`, 0o755);
