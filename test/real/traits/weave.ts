import { versions } from '../../../scripts/lab/releases.ts';
import type { Trait } from '../trait.ts';

/** The release of weave, and with it those of Debian and Docker. */
export const weave: Trait = Object.fromEntries(versions.map((version) => [version, { layout: { version } }]));
