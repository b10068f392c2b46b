import type { Trait } from '../trait.ts';

/** What the hosts run: the Debian that fits the release of weave, or one whose iptables is older than weave's. */
export const system: Trait = {
  usual: {},
  'old-iptables': {
    fits: ({ version }) => version === '2.9.0',
    layout: { system: 'debian-11-nft' },
  },
};
