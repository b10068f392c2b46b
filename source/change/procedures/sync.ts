import { syncSources } from '../../cluster/describe/config-table.ts';
import { withLayoutOf } from '../../cluster/host-layout.ts';
import { consistencyRules } from '../../cluster/rules/consistency-rules.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { withUnitState } from '../../host/predicted-facts.ts';
import { unitEnable, unitName } from '../../remote/unit.ts';
import { onlyInPlan, together, warn } from '../checks/check.ts';
import { listComplete, sourceReady } from '../checks/copied-files.ts';
import { listInOwnForm } from '../checks/copies.ts';
import { encryptionKept } from '../checks/encryption.ts';
import { leftToDo } from '../checks/files.ts';
import { hostIn } from '../checks/host-lookup.ts';
import { asRoot, hostsReached, reachedOrLeft } from '../checks/hosts.ts';
import { ownValuesFit } from '../checks/own-values.ts';
import { holds } from '../checks/reports.ts';
import { canBeEnabled, startsWithHost } from '../checks/service.ts';
import { copyFitsDocker, copyIsRead } from '../checks/start.ts';
import { listInFile, unitReadsList } from '../checks/startup.ts';
import type { Checklist, TargetedInput } from '../procedure.ts';
import { defineProcedure } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';
import { changeState } from '../saved-state.ts';
import { fileStep, otherFileSteps } from '../steps/files.ts';
import { finalCheck, idsOf, onEachPeer, preCheck, type Step, sends, step } from '../steps/step.ts';
import { copiedUnitSteps } from '../steps/unit.ts';

/** Builds the steps of `sync`: copy the target's environment files and unit to the other peers, and enable weave at boot. */
const buildChecklist = (plan: TargetedInput): Checklist => {
  const { id: run, members } = plan;
  const from = plan.target.address;
  const ids = idsOf(members);
  const others = plan.others.map((host) => withLayoutOf(host, plan.target));
  const files = { id: 'files', title: (hosts: number) => `Copy the config file to ${hosts} hosts` };
  return {
    title: `Sync config from ${from}`,
    hosts: members.map((host) => others.find(({ address }) => address === host.address) ?? host),
    steps: (notes) => [
      preCheck({
        why: `All hosts get the files of ${from}.`,
        preconditions: [
          hostsReached([from]),
          ...idsOf(others).map(reachedOrLeft),
          listInFile([from]),
          { ...onlyInPlan(sourceReady(from)), precedesLookAhead: true },
          copyIsRead(ids, () => from),
          copyFitsDocker(ids, from),
          { ...listComplete(from, ids), precedesLookAhead: true },
          onlyInPlan(
            together(
              'own-values',
              'Every host keeps the values that are its own',
              others.map((host) => ownValuesFit(() => from, host, 'all')),
            ),
          ),
          onlyInPlan(encryptionKept(from, ids)),
        ],
        saveState: (context) =>
          changeState.write({
            absentPeers: ids.filter((id) => hostIn(context, id).facts === null),
            peerList: hostIn(context, from).facts?.file.peers ?? [],
          }),
      }),
      fileStep(run, plan.target, {
        from,
        title: `Remove the byte order mark on ${from}`,
        why: 'It hides the first variable from systemd. Nothing restarts.',
        optional: skipNote(plan.target, notes),
      }),
      ...others.map((host) =>
        fileStep(run, host, {
          from,
          preconditions: [listComplete(from, ids)],
          title: `Copy the config file to ${host.address}`,
          list: (context) => listInOwnForm(context, from, host.address),
          group: files,
          optional: skipNote(host, notes),
        }),
      ),
      ...others.flatMap((host) =>
        otherFileSteps(run, host, { from, group: files, optional: skipNote(host, notes) }),
      ),
      ...others.flatMap((host) =>
        copiedUnitSteps(run, host, {
          from,
          part: 'all',
          title: `Copy the unit file to ${host.address}`,
          why: 'Nothing restarts.',
          group: { id: 'units', title: (hosts) => `Copy the unit file to ${hosts} hosts` },
          optional: skipNote(host, notes),
        }),
      ),
      ...members.map((host) => enableUnitStep(host, notes)),
      finalCheck({
        why: 'Nothing was restarted: running peers keep their old settings until then.',
        preconditions: [
          ...consistencyRules.map((rule) => holds(rule, ids, { level: warn, doubt: warn })),
          leftToDo(),
        ],
      }),
    ],
  };
};

/** Returns the `optional` text of a host's steps, which says what skipping them means. */
const skipNote = ({ address: id }: HostConfig, notes: SavedState): string =>
  changeState.read(notes).absentPeers?.includes(id)
    ? `${id} is away; sync it before weave starts there`
    : `${id} stays as it is`;

/** Returns the step that enables weave at boot on a host, without starting it. */
const enableUnitStep = (host: HostConfig, notes: SavedState): Step => {
  const id = host.address;
  return step({
    ...onEachPeer('enable', id, (who) => `Enable weave at boot on ${who}`),
    why: 'Else weave stays down after a reboot. Nothing starts now.',
    optional: skipNote(host, notes),
    preconditions: [...asRoot(id), canBeEnabled(id), unitReadsList(id)],
    action: sends(() => unitEnable(host)),
    predict: (facts) => withUnitState(facts, { enabled: 'enabled' }),
    postconditions: [startsWithHost(id, { enabling: true })],
    undo: `systemctl disable ${unitName(host.unit)} on ${id}.`,
  });
};

/** Copies the environment file and the unit of one peer to all others. Nothing is started or stopped. */
export const syncConfig = defineProcedure({
  kind: 'align',
  command: 'sync',
  alias: 'align',
  description: 'copy the config files of one peer to all others',
  phrase: (host) => (host === null ? 'sync the config' : `sync the config from ${host}`),
  scope: 'member',
  targetQuestion: 'which host is right?',
  defaultTarget: (view) => syncSources(view)[0]?.id,
  key: { name: 'A' },
  build: buildChecklist,
});
