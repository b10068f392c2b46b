import { clean } from '../../base/text/clean.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from '../probe-fields.ts';
import { isContainerId, safeContainerName } from '../unattached-containers.ts';
import { isUnitName } from './units.ts';

/** What tells a container, and the one that replaces it. */
export type ContainerRef = {
  readonly id: string;
  readonly name: string;
  /** The unit that runs it. */
  readonly unit: string | null;
  /** Set if its unit gives it no name, so that the next one has another. */
  readonly isUnnamed?: true;
};

/** How a container's process has ended. Times here are by the host's clock, in ms since 1970. */
export type ContainerExit = { readonly code: number | null; readonly at: number };

/** A container of which only Docker's events may still tell. */
export type EndedContainer = ContainerExit & { readonly name: string; readonly image: string };

/** How a container was created. */
type ContainerTraits = {
  readonly image: string;
  readonly hasRestartPolicy: boolean;
  /** As `docker run --restart` takes it, such as `always` or `on-failure:3`. */
  readonly restartPolicy: string;
  /** Set by `docker run --rm`. */
  readonly isAutoRemoved: boolean;
  /** Set for a task of Swarm, Amazon ECS or Nomad, which replace a container and never start it again. */
  readonly isTask: boolean;
  /** In ms. Until its first good check, but at most for `startPeriod`, Docker checks every `startInterval`. */
  readonly checkInterval: number;
  readonly startPeriod: number;
  readonly startInterval: number;
  /** What the labels of Compose or a scheduler call its service. */
  readonly service: string | null;
};

/** A container as Docker sees it, whether or not it is on the weave network. */
export type ContainerState = ContainerRef &
  ContainerTraits & {
    /** Docker's word, such as `running`, `restarting` or `exited`. */
    readonly status: string;
    readonly restartCount: number;
    readonly startedAt: number;
    readonly exit: ContainerExit;
    /** Set while it has yet to start for the first time. */
    readonly createdAt?: number;
    /** `healthy`, `unhealthy` or `starting`, and `none` without a health check. */
    readonly health: string;
    /** When its last health checks began, oldest first. Docker keeps five. */
    readonly checks: readonly { readonly at: number; readonly hasPassed: boolean }[];
  };

const parseTime = (text = ''): number => Math.max(0, Date.parse(text.replaceAll('"', '')) || 0);

/** The sign before the unit of a container that `isUnnamed`. */
const UNNAMED = '~';

/** Validates the words for a container, which come from a host. Returns none if the id is malformed. */
export function parseContainerRef(id = '', name = '', owner = ''): readonly ContainerRef[] {
  const unit = owner.replace(UNNAMED, '');
  if (!isContainerId(id)) return [];
  const container = { id, name: safeContainerName(name, id) };
  return [
    isUnitName(unit)
      ? { ...container, unit, ...(unit !== owner && { isUnnamed: true }) }
      : { ...container, unit: null },
  ];
}

export const formatContainerRef = ({ id, name, unit, isUnnamed }: ContainerRef): string =>
  `${id} ${name} ${isUnnamed ? UNNAMED : ''}${unit ?? '-'}`;

const DEFAULT_CHECK_INTERVAL = 30_000;

function parseTraits(line = ''): ContainerTraits {
  const [image = '', policy = 'no', times = '', labels = ''] = line.split(' ');
  const [interval, startPeriod, startInterval] = times.split(',').map((time) => Number(time) / 1e6);
  const checkInterval = interval || DEFAULT_CHECK_INTERVAL;
  const hasRestartPolicy = !['no', 'rm', 'task'].includes(policy);
  return {
    image: clean(image, 200),
    hasRestartPolicy,
    restartPolicy: hasRestartPolicy ? clean(policy, 30) : 'no',
    isAutoRemoved: policy === 'rm',
    isTask: policy === 'task',
    checkInterval,
    startPeriod: startPeriod || 0,
    startInterval: startInterval || checkInterval,
    service: clean(labels.split('/').filter(Boolean).join('/'), 200) || null,
  };
}

export function readContainerStates(fields: ProbeFields): readonly ContainerState[] {
  const traits = new Map(fields.all('container-traits').map(splitFirstWord));
  return fields.all('container-state').flatMap((line) => {
    const [unit, id, name, status = '', code, restarts, started, since, health = '', ...checks] =
      line.split(' ');
    return parseContainerRef(id, name?.slice(1), unit).map((container) => ({
      ...container,
      ...parseTraits(traits.get(container.id)),
      status: clean(status, 20),
      restartCount: parseInteger(restarts) ?? 0,
      startedAt: parseTime(started),
      exit: { code: parseInteger(code), at: status === 'created' ? 0 : parseTime(since) },
      ...(status === 'created' && { createdAt: parseTime(since) }),
      health: clean(health, 20),
      checks: checks.map((check) => ({
        at: parseTime(check.split(',')[1]),
        hasPassed: check.startsWith('0,'),
      })),
    }));
  });
}

/** Reads the last exit of each container among Docker's recent events. */
export const readContainerExits = (fields: ProbeFields): ReadonlyMap<string, EndedContainer> =>
  new Map(
    fields.all('container-exit').flatMap((line) => {
      const [id, code, seconds, name = '', image = ''] = line.split(' ');
      const exit = { code: parseInteger(code), at: (parseInteger(seconds) ?? 0) * 1000 };
      // Without events, the field has one empty line.
      return id ? [[id, { ...exit, name: clean(name, 200), image: clean(image, 200) }]] : [];
    }),
  );

/** Returns a container from before, or the one that has replaced it. One that runs is preferred. */
export function findSuccessor<State extends ContainerState>(
  before: ContainerRef,
  containers: readonly State[],
): State | undefined {
  const same = containers.filter(({ id, name }) => id === before.id || name === before.name);
  const unnamed = containers.filter(
    ({ unit, isUnnamed }) => before.isUnnamed && isUnnamed && unit === before.unit,
  );
  // With several, one would stand in for its sibling.
  const running = unnamed.filter(({ status }) => status === 'running');
  const stoppedAt = same[0]?.exit.at ?? 0;
  const replacement =
    running.length === 1 ? running.find(({ startedAt }) => startedAt >= stoppedAt) : undefined;
  return same.find(({ status }) => status === 'running') ?? replacement ?? same[0];
}
