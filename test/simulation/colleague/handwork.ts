import { documentedUnit, hostPaths } from '../../../source/demo/machine/files.ts';
import { allocate } from '../../../source/demo/world/ipam.ts';
import { reboot, reinstall } from '../faults.ts';
import { listIn } from '../invariants/files.ts';
import type { History } from '../invariants/history.ts';
import type { HandVerb } from '../schedule.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Host } from '../world/host.ts';
import { call } from '../world/programs.ts';

// What a colleague does without the console. Adding and removing follow weave's guide "Uniform Fixed Clusters".

export type Workplace = Cluster & { readonly history: History };
type Work = (host: Host, site: Workplace, named: readonly Host[]) => unknown;

/** How far the colleague follows the guide. `short` leaves out its optional step. */
type Extent = 'whole' | 'short' | 'halfway';

const membersOf = ({ hosts, history }: Workplace) =>
  hosts.filter(({ address }) => history.members.has(address));

function writePeers({ machine }: Host, site: Workplace): void {
  const entries = membersOf(site).map((host) => host.calledBy(site.naming.listStyle));
  machine.files.write(hostPaths.environmentFile, `PEERS="${entries.join(' ')}"\nCHECKPOINT_DISABLE=1\n`);
}

/** Gives the other peers the new PEERS, and returns those that have got it. Halfway, it is the `named` ones, or else any. */
function distribute(changed: Host, site: Workplace, extent: Extent, named: readonly Host[]): readonly Host[] {
  const { random } = site.world;
  const others = membersOf(site).filter((host) => host !== changed && host.machine.host.up);
  const some = () =>
    named.length > 1
      ? others.filter((host) => named.includes(host))
      : random.shuffle(others).slice(0, random.below(others.length));
  const reached = extent === 'halfway' ? some() : others;
  for (const host of reached) writePeers(host, site);
  return reached;
}

const add =
  (extent: Extent): Work =>
  async (host, site, named) => {
    const { machine } = host;
    const { files, world } = machine;
    if (!machine.host.up || machine.host.volume !== null || site.history.members.has(host.address)) return;
    site.history.joinedByHand(host);
    files.write(hostPaths.unit, documentedUnit);
    files.link(hostPaths.wants, files.path(hostPaths.unit));
    writePeers(host, site);
    await machine.start();
    await machine.sleep(5_000);
    if (host.weaver && world.random.next() < 0.7) allocate(world, host.weaver);
    if (extent !== 'short') distribute(host, site, extent, named);
  };

const remove =
  (extent: Extent): Work =>
  async (host, site, named) => {
    if (host.weaver === null || membersOf(site).length < 3) return;
    site.history.leftByHand(host);
    await call(host.machine, 'weave', 'reset');
    for (const { machine } of distribute(host, site, extent, named))
      if (extent === 'whole') await call(machine, 'weave', 'forget', host.calledBy(site.naming.listStyle));
  };

const installAnew =
  (keepsPeerName: boolean): Work =>
  (host, { history, world }) => {
    if (!history.gone.has(host.address) || host.weaver !== null) return;
    reinstall(host, () => keepsPeerName);
    host.machine.files.remove(`${hostPaths.stateDir}/reclaimed`);
    host.lock.record = null;
    host.isDead = false;
    world.boot(host.id);
  };

const editLog =
  (edit: (lines: readonly string[]) => string[]): Work =>
  ({ lock, machine }) => {
    if (machine.host.up) lock.log = edit(lock.log);
  };

export const handwork: Readonly<Record<HandVerb, Work>> = {
  'hand-add': add('whole'),
  'hand-add-short': add('short'),
  'hand-add-halfway': add('halfway'),
  'hand-remove': remove('whole'),
  'hand-remove-short': remove('short'),
  'hand-remove-halfway': remove('halfway'),
  'hand-reboot': (host, site) => {
    const members = membersOf(site);
    const listing = members.filter((one) => listIn(one.environmentFile, site.hosts)?.includes(host.address));
    // Such a host then looks like any member, at worst with some files that have drifted.
    if (host.machine.enabled && 2 * listing.length >= members.length) site.history.joinedByHand(host);
    reboot(host, 10_000);
  },
  reimage: installAnew(true),
  'new-machine': installAnew(false),
  'rotate-log': editLog(() => []),
  'cut-log': editLog((lines) => lines.slice(-1)),
  'tear-log': editLog((lines) =>
    lines.map((line, at) => (at === lines.length - 1 ? line.slice(0, -40) : line)),
  ),
  'age-log': editLog((lines) => lines.map((line) => line.replace(/"peerName":"[^"]*",/, ''))),
};
