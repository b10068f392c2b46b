import { type Platform, templateOf, type Version } from '../../scripts/lab/releases.ts';
import { checkRequirements } from '../../scripts/lab/requirements.ts';
import { prepareTemplate, publishImages } from '../../scripts/lab/template.ts';

const preparations = new Map<string, Promise<void>>();

const once = (key: string, prepare: () => Promise<void>) => {
  if (!preparations.has(key)) preparations.set(key, prepare());
  return preparations.get(key);
};

/** Checks that a site's releases are there, makes the template of its own one, and fills the registry, once for all sites. */
export async function prepareReleases(own: Platform, others: readonly Version[]): Promise<void> {
  checkRequirements(own, others);
  await once(templateOf(own).root, () => prepareTemplate(own));
  for (const version of [own.version, ...others]) await once(version, () => publishImages(version, own));
}
