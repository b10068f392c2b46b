import { isOwn } from '../../cluster/environment-edit.ts';
import type { FileDiff } from '../../cluster/file-diff.ts';
import type { HostFacts, UnitFile } from '../../cluster/host-facts.ts';
import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { unitParts } from '../../cluster/redaction.ts';
import { units } from '../../cluster/rules/same.ts';
import { environmentFilesIn, meansFile } from '../../cluster/unit-file.ts';
import { unitName, unitPathsArePlain, unitText } from '../../commands/unit.ts';
import { clean } from '../../text/clean.ts';
import { type Check, check, type Issue, together, unknown, type World, warn, worst } from './check.ts';
import { clusterOf, hostCheck, hostIn, namesOf, notRead, onHost, readable } from './known-hosts.ts';
import { onUnit, unitCheck, unmaskFirst } from './service.ts';

/** New hosts may have units already. They can stay if they are like those of the others. */
export const unitsFit = (hosts: readonly PeerId[], members: readonly PeerId[]): Check =>
  check('unit', 'The weave unit can be used as it is', (world) => {
    const fresh = readable(world, hosts);
    if (fresh.length === 0) return notRead(hostIn(world, hosts[0] ?? ''));
    const hasUnit = (id: PeerId) => (hostIn(world, id).unit?.load ?? 'not-found') !== 'not-found';
    const there = [...readable(world, members), ...fresh].filter(hasUnit);
    const results = units.check(clusterOf(world), there);
    const someGetStandard = fresh.some((id) => !there.includes(id));
    return worst(
      fresh.map((id) =>
        onUnit(world, id, ({ load, enabled, restart }) => {
          if (load === 'not-found') return null;
          if (load === 'masked' || enabled === 'masked') return unmaskFirst(id);
          if (members.length === 0 && restart !== 'no' && restart !== '')
            return `The unit of ${id} has Restart=${restart}. Set Restart=no first (systemctl edit).`;
          const { facts, state } = hostIn(world, id);
          const isStandard =
            state !== null &&
            facts?.unitFile.dropIns.length === 0 &&
            facts.unitFile.content?.reveal().trimEnd() === unitText(state.peer).trimEnd();
          const isSame = results.some(({ host, state: result }) => host === id && result === 'ok');
          const isAlone = there.length === 1 && members.length > 0;
          return isSame && !isAlone && (isStandard || !someGetStandard)
            ? null
            : warn(`The unit file on ${id} differs from the others. Compare systemctl cat weave.`);
        }),
      ),
    );
  });

/** The drop-ins of a unit as one text. One that can't be read is like no other. */
const dropInsOf = (id: PeerId, { dropIns }: UnitFile): string =>
  dropIns.map(({ name, digest }) => `${name} ${digest ?? id}`).join('\n');

/** Only a unit in /etc/systemd/system is replaced, and drop-ins are left alone. */
export const unitReplaceable = (from: PeerId, id: PeerId): Check =>
  unitCheck(id, 'unit-replaceable', `The unit file on ${id} can be replaced`, ({ load, enabled }, world) => {
    const { facts, state } = hostIn(world, id);
    if (load === 'masked' || enabled.startsWith('masked')) return unmaskFirst(id);
    if (load === 'not-found' || facts === null) return null;
    const { unitFile } = facts;
    if (unitFile.content === null) return unknown(`The unit file on ${id} can't be read.`);
    if (!unitFile.path.endsWith(`/etc/systemd/system/${unitName(state?.peer.unit ?? 'weave')}`))
      return `The unit file on ${id} is ${unitFile.path}, not in /etc/systemd/system. Replace it by hand.`;
    const theirs = hostIn(world, from).facts;
    return theirs === null || dropInsOf(id, unitFile) === dropInsOf(from, theirs.unitFile)
      ? null
      : `The units on ${id} and ${from} have different drop-ins. Make these the same by hand.`;
  });

const readsFile = (text: string, { unit, environmentFile }: InventoryPeer, hostname: string): boolean =>
  environmentFilesIn(text, unitName(unit), hostname).some(({ path }) => meansFile(path, environmentFile));

const whyNoList = (peer: InventoryPeer, { unitFile, hostname, start }: HostFacts): Issue => {
  const { address: id, environmentFile } = peer;
  const unread = `The unit of ${id} doesn't read ${environmentFile}, so weave would start without PEERS. Correct it first.`;
  // systemd knows the drop-ins, too. But after a reboot the files on disk count.
  const loaded = start.environmentFiles;
  if (loaded.length > 0) {
    const own = loaded.findLastIndex(({ path }) => meansFile(path, environmentFile));
    if (own < 0) return unitFile.unread ? `${unread} Then run systemctl daemon-reload.` : unread;
    const missing = loaded.find(({ isMissing }, at) => isMissing && at !== own);
    if (missing) return `The unit of ${id} needs ${missing.path}, which is not there. Correct it first.`;
    const later = loaded.slice(own + 1).find(({ setsPeers }) => setsPeers);
    if (later)
      return `The unit of ${id} takes PEERS from ${later.path}, not ${environmentFile}. Correct it first.`;
    if (!unitFile.unread) return null;
  }
  if (unitFile.content === null) return unknown(`The unit file on ${id} can't be read.`);
  if (readsFile(unitFile.content.reveal(), peer, hostname)) return null;
  return unitFile.dropIns.length > 0
    ? warn(`The unit of ${id} doesn't name ${environmentFile}. Make sure that a drop-in does.`)
    : unread;
};

/** Else weave would start without PEERS. */
export const unitReadsList = (peer: InventoryPeer): Check =>
  hostCheck(
    peer.address,
    'unit-reads-list',
    `The unit of ${peer.address} reads its environment file`,
    (facts) => (facts.unit.known && facts.unit.value.load === 'not-found' ? null : whyNoList(peer, facts)),
  );

/** The unit that a host without one gets. */
export const unitWorks = (host: InventoryPeer): Check =>
  check('plain-paths', `The unit works on ${host.address}`, (world) => {
    if (!unitPathsArePlain(host))
      return `A path in the config of ${host.address} can't stand in a unit file.`;
    const text = unitText(host);
    return text.includes(host.environmentFile) ||
      readsFile(text, host, hostIn(world, host.address).facts?.hostname ?? '')
      ? null
      : `${host.siteUnit?.path} doesn't name ${host.environmentFile}: weave would start without PEERS.`;
  });

/** For the pre-check: the unit that each new host has, or gets. */
export const unitsWork = (hosts: readonly InventoryPeer[]): Check =>
  together('units-work', 'The weave unit reads the environment file', (world) =>
    hosts.flatMap((host) => {
      const load = hostIn(world, host.address).unit?.load;
      return load === 'loaded' ? unitReadsList(host) : load === 'not-found' ? unitWorks(host) : [];
    }),
  );

/** The unit of `from` reads the file with PEERS on the other host, and doesn't name its own host. */
export const unitFitsThere = (from: PeerId, peer: InventoryPeer): Check =>
  hostCheck(from, 'unit-fits', `The unit file works on ${peer.address}`, ({ unitFile }, world) => {
    const { address: to, environmentFile } = peer;
    const hostname = hostIn(world, to).facts?.hostname ?? '';
    if (unitFile.dropIns.length === 0 && !readsFile(unitFile.content?.reveal() ?? '', peer, hostname))
      return `The unit of ${from} doesn't read ${environmentFile}, so weave would start without PEERS.`;
    const own = unitParts(unitFile.content?.reveal() ?? '').find(
      ({ text, sets }) => sets !== null && isOwn(text, namesOf(world, from), namesOf(world, to)),
    );
    return own === undefined
      ? null
      : `The unit of ${from} names its own host: ${clean(own.shown.trim(), 160)}. Write the unit on ${to} by hand.`;
  });

/** The copied unit is in place, its drop-ins are the same, and systemd has read it. */
export const unitCopied = (from: PeerId, id: PeerId, diff: (world: World) => FileDiff | null): Check =>
  hostCheck(from, 'unit-alike', `The unit file on ${id} is that of ${from}`, (theirs, world) =>
    onHost(world, id, ({ unit, unitFile }) => {
      if (!unit.known || unit.value.load !== 'loaded') return `${id} has no weave unit.`;
      const left = diff(world)?.lines.length;
      if (left === undefined) return unknown(`The unit file on ${id} can't be compared.`);
      if (left > 0 || dropInsOf(id, unitFile) !== dropInsOf(from, theirs.unitFile))
        return `The unit file on ${id} is not that of ${from}.`;
      return unitFile.unread === false ? null : `systemd on ${id} has not read the new unit file yet.`;
    }),
  );
