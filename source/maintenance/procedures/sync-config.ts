import type { InventoryPeer } from '../../cluster/inventory.ts';
import { sameRules } from '../../cluster/rules/same.ts';
import { unitEnable, unitName } from '../../commands/unit.ts';
import { type Notes, onlyInPlan, warn } from '../checks/check.ts';
import { listComplete, sourceReady } from '../checks/copied-files.ts';
import { encryptionKept } from '../checks/encryption.ts';
import { leftToDo } from '../checks/files.ts';
import { asRoot, hostsReached, reachedOrLeft } from '../checks/hosts.ts';
import { hostIn } from '../checks/known-hosts.ts';
import { holds } from '../checks/reports.ts';
import { canBeEnabled, startsWithHost } from '../checks/service.ts';
import { copyIsRead } from '../checks/start.ts';
import { fileStep, unitStep } from './file-steps.ts';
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

/** Copies the environment file and the unit of one host to all others. Nothing is started or stopped. */
export const syncConfig = (plan: Plan): Recipe => {
  const { id: run, members } = plan;
  const from = plan.target.address;
  const [ids, others] = [idsOf(members), plan.others];
  return {
    title: `Sync config from ${from}`,
    asks: (_, at) => ({ starts: atFirst(at) }),
    steps: (notes) => [
      preCheck({
        why: `All hosts get the files of ${from}.`,
        needsReadingOf: ids,
        before: [
          hostsReached([from]),
          ...idsOf(others).map(reachedOrLeft),
          onlyInPlan(sourceReady(from)),
          copyIsRead(ids, () => from),
          listComplete(from, ids),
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
          group: { id: 'files', title: (hosts) => `Copy the config file to ${hosts} hosts` },
          optional: whySkip(host, notes),
        }),
      ),
      ...others.map((host) =>
        unitStep(run, host, {
          from,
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
    before: [...asRoot(id), canBeEnabled(id)],
    action: sends(() => unitEnable(host)),
    after: [startsWithHost(id, { enabling: true })],
    undo: `systemctl disable ${unitName(host.unit)} on ${id}.`,
  });
};
