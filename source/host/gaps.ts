import { memoize } from '../base/memoize.ts';
import type { PeerReport } from '../weave/peer-report.ts';
import { hostPart, isIp } from './address.ts';
import { displayPath } from './files/unit-directives.ts';
import { type HostFacts, isContainerRunning } from './host-facts.ts';
import type { Known } from './probe-fields.ts';
import type { ProbeReason } from './reasons.ts';
import { nextVersion } from './startup/next-version.ts';
import { analyzeStartup, launchPeers } from './startup/startup.ts';

// A gap is something that was not checked: nothing is known to be wrong with it, and nothing is known to be right.
// This file finds the gaps in the facts of one host.

/** What may be left unchecked, with its name for people. JSON and metrics have the keys, so these never change. */
export const GAP_SUBJECTS = {
  host: 'config, containers and firewall',
  config: 'config',
  password: 'password in use',
  docker: 'Docker',
  containers: 'containers',
  names: 'container names',
  firewall: 'firewall',
  bridge: 'bridge',
  routes: 'routes',
  addresses: 'host addresses',
  lookups: 'names in PEERS',
  disk: 'disk space',
  clock: 'clock',
  script: 'weave script',
  removals: 'removed peers',
  lock: 'lock',
  // Only a change looks at these.
  images: 'images',
  ports: 'free ports',
  log: 'last start',
  trial: 'trial of the weave script',
  writes: 'trial write',
  units: 'units that depend on weave',
  proxy: "clients of weave's proxy",
  health: 'health of containers',
} as const;
export type GapSubject = keyof typeof GAP_SUBJECTS;

/** Why something was not checked. JSON and metrics have these words. */
export const gapCauses = [
  'rights', // The account may not look.
  'unsupported', // The host has no way to tell, as when a program is not installed.
  'untested', // Only a traffic test can tell.
  'pending', // The host has yet to be read.
  'unreachable', // SSH fails, which has a finding of its own.
  'timeout',
  'failed',
] as const;

/** The cause of a gap, and the same as a clause for people. */
export type GapReason = { readonly cause: (typeof gapCauses)[number]; readonly because: string };

/** Something that was not checked on a host, and why. */
export type HostGap = GapReason & { readonly subject: GapSubject };

/** Whether a gap comes from a reading that should have worked. */
export const isFailedReading = ({ cause }: GapReason): boolean => cause === 'failed' || cause === 'timeout';

export const NEEDS_ROOT: GapReason = { cause: 'rights', because: 'that needs root' };
export const unsupported = (because: string): GapReason => ({ cause: 'unsupported', because });

/** Whether the host was read with the rights of root. */
export const isReadAsRoot = ({ root, sudo }: HostFacts): boolean => root || sudo === true;

/** Blames the rights of the account for a failure, unless it has those of root. */
const deniedOrFailed = (facts: HostFacts, because: string): GapReason =>
  isReadAsRoot(facts) ? { cause: 'failed', because } : NEEDS_ROOT;

/** Returns the reason for a fact that is missing without a word. A snapshot may be older than the question for it. */
export const notReported = ({ path, containers }: HostFacts): GapReason => ({
  cause: path === undefined && containers === undefined ? 'unsupported' : 'failed',
  because: 'the host did not report that',
});

const timeoutOf = ({ timedOut }: HostFacts, program: string): GapReason | null =>
  timedOut?.includes(program) ? { cause: 'timeout', because: `${program} ran out of time` } : null;

/** The cause behind each word of the probe. `denied` is a failure that a lack of rights would explain. */
const CAUSES: Readonly<Record<ProbeReason, GapReason['cause'] | 'denied'>> = {
  missing: 'unsupported',
  'no-tool': 'unsupported',
  'no-version': 'unsupported',
  'no-image': 'unsupported',
  'needs-root': 'rights',
  unreadable: 'denied',
  empty: 'denied',
  unlisted: 'denied',
  'links-hidden': 'denied',
  'docker-denied': 'denied',
  'docker-down': 'denied',
  'docker-slow': 'timeout',
  failed: 'failed',
  misprints: 'failed',
  'show-failed': 'failed',
  'inspect-failed': 'failed',
};

/** Returns why a fact is not known; null if it is. */
export function whyUnknown(facts: HostFacts, fact: Known<unknown> | undefined): GapReason | null {
  if (fact === undefined) return notReported(facts);
  if (fact.known) return null;
  const { reason, because } = fact;
  // Older snapshots have a clause in place of the word.
  const withoutWord = isReadAsRoot(facts) ? notReported(facts).cause : 'rights';
  const cause = reason ? CAUSES[reason] : withoutWord;
  return cause === 'denied' ? deniedOrFailed(facts, because) : { cause, because };
}

/** A function that returns why a subject can't be judged from the facts of a host; null if it can. */
type GapFinder = (facts: HostFacts) => GapReason | null;

const NO_PASSWORD_DIGEST = unsupported('the host gave no checksum of the password');
const NO_CONTAINER = unsupported("weave's container was not found");

const whyNoContainer: GapFinder = (facts) => {
  const reason = timeoutOf(facts, 'docker') ?? whyUnknown(facts, facts.container);
  // Kubernetes needs no Docker.
  return reason && facts.setup?.platform === 'kubernetes' ? NO_CONTAINER : reason;
};

const whyNoUnit: GapFinder = (facts) => {
  const { unit, setup } = facts;
  if (!unit.known)
    return setup?.platform ? unsupported('systemd does not answer there') : whyUnknown(facts, unit);
  // Every probe that lists the addresses also describes the setup.
  if (!setup && facts.addresses) return notReported(facts);
  if (unit.value.load !== 'loaded') return null;
  if (setup && !setup.directives?.length) return deniedOrFailed(facts, `${setup.unit} can't be read`);
  return unit.value.digest === null ? unsupported('the host gave no checksum of the unit') : null;
};

const whyNoSettings: GapFinder = (facts) => {
  const { files, peers, password } = analyzeStartup(facts);
  const unreadable = files.find(({ state }) => state === 'unreadable');
  if (unreadable) return deniedOrFailed(facts, `${displayPath(unreadable.name)} can't be read`);
  if (password?.value && !password.digest) return NO_PASSWORD_DIGEST;
  if (peers === null) return whyNoContainer(facts) ?? unsupported('the list of peers was not found');
  return null;
};

/** Says why the settings of the running weave, with which the files are compared, are not known. */
const whyNoLaunch: GapFinder = (facts) =>
  isContainerRunning(facts) && facts.setup && facts.setup.containerArguments === undefined
    ? unsupported("the arguments of weave's container are not known")
    : null;

const whyNoFirewall: GapFinder = (facts) => {
  const firewall = facts.path?.firewall;
  if (firewall !== null) return whyUnknown(facts, firewall);
  // The probe lists the rules only beside a running container.
  return whyNoContainer(facts) ?? (isContainerRunning(facts) ? notReported(facts) : NO_CONTAINER);
};

/** How many names in PEERS polling looks up. `probe/network.sh` has the same number. */
const POLLED_NAMES = 32;

const whyNoLookups: GapFinder = (facts) => {
  const { resolved, unresolved } = facts.file;
  const names = (launchPeers(facts) ?? []).filter((entry) => !isIp(hostPart(entry)));
  const isAnswered = (name: string) => name in resolved || unresolved.includes(name);
  return names.slice(0, POLLED_NAMES).every(isAnswered) ? null : unsupported('getent gave no answer');
};

/** The subjects that every reading covers. */
const ALWAYS_READ = {
  config: (facts) => timeoutOf(facts, 'systemctl') ?? whyNoUnit(facts) ?? whyNoSettings(facts),
  docker: (facts) =>
    whyNoContainer(facts) ?? (facts.start.docker === null ? notReported(facts) : whyNoLaunch(facts)),
  containers: (facts) => whyNoContainer(facts) ?? whyUnknown(facts, facts.containers),
  routes: (facts) => whyUnknown(facts, facts.routes),
  // Snapshots without `setup` are older than all that rests on the addresses.
  addresses: (facts) =>
    facts.addresses || !facts.setup
      ? null
      : (whyUnknown(facts, facts.routes) ?? unsupported('the host did not list them')),
  lookups: whyNoLookups,
  disk: (facts) => (facts.start.isDiskUnknown ? deniedOrFailed(facts, 'df failed') : null),
  clock: ({ clock }) => (clock.known ? null : { cause: 'failed', because: clock.because }),
  removals: (facts) =>
    whyUnknown(facts, facts.reclaimed) ?? (facts.changes ? whyUnknown(facts, facts.changes) : null),
} satisfies Partial<Record<GapSubject, GapFinder>>;

/** The subjects that matter only while weave runs. */
const READ_WHILE_RUNNING = {
  firewall: (facts) => timeoutOf(facts, 'iptables') ?? whyNoFirewall(facts),
  bridge: (facts) => whyUnknown(facts, facts.path?.bridge),
  names: ({ containers }) =>
    containers?.known && containers.value.areNamesUnknown
      ? { cause: 'failed', because: "weave's control port did not answer" }
      : null,
  script: (facts) => (nextVersion(facts) === null ? whyUnknown(facts, facts.scriptVersion) : null),
} satisfies Partial<Record<GapSubject, GapFinder>>;

const FINDERS = { ...ALWAYS_READ, ...READ_WHILE_RUNNING };
type PolledSubject = keyof typeof FINDERS;

/** Returns the gap that the facts have in this subject; null if they have none. */
export function gapIn(facts: HostFacts, subject: PolledSubject): HostGap | null {
  const reason = FINDERS[subject](facts);
  return reason && { subject, ...reason };
}

const polledGaps = memoize((facts: HostFacts, runsWeave: boolean): readonly HostGap[] => {
  const subjects = Object.keys(runsWeave ? FINDERS : ALWAYS_READ) as PolledSubject[];
  return subjects.flatMap((subject) => gapIn(facts, subject) ?? []);
});

/** Whether the container of a weave that encrypts shows no password, neither as a variable nor as an option. */
const lacksRunningPassword = ({ file, setup }: HostFacts): boolean =>
  file.runningPasswordDigest === null && setup?.containerArguments?.includes('-password') === false;

/** Returns all gaps in the facts of a host. `report` is that of its weave, if it answers. */
export function gapsInFacts(facts: HostFacts, report: PeerReport | null): readonly HostGap[] {
  const gaps = polledGaps(facts, report?.ready === true);
  if (!report?.encryption || !lacksRunningPassword(facts)) return gaps;
  return [...gaps, { subject: 'password', ...NO_PASSWORD_DIGEST }];
}
