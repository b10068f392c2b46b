// Builds all files of a release into `release/`. It tags and publishes nothing. See docs/development/releasing.md.
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import packageJson from '../package.json' with { type: 'json' };
import { UsageProblem } from '../source/base/text/usage-problem.ts';
import { bundleProgram } from '../source/bundle/bundle.ts';
import { completionScripts } from '../source/cli/completion/command.ts';
import { createProgram } from '../source/cli/program.ts';
import { licenceFile, licenceList, readBundledLicences, readLicence } from './licences.ts';
import { packageFiles, writeArchive } from './release/archive.ts';
import { inScratch, releaseFolder } from './release/build-steps.ts';
import { requireCleanCommit } from './release/checkout.ts';
import { buildExecutable } from './release/executable.ts';
import { manPage } from './release/man-page.ts';
import { architectures, installedNode } from './release/node.ts';
import { releaseNotes } from './release/notes.ts';

const { name, version } = packageJson;
const unused = () => {};

await inScratch(async (scratch) => {
  if (process.argv.length > 2)
    throw new UsageProblem('npm run release takes no arguments. See docs/development/releasing.md.');
  if (process.platform !== 'linux') throw new UsageProblem('A release is made on Linux.');
  const { commit, time } = requireCleanCommit();
  const notes = releaseNotes(readFileSync('CHANGELOG.md', 'utf8'), version, commit);

  const draft = join(scratch, 'draft');
  mkdirSync(draft);
  const write = (file: string, text: string): string => {
    writeFileSync(join(draft, file), text);
    return join(draft, file);
  };
  const parts = [
    ...readBundledLicences(await bundleProgram(scratch)),
    { ...readLicence(installedNode()), name: 'Node.js' },
  ];
  const page = manPage(createProgram(version, unused, unused), time.slice(0, 10));
  // zsh runs a file of its fpath at the first Tab, which must complete as well.
  const zsh = `#compdef ${name}\n${completionScripts.zsh}\n_weave_console "$@"\n`;
  const shared = {
    [`share/doc/${name}/${licenceFile}`]: write(licenceFile, licenceList(parts)),
    [`share/doc/${name}/RELEASE-NOTES.md`]: write('RELEASE-NOTES.md', notes.text),
    [`share/man/man1/${name}.1`]: write(`${name}.1`, page),
    [`share/bash-completion/completions/${name}`]: write(`${name}.bash`, `${completionScripts.bash}\n`),
    [`share/zsh/site-functions/_${name}`]: write(`_${name}`, zsh),
    [`share/fish/vendor_completions.d/${name}.fish`]: write(`${name}.fish`, `${completionScripts.fish}\n`),
  };

  for (const architecture of architectures) {
    console.error(`Building for ${architecture}`);
    const file = buildExecutable(architecture, scratch);
    const path = join(draft, file);
    renameSync(join(scratch, file), path);
    await writeArchive(`${path}.tar.gz`, { [`bin/${name}`]: path, ...shared }, { scratch, time });
  }
  const tarball = `${name}-${version}.tgz`;
  await writeArchive(join(draft, tarball), packageFiles(tarball, scratch), { scratch, time });

  const files = readdirSync(draft).sort();
  const sums = files.map((file) => `${hash('sha256', readFileSync(join(draft, file)))}  ${file}\n`).join('');
  write('SHA256SUMS', sums);
  if (existsSync(releaseFolder)) renameSync(releaseFolder, join(scratch, 'former'));
  renameSync(draft, releaseFolder);

  console.log(`${sums}\nThe files are in ${releaseFolder}/. Nothing was tagged or published.`);
  if (notes.isPreview)
    console.log(
      `This is a preview: it calls itself ${version}, but has unreleased changes. See docs/development/releasing.md.`,
    );
});
