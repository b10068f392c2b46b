import { mostCommon } from '../../../base/majority.ts';
import { memoize } from '../../../base/memoize.ts';
import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import { type Adoption, type ByHand, planAdoption } from '../../../cluster/adoption.ts';
import { ADMIN_UNIT_DIR } from '../../../cluster/host-layout.ts';
import { describeUnknownPeer, findUnknownPeers } from '../../../cluster/ipam/owners.ts';
import { listEntryFor } from '../../../cluster/members/list-entries.ts';
import { hostPart, isIp } from '../../../host/address.ts';
import { listSettingNames } from '../../../host/files/redaction.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import {
  withEnvironmentFile,
  withSecretsRevealed,
  withSystemdFile,
  withUnitFile,
} from '../../../host/predicted-facts.ts';
import { compareNumerically } from '../../../host/release.ts';
import {
  canRestartAfterCrash,
  isRestartedByDocker,
  missingRestartLines,
  withServiceLines,
} from '../../../host/startup/crash-restart.ts';
import { analyzeStartup, launchOption, launchPeers } from '../../../host/startup/startup.ts';
import { settingsOfHost } from '../../../host/startup/startup-settings.ts';
import type { TakeOverOptions } from '../../../remote/take-over.ts';
import { guideUnit, hasPlainUnitPaths } from '../../../remote/unit.ts';
import { changeState } from '../../saved-state.ts';
import { type Check, type CheckContext, check, checkOn, readsOn, withReads } from '../check.ts';
import { hostCheck, lookUpHost, readableHosts, resolvePeerList } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { answeringPeerReports } from '../reports.ts';
import { symptomId } from '../symptoms.ts';

// The `adopt` command makes a systemd unit launch weave on every host, with PEERS from an environment file. This file
// chooses that list, plans each host's new files, and checks the hosts before and after.

// Choosing the list of peers

/**
 * Returns a PEERS entry by which the other peers can reach a host. If their links to it all use other addresses than
 * `id`, it is the most common of those. Otherwise it is the host's usual entry.
 */
const reachableEntry = (context: CheckContext, id: HostAddress, ids: readonly HostAddress[]): string => {
  const { name } = lookUpHost(context, id);
  const linkAddresses = answeringPeerReports(context, ids).flatMap(({ report }) =>
    report.connections
      .filter(({ peer, state }) => peer?.name === name && state === 'established')
      .map(({ address }) => hostPart(address)),
  );
  const isLinkedByOwnAddress = isIp(id) && linkAddresses.includes(id);
  if (isLinkedByOwnAddress || linkAddresses.length === 0) return listEntryFor(context.view, id);
  return mostCommon(linkAddresses) ?? id;
};

/** Whether the host `id` is adopted already: it takes its list from a file, and that list names all other `ids`. */
const hasCompleteListInFile = (
  context: CheckContext,
  id: HostAddress,
  ids: readonly HostAddress[],
): boolean => {
  const { facts } = lookUpHost(context, id);
  if (facts === null || analyzeStartup(facts).list.kind !== 'file') return false;
  const listed = new Set(resolvePeerList(context, launchPeers(facts) ?? []));
  return ids.every((other) => other === id || listed.has(other));
};

/**
 * Returns the distinct entries of the hosts' current lists. If some hosts are adopted already, only their lists are
 * used: a host that missed the adoption may also have missed a `remove`, and still list the removed peer.
 */
const existingEntries = (context: CheckContext, ids: readonly HostAddress[]): readonly string[] => {
  const adopted = ids.filter((id) => hasCompleteListInFile(context, id, ids));
  const sources = adopted.length > 0 ? adopted : ids;
  return [...new Set(sources.flatMap((id) => launchPeers(lookUpHost(context, id).lastFacts) ?? []))];
};

/**
 * Returns a sorted PEERS list that names every host once, spelled as in the existing lists. Entries of unknown hosts
 * are kept, and those of removed hosts are dropped.
 */
export const completePeerList = (context: CheckContext, ids: readonly HostAddress[]): readonly string[] => {
  const isRemoved = (host: string) =>
    !ids.includes(host) && context.view.removed.some(({ address }) => address === host);
  const entryByHost = new Map<string, string>();
  for (const entry of existingEntries(context, ids)) {
    const [host = ''] = resolvePeerList(context, [entry]);
    if (!entryByHost.has(host) && !isRemoved(host)) entryByHost.set(host, entry);
  }
  const newEntries = ids.filter((id) => !entryByHost.has(id)).map((id) => reachableEntry(context, id, ids));
  return [...entryByHost.values(), ...newEntries].sort(compareNumerically);
};

/** Whether the list of the host `id` names each `wanted` host once, and no other. It may leave out `id` itself. */
const isListCorrect = (id: HostAddress, listed: readonly string[], wanted: readonly string[]): boolean => {
  const hasDuplicates = new Set(listed).size !== listed.length;
  if (listed.length === 0 || hasDuplicates) return false;
  // No list is saved yet, so there is nothing to compare with.
  if (wanted.length === 0) return true;
  const isComplete = wanted.every((host) => host === id || listed.includes(host));
  return isComplete && listed.every((host) => wanted.includes(host));
};

/**
 * Returns the PEERS list that `adopt` gives a host: its current list if that is correct, or else the result of
 * `completePeerList`, which the first step of `adopt` has saved.
 */
export const adoptedPeerList = (context: CheckContext, id: HostAddress): readonly string[] => {
  const currentList = launchPeers(lookUpHost(context, id).lastFacts) ?? [];
  const completeList = changeState.read(context.saved).peerList ?? [];
  const listedHosts = resolvePeerList(context, currentList);
  const wantedHosts = resolvePeerList(context, completeList);
  return isListCorrect(id, listedHosts, wantedHosts) ? currentList : completeList;
};

// Planning the new files

/** Returns the name of the variable that most hosts keep their list of peers in. */
const mostCommonPeerVariable = memoize((context: CheckContext) =>
  mostCommon(
    [...context.readings.values()].map((reading) => {
      const list = reading.kind === 'facts' ? analyzeStartup(reading.facts).list : null;
      return list && 'variable' in list ? list.variable : null;
    }),
  ),
);

/** The files that `adopt` writes on one host. */
export type HostAdoption = {
  /** The new text of the environment file. */
  readonly environment: string;
  /** The systemd file to write, if any: a drop-in at `path`, or the main unit file if `path` is null. */
  readonly unit: { readonly path: string | null; readonly text: string } | null;
  /** The facts that the host will have with these files. */
  readonly after: HostFacts;
};

/**
 * Whether the host's paths are safe to write into the unit from Weave's guide. A custom unit in the config (`siteUnit`)
 * is left out, because `hasPlainUnitPaths` would then not test the paths.
 */
const canUseGuideUnit = (host: HostConfig): boolean => hasPlainUnitPaths({ ...host, siteUnit: null });

/** Returns the systemd file that an adoption writes: the unit from Weave's guide, an edited file, or none. */
const adoptedUnitFile = ({ unit }: Adoption, facts: HostFacts, host: HostConfig): HostAdoption['unit'] => {
  if (unit === 'guide') return { path: null, text: guideUnit(host, facts.setup?.dockerPath ?? undefined) };
  if (unit === null) return null;
  const isUnitItself = unit.name === facts.unitFile.path;
  return { path: isUnitItself ? null : unit.name, text: unit.text };
};

/** Returns the facts that a host will have once this systemd file is written. */
function withAdoptedUnit(facts: HostFacts, unit: HostAdoption['unit'], host: HostConfig): HostFacts {
  if (!unit) return facts;
  if (unit.path === null) return withUnitFile(facts, `${ADMIN_UNIT_DIR}/${host.unit}`, unit.text);
  return withSystemdFile(facts, unit.path, unit.text);
}

/** Adds the restart after a crash to the planned `unit` of a host, if Docker has that duty now and won't have it then. */
function withCrashRestart(
  facts: HostFacts,
  unit: HostAdoption['unit'],
  host: HostConfig,
): HostAdoption['unit'] {
  const after = withAdoptedUnit(facts, unit, host);
  const startup = analyzeStartup(after);
  const lines = missingRestartLines(startup);
  const endsDockerRestarts = isRestartedByDocker(facts) && launchOption(after, 'no-restart') !== null;
  if (!endsDockerRestarts || lines.length === 0 || !canRestartAfterCrash(startup)) return unit;
  const { path = null, text = facts.unitFile.content?.reveal() } = unit ?? {};
  return text === undefined ? unit : { path, text: withServiceLines(text, lines) };
}

/**
 * Returns a memoised function that plans the adoption of a host. That function returns the new files, or what must be
 * done by hand, or null if the host or its environment file was not read.
 */
export const hostAdoptionPlanner = (host: HostConfig) =>
  memoize((context: CheckContext): HostAdoption | ByHand | null => {
    const redacted = lookUpHost(context, host.address).facts;
    if (redacted === null || redacted.file.state === 'unreadable') return null;
    const facts = withSecretsRevealed(redacted);
    const list = adoptedPeerList(context, host.address);
    const adoption = planAdoption(facts, list, mostCommonPeerVariable(context));
    if ('byHand' in adoption) return adoption;
    if (adoption.unit === 'guide' && !canUseGuideUnit(host))
      return { byHand: "the path of the weave script can't stand in a unit. Write the unit by hand" };
    const unit = withCrashRestart(facts, adoptedUnitFile(adoption, facts, host), host);
    const withFile = withEnvironmentFile(facts, facts.file.name, adoption.environment);
    return { environment: adoption.environment, unit, after: withAdoptedUnit(withFile, unit, host) };
  });

type AdoptionPlanner = ReturnType<typeof hostAdoptionPlanner>;

/** Returns the planned files of an adoption, or null if the host was not read or must be changed by hand. */
export const automaticAdoption = (adoption: ReturnType<AdoptionPlanner>): HostAdoption | null =>
  adoption && 'after' in adoption ? adoption : null;

// Checks before the adoption

/** Returns the launch options and variables that an adoption must not change: all but the peers and `--no-restart`. */
const launchSettings = (facts: HostFacts): ReadonlyMap<string, string> => {
  const { variables } = analyzeStartup(facts);
  const all = [...settingsOfHost(facts)];
  return new Map(
    all.filter(([name, value]) => {
      const isOption = name.startsWith('--');
      if (isOption) return name !== '--no-restart';
      const mayHoldPeerList = /PEER/.test(name);
      return variables.has(name) && !mayHoldPeerList && value !== '';
    }),
  );
};

/** Returns an issue if rc.local, cron or an init script launches weave on the host, or else null. */
export const competingStarterIssue = (id: HostAddress, { setup }: HostFacts): Message | null => {
  const [starter] = setup?.otherStarters ?? [];
  if (starter === undefined) return null;
  return msg`${starter} on ${hostRef(id)} launches weave, and would compete with a unit. Delete that line first.`;
};

/** Returns an issue if the environment file has settings that weave doesn't get now, but would after the adoption. */
const dormantSettingsIssue = (id: HostAddress, facts: HostFacts, factsAfter: HostFacts): Message | null => {
  const before = launchSettings(withSecretsRevealed(facts));
  const after = launchSettings(factsAfter);
  const changed = [...after.keys()].filter((name) => before.get(name) !== after.get(name));
  if (changed.length === 0) return null;
  const names = listSettingNames(changed, undefined, facts.file.content?.reveal());
  return msg`${facts.file.name} on ${hostRef(id)} sets ${names}, which weave doesn't get now. Delete that there first.`;
};

/** Returns why a host can't be adopted, or null. An unread host and an unclear setup are left to other checks. */
const whyNotAdoptable = (
  context: CheckContext,
  id: HostAddress,
  planner: AdoptionPlanner,
): Message | null => {
  const { facts } = lookUpHost(context, id);
  const adoption = planner(context);
  if (facts === null || adoption === null || analyzeStartup(facts).list.kind === 'unclear') return null;
  if ('byHand' in adoption) return msg`On ${hostRef(id)}, ${adoption.byHand}.`;
  const competitor = competingStarterIssue(id, facts);
  if (competitor !== null) return competitor;
  if (analyzeStartup(facts).list.kind === 'no-unit') {
    if (facts.scriptVersion.known) return null;
    const advice = 'Set "weave" in the config to its path.';
    return msg`The weave script on ${hostRef(id)} was not found: ${facts.scriptVersion.because}. ${advice}`;
  }
  return dormantSettingsIssue(id, facts, adoption.after);
};

/**
 * Checks that each readable host's list of peers can be moved to an environment file without changing other
 * settings.
 */
export const hostsAdoptable = (adoptions: ReadonlyMap<HostAddress, AdoptionPlanner>): Check => {
  const ids = [...adoptions.keys()];
  const title = 'The list of peers can be moved to an environment file';
  return checkOn(readsOn(ids, 'launch'), 'adoptable', title, (context) => {
    // The planners take the complete list from the saved state, but this check runs before it is saved.
    const withPeerList = {
      ...context,
      saved: changeState.write({ peerList: completePeerList(context, ids) }),
    };
    return mergeIssues(
      [...adoptions].map(([id, planner]) =>
        readableHosts(context, ids).includes(id) ? whyNotAdoptable(withPeerList, id, planner) : null,
      ),
    );
  });
};

/** Checks that every linked peer is a host of the change. Any other peer would be missing from the complete PEERS list. */
export const allLinkedPeersKnown = (ids: readonly HostAddress[]): Check =>
  check(symptomId('peers-known'), 'Every linked peer is known', (context) => {
    const reports = answeringPeerReports(context, ids).map(({ report }) => report);
    const configuredNames = new Set(ids.map((id) => lookUpHost(context, id).name));
    const unknown = findUnknownPeers(reports, configuredNames).filter(
      ({ address }) => address !== null && !ids.includes(address),
    );
    if (unknown.length === 0) return null;
    return `${unknown.map(describeUnknownPeer).join(', ')} is linked with the peers, and this change doesn't cover it. Make SSH work there, or stop its weave.`;
  });

// Putting the unit in charge of a weave that already runs

/**
 * Returns what must still be done for the unit to manage weave, or null if nothing. `after` are the facts of the host
 * with its new files.
 */
export const pendingTakeOver = (
  context: CheckContext,
  id: HostAddress,
  after: HostFacts,
): TakeOverOptions | null => {
  const { unit, container } = lookUpHost(context, id);
  const { mode } = analyzeStartup(after);
  const hasRestartPolicy = (container?.restartPolicy || 'no') !== 'no';
  // If the unit launches weave with `--no-restart`, Docker must stop restarting the present container, too.
  const endsDockerRestarts = launchOption(after, 'no-restart') !== null && hasRestartPolicy;
  const runsOutsideUnit = container?.status === 'running' && unit?.active !== 'active';
  // `mode` is what the unit does after the launch: it stays `attached` to weave, `remains` active without a process, or
  // has `ended`. An ended unit is never active while weave runs, so it needs no start.
  const startMode = runsOutsideUnit && mode !== 'ended' ? mode : null;
  // A static unit has no [Install] section, so it can't be enabled.
  const isStatic = after.unit.known && after.unit.value.enabled === 'static';
  const needsEnabling = unit?.enabled !== 'enabled' && !isStatic;
  if (!needsEnabling && !endsDockerRestarts && startMode === null) return null;
  return { endsDockerRestarts, start: startMode };
};

/** Returns the facts that a host will have with its new files; null if they can't be planned. */
export type PlannedFacts = (context: CheckContext) => HostFacts | null;

/** Checks that after an adoption the unit runs weave on the host and starts it at boot. */
export const unitManagesWeave = (id: HostAddress, plannedFacts: PlannedFacts): Check => {
  const title = msg`The unit runs weave on ${hostRef(id)} and starts it at boot`;
  return withReads(
    readsOn([id], 'launch'),
    hostCheck(id, 'unit-in-charge', title, (facts, context) => {
      const factsAfter = plannedFacts(context) ?? facts;
      if (pendingTakeOver(context, id, factsAfter) === null) return null;
      return msg`The unit does not control weave on ${hostRef(id)} yet.`;
    }),
  );
};
