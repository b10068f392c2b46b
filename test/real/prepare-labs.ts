import { versions } from '../../scripts/lab/releases.ts';
import { checkRequirements } from '../../scripts/lab/requirements.ts';
import { prepareTemplate } from '../../scripts/lab/template.ts';

/** Makes the templates of all releases, once before all tests. */
export default async function prepareLabs(): Promise<void> {
  checkRequirements(versions);
  for (const version of versions) await prepareTemplate(version);
}
