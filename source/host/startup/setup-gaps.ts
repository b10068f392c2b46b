import type { PeerReport } from '../../weave/peer-report.ts';
import { hostPart, isIp } from '../address.ts';
import {
  deniedOrFailed,
  type GapReason,
  gapIn,
  type HostGap,
  timeoutOf,
  unsupported,
  whyUnknown,
} from '../facts/fact-gaps.ts';
import { UNREPORTED } from '../facts/known.ts';
import type { GapSubject } from '../facts/subjects.ts';
import { displayPath } from '../files/unit-directives.ts';
import { type HostFacts, isContainerRunning } from '../host-facts.ts';
import { nextVersion } from './next-version.ts';
import { analyzeStartup, launchPeers } from './startup.ts';

// The gaps in weave's unit and its files. What a host must show of those depends on how it starts weave.

type GapFinder = (facts: HostFacts) => GapReason | null;

const NO_PASSWORD_DIGEST = unsupported('the host gave no checksum of the password');

/** Says why root can't read a unit or an environment file. */
const cantBeRead = (name: string): string => `${name} can't be read as a regular file of at most 64 KiB`;

const whyNoUnit: GapFinder = (facts) => {
  const { unit, setup } = facts;
  if (!unit.known)
    return setup?.platform ? unsupported('systemd does not answer there') : whyUnknown(facts, unit);
  // Every probe that lists the addresses also describes the setup.
  if (!setup && facts.addresses.known) return whyUnknown(facts, UNREPORTED);
  if (unit.value.load !== 'loaded') return null;
  if (setup && !setup.directives?.length) return deniedOrFailed(facts, cantBeRead(setup.unit));
  return unit.value.digest === null ? unsupported('the host gave no checksum of the unit') : null;
};

const whyNoSettings: GapFinder = (facts) => {
  const { files, peers, password } = analyzeStartup(facts);
  const unreadable = files.find(({ state }) => state === 'unreadable');
  if (unreadable) return deniedOrFailed(facts, cantBeRead(displayPath(unreadable.name)));
  if (password?.value && !password.digest) return NO_PASSWORD_DIGEST;
  if (peers === null) return gapIn(facts, 'container') ?? unsupported('the list of peers was not found');
  return null;
};

/** Says why the settings of the running weave, with which the files are compared, are not known. */
const whyNoLaunch: GapFinder = (facts) =>
  isContainerRunning(facts) && facts.setup && facts.setup.containerArguments === undefined
    ? unsupported("the arguments of weave's container are not known")
    : null;

/** How many names in PEERS polling looks up. `probe/network.sh` has the same number. */
const POLLED_NAMES = 32;

const whyNoLookups: GapFinder = (facts) => {
  const { resolved, unresolved } = facts.file;
  const names = (launchPeers(facts) ?? []).filter((entry) => !isIp(hostPart(entry)));
  const isAnswered = (name: string) => name in resolved || unresolved.includes(name);
  return names.slice(0, POLLED_NAMES).every(isAnswered) ? null : unsupported('getent gave no answer');
};

/** Whether the container of a weave that encrypts shows no password, neither as a variable nor as an option. */
const lacksRunningPassword = ({ file, setup }: HostFacts): boolean =>
  file.runningPasswordDigest === null && setup?.containerArguments?.includes('-password') === false;

const about = (subject: GapSubject, reason: GapReason | null): HostGap | null =>
  reason && { ...reason, subject };

export const configGap = (facts: HostFacts): HostGap | null =>
  about('config', timeoutOf(facts, 'systemctl') ?? whyNoUnit(facts) ?? whyNoSettings(facts));

/** Returns the gaps in what the files are compared with: the running weave, and the addresses of the names in PEERS. */
export const launchGaps = (facts: HostFacts): readonly HostGap[] =>
  [about('docker', whyNoLaunch(facts)), about('lookups', whyNoLookups(facts))].filter((gap) => gap !== null);

export const passwordGap = (facts: HostFacts, report: PeerReport | null): HostGap | null =>
  about('password', report?.encryption && lacksRunningPassword(facts) ? NO_PASSWORD_DIGEST : null);

/** Returns the gap in the version that the next start uses. The unit may set it, whatever the script has. */
export const versionGap = (facts: HostFacts): HostGap | null =>
  nextVersion(facts) === null ? gapIn(facts, 'scriptVersion') : null;
