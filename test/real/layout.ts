import type { Host } from '../../scripts/lab/host.ts';
import type { Network } from '../../scripts/lab/network.ts';
import type { Platform } from '../../scripts/lab/releases.ts';
import { environmentFile, scriptFile, unitWith } from '../../scripts/lab/weave.ts';
import type { Fault } from './bad-day.ts';

/** A host, and the entries in PEERS: its own, and those of all peers. */
export type Listing = { readonly host: Host; readonly self: string; readonly all: readonly string[] };

/** A way to start weave. */
export type Startup = {
  readonly script: string;
  /** The text of the unit, or null if there is none. */
  readonly unit: (listing: Listing) => string | null;
  readonly environmentFile: string | null;
  readonly variables: (listing: Listing) => readonly string[];
  readonly command: (listing: Listing) => string;
};

export const usualStartup: Startup = {
  script: scriptFile,
  unit: () => unitWith(),
  environmentFile,
  variables: ({ all }) => [`PEERS="${all.join(' ')}"`],
  command: () => 'systemctl enable --now weave',
};

/** What is decided about a site before its hosts boot. */
export type Layout = Platform & {
  readonly peers: number;
  readonly hasPeerDown: boolean;
  readonly hasNewHost: boolean;
  readonly hostName: (number: number) => string;
  /** Whether the hosts list all peers from the start. Otherwise nobody knows the address of one that is down. */
  readonly listsAllPeers: boolean;
  readonly listsNames: boolean;
  readonly peerNetwork: Network;
  readonly hasJumpHost: boolean;
  readonly user: 'root' | 'ops';
  /** Whether the cluster is in the console's config. Otherwise each command names one host. */
  readonly hasConfig: boolean;
  readonly startup: Startup;
  /** Further lines of the environment file. */
  readonly moreVariables: readonly string[];
  /** The password in the environment file. */
  readonly password: string | null;
  /** Whether the way to start weave decides on the password, so that the environment file can't. */
  readonly hasFixedPassword: boolean;
  readonly hasDns: boolean;
  readonly resetsAtStart: boolean;
  /** Whether a unit is active while weave runs, so that other units can require it. */
  readonly hasActiveUnit: boolean;
  /** The ids of notes that are true of this site. Any other finding is false. */
  readonly trueFindings: readonly string[];
  /** Whether the site has one peer less when the faults come. */
  readonly losesPeer: boolean;
  readonly faults: readonly Fault[];
  readonly faultAtStep: number;
};

export const usualLayout: Layout = {
  version: '2.9.0',
  peers: 3,
  hasPeerDown: false,
  hasNewHost: false,
  hostName: (number) => `h${number}`,
  listsAllPeers: true,
  listsNames: false,
  peerNetwork: 'login',
  hasJumpHost: false,
  user: 'root',
  hasConfig: false,
  startup: usualStartup,
  moreVariables: [],
  password: null,
  hasFixedPassword: false,
  hasDns: true,
  resetsAtStart: false,
  hasActiveUnit: true,
  trueFindings: [],
  losesPeer: false,
  faults: [],
  faultAtStep: 1,
};
