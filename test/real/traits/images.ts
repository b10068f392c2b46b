import { onAll } from '../../../scripts/lab/processes.ts';
import { pruneImages } from '../images.ts';
import type { Trait } from '../trait.ts';

/** Whether the peers still have all images that a start of weave needs. */
export const images: Trait = {
  kept: {},
  'pruned-on-one': { populate: ({ firstPeer, layout }) => pruneImages(firstPeer, layout.version) },
  'pruned-on-all': {
    populate: ({ peers, layout }) => onAll(peers, (host) => pruneImages(host, layout.version)),
  },
};
