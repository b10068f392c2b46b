import { asListed, entryOf, newEntry, possibleEntries } from '../../cluster/entries.ts';
import type { PeerId } from '../../cluster/inventory.ts';
import { bootTargets, laidOutLike, ownPath } from '../../cluster/layout.ts';
import { memoize } from '../../cluster/memoize.ts';
import { password } from '../../cluster/rules/same.ts';
import { portAfterCopy, portOf } from '../../cluster/weave-port.ts';
import { unitEnableNow, unitName } from '../../commands/unit.ts';
import { healthy, sameRing, settled } from '../checks/addresses.ts';
import { mandatory, type Notes, onlyInPlan, type World } from '../checks/check.ts';
import { newHostFile } from '../checks/copied-files.ts';
import { omitsItself } from '../checks/copies.ts';
import { copyEncrypts } from '../checks/encryption.ts';
import { filesEditable, firstList, leftToDo, listsOthers, sameLists } from '../checks/files.ts';
import { addressPlain, hostsReached, readyForWeave } from '../checks/hosts.ts';
import { awayNow, hostIn, hostsInList } from '../checks/known-hosts.ts';
import { joined, noPartition } from '../checks/links.ts';
import { ownValuesFit } from '../checks/own-values.ts';
import { everyoneAnswers, namesUnique, nothingPending, sameSettings } from '../checks/peers.ts';
import { holds } from '../checks/reports.ts';
import { canBeEnabled, unitLoaded, unitRuns } from '../checks/service.ts';
import { willStillStart } from '../checks/start.ts';
import { copyKeepsRange, listInFile, needsMet, unitReadsList } from '../checks/startup.ts';
import { launchesLike, unitsWork } from '../checks/unit-files.ts';
import { fileStep, otherFileSteps } from './file-steps.ts';
import { connectStep, listStep } from './list-steps.ts';
import { primeStep } from './prime-peer.ts';
import { atFirst, finalCheck, idsOf, type Plan, preCheck, type Recipe, sends, step } from './procedure.ts';
import { starting } from './restart-steps.ts';
import { copiedUnitSteps, standardUnitStep } from './unit-steps.ts';

/** PEERS with the new peer, in the words of the files. */
const newList = (world: World, members: readonly PeerId[], id: PeerId, entry: string): readonly string[] => {
  const list = [...new Set(firstList(world, members))];
  const hosts = hostsInList(world, list);
  const missing = [...members, id].filter((one) => !hosts.includes(one));
  return [...list, ...missing.map((one) => (one === id ? entry : entryOf(world.view, one)))];
};

/** *Adding a Peer* of Weave's guide. */
export const addPeer = (plan: Plan): Recipe => {
  const { id: run, others: members } = plan;
  const model = members.find(({ layout }) => layout?.hasUnit);
  const target = laidOutLike(plan.target, model);
  const id = target.address;
  const ids = idsOf(members);
  const all = [...ids, id];
  const templateIn = (world: World) =>
    ids.find((one) => {
      const { report, facts } = hostIn(world, one);
      return report !== null && facts?.file.state === 'there';
    }) ?? null;
  const fromIn = (notes: Notes) => ids.find((one) => one === notes.template?.[0]) ?? ids[0] ?? '';
  const isScript = (path: string) =>
    !target.detect?.includes('weave') && path === ownPath(model?.weave ?? '', model?.layout?.root);
  const memberFacts = (world: World) => ids.flatMap((one) => hostIn(world, one).facts ?? []);
  const ownEntry = memoize((world: World) =>
    newEntry(world.view, target, hostIn(world, id).facts, memberFacts(world)),
  );
  const entryIn = (world: World, host: PeerId) => (host === id ? ownEntry(world) : entryOf(world.view, host));
  const configure = { id: 'configure', title: () => `Configure ${id}` };
  const start = { id: 'start', title: () => `Start weave on ${id}` };
  return {
    title: `Add ${id}`,
    hosts: [...members, target],
    undo: `Remove ${id} again: d in the console.`,
    asks: (host, at, view) => {
      if (!atFirst(at)) return { starts: host === id && at === 'launch' };
      const ports = new Map(ids.map((one) => [view ? entryOf(view, one) : one, portOf(view, one)]));
      return {
        ask: [...(host === id ? ports.keys() : []), ...(view ? possibleEntries(view, target) : [id])],
        ports: true,
        portOf: (entry) => ports.get(entry) ?? portAfterCopy(view, [id], ids),
        starts: host === id,
      };
    },
    steps: (notes) => [
      preCheck({
        why: 'The cluster must be healthy, and the new host clean and reachable.',
        needsReadingOf: all,
        before: [
          addressPlain([id]),
          ...everyoneAnswers(ids),
          ...healthy(ids, mandatory(sameRing(ids))),
          listInFile(ids),
          sameLists(ids),
          holds(password, ids),
          copyEncrypts(templateIn, ids),
          // Without the new host nothing else can be checked.
          ...readyForWeave([id], templateIn, ids, entryIn).map((one) =>
            one.id === 'host-reached' ? mandatory(one) : one,
          ),
          ...(target.siteUnit
            ? [unitsWork([target])]
            : [needsMet(templateIn, id, isScript), copyKeepsRange(templateIn)]),
          { ...onlyInPlan(ownValuesFit(templateIn, target, 'launch')), precedesLookAhead: true },
          newHostFile(null, id, target.environmentFile),
          filesEditable(ids),
        ],
        takesNotes: (world) => {
          const away = awayNow(world, ids);
          const template = templateIn(world);
          const entry = asListed(world.view, ownEntry(world), memberFacts(world));
          return {
            away,
            list: newList(world, ids, id, entry),
            ...(entry !== id && { entry: [entry] }),
            template: template === null ? [] : [template],
          };
        },
      }),
      fileStep(run, target, {
        from: fromIn(notes),
        list: (world) =>
          (notes.list ?? all).filter(
            (entry) =>
              entry !== (notes.entry?.[0] ?? id) || ids.length === 1 || !omitsItself(world, fromIn(notes)),
          ),
        id: 'write-file',
        why: 'All other settings are copied from the peers.',
        group: configure,
      }),
      ...otherFileSteps(run, target, { from: fromIn(notes), group: configure }),
      ...(target.siteUnit
        ? [standardUnitStep(run, target, { id: 'unit', group: configure })]
        : copiedUnitSteps(run, target, {
            id: 'unit',
            from: fromIn(notes),
            part: 'launch',
            group: configure,
          })),
      step({
        ...starting(target),
        id: 'launch',
        action: sends((world) => {
          const { facts } = hostIn(world, fromIn(notes));
          const copied = (name: string) =>
            facts?.setup?.unitFiles.some((file) => file.content && file.name.endsWith(`/${name}`));
          return unitEnableNow(target, facts && !target.siteUnit ? bootTargets(facts).filter(copied) : []);
        }),
        why: 'It joins the cluster. The other peers are not touched.',
        group: start,
        before: [
          hostsReached([id]),
          mandatory(sameRing(ids)),
          nothingPending(ids),
          noPartition(ids),
          listsOthers(id, ids),
          unitLoaded(id),
          canBeEnabled(id),
          unitReadsList(id),
          launchesLike(fromIn(notes), id),
          ...willStillStart(id),
        ],
        after: [unitRuns(id), joined(id, ids), ...sameSettings(all), sameRing(all), namesUnique(all)],
        stableFor: 5_000,
        undo: `On ${id}: systemctl disable ${unitName(target.unit)}, then weave reset.`,
      }),
      primeStep(target, all, {
        why: 'Not needed where the new peer knows the addresses already.',
        group: start,
        needsReadingOf: [id],
        before: [unitRuns(id), joined(id, ids), mandatory(sameRing(ids))],
        after: [sameRing(all), joined(id, ids), unitRuns(id)],
        // Addresses are allocated, so it waits for nobody.
        timeout: 60_000,
      }),
      ...members.map((peer) => listStep(plan, peer, 'add', notes)),
      ...members.map((peer) => connectStep(peer, notes.entry?.[0] ?? id)),
      finalCheck({
        why: 'The new peer gets addresses when its first container asks for one.',
        needsReadingOf: [id],
        before: [unitRuns(id), joined(id, ids), ...settled(all), leftToDo()],
      }),
    ],
  };
};
