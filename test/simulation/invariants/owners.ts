import { withoutMaintenance } from '../../../source/cluster/maintenance.ts';
import type { Ring } from '../../../source/demo/world/ring.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { formatIpv4 } from '../../../source/host/address.ts';
import type { Console } from '../console.ts';
import type { Log } from '../log.ts';
import type { Cluster } from '../world/cluster.ts';
import { addressOf, type Host } from '../world/host.ts';
import { type History, named } from './history.ts';

/** Weave takes up to 53 s to notice a dead link, and a console polls hosts that are no peers every 30 s. */
const NOTICED_WITHIN = 60_000;
/** A console may show nothing for so long: it has just opened, or reads a host that has just booted. */
export const FIRST_LOOK = 2_500;
const TICK = 1_000;

const TWO_OWNERS = ['ring-divergence', 'removed-came-back', 'seeded-apart', 'not-in-peers'];
const NO_OWNER = ['owner-unreachable', 'all-owners-unreachable', 'ring-divergence'];

/** Whether the weave on `by` says that `host` owns an address. Two hosts may share a nickname, so names decide. */
const isOwner = (host: Host, address: number, by: Host): boolean =>
  host.peerNames.has(by.weaver?.ring.tokens.findLast(({ start }) => start <= address)?.owner ?? '');

/** The ranges that not exactly one running weave takes for its own. `supposed`: the hosts that any weave names as its owner. */
export const troublesOf = (hosts: readonly Host[]) => {
  const starts = hosts.flatMap(({ weaver }) => weaver?.ring.tokens.map(({ start }) => start) ?? []);
  return [...new Set(starts)].flatMap((start) => {
    const owners = hosts.filter((host) => isOwner(host, start, host));
    if (owners.length === 1) return [];
    const supposed = hosts.flatMap((host) =>
      hosts.some((by) => isOwner(host, start, by)) ? host.address : [],
    );
    return {
      text: `${formatIpv4(start)} is owned by ${named(owners)}`,
      isShared: owners.length > 1,
      supposed,
      owners,
    };
  });
};

/** Whether a removed host runs a weave that no member knows of. Only a console that logs in there can see it. */
export const isBackWithoutLink = (host: Host, hosts: readonly Host[], { gone }: History): boolean =>
  gone.has(host.address) &&
  host.weaver !== null &&
  !hosts.some(
    ({ address, weaver }) =>
      !gone.has(address) &&
      [...(weaver?.ends ?? [])].some(
        ({ link }) => link.established && [...(host.weaver?.ends ?? [])].some((end) => end.link === link),
      ),
  );

/**
 * Every address has exactly one owner, or a finding says so on each console that can know.
 * `blindUntil`: when the last fault ends that keeps the truth from consoles.
 */
export const oneOwner = ({ hosts, world }: Cluster, history: History, log: Log) => {
  let rings: readonly (Ring | undefined)[] = [];
  let troubles: readonly (ReturnType<typeof troublesOf>[number] & { readonly since: number })[] = [];
  const looks = new WeakMap<Console, { readonly view: object; readonly wrongSince?: number }>();

  const judge = (console: Console): void => {
    const { view, inventory } = console.session.snapshot();
    const last = looks.get(console);
    if (last?.view === view) return;
    // The hosts in maintenance have their own row and note.
    const findings = collectFindings(withoutMaintenance(view)).filter(({ severity }) => severity !== 'info');
    const known = inventory.hosts.map(({ address }) => addressOf(hosts, address));
    const isHidden = (host: Host) => !known.includes(host.address) && isBackWithoutLink(host, hosts, history);
    const untold = troubles.find(({ isShared, supposed, owners, since }) => {
      const isSupposed = (word: string) => supposed.includes(addressOf(hosts, word));
      // The screen of a change tells of its target.
      const target = view.identities.rows().find(({ id }) => id === view.change?.target);
      const isTarget =
        target && [target.id, ...target.entries.map(({ address }) => address)].some(isSupposed);
      if (world.now - since < NOTICED_WITHIN || isTarget || owners.some(isHidden)) return false;
      if (!last) log.count('findings demanded', isShared ? 'two owners' : 'no owner');
      return !findings.some(({ id, peers }) =>
        isShared ? TWO_OWNERS.includes(id) : NO_OWNER.includes(id) || peers.some(isSupposed),
      );
    });
    // However old the last view is, the product's own is at most a tick old.
    const wrongSince = last ? (last.wrongSince ?? world.now - TICK) : world.now;
    looks.set(console, { view, ...(untold && { wrongSince }) });
    if (untold && world.now - wrongSince > FIRST_LOOK)
      log.violate(
        'one-owner',
        `${untold.text}. ${console.who} sees: ${findings.map(({ title }) => title).join('; ') || 'no finding'}.`,
      );
  };

  return (people: readonly { readonly console: Console | null }[], blindUntil: number): void => {
    const { now } = world;
    if (hosts.some(({ weaver }, at) => weaver?.ring !== rings[at])) {
      rings = hosts.map(({ weaver }) => weaver?.ring);
      troubles = troublesOf(hosts).map((one) => ({
        ...one,
        since: troubles.find(({ text }) => text === one.text)?.since ?? now,
      }));
    }
    if (troubles.length === 0 || now < blindUntil + NOTICED_WITHIN) return;
    for (const { console } of people) if (console) judge(console);
  };
};
