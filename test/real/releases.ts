import type { Version } from '../../scripts/lab/releases.ts';
import { checkRequirements } from '../../scripts/lab/requirements.ts';
import { prepareTemplate } from '../../scripts/lab/template.ts';

const templates = new Map<Version, Promise<void>>();

/** Checks that a site's releases are there, and makes the template of its own one, once for all sites. */
export async function prepareReleases(own: Version, others: readonly Version[]): Promise<void> {
  checkRequirements([own, ...others]);
  if (!templates.has(own)) templates.set(own, prepareTemplate(own));
  await templates.get(own);
}
