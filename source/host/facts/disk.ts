import { clean } from '../../base/text/clean.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from '../probe-fields.ts';
import { drop } from './disguise.ts';
import { defineFact } from './fact.ts';
import { type Known, knownFact, knownIfParsed, UNREPORTED, unknownFact } from './known.ts';

export type Disk = { readonly folder: string; readonly freeKib: number };

/**
 * A file system that each new container needs, and that is full. With `user-space`, root can still write there. With
 * `writes` it is read-only, and with `reads` it has shut down after an error.
 */
export type Shortage = { readonly of: (typeof RESOURCES)[number]; readonly folder: string };

const RESOURCES = ['space', 'inodes', 'user-space', 'writes', 'reads'] as const;

function readFullestDisk(fields: ProbeFields): Known<Disk | null> {
  if (fields.why('disk')) return unknownFact('df failed');
  let fullest: Disk | null = null;
  for (const [free, folder] of fields.all('disk').map(splitFirstWord)) {
    const freeKib = parseInteger(free);
    if (freeKib === null) return UNREPORTED;
    if (fullest === null || freeKib < fullest.freeKib) fullest = { folder: clean(folder, 300), freeKib };
  }
  return knownFact(fullest);
}

/** The fullest of the disks that Docker writes to. Polling only makes sure that they can be measured, and gets null. */
export const disk = defineFact({
  subject: 'disk',
  readWhen: 'always',
  fields: { disk: drop },
  example: ['disk 5000000 /var/lib/docker'],
  read: readFullestDisk,
  ifSilent: () => knownFact(null),
});

/** One full disk is known even if another can't be measured. */
export const shortages = defineFact<readonly Shortage[]>({
  subject: 'disk',
  readWhen: 'always',
  fields: { 'short-of': (text, { alias }) => text.replace(/\/(?!run$|var\/lib\/docker$).*/, alias) },
  example: [],
  read: (fields) =>
    knownFact(
      fields.all('short-of').flatMap((line) => {
        const [word, folder] = splitFirstWord(clean(line, 300));
        const of = RESOURCES.find((resource) => resource === word);
        return of ? { of, folder } : [];
      }),
    ),
  ifSilent: () => knownFact([]),
  restsOn: disk,
});

/** A file that not even root can replace, because of an attribute of its own or of its folder. */
export type ProtectedFile = {
  readonly path: string;
  readonly attribute: 'immutable' | 'append-only';
  readonly isOnFolder: boolean;
};

function parseProtectedFile(line: string): ProtectedFile | readonly [] {
  const [, attribute, owner, path] =
    /^(immutable|append-only) (file|folder) (\/.*)$/.exec(clean(line, 330)) ?? [];
  return path
    ? { path, attribute: attribute as ProtectedFile['attribute'], isOnFolder: owner === 'folder' }
    : [];
}

/** Those among weave's unit, its drop-ins and its environment files. */
export const protectedFiles = defineFact<readonly ProtectedFile[]>({
  subject: 'attributes',
  readWhen: 'change',
  fields: { protected: drop, 'protected-known': drop },
  example: ['protected-known yes'],
  read: (fields) =>
    knownIfParsed(
      fields.first('protected-known') ? fields.all('protected').flatMap(parseProtectedFile) : null,
    ),
});
