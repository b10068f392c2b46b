import { containerLaunch } from '../../cluster/adoption.ts';
import { lastRange } from '../../cluster/cluster-view.ts';
import type { HostFacts } from '../../cluster/host-facts.ts';
import type { PeerId } from '../../cluster/inventory.ts';
import { ownPath } from '../../cluster/layout.ts';
import { revealed } from '../../cluster/predicted-facts.ts';
import { hasNoFullList } from '../../cluster/rules/lists.ts';
import { DEFAULT_RANGE } from '../../cluster/start-obstacles.ts';
import { filesOf, launchOption, startupOf, variable } from '../../cluster/startup.ts';
import { adoptionObstacle, NO_FULL_LIST, unclearObstacle } from '../../cluster/startup-obstacles.ts';
import { placeText, shownPath } from '../../cluster/unit-directives.ts';
import { meansFile } from '../../cluster/unit-file.ts';
import { names } from '../../text/words.ts';
import { type Check, check, type Issue, predictable, unknown, type World, warn, worst } from './check.ts';
import { clusterOf, hostCheck, hostIn, readable } from './known-hosts.ts';
import { issuesOf } from './start.ts';

// Checks of the way in which a host starts weave.

const readFacts = (world: World, ids: readonly PeerId[]) =>
  readable(world, ids).flatMap((id) => {
    const { facts } = hostIn(world, id);
    return facts ? { id, facts } : [];
  });

/** For changes that edit the list. Other checks name the hosts that can't be read. */
export const listInFile = (ids: readonly PeerId[], { isComplete = true } = {}): Check => ({
  precedesLookAhead: true,
  ...check('list-in-file', 'Weave gets all its peers from an environment file', (world) => {
    const obstacles = readFacts(world, ids).map(
      ({ id, facts }) => [id, unclearObstacle(facts) ?? adoptionObstacle(facts)] as const,
    );
    const isShort =
      isComplete &&
      hasNoFullList(
        clusterOf(world),
        world.view.peers.map(({ id }) => id),
      );
    return worst(issuesOf(obstacles)) ?? (isShort ? `${NO_FULL_LIST.because} ${NO_FULL_LIST.remedy}` : null);
  }),
});

export const setupUnderstood = (ids: readonly PeerId[]): Check =>
  check('setup-understood', 'The way in which each host starts weave is understood', (world) =>
    worst(issuesOf(readFacts(world, ids).map(({ id, facts }) => [id, unclearObstacle(facts)]))),
  );

/** For a restart: what the unit does besides, or what nobody can check. */
export const startsPlainly = (ids: readonly PeerId[]): Check =>
  check('plain-start', 'A start by the unit keeps the data and the peers of weave', (world) => {
    const sentences = readFacts(world, ids).flatMap(({ id, facts }) => {
      const { resets, list } = startupOf(facts);
      const reset = `${resets && placeText(resets)} runs weave reset on HOSTS. Weave forgets the addresses that it gave out there, and running containers lose the weave network for good.`;
      const unclear =
        list.kind === 'unclear' &&
        `${placeText(list.place)} on HOSTS ${list.why}, so the next start can't be checked.`;
      return [resets && reset, unclear].flatMap((text) => (text ? { id, text } : []));
    });
    return worst(
      [...Map.groupBy(sentences, ({ text }) => text)].map(([text, same]) =>
        warn(text.replace('HOSTS', () => names(same))),
      ),
    );
  });

const whyNoList = (id: PeerId, facts: HostFacts): Issue => {
  const { list, files } = startupOf(facts);
  const { setup, file } = facts;
  const missing = setup?.patterns.find(
    ({ path, optional }) =>
      !optional &&
      !meansFile(path, file.name) &&
      !filesOf(facts).some(({ name, state }) => state !== 'missing' && meansFile(path, name)),
  );
  if (missing)
    return `The unit of ${id} needs ${shownPath(missing.path)}, which is not there. Correct it first.`;
  if (list.kind !== 'file') return null;
  if (list.file !== file)
    return `The unit of ${id} takes ${list.variable} from ${shownPath(list.file.name)}, not ${shownPath(file.name)}. Correct it first.`;
  return files.includes(file)
    ? null
    : `The unit of ${id} doesn't read ${shownPath(file.name)}, so weave would start without ${list.variable}. Correct it first.`;
};

/** Else weave would start without its peers. After a reboot the files on disk count, whatever systemd has loaded. */
export const unitReadsList = (id: PeerId): Check =>
  predictable(
    hostCheck(id, 'unit-reads-list', `The unit of ${id} reads its environment file`, (facts) => {
      const { unit, unitFile, setup } = facts;
      if (unit.known && unit.value.load === 'not-found') return null;
      if (!setup?.directives && unitFile.content === null)
        return unknown(`The unit file on ${id} can't be read.`);
      const why = whyNoList(id, facts);
      if (!unitFile.unread) return why;
      return typeof why === 'string'
        ? `${why} Then run systemctl daemon-reload.`
        : whyNoList(id, revealed(facts));
    }),
  );

/** The programs, files and units that the unit of `from` uses. No change installs them. */
export const needsMet = (
  from: (world: World) => PeerId | null,
  id: PeerId,
  isReplaced: (path: string) => boolean,
): Check =>
  hostCheck(id, 'unit-needs', `${id} has all that the unit runs`, ({ setup }, world) => {
    const source = from(world);
    const theirs = hostIn(world, source ?? '').facts?.setup;
    const lacks = [...(theirs?.has ?? [])].flatMap(([name, isThere]) =>
      isThere && setup?.has.get(name) === false && !isReplaced(ownPath(name, theirs?.root)) ? name : [],
    );
    return lacks.length === 0
      ? null
      : `The unit of ${source} needs ${lacks.join(' and ')}, which ${id} doesn't have. Install the same there first.`;
  });

/** A new host with the files of `from` links only if they give it the range that the peers run with. */
export const copyKeepsRange = (from: (world: World) => PeerId | null): Check =>
  check('copy-keeps-range', 'The new host gets the IP range that the peers run with', (world) => {
    const source = from(world);
    const { facts } = hostIn(world, source ?? '');
    const running = lastRange(world.view);
    if (!facts?.setup?.directives || running === null || startupOf(facts).list.kind !== 'file') return null;
    const next = launchOption(facts, 'ipalloc-range') ?? DEFAULT_RANGE;
    return next === running || !/^[\d./]+$/.test(next)
      ? null
      : `The unit of ${source} starts weave with the IP range ${next}, but the peers run with ${running}. Give weave launch --ipalloc-range ${running} on all peers first.`;
  });

/** The settings by which a peer is the same peer, and links with the others. */
const essentials = (
  option: (name: string) => string | null | undefined,
  port: string | null | undefined,
  password = '',
) => ({
  'IP range': option('ipalloc-range') ?? DEFAULT_RANGE,
  port: option('port') ?? port ?? '6783',
  'peer name': option('name') ?? '',
  password,
});

/** The unit would start the weave that runs now. */
export const startsAsItRuns = (id: PeerId): Check =>
  predictable(
    hostCheck(id, 'same-launch', `The unit of ${id} starts weave as it runs now`, (read) => {
      const [facts, running] = [revealed(read), containerLaunch(read)];
      const { password, list } = startupOf(facts);
      if (running === null || password === null || list.kind !== 'file' || password.value.includes('$'))
        return null;
      const next = essentials(
        (name) => launchOption(facts, name),
        variable(facts, 'WEAVE_PORT'),
        password.value,
      );
      const now = essentials(
        (name) => running.options.findLast(({ option }) => option === name)?.value,
        running.variables.WEAVE_PORT,
        running.environment.get('WEAVE_PASSWORD'),
      );
      const others = Object.entries(next).flatMap(([name, value]) =>
        now[name as keyof typeof now] === value ? [] : name,
      );
      return others.length === 0
        ? null
        : `Weave on ${id} runs with another ${others.join(' and ')} than its unit and ${shownPath(facts.file.name)} give it. Correct these first.`;
    }),
  );
