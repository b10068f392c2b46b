import { type Platform, templateOf, type Version } from '../../scripts/lab/releases.ts';
import { checkRequirements } from '../../scripts/lab/requirements.ts';
import { prepareTemplate } from '../../scripts/lab/template.ts';

const templates = new Map<string, Promise<void>>();

/** Checks that a site's releases are there, and makes the template of its own one, once for all sites. */
export async function prepareReleases(own: Platform, others: readonly Version[]): Promise<void> {
  checkRequirements(own, others);
  const { root } = templateOf(own);
  if (!templates.has(root)) templates.set(root, prepareTemplate(own));
  await templates.get(root);
}
