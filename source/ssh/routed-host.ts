import type { Clock, Millis } from '../base/time.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { ExpectedPeer, HostConfig, Route } from '../host/inventory.ts';
import type { ChangingShell, PeerLink, RetryOptions } from '../ports.ts';

// A route is one way to log in to a host: an address with its SSH settings. A route may lead to another machine than
// the intended one, so one that names an `expected` peer is verified before it is used.

/** All access to one host. */
export type HostAccess = {
  /** `user@host:port`; null while ssh_config hasn't said how to reach the host. */
  readonly where: string | null;
  readonly link: PeerLink;
  readonly changing: ChangingShell;
  /** Logs in if necessary. Returns why that failed, or null. */
  readonly logIn: () => Promise<ConnectionProblem | null>;
  readonly retryNow: (options?: RetryOptions) => void;
  readonly close: () => Promise<unknown>;
};

/** Returns why the host behind a link is not the expected peer; null if it proves to be. It only reads. */
export type PeerVerifier = (
  link: PeerLink,
  login: HostConfig,
  expected: ExpectedPeer,
) => Promise<ConnectionProblem | null>;

type RoutingParts = {
  readonly connectTo: (login: HostConfig) => HostAccess;
  readonly verify: PeerVerifier;
  readonly clock: Clock;
};

/** How long a route that led to another host is not verified again. */
const rejectionTime: Millis = 30_000;

/** Whether no sshd was reached. A refused login or host key is no reason to try another way in. */
const isOutOfReach = ({ kind, waitsFor, answered }: ConnectionProblem): boolean =>
  ['refused', 'timeout', 'unreachable', 'dns'].includes(kind) && waitsFor === undefined && !answered;

/**
 * Returns the access to a host that has several possible routes.
 * They are tried in their order until one works, and that one stays.
 * Until then every request fails unsent, so no command or sudo password reaches a host that has not proved itself.
 */
export const connectByRoutes = (
  peer: HostConfig,
  routes: readonly Route[],
  { connectTo, verify, clock }: RoutingParts,
): HostAccess => {
  const candidates = routes.map((route) => ({ route, access: connectTo(route.login) }));
  const rejections = new Map<Route, { readonly why: ConnectionProblem; readonly until: Millis }>();
  /** Returns an access that fails every request with this problem: a host with `unresolved` set never connects. */
  const failingWith = (why: ConnectionProblem) => connectTo({ ...peer, jump: [], unresolved: why });
  const noRouteYet: ConnectionProblem = {
    kind: 'unreachable',
    layer: 'ssh',
    unasked: true,
    text: `No way to ${peer.address} is known yet.`,
  };
  /** The result of the last search: the access by the chosen route, or one that fails with the reason. */
  let current = failingWith(noRouteYet);
  let chosen: Route | undefined;
  let searching: Promise<HostAccess> | null = null;

  /** Returns why the host behind a route is not the expected peer; null if it is, or needs no proof. */
  const findRejection = async (route: Route, { link }: HostAccess): Promise<ConnectionProblem | null> => {
    if (route.expected === undefined) return null;
    const earlier = rejections.get(route);
    if (earlier !== undefined && clock.now() < earlier.until) return earlier.why;
    const why = await verify(link, route.login, route.expected);
    if (why !== null) rejections.set(route, { why, until: clock.now() + rejectionTime });
    return why;
  };

  /** Returns an access that fails with all the problems that a search has met. */
  const failSearch = (
    wrongHostProblems: readonly ConnectionProblem[],
    loginFailure: ConnectionProblem | undefined,
  ): HostAccess => {
    const problems = loginFailure ? [...wrongHostProblems, loginFailure] : wrongHostProblems;
    const text = problems.map((problem) => problem.text).join(' ');
    return failingWith({ ...(loginFailure ?? noRouteYet), text });
  };

  /** Returns the access by the first route that logs in to the expected peer, or else a failing one. */
  const search = async (): Promise<HostAccess> => {
    const wrongHostProblems: ConnectionProblem[] = [];
    let firstUnreachable: ConnectionProblem | undefined;
    for (const { route, access } of candidates) {
      const why = await access.logIn();
      if (why === null) {
        const rejection = await findRejection(route, access);
        if (rejection === null) {
          chosen = route;
          return access;
        }
        wrongHostProblems.push(rejection);
        continue;
      }
      if (!isOutOfReach(why)) return failSearch(wrongHostProblems, why);
      // Report the first unreachable route that was expected to work.
      if (!route.isUnlikely) firstUnreachable ??= why;
    }
    return failSearch(wrongHostProblems, firstUnreachable);
  };

  /** Returns the access by the chosen route, and searches for one if necessary. Concurrent callers share a search. */
  const findAccess = async (): Promise<HostAccess> => {
    if (searching === null && chosen !== undefined) return current;
    searching ??= search().then((access) => {
      current = access;
      searching = null;
      return access;
    });
    return searching;
  };

  return {
    where: peer.address,
    logIn: async () => (await findAccess()).logIn(),
    link: {
      shell: { read: async (...args) => (await findAccess()).link.shell.read(...args) },
      tunnel: { get: async (...args) => (await findAccess()).link.tunnel.get(...args) },
      slowness: () => current.link.slowness?.(),
      bySystemSsh: () => current.link.bySystemSsh?.(),
      route: () => chosen,
    },
    changing: {
      change: async (...args) => (await findAccess()).changing.change(...args),
      // `open` returns its channel at once, so it can't wait for a search.
      open: (...args) => current.changing.open(...args),
    },
    retryNow: (options) => {
      rejections.clear();
      for (const { access } of candidates) access.retryNow(options);
    },
    close: () => Promise.all(candidates.map(({ access }) => access.close())),
  };
};
