import { imagesOf } from '../../../scripts/lab/releases.ts';
import type { Layout } from '../layout.ts';
import type { Site } from '../site.ts';
import type { Trait } from '../trait.ts';

const removeWeave = ({ newHost, layout }: Site) =>
  newHost.run(`rm ${layout.startup.script}; docker rmi ${Object.values(imagesOf(layout.version)).join(' ')}`);

const otherRelease = ({ version }: Layout) => (version === '2.8.1' ? '2.9.0' : '2.8.1');

/** What the new host has of weave: the peers' script and images, nothing, or those of another release. */
export const newHost: Trait = {
  prepared: {},
  bare: { populate: removeWeave },
  'other-version': {
    otherRelease,
    populate: async (site) => {
      const other = otherRelease(site.layout);
      await removeWeave(site);
      await site.newHost.installScript(other, site.layout.startup.script);
      await site.newHost.loadImages(other);
    },
  },
};
