import type { InventoryPeer } from '../../cluster/inventory.ts';
import { laidOutLike } from '../../cluster/layout.ts';
import { withUnitState } from '../../cluster/predicted-facts.ts';
import { sameRules } from '../../cluster/rules/same.ts';
import { unitEnable, unitName } from '../../commands/unit.ts';
import { type Notes, onlyInPlan, together, warn } from '../checks/check.ts';
import { listComplete, sourceReady } from '../checks/copied-files.ts';
import { listInOwnForm } from '../checks/copies.ts';
import { encryptionKept } from '../checks/encryption.ts';
import { leftToDo } from '../checks/files.ts';
import { asRoot, hostsReached, reachedOrLeft } from '../checks/hosts.ts';
import { hostIn } from '../checks/known-hosts.ts';
import { ownValuesFit } from '../checks/own-values.ts';
import { holds } from '../checks/reports.ts';
import { canBeEnabled, startsWithHost } from '../checks/service.ts';
import { copyFitsDocker, copyIsRead } from '../checks/start.ts';
import { listInFile, unitReadsList } from '../checks/startup.ts';
import { fileStep, otherFileSteps } from './file-steps.ts';
import {
  atFirst,
  finalCheck,
  idsOf,
  onEachPeer,
  type Plan,
  preCheck,
  type Recipe,
  type Step,
  sends,
  step,
} from './procedure.ts';
import { copiedUnitSteps } from './unit-steps.ts';

/** Copies the environment file and the unit of one host to all others. Nothing is started or stopped. */
export const syncConfig = (plan: Plan): Recipe => {
  const { id: run, members } = plan;
  const from = plan.target.address;
  const ids = idsOf(members);
  const others = plan.others.map((host) => laidOutLike(host, plan.target));
  const files = { id: 'files', title: (hosts: number) => `Copy the config file to ${hosts} hosts` };
  return {
    title: `Sync config from ${from}`,
    hosts: members.map((host) => others.find(({ address }) => address === host.address) ?? host),
    asks: (_, at) => ({ starts: atFirst(at) }),
    steps: (notes) => [
      preCheck({
        why: `All hosts get the files of ${from}.`,
        needsReadingOf: ids,
        before: [
          hostsReached([from]),
          ...idsOf(others).map(reachedOrLeft),
          listInFile([from]),
          { ...onlyInPlan(sourceReady(from)), precedesLookAhead: true },
          copyIsRead(ids, () => from),
          copyFitsDocker(ids, from),
          { ...listComplete(from, ids), precedesLookAhead: true },
          onlyInPlan(
            together('own-values', 'Every host keeps the values that are its own', () =>
              others.map((host) => ownValuesFit(() => from, host, 'all')),
            ),
          ),
          onlyInPlan(encryptionKept(from, ids)),
        ],
        takesNotes: (world) => ({
          away: ids.filter((id) => hostIn(world, id).facts === null),
          list: hostIn(world, from).facts?.file.peers ?? [],
        }),
      }),
      fileStep(run, plan.target, {
        from,
        title: `Remove the byte order mark on ${from}`,
        why: 'It hides the first variable from systemd. Nothing restarts.',
        optional: whySkip(plan.target, notes),
      }),
      ...others.map((host) =>
        fileStep(run, host, {
          from,
          before: [listComplete(from, ids)],
          title: `Copy the config file to ${host.address}`,
          list: (world) => listInOwnForm(world, from, host.address),
          group: files,
          optional: whySkip(host, notes),
        }),
      ),
      ...others.flatMap((host) =>
        otherFileSteps(run, host, { from, group: files, optional: whySkip(host, notes) }),
      ),
      ...others.flatMap((host) =>
        copiedUnitSteps(run, host, {
          from,
          part: 'all',
          title: `Copy the unit file to ${host.address}`,
          why: 'Nothing restarts.',
          group: { id: 'units', title: (hosts) => `Copy the unit file to ${hosts} hosts` },
          optional: whySkip(host, notes),
        }),
      ),
      ...members.map((host) => enableStep(host, notes)),
      finalCheck({
        why: 'Nothing was restarted: running peers keep their old settings until then.',
        needsReadingOf: ids,
        before: [...sameRules.map((rule) => holds(rule, ids, { level: warn, doubt: warn })), leftToDo()],
      }),
    ],
  };
};

const whySkip = ({ address: id }: InventoryPeer, notes: Notes): string =>
  notes.away?.includes(id) ? `${id} is away; sync it before weave starts there` : `${id} stays as it is`;

const enableStep = (host: InventoryPeer, notes: Notes): Step => {
  const id = host.address;
  return step({
    ...onEachPeer('enable', id, (who) => `Enable weave at boot on ${who}`),
    why: 'Else weave stays down after a reboot. Nothing starts now.',
    optional: whySkip(host, notes),
    before: [...asRoot(id), canBeEnabled(id), unitReadsList(id)],
    action: sends(() => unitEnable(host)),
    predict: (facts) => withUnitState(facts, { enabled: 'enabled' }),
    after: [startsWithHost(id, { enabling: true })],
    undo: `systemctl disable ${unitName(host.unit)} on ${id}.`,
  });
};
