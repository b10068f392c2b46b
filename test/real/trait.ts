import type { Host } from '../../scripts/lab/host.ts';
import type { Layout } from './layout.ts';
import type { Site } from './site.ts';

/** One value of a trait, with what it does at each point of a test. */
export type Variant = {
  /** Whether it is possible together with the traits that were drawn before it. */
  readonly fits?: (layout: Layout) => boolean;
  readonly layout?: Partial<Layout>;
  /** A release that it needs besides that of the site. */
  readonly otherRelease?: (layout: Layout) => Layout['version'];
  /** Runs on each peer and on the new host, before weave starts. */
  readonly prepare?: (host: Host, site: Site) => Promise<unknown>;
  /** Runs once the cluster is primed. */
  readonly populate?: (site: Site) => Promise<unknown>;
  /** Runs after `add`, `restart` and `remove`. */
  readonly change?: (site: Site) => Promise<unknown>;
};

/** One way in which sites differ: its variants, by name. */
export type Trait = Readonly<Record<string, Variant>>;
