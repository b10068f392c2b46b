import { clean } from '../../base/text/clean.ts';
import type { FileLocation } from '../files/unit-directives.ts';
import { parseYesNo } from '../probe-fields.ts';
import { isImageName } from '../release.ts';
import { allOf, drop } from './disguise.ts';
import { defineFact } from './fact.ts';
import { knownFact, knownIfParsed, UNREPORTED } from './known.ts';

// What a start of weave finds on its host, and what it must get from elsewhere.

/** The images weave and weaveexec on the host, as `NAME:TAG`. Only those of the launch's owner count, if that is known. */
export const images = defineFact<readonly string[]>({
  subject: 'images',
  readWhen: 'starts',
  fields: allOf('images-known image', drop),
  example: ['images-known yes', 'image weave:2.8.1', 'image weaveexec:2.8.1'],
  read: (fields) =>
    knownIfParsed(fields.first('images-known') ? fields.all('image').map((name) => clean(name, 300)) : null),
});

/** Which images the next launch uses. Its variables may come from the unit, its files, a script or systemd itself. */
export type LaunchImages = {
  /** DOCKERHUB_USER, or else the default of the weave script. */
  readonly owner: string;
  /** WEAVE_VERSION, if it is set. */
  readonly pinnedTag: string | null;
  /** Whether Docker has that owner's `weavedb:latest`. */
  readonly hasDataImage: boolean;
};

export const launchImages = defineFact<LaunchImages>({
  subject: 'images',
  readWhen: 'starts',
  fields: allOf('image-owner image-tag data-image', drop),
  example: ['image-owner weaveworks', 'data-image yes'],
  read: (fields) => {
    const [owner = '', tag = ''] = [fields.first('image-owner'), fields.first('image-tag')];
    const hasDataImage = parseYesNo(fields.first('data-image'));
    if (!isImageName(owner) || hasDataImage === null) return UNREPORTED;
    return knownFact({ owner, pinnedTag: isImageName(tag) ? tag : null, hasDataImage });
  },
  restsOn: images,
});

/** A command of weave's start that needs a registry or another server. */
export type Fetch = FileLocation & {
  /** Its name without arguments, such as `docker pull`. A plain `docker run` has no image that the host is known to have. */
  readonly command: string;
  /** `boot` if it is in another unit, which stays active until the host is rebooted. */
  readonly runsAt: 'start' | 'boot';
  /** Set if it may not run, or its failure may not end the start. */
  readonly isSuspected?: true;
};

function parseFetch(line: string): Fetch | readonly [] {
  const [, runsAt, doubt, row, path, command] =
    /^(start|boot)(\??) (\d{1,9}) (\S+) ([a-z -]{1,40})$/.exec(line) ?? [];
  if (!path || !command) return [];
  return {
    runsAt: runsAt === 'boot' ? 'boot' : 'start',
    line: Number(row),
    path: clean(path, 300),
    command,
    ...(doubt && { isSuspected: true }),
  };
}

export const fetches = defineFact<readonly Fetch[]>({
  subject: 'fetches',
  readWhen: 'starts',
  fields: allOf('fetches-known fetch', drop),
  example: ['fetches-known yes'],
  read: (fields) =>
    knownIfParsed(fields.first('fetches-known') ? fields.all('fetch').flatMap(parseFetch) : null),
});
