import { memoize } from '../../../base/memoize.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { pathOnHost } from '../../../cluster/host-layout.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import type { Release } from '../../../host/release.ts';
import { nextVersion } from '../../../host/startup/next-version.ts';
import { possibleObstacle } from '../../../host/startup/obstacle.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../check.ts';
import { checkHostFacts, lookUpHost } from '../host-lookup.ts';
import {
  findImageCopy,
  type ImageSet,
  imagesMissingOnHost,
  imagesWithoutDonor,
  upgradeObstacleCheck,
} from './upgrade.ts';

// Checks for the installation of weave's script and images on a new host. They share their facts with upgrades:
// `facts.upgrade` says which scripts and images a host has.

/**
 * Returns a function that lists the weave scripts installed on `members`. It skips a peer that doesn't answer, or that
 * would come back with another weave version after a restart.
 */
export const scriptsInUse = (members: readonly HostAddress[]) =>
  memoize((context: CheckContext): readonly Release[] =>
    members.flatMap((id) => {
      const { facts, report } = lookUpHost(context, id);
      if (!facts || nextVersion(facts) !== report?.version) return [];
      return knownValue(facts.upgrade)?.scripts.installed ?? [];
    }),
  );

/** Returns the path at which to install the weave script: the config's, else the systemd unit's, else the default. */
export const scriptDestination = (host: HostConfig, { setup }: HostFacts): string => {
  const { weave: scriptPath, detect: settingsNotInConfig } = host;
  const isSetInConfig = !settingsNotInConfig?.includes('weave');
  if (!setup || isSetInConfig) return scriptPath;
  if (host.layout?.hasUnit && setup.script) return setup.script;
  // A simulated host keeps its files below `root`, which the path may include already. A real host's root is empty.
  const pathWithoutRoot = pathOnHost(scriptPath, setup.root);
  return setup.root + pathWithoutRoot;
};

/** Returns the release of the script that a host can run at its `scriptDestination`, if there is one. */
export const usableScript = (host: HostConfig, facts: HostFacts): Release | undefined => {
  const destination = scriptDestination(host, facts);
  const currentPath = facts.setup?.script ?? destination;
  if (currentPath !== destination || knownValue(facts.upgrade)?.isNotExecutable) return undefined;
  return knownValue(facts.upgrade)?.scripts.installed;
};

/** Checks that the host can run the script with the checksum of this release. */
export const scriptInstalled = (host: HostConfig, { version, digest }: Release): Check => {
  const id = host.address;
  const title = msg`${hostRef(id)} has the script of ${version}`;
  return checkOn(readsOn([id], 'upgrade'), 'script-installed', title, (context) =>
    checkHostFacts(context, id, (facts) => {
      if (usableScript(host, facts)?.digest === digest) return null;
      return msg`${hostRef(id)} has no executable weave script with the checksum of the plan.`;
    }),
  );
};

/**
 * Warns if only a registry can supply the images that a new host lacks, as when its CPU differs from that of
 * the peers.
 */
export const warnOfPullOnly = (
  context: CheckContext,
  id: HostAddress,
  images: ImageSet,
  peers: readonly HostConfig[],
): Check =>
  upgradeObstacleCheck('image-source', 'Another host has the images', [id], (upgradeFacts) => {
    const missing = imagesMissingOnHost(upgradeFacts, images);
    if (findImageCopy(context, peers, upgradeFacts, missing)) return null;
    return possibleObstacle(
      (on) =>
        msg`No other host has ${imagesWithoutDonor(context, peers, upgradeFacts, missing)} for ${upgradeFacts.architecture}, so ${on} must pull its images.`,
      'If it reaches no registry, bring them there with docker load.',
    );
  });
