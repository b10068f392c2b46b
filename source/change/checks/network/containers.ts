import { formatCount, listHosts, plural } from '../../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import type { Container } from '../../../host/containers.ts';
import { countContainers } from '../../../host/containers.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { analyzeStartup } from '../../../host/startup/startup.ts';
import {
  type Check,
  type CheckContext,
  type CheckIssue,
  check,
  mergeIssues,
  readsOn,
  warn,
  withReads,
} from '../check.ts';
import { checkHostFacts, factsOfHosts, isWeaveStopped, lookUpHost } from '../host-lookup.ts';

// Warns of the containers that lose the weave network when weave restarts or is reset. What becomes of one depends on
// the `method` by which it joined: `weave attach`, weave's Docker API `proxy`, or its Docker network `plugin`.

/** How many containers a warning lists by name. */
const NAMED_CONTAINERS = 5;

const listSome = (names: readonly string[], separator = ' ', total = names.length): string => {
  const listed = names.slice(0, NAMED_CONTAINERS).join(separator);
  return total > NAMED_CONTAINERS ? `${listed} and ${formatCount(total - NAMED_CONTAINERS)} more` : listed;
};

/** Returns the containers on the weave network of a host; none if that is not known. */
export const attachedContainers = (context: CheckContext, id: HostAddress): readonly Container[] => {
  const containers = lookUpHost(context, id).facts?.containers;
  return containers?.known ? containers.value.attached : [];
};

/**
 * About how long containers are cut off while one peer restarts, and while all do together. It was measured
 * on five peers.
 */
export const RESTART_SECONDS = { alone: 10, together: 6 };

/**
 * Summarises the containers on the weave network of these hosts. A host may list only some, so `total` can exceed the
 * number of `containers`. `names` is a short text with the first few, and `occupied` are the hosts that have any.
 */
export const describeContainers = (context: CheckContext, ids: readonly HostAddress[]) => {
  const occupied = ids.filter((id) => attachedContainers(context, id).length > 0);
  const containers = occupied.flatMap((id) => attachedContainers(context, id));
  const total = factsOfHosts(context, occupied).reduce(
    (sum, { containers: listing }) => sum + (listing?.known ? countContainers(listing.value) : 0),
    0,
  );
  const names = containers.map(({ name }) => name);
  return { containers, total, names: listSome(names, ' ', total), occupied };
};

/** Returns why a container won't be on the weave network after a reboot of its host; null if it will. */
const whyLostByReboot = ({ method, restartPolicy }: Container): string | null => {
  if (method === 'attach') return 'attached by hand';
  // At boot, Docker needs the plugin to start this container, and gives up before systemd has started weave.
  if (method === 'plugin') return 'on --net weave';
  if (restartPolicy === null) return 'restart policy not known';
  if (restartPolicy === 'always' || restartPolicy === 'unless-stopped') return null;
  return `restart policy ${restartPolicy}`;
};

/** Whether the unit of a host runs `weave reset`, so that each restart deletes weave's bridge. */
export const unitResetsWeave = (context: CheckContext, id: HostAddress): boolean =>
  factsOfHosts(context, [id]).some((facts) => analyzeStartup(facts).resets);

/** Warns if the containers of a host could not be listed. */
const warnIfContainersUnknown = (context: CheckContext, id: HostAddress) =>
  checkHostFacts(context, id, ({ containers: listing }) => {
    if (listing?.known !== false) return null;
    return warn(msg`Which containers on ${hostRef(id)} use weave is not known: ${listing.because}.`);
  });

/** The parts from which the text of a warning is built. */
type WarningParts = {
  /** For example, "3 containers on h1 will lose the weave network". */
  readonly loss: Message;
  /** The names of the first few containers. */
  readonly names: string;
  /** How many of the affected hosts have containers. */
  readonly hostCount: number;
};

/**
 * Creates a check that gives one warning for all containers on the affected hosts, a subset of `ids`.
 * `formatWarning` is called only if there are containers.
 */
const containerWarning = (
  ids: readonly HostAddress[],
  findAffectedHosts: (context: CheckContext) => readonly HostAddress[],
  formatWarning: (containers: readonly Container[], parts: WarningParts, context: CheckContext) => Message,
): Check =>
  withReads(
    readsOn(ids, 'attached'),
    check('containers', msg`No container on ${listHosts(ids)} loses its network`, (context): CheckIssue => {
      const hosts = findAffectedHosts(context);
      const { containers, total, names, occupied } = describeContainers(context, hosts);
      const unknownContainerIssues = hosts.map((id) => warnIfContainersUnknown(context, id));
      const loss = msg`${plural(total, 'container')} on ${listHosts(occupied)} will lose the weave network`;
      const issue = mergeIssues([
        containers.length > 0
          ? warn(formatWarning(containers, { loss, names, hostCount: occupied.length }, context))
          : null,
        ...unknownContainerIssues,
      ]);
      if (issue?.level !== 'warn') return issue;
      // The text varies as containers come and go.
      return { ...issue, varies: true, key: 'containers' };
    }),
  );

/**
 * Warns of the containers that lose the weave network while weave restarts on these hosts. With `mayReboot`
 * it also names those that a reboot would lose. `isTogether` says that all restart at once. `isSpared` leaves
 * out a host that turns out to need no restart.
 */
export const warnOfContainerOutage = (
  ids: readonly HostAddress[],
  {
    mayReboot,
    isTogether,
    isSpared,
  }: {
    readonly mayReboot: boolean;
    readonly isTogether?: true;
    readonly isSpared?: (context: CheckContext, id: HostAddress) => boolean;
  },
): Check =>
  containerWarning(
    ids,
    (context) => ids.filter((id) => !isWeaveStopped(context, id) && !isSpared?.(context, id)),
    (containers, { loss, names, hostCount }, context) => {
      const { occupied } = describeContainers(context, ids);
      const resetHosts = occupied.filter((id) => unitResetsWeave(context, id) && !isSpared?.(context, id));
      if (resetHosts.length > 0)
        return msg`${loss}: ${names}. On ${listHosts(resetHosts)} only those of weave's proxy get it back, and they can never be restarted. Start each on another host first.`;
      if (isTogether) return msg`${loss} until weave is back: ${names}.`;
      const estimate = mayReboot ? 'at least' : 'about';
      const perHost = hostCount > 1 ? ' on each host' : '';
      const outage = msg`${loss} until weave is back, for ${estimate} ${RESTART_SECONDS.alone} s${perHost}: ${names}.`;
      if (!mayReboot) return outage;
      const lost = containers
        .filter(whyLostByReboot)
        .map((container) => `${container.name} (${whyLostByReboot(container)})`);
      if (lost.length === 0) return msg`${outage} After a reboot all come back by themselves.`;
      const count = formatCount(lost.length);
      return msg`${outage} After a reboot ${count} won't come back without help: ${listSome(lost, ', ')}.`;
    },
  );

/** Warns of the containers that lose the weave network when weave is reset on these hosts. */
export const warnOfContainersAtReset = (...ids: readonly HostAddress[]): Check =>
  containerWarning(
    ids,
    () => ids,
    (containers, { loss, names }) => {
      const proxied = containers.filter(({ method }) => method === 'proxy').map(({ name }) => name);
      const proxyNote =
        proxied.length > 0
          ? ` A container of weave's proxy can't start again afterwards, even if you stop it now, and must be recreated: ${listSome(proxied)}.`
          : '';
      return msg`${loss}: ${names}. Start ${containers.length === 1 ? 'it' : 'them'} on another host first.${proxyNote}`;
    },
  );
