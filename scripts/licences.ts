import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Metafile } from 'esbuild';

/** A piece of software that ships with the program, and its licence. */
export type LicensedPackage = {
  readonly name: string;
  readonly version: string;
  readonly licence: string;
  readonly text: string;
};

/** Returns the folders of all packages with code in the bundle. */
export const bundledPackages = ({ outputs }: Metafile): readonly string[] => [
  ...new Set(
    Object.values(outputs)
      .flatMap(({ inputs }) => Object.entries(inputs))
      .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
      .flatMap(([path]) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []),
  ),
];

type Manifest = { name: string; version: string; license?: string; licenses?: { type: string }[] };

/** Reads name, version and licence of the package in a folder. Throws if the text of the licence is missing. */
export const readLicence = (folder: string): LicensedPackage => {
  const { name, version, license, licenses }: Manifest = JSON.parse(
    readFileSync(join(folder, 'package.json'), 'utf8'),
  );
  const own = readdirSync(folder).filter((file) => /^(licen[cs]e|copying|notice)\b/i.test(file));
  const added = `licences/${name}.txt`;
  const files = [...own.sort().map((file) => join(folder, file)), join(import.meta.dirname, added)].filter(
    existsSync,
  );
  if (files.length === 0)
    throw new Error(`${name} comes without the text of its licence. Put it into scripts/${added}.`);
  return {
    name,
    version,
    licence: license ?? licenses?.map(({ type }) => type).join(' OR ') ?? 'see its text',
    text: files.map((file) => readFileSync(file, 'utf8').trimEnd()).join('\n\n'),
  };
};

/** Reads the licences of the program itself and of the packages in its bundle. */
export const readBundledLicences = (metafile: Metafile): readonly LicensedPackage[] =>
  ['.', ...bundledPackages(metafile)].map(readLicence);

export const licenceFile = 'LICENSES.txt';

/** Returns the text of LICENSES.txt: one line for each package, then all licence texts. */
export const licenceList = (parts: readonly LicensedPackage[]): string => {
  const texts = new Map(
    parts.map(({ name, version, licence, text }) => [`${name} ${version} (${licence})`, text]),
  );
  const titles = [...texts.keys()].sort();
  return [
    `weave-console contains:\n\n${titles.join('\n')}\n`,
    ...titles.map((title) => `==== ${title} ====\n\n${texts.get(title)}\n`),
  ].join('\n');
};
