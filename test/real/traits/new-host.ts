import { removeWeave } from '../images.ts';
import type { Layout } from '../layout.ts';
import type { Trait } from '../trait.ts';

const otherRelease = ({ version }: Layout) => (version === '2.8.1' ? '2.9.0' : '2.8.1');

/** What the new host has of weave: the peers' script and images, nothing, or those of another release. */
export const newHost: Trait = {
  prepared: {},
  bare: { populate: (site) => removeWeave(site, site.newHost) },
  'other-version': {
    otherRelease,
    populate: async (site) => {
      const other = otherRelease(site.layout);
      await removeWeave(site, site.newHost);
      await site.newHost.installScript(other, site.layout.startup.script);
      await site.newHost.loadImages(other);
    },
  },
};
