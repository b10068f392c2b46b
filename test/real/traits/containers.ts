import type { Attachment } from '../../../scripts/lab/containers.ts';
import { onAll } from '../../../scripts/lab/processes.ts';
import type { Site } from '../site.ts';
import type { Trait } from '../trait.ts';

const onEachPeer = (by: Attachment) => ({
  populate: ({ peers, workload }: Site) =>
    onAll(peers, (host) => workload.start(host, `app${host.number}`, { by })),
});

/** How the container that each peer has is attached to weave. */
export const containers: Trait = {
  proxy: onEachPeer('proxy'),
  plugin: onEachPeer('plugin'),
  attach: onEachPeer('attach'),
};
