import { clean } from '../base/text/clean.ts';
import { type ProbeFields, splitFirstWord } from './probe-fields.ts';
import { isImageName, parseRelease, type Release, shortImageName } from './release.ts';

/**
 * The copies of the weave script on a host: the one that the unit runs, `weave.new` before an upgrade, `weave.old`
 * after it.
 */
export const scriptPlaces = ['installed', 'new', 'old'] as const;

/** The name of one copy of the weave script on a host: the installed one, `weave.new` or `weave.old`. */
export type ScriptPlace = (typeof scriptPlaces)[number];

/** What an upgrade needs to know of a host. Null means not known, or not set. */
export type UpgradeFacts = {
  /** The release of each copy of the script that is there. */
  readonly scripts: Readonly<Partial<Record<ScriptPlace, Release>>>;
  /** Set if the installed script can't be run, as after a download without `chmod`. */
  readonly isNotExecutable?: true;
  /** The CPU architecture of the host. Only a reading that also has the extra `starts` asks for it. */
  readonly architecture: string | null;
  /** The architecture of each image of weave, by its `shortImageName`. */
  readonly images: ReadonlyMap<string, string> | null;
  /** The Docker Hub account that weave's images come from, if the systemd unit sets DOCKERHUB_USER. */
  readonly owner: string | null;
  /** The path of the weave script that the systemd unit launches. Set only if it isn't the configured script. */
  readonly otherScript: string | null;
};

const readScripts = (fields: ProbeFields): UpgradeFacts['scripts'] => {
  const scripts: Partial<Record<ScriptPlace, Release>> = {};
  for (const place of scriptPlaces) {
    const release = parseRelease(fields.first(`script-${place}`)?.split(' ') ?? []);
    if (release !== null) scripts[place] = release;
  }
  return scripts;
};

/** Parses the facts for an upgrade from the probe's output; undefined if the probe was not asked for them. */
export const readUpgradeFacts = (fields: ProbeFields): UpgradeFacts | undefined => {
  if (fields.first('upgrade') === undefined) return undefined;
  const text = (name: string) => clean(fields.first(name) ?? '', 200) || null;
  // A `setting` line is `NAME=VALUE`, and an `image-for` line is `ARCHITECTURE IMAGE...`.
  const settings = new Map(fields.all('setting').map((line) => splitFirstWord(line.replace('=', ' '))));
  const owner = settings.get('DOCKERHUB_USER') ?? '';
  const images = fields.all('image-for').flatMap((line) => {
    const [architecture = '', ...names] = line.split(' ');
    return names.map((name) => [shortImageName(name), clean(architecture, 40)] as const);
  });
  return {
    scripts: readScripts(fields),
    ...(fields.first('not-executable') !== undefined && { isNotExecutable: true }),
    architecture: text('architecture'),
    images: fields.first('image-for') === undefined ? null : new Map(images),
    owner: isImageName(owner) ? shortImageName(owner) : null,
    otherScript: text('other-script'),
  };
};
