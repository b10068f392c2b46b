import { groupsBy } from '../../../base/majority.ts';
import { listHosts } from '../../../base/text/formatting.ts';
import { hostRef, type Message, messageKey, msg, shellRef } from '../../../base/text/message.ts';
import { containerLaunch } from '../../../cluster/adoption.ts';
import { lastKnownRange } from '../../../cluster/cluster-view.ts';
import { pathOnHost } from '../../../cluster/host-layout.ts';
import { fixedPeers } from '../../../cluster/members/queries.ts';
import { isPartialMesh } from '../../../cluster/partial-mesh.ts';
import { isSameRange } from '../../../host/address.ts';
import { matchesFilePattern } from '../../../host/files/environment-paths.ts';
import { displayPath, formatLocation } from '../../../host/files/unit-directives.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { withSecretsRevealed } from '../../../host/predicted-facts.ts';
import { environmentFiles } from '../../../host/startup/effective-unit.ts';
import { DEFAULT_RANGE } from '../../../host/startup/network-obstacles.ts';
import {
  adoptionObstacle,
  manualFixObstacle,
  NO_FULL_LIST,
} from '../../../host/startup/peer-list-obstacles.ts';
import { analyzeStartup, launchOption, launchVariable } from '../../../host/startup/startup.ts';
import { type Check, type CheckContext, check, checkOn, predictable, readsOn, withReads } from '../check.ts';
import { hostCheck, lookUpHost, readableHosts, toRuleContext, UNKNOWN_HOST } from '../host-lookup.ts';
import { reliesOnDiscovery } from '../membership/peer-lists.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CheckIssue, inconclusive, isSentence, warn } from '../result.ts';
import type { CopySourceLookup } from '../service/obstacles.ts';
import { obstaclesToIssues } from '../service/obstacles.ts';

// Checks of the way in which a host's systemd unit starts weave. They rest on `analyzeStartup`, whose `list` says where
// PEERS comes from. Changes can edit it only in an environment file, `facts.file`.

/** Returns the address and the facts of each of these hosts that counts as present and was read. */
const factsOfReadableHosts = (context: CheckContext, ids: readonly HostAddress[]) =>
  readableHosts(context, ids).flatMap((id) => {
    const { facts } = lookUpHost(context, id);
    return facts ? { id, facts } : [];
  });

/**
 * Checks that each readable host takes its peers from an environment file, which changes that edit PEERS need. Unless
 * `isComplete` is false, it also fails if no host lists all peers.
 */
export const peersComeFromFile = (
  ids: readonly HostAddress[],
  { isComplete: needsFullList = true } = {},
): Check => ({
  // If this fails, later steps are not checked in advance: they would fail for the same cause.
  precedesLookAhead: true,
  reads: readsOn(ids),
  ...check('list-in-file', 'Weave gets all its peers from an environment file', (context) => {
    const obstacles = factsOfReadableHosts(context, ids).map(
      ({ id, facts }) => [id, manualFixObstacle(facts) ?? adoptionObstacle(facts)] as const,
    );
    const issue = mergeIssues(obstaclesToIssues(obstacles));
    const members = fixedPeers(context.view).map(({ id }) => id);
    if (issue !== null || !needsFullList) return issue;
    if (isPartialMesh(toRuleContext(context), members))
      return 'This cluster is a partial mesh, by --no-discovery, and this change would link every peer with all others. Make it by hand, or list all peers in PEERS on every host first.';
    if (!reliesOnDiscovery(context, members)) return null;
    return msg`${NO_FULL_LIST.because} ${NO_FULL_LIST.remedy}`;
  }),
});

/** Checks that no readable host starts weave in a way that this program can't analyse, and a person must fix first. */
export const setupUnderstood = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'setup-understood', 'The way in which each host starts weave is understood', (context) =>
    mergeIssues(
      obstaclesToIssues(
        factsOfReadableHosts(context, ids).map(({ id, facts }) => [id, manualFixObstacle(facts)]),
      ),
    ),
  );

/**
 * Checks that a restart by the unit is harmless. It warns if a unit runs `weave reset`, or if its peers are
 * unclear.
 */
export const warnOfRiskyStart = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'plain-start', 'A start by the unit keeps the data and the peers of weave', (context) => {
    const risks: { id: HostAddress; describe: (on: Message) => Message }[] = [];
    for (const { id, facts } of factsOfReadableHosts(context, ids)) {
      const { resets, list } = analyzeStartup(facts);
      if (resets) {
        const effect =
          'Weave forgets the addresses that it gave out there, and running containers are detached from the weave network.';
        risks.push({
          id,
          describe: (on) => msg`${formatLocation(resets)} runs weave reset on ${on}. ${effect}`,
        });
      }
      if (list.kind === 'unclear') {
        const place = formatLocation(list.place);
        risks.push({
          id,
          describe: (on) => msg`${place} on ${on} ${list.why}, so the next start can't be checked.`,
        });
      }
    }
    // Hosts with the same risk share a warning, so the texts are compared without their hosts.
    const groups = groupsBy(risks, ({ describe }) => messageKey(describe('')));
    return mergeIssues(groups.map((group) => warn(group[0].describe(listHosts(group)))));
  });

/** Returns why the unit would not get the peers from the host's environment file, or null if nothing prevents that. */
const whyPeerListNotRead = (id: HostAddress, facts: HostFacts): CheckIssue => {
  const { list, files } = analyzeStartup(facts);
  const { setup, file } = facts;
  const hasFileMatching = (pattern: string) =>
    environmentFiles(facts).some(
      ({ name, state }) => state !== 'missing' && matchesFilePattern(pattern, name),
    );
  // `patterns` are the paths of the unit's `EnvironmentFile=` lines, which may have wildcards.
  const missing = setup?.patterns.find(
    ({ path, optional }) => !optional && !matchesFilePattern(path, file.name) && !hasFileMatching(path),
  );
  if (missing)
    return msg`The unit of ${hostRef(id)} needs ${displayPath(missing.path)}, which is not there. Correct it first.`;
  if (list.kind !== 'file') return null;
  if (list.file !== file)
    return msg`The unit of ${hostRef(id)} takes ${list.variable} from ${displayPath(list.file.name)}, not ${displayPath(file.name)}. Correct it first.`;
  if (files.includes(file)) return null;
  return msg`The unit of ${hostRef(id)} doesn't read ${displayPath(file.name)}, so weave would start without ${list.variable}. Correct it first.`;
};

/**
 * Checks that the host's unit reads its environment file, without which weave would start with no peers. The files on
 * disk are checked, too, because they count after a reboot, whatever systemd has loaded now.
 */
export const unitReadsPeerList = (id: HostAddress): Check =>
  predictable(
    hostCheck(id, 'unit-reads-list', msg`The unit of ${hostRef(id)} reads its environment file`, (facts) => {
      const { unit, unitFile, setup } = facts;
      if (unit.known && unit.value.load === 'not-found') return null;
      if (!setup?.directives && unitFile.content === null)
        return inconclusive(msg`The unit file on ${hostRef(id)} can't be read.`);
      const why = whyPeerListNotRead(id, facts);
      const needsDaemonReload = unitFile.unread;
      if (!needsDaemonReload) return why;
      if (isSentence(why)) return msg`${why} Then run ${shellRef('systemctl daemon-reload')}.`;
      // `withSecretsRevealed` parses the files anew, so this judges them as they are on disk.
      return whyPeerListNotRead(id, withSecretsRevealed(facts));
    }),
  );

/**
 * Checks that the host `id` has the programs, files and units that a copied unit needs, since no change installs them.
 * `from` returns the host whose unit is copied. The paths for which `isReplaced` returns true are not required.
 */
export const hasUnitDependencies = (
  from: CopySourceLookup,
  id: HostAddress,
  isReplaced: (path: string) => boolean,
): Check =>
  hostCheck(id, 'unit-needs', msg`${hostRef(id)} has all that the unit runs`, ({ setup }, context) => {
    const source = from(context);
    const sourceSetup = lookUpHost(context, source ?? UNKNOWN_HOST).facts?.setup;
    const lacks: string[] = [];
    // `has` tells for each path and unit that the change asked about whether the host has it.
    for (const [name, isOnSource] of sourceSetup?.has ?? []) {
      const isOnlyOnSource = isOnSource && setup?.has.get(name) === false;
      if (isOnlyOnSource && !isReplaced(pathOnHost(name, sourceSetup?.root))) lacks.push(name);
    }
    if (lacks.length === 0) return null;
    const advice = 'Install the same there first.';
    return msg`The unit of ${hostRef(source)} needs ${lacks.join(' and ')}, which ${hostRef(id)} doesn't have. ${advice}`;
  });

/**
 * Checks that the files of `from` give a new host the IP range that the peers run with. Otherwise it can't link with
 * them.
 */
export const copyHasClusterRange = (from: CopySourceLookup): Check =>
  check('copy-keeps-range', 'The new host gets the IP range that the peers run with', (context) => {
    const source = from(context);
    const { facts } = lookUpHost(context, source ?? UNKNOWN_HOST);
    const running = lastKnownRange(context.view);
    if (!facts?.setup?.directives || running === null) return null;
    const takesPeersFromFile = analyzeStartup(facts).list.kind === 'file';
    if (!takesPeersFromFile) return null;
    const next = launchOption(facts, 'ipalloc-range') ?? DEFAULT_RANGE;
    const isLiteralRange = /^[\d./]+$/.test(next);
    if (isSameRange(next, running) || !isLiteralRange) return null;
    const advice = msg`Give weave launch --ipalloc-range ${running} on all peers first.`;
    return msg`The unit of ${hostRef(source)} starts weave with the IP range ${next}, but the peers run with ${running}. ${advice}`;
  });

/** Returns the settings that decide a peer's identity and whether it can link with the others. */
const essentialSettings = (
  option: (name: string) => string | null | undefined,
  portVariable: string | null | undefined,
  password = '',
) => ({
  'IP range': option('ipalloc-range') ?? DEFAULT_RANGE,
  port: option('port') ?? portVariable ?? '6783',
  'peer name': option('name') ?? '',
  password,
});

/** Checks that the unit would start weave with the IP range, port, peer name and password that it runs with now. */
export const unitMatchesRunningWeave = (id: HostAddress): Check =>
  withReads(
    readsOn([id], 'launch'),
    predictable(
      hostCheck(
        id,
        'same-launch',
        msg`The unit of ${hostRef(id)} starts weave as it runs now`,
        (redactedFacts) => {
          const facts = withSecretsRevealed(redactedFacts);
          const running = containerLaunch(redactedFacts);
          const { password, list } = analyzeStartup(facts);
          if (running === null || password === null || list.kind !== 'file') return null;
          const mayReferToVariable = password.value.includes('$');
          if (mayReferToVariable) return null;
          const next = essentialSettings(
            (name) => launchOption(facts, name),
            launchVariable(facts, 'WEAVE_PORT'),
            password.value,
          );
          const now = essentialSettings(
            (name) => running.options.findLast(({ option }) => option === name)?.value,
            running.variables.WEAVE_PORT,
            running.environment.get('WEAVE_PASSWORD'),
          );
          const differing = Object.entries(next)
            .filter(([name, value]) => now[name as keyof typeof now] !== value)
            .map(([name]) => name);
          if (differing.length === 0) return null;
          return msg`Weave on ${hostRef(id)} runs with another ${differing.join(' and ')} than its unit and ${displayPath(facts.file.name)} give it. Correct these first.`;
        },
      ),
    ),
  );
