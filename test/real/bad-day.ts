import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import type { Host } from '../../scripts/lab/host.ts';
import { onAll } from '../../scripts/lab/processes.ts';
import { environmentFile, waitForCluster } from '../../scripts/lab/weave.ts';
import { boxOf } from '../support/change/change-journey.ts';
import { boxText, type Following, followScreens } from '../support/change/follow-screens.ts';
import { makeOfferedChange } from './advice.ts';
import { planUntilItPasses } from './make-change.ts';
import type { Site } from './site.ts';
import {
  expectCompletePeers,
  expectContainersTalk,
  expectNoFalseFinding,
  fingerprint,
} from './statements.ts';

/** A change, and the peers that it is meant to leave. */
export type Plot = {
  readonly args: readonly string[];
  readonly target: Host;
  readonly peers: readonly Host[];
};

/** The hosts that a fault can hit. The first peer is the one that runs `rmpeer`. */
export type Role = 'target' | 'bystander' | 'heir' | 'first-peer';

export type Fault =
  | { readonly kind: 'death' | 'reboot' | 'partition' | 'write-back'; readonly of: Role }
  | { readonly kind: 'killed-console' };

/** How long (ms) a reboot or a partition lasts. Weave notices either within a minute. */
const OUTAGE = 100_000;
/** How long (ms) a screen may offer nothing. Weave links again within this time after an outage has begun. */
const PATIENCE = 300_000;

/** The advice to open the cluster by another peer. */
const LOST_ROUTE = /If that stays down, quit/;

type RingEntry = { readonly Token: string; readonly Nickname: string };

const ringOf = async (host: Host): Promise<readonly RingEntry[]> =>
  JSON.parse(await host.run("curl -fsS -m 10 -H 'Accept: application/json' 127.0.0.1:6784/report")).IPAM
    .Entries;

const isOwnedBy = ({ Nickname }: RingEntry, { name }: Host) => Nickname.split('.')[0] === name.split('.')[0];

/** Returns a function that finds the host of a role. Until the target has handed its addresses over, a bystander stands in for the heir. */
async function castRoles(site: Site, { target }: Plot): Promise<(role: Role) => Promise<Host>> {
  const { firstPeer } = site;
  const others = site.peers.filter((host) => host !== target);
  const bystander = others.at(-1) as Host;
  const tokens = (await ringOf(firstPeer))
    .filter((entry) => isOwnedBy(entry, target))
    .map(({ Token }) => Token);
  const findHeir = async () => {
    const entry = (await ringOf(firstPeer)).find(({ Token }) => tokens.includes(Token));
    return others.find((host) => entry && isOwnedBy(entry, host)) ?? bystander;
  };
  return async (role) =>
    role === 'heir' ? findHeir() : { target, bystander, 'first-peer': firstPeer }[role];
}

/** Cuts a host off from the other hosts for a while, but not from the workstation. */
async function partition(site: Site, host: Host): Promise<void> {
  const others = site.hosts.filter((other) => other !== host).map((other) => site.peerAddress(other));
  const routes = (verb: string) =>
    host.run(others.map((to) => `ip route ${verb} blackhole ${to}`).join('\n'));
  await routes('add');
  await setTimeout(OUTAGE);
  await routes('del');
}

const countConfirmed = (answered: readonly string[]): number =>
  new Set(answered.map(boxOf).flatMap(({ title, says }) => (title.startsWith('your decision') ? says : [])))
    .size;

/**
 * Makes a change while the faults strike, with an operator who does only what the screens offer. The first fault comes
 * with the step that the site's layout names, and a second one with the next step.
 */
export async function haveBadDay(site: Site, plot: Plot, faults: readonly Fault[]): Promise<void> {
  const { operator, workload, layout } = site;
  const { args } = await planUntilItPasses(site, plot.args);
  const hostOf = await castRoles(site, plot);
  const file = layout.startup.environmentFile ?? environmentFile;
  const oldFiles = new Map(
    await onAll(site.runningPeers, async (host) => [host, await host.run(`cat ${file}`)] as const),
  );
  // The plan names the loss of these, which `makeChange` checks.
  if (layout.resetsAtStart || !plot.peers.includes(plot.target))
    await workload.discard(workload.on(plot.target));

  const before = await fingerprint(site, { withLock: false });
  let screen = operator.open(args);
  let peers = plot.peers;
  let isKilled = false;
  const outages = new Set<Promise<unknown>>();
  const begin = (outage: Promise<unknown>) => {
    outages.add(outage);
    // A failed outage stays, and fails the test below.
    outage.then(
      () => outages.delete(outage),
      () => {},
    );
  };
  const strike = async (fault: Fault): Promise<unknown> => {
    if (fault.kind === 'killed-console') {
      operator.note('the console is killed');
      isKilled = true;
      return screen.kill('SIGKILL');
    }
    const host = await hostOf(fault.of);
    operator.note(`${fault.kind} of ${host.name}`);
    if (fault.kind === 'write-back') return host.run(`cat >${file}`, { input: `${oldFiles.get(host)}\n` });
    if (fault.kind === 'partition') return begin(partition(site, host));
    await workload.discard(workload.on(host));
    await host.crash();
    if (fault.kind === 'reboot') return begin(setTimeout(OUTAGE).then(() => host.boot()));
    peers = peers.filter((peer) => peer !== host);
  };
  const following: Following = {
    isOver: (text) =>
      isKilled ||
      LOST_ROUTE.test(boxText(screen.text())) ||
      (outages.size === 0 &&
        new RegExp(` ${peers.length} of ${peers.length}[ ,].*lock free.*: actions`).test(text)),
    areDead: !plot.target.isUp || faults.some(({ kind }) => kind === 'death'),
    patience: PATIENCE,
    onAnswer: (text) => operator.see(text),
  };
  const twists = faults.map((fault, at) => ({
    isDue: (box: string, answered: readonly string[]) =>
      countConfirmed(answered) >= layout.faultAtStep + at || /^(?:done|finished)/.test(box),
    happens: () => strike(fault),
  }));
  const startOver = () =>
    operator.startOver((peers.find((host) => site.peers.includes(host)) as Host).address);
  try {
    await followScreens(screen, { ...following, twists });
    if (isKilled || LOST_ROUTE.test(boxText(screen.text()))) {
      screen.kill();
      isKilled = false;
      startOver();
      // A change that has touched no host leaves nothing to take over.
      screen = operator.open(
        isDeepStrictEqual(await fingerprint(site, { withLock: false }), before) ? args : [],
      );
      await followScreens(screen, following);
    }
  } finally {
    operator.see(screen.text());
    screen.kill();
    await Promise.all(outages);
  }

  startOver();
  site.peers = peers;
  await waitForCluster(peers);
  await makeOfferedChange(site);
  await expectCompletePeers(site);
  const owners = (await ringOf(peers[0] as Host)).filter(
    (entry) => !peers.some((host) => isOwnedBy(entry, host)),
  );
  expect(owners, 'the ranges that no peer owns').toEqual([]);
  await onAll(peers, (host) => workload.start(host, `late${host.number}`));
  await expectContainersTalk(site);
  await expectNoFalseFinding(site);
}
