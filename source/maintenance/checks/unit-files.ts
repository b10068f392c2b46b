import type { FileDiff } from '../../cluster/file-diff.ts';
import { haveSameUnit, settingsInUnit } from '../../cluster/host-copy.ts';
import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { ADMIN_UNITS, ownPath } from '../../cluster/layout.ts';
import { revealed } from '../../cluster/predicted-facts.ts';
import { shownName, unitParts } from '../../cluster/redaction.ts';
import { units } from '../../cluster/rules/same.ts';
import { passedVariables, startupOf } from '../../cluster/startup.ts';
import { mentions, settingsOfHost } from '../../cluster/startup-settings.ts';
import { shownPath } from '../../cluster/unit-directives.ts';
import { environmentFilesIn, meansFile } from '../../cluster/unit-file.ts';
import { unitName, unitPathsArePlain, unitText } from '../../commands/unit.ts';
import { clean } from '../../text/clean.ts';
import { type Check, check, predictable, together, unknown, type World, warn, worst } from './check.ts';
import { type Copy, membersBut, ownRuleIn } from './copies.ts';
import { clusterOf, hostCheck, hostIn, namesOf, notRead, onHost, readable } from './known-hosts.ts';
import { onUnit, unitCheck, unmaskFirst } from './service.ts';
import { unitReadsList } from './startup.ts';

/** New hosts may have units already. One that launches weave as the peers do stays; any other is replaced. */
export const unitsFit = (hosts: readonly PeerId[], members: readonly PeerId[]): Check =>
  check('unit', 'The weave unit can be used as it is', (world) => {
    const fresh = readable(world, hosts);
    if (fresh.length === 0) return notRead(hostIn(world, hosts[0] ?? ''));
    const hasUnit = (id: PeerId) => (hostIn(world, id).unit?.load ?? 'not-found') !== 'not-found';
    const there = [...readable(world, members), ...fresh].filter(hasUnit);
    const results = units.check(clusterOf(world), there);
    const someGetStandard = fresh.some((id) => !there.includes(id));
    const [peer] = members.length > 0 ? membersBut(world) : [];
    return worst(
      fresh.map((id) =>
        onUnit(world, id, ({ load, enabled }) => {
          if (load === 'not-found') return null;
          if (load === 'masked' || enabled === 'masked') return unmaskFirst(id);
          const { facts, state } = hostIn(world, id);
          const isReplaced =
            peer &&
            facts &&
            !state?.peer.siteUnit &&
            !haveSameUnit(peer.facts, revealed(facts), ownRuleIn(world), 'launch');
          const isStandard =
            state !== null &&
            !facts?.setup?.dropIns.length &&
            facts?.unitFile.content?.reveal().trimEnd() === unitText(state.peer).trimEnd();
          const isSame = results.some(({ host, state: result }) => host === id && result === 'ok');
          const isAlone = there.length === 1 && members.length > 0;
          return isReplaced || (isSame && !isAlone && (isStandard || !someGetStandard))
            ? null
            : warn(
                `The unit file on ${id} differs from the others. Compare them with systemctl cat ${facts?.setup?.unit ?? 'weave'}.`,
              );
        }),
      ),
    );
  });

/** A copy deletes no drop-in. One that only has what belongs to its host may stay. */
export const unitReplaceable = (
  copyIn: (world: World) => Copy | null,
  { address: id, layout }: InventoryPeer,
): Check =>
  predictable(
    unitCheck(
      id,
      'unit-replaceable',
      `The unit file on ${id} can be replaced`,
      ({ load, enabled }, world) => {
        const copy = copyIn(world);
        if (load === 'masked' || enabled.startsWith('masked')) return unmaskFirst(id);
        if (load === 'not-found' || copy === null) return null;
        const { ours, rules, from } = copy;
        if (ours.unitFile.content === null) return unknown(`The unit file on ${id} can't be read.`);
        const extra = settingsInUnit(ours).find((one) => {
          const path = ownPath(one.directive.path, ours.setup?.root);
          return (
            path.startsWith(`${ADMIN_UNITS}/`) &&
            path.endsWith('.conf') &&
            !layout?.unitFiles.includes(path) &&
            !rules.isOwn(one)
          );
        });
        return extra === undefined
          ? null
          : `${id} has the drop-in ${shownPath(extra.directive.path)}, and ${from.address} doesn't. Make these the same by hand.`;
      },
    ),
  );

/** The unit that a host without one gets. */
export const unitWorks = (host: InventoryPeer): Check =>
  check('plain-paths', `The unit works on ${host.address}`, (world) => {
    if (!unitPathsArePlain(host))
      return `A path in the config of ${host.address} can't stand in a unit file.`;
    const text = unitText(host);
    const files = environmentFilesIn(
      text,
      unitName(host.unit),
      hostIn(world, host.address).facts?.hostname ?? '',
    );
    return text.includes(host.environmentFile) ||
      files.some(({ path }) => meansFile(path, host.environmentFile))
      ? null
      : `${host.siteUnit?.path} doesn't name ${host.environmentFile}: weave would start without PEERS.`;
  });

/** For the pre-check: the unit that each new host has, or gets. */
export const unitsWork = (hosts: readonly InventoryPeer[]): Check =>
  together('units-work', 'The weave unit reads the environment file', (world) =>
    hosts.flatMap((host) => {
      const load = hostIn(world, host.address).unit?.load;
      return load === 'loaded' ? unitReadsList(host.address) : load === 'not-found' ? unitWorks(host) : [];
    }),
  );

/** The copy doesn't name the host that it comes from, unless other members have the same line. */
export const unitFitsThere = (from: PeerId, id: PeerId, text: (world: World) => string | undefined): Check =>
  predictable(
    hostCheck(from, 'unit-fits', `The unit file works on ${id}`, (_, world) => {
      const others = membersBut(world, from, id).map(({ facts }) => startupOf(facts).directives);
      const isShared = (line: string) =>
        others.some((all) => all.some(({ value }) => value !== '' && line.trim().endsWith(value)));
      const own = unitParts(text(world) ?? '').find(
        ({ text: line, sets }) =>
          sets !== null &&
          mentions(line, namesOf(world, from)) &&
          !mentions(line, namesOf(world, id)) &&
          !isShared(line),
      );
      return own === undefined
        ? null
        : `The unit of ${from} names its own host: ${clean(own.shown.trim(), 160)}. Write the unit on ${id} by hand.`;
    }),
  );

/** The file is as it was shown, and systemd has read it. */
export const unitWritten = (id: PeerId, diff: (world: World) => FileDiff | null): Check =>
  predictable(
    hostCheck(id, 'unit-alike', `The unit file on ${id} is as it was shown`, ({ unit, unitFile }, world) => {
      if (!unit.known || unit.value.load !== 'loaded')
        return `${id} has no weave unit that systemd can load.`;
      const left = diff(world)?.lines.length;
      if (left === undefined) return unknown(`The unit file on ${id} can't be compared.`);
      if (left > 0) return `The unit file on ${id} is not what it should be.`;
      return unitFile.unread === false ? null : `systemd on ${id} has not read the new unit file yet.`;
    }),
  );

/** The new host gives weave the options and variables that `from` does, but for those of one host. */
export const launchesLike = (from: PeerId, id: PeerId): Check =>
  predictable(
    hostCheck(from, 'same-launch', `${id} launches weave as ${from} does`, (source, world) =>
      onHost(world, id, (target) => {
        const [theirs, ours] = [settingsOfHost(revealed(source)), settingsOfHost(revealed(target))];
        const passed = [source, target].flatMap((facts) => [...startupOf(revealed(facts)).variables.keys()]);
        const isOwn = ownRuleIn(world);
        const others = [...new Set([...theirs.keys(), ...ours.keys()])].filter(
          (name) =>
            (name.startsWith('--') || passed.includes(name)) &&
            name !== '--no-restart' &&
            theirs.get(name) !== ours.get(name) &&
            ![theirs, ours].some((all) => all.has(name) && isOwn({ name, value: all.get(name) ?? '' })),
        );
        return others.length === 0
          ? null
          : `${id} would launch weave with another ${others.map((name) => clean(shownName(name, passedVariables(source)), 80)).join(', ')} than ${from}. Correct its unit first.`;
      }),
    ),
  );
