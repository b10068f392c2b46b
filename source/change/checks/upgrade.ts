import { listNames } from '../../base/text/formatting.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { knownFact } from '../../host/probe-fields.ts';
import { FORK_SINCE, isOlderVersion, type Release, shortImageName } from '../../host/release.ts';
import {
  dockerObstacle,
  fatalObstacle,
  iptablesObstacle,
  type Obstacle,
  possibleObstacle,
} from '../../host/startup/start-obstacles.ts';
import { launchVariable } from '../../host/startup/startup.ts';
import { type ScriptPlace, scriptPlaces, type UpgradeFacts } from '../../host/upgrade-facts.ts';
import {
  block,
  type Check,
  type CheckContext,
  check,
  mandatory,
  reading,
  readsOn,
  unknown,
  warn,
  withReads,
} from './check.ts';
import { hostIn } from './host-lookup.ts';
import { peerCheck } from './reports.ts';
import { IPTABLES, obstaclesOn } from './start.ts';

/** The release to reach, and where it waits on each host. */
export type Target = Release & { readonly place: 'new' | 'old' };

export const factsOf = (context: CheckContext, id: HostAddress): UpgradeFacts | undefined =>
  hostIn(context, id).facts?.upgrade;

/** On the way back each host gets its own script again, so their bytes may differ. */
export const placeOf = (facts: UpgradeFacts | undefined, target: Target): ScriptPlace | undefined =>
  scriptPlaces.find((place) => {
    const field = target.place === 'old' ? 'version' : 'digest';
    return ['installed', target.place].includes(place) && facts?.scripts[place]?.[field] === target[field];
  });

export const scriptOn = (context: CheckContext, id: HostAddress, target: Target): Release => {
  const own = factsOf(context, id);
  const place = placeOf(own, target);
  return (place && own?.scripts[place]) ?? target;
};

export const imagesFor = (own: UpgradeFacts | undefined, release: Release): readonly string[] =>
  [`weave:${release.version}`, `weaveexec:${release.version}`, 'weavedb:latest'].map((image) =>
    shortImageName(`${own?.owner ?? release.owner}/${image}`),
  );

/** Of the images that `user` needs. Nothing runs in weavedb, so its architecture doesn't matter. */
export const lacking = (
  holder: UpgradeFacts | undefined,
  user: UpgradeFacts,
  release: Release,
): readonly string[] =>
  imagesFor(user, release).filter((image) =>
    image.endsWith('/weavedb:latest')
      ? !holder?.images?.has(image)
      : holder?.images?.get(image) !== user.architecture,
  );

const isTold = (own?: UpgradeFacts): own is UpgradeFacts => Boolean(own?.images && own.architecture);

const onEach = (
  id: string,
  title: string,
  ids: readonly HostAddress[],
  obstacle: (own: UpgradeFacts, facts: HostFacts, running: string | undefined) => Obstacle | null,
): Check =>
  withReads(
    readsOn(ids, 'starts', 'upgrade'),
    check(id, title, (context) =>
      obstaclesOn(
        ids.map((one) => hostIn(context, one)),
        (facts, { report }) =>
          isTold(facts.upgrade)
            ? obstacle(facts.upgrade, facts, report?.version ?? facts.upgrade.scripts.installed?.version)
            : null,
        ({ upgrade }, on) => (isTold(upgrade) ? null : `Docker on ${on} doesn't list its images.`),
      ),
    ),
  );

export const scriptThere = (ids: readonly HostAddress[], target: Target): Check => {
  const { version, place } = target;
  const missing =
    place === 'old'
      ? fatalObstacle(
          (on) => `No weave.old of ${version} is on ${on}.`,
          'Upgrade to the old script instead: weave-console upgrade --from FILE.',
        )
      : fatalObstacle((on) => `No weave.new with the checksum of the plan is on ${on}.`, '');
  const title = `The script of ${version} is there`;
  return mandatory(onEach('next-script', title, ids, (own) => (placeOf(own, target) ? null : missing)));
};

export const scriptInstalled = (id: HostAddress, target: Target): Check =>
  onEach('script-installed', `${id} has the script of ${target.version}`, [id], (own) =>
    placeOf(own, target) === 'installed'
      ? null
      : fatalObstacle((on) => `${on} still has another weave script.`, ''),
  );

export const containerGone = (id: HostAddress): Check =>
  reading(
    [id],
    check('container-gone', `The stopped container is gone on ${id}`, (context) => {
      const { container } = hostIn(context, id);
      if (container === null) return unknown(`Whether the container weave is still on ${id} is not known.`);
      return container.status === 'absent'
        ? null
        : `The container weave is still on ${id}. Run docker rm weave there to see why.`;
    }),
  );

export const imagesThere = (ids: readonly HostAddress[], target: Target): Check =>
  mandatory(
    onEach('next-images', `The images of ${target.version} are there`, ids, (own) => {
      const missing = lacking(own, own, target);
      return missing.length === 0
        ? null
        : fatalObstacle((on) => `Docker on ${on} lacks ${missing.join(', ')} for ${own.architecture}.`, '');
    }),
  );

export const runsVersion = (id: HostAddress, { version }: Release): Check =>
  peerCheck(block)(id, `runs:${id}`, `${id} runs weave ${version}`, (report) =>
    report.version === version ? null : `${id} runs weave ${report.version}, not ${version}.`,
  );

/** Docker unpacks an archive before it loads it, so images need their size twice. */
const ROOM_MIB = 512;

export const roomForImages = (ids: readonly HostAddress[], target: Target): Check =>
  onEach('image-room', 'Docker has room for the images', ids, (own, { start: { disk } }) =>
    disk === null || disk.freeKib >= ROOM_MIB * 1024 || lacking(own, own, target).length === 0
      ? null
      : fatalObstacle(
          (on) => `The disk of ${disk.folder} on ${on} is too full for the images.`,
          `Free ${ROOM_MIB} MiB there first.`,
        ),
  );

/** The hosts as they are, with the other script. */
export const targetStarts = (ids: readonly HostAddress[], { version }: Release): readonly Check[] => [
  onEach('docker-fits', `Docker and weave ${version} fit together`, ids, (_, facts) =>
    dockerObstacle({ ...facts, scriptVersion: knownFact(version) }),
  ),
  onEach('unit-follows', `The unit will start weave ${version}`, ids, ({ owner, otherScript }, facts) => {
    const unset = 'Remove that setting first.';
    const pinned = launchVariable(facts, 'WEAVE_VERSION') ?? version;
    if (pinned !== version)
      return fatalObstacle((on) => `WEAVE_VERSION keeps ${on} on ${pinned}, with any script.`, unset);
    if (owner === 'weaveworks' && !isOlderVersion(version, FORK_SINCE))
      return fatalObstacle((on) => `DOCKERHUB_USER on ${on} is weaveworks, which has no ${version}.`, unset);
    return otherScript === null
      ? null
      : fatalObstacle(
          (on) => `The unit on ${on} launches ${otherScript}.`,
          'Set "weave" in the config to that path.',
        );
  }),
];

/** Asked once, in the plan. */
export const targetFits = (ids: readonly HostAddress[], { version, place }: Target): readonly Check[] => [
  mandatory(
    onEach('version-step', `Weave ${version} may follow what runs`, ids, (_, __, running = version) => {
      const [from, to] = [Number.parseInt(running, 10), Number.parseInt(version, 10)];
      if (Math.abs(to - from) > 1)
        return fatalObstacle(
          (on) => `Weave ${version} can't link with ${running} on ${on}: only neighboring major versions do.`,
          `Bring all peers to ${from + Math.sign(to - from)}.x first.`,
        );
      return place === 'new' && isOlderVersion(version, running)
        ? possibleObstacle(
            (on) => `Weave ${version} is older than ${running} on ${on}.`,
            'Accept only if you want a downgrade.',
          )
        : null;
    }),
  ),
  onEach(...IPTABLES, ids, (_, facts) => iptablesObstacle(facts, version)),
  check('architectures', 'All hosts have the same architecture', (context) => {
    const kinds = [...Map.groupBy(ids, (id) => factsOf(context, id)?.architecture)].flatMap(
      ([kind, hosts]) => (kind ? `${kind} on ${listNames(hosts)}` : []),
    );
    return kinds.length < 2
      ? null
      : warn(
          `The architectures differ: ${kinds.join(', ')}. Each needs a host that has the images or can pull them.`,
        );
  }),
];
