import { mostCommon } from '../../base/majority.ts';
import { listNames, lowerFirst } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { compareNumerically } from '../../host/release.ts';
import { assignVariables } from '../../host/startup/settings-edit.ts';
import { type Rollout, weaveSettings } from '../../weave/settings.ts';
import { readsOn, withReads } from '../checks/check.ts';
import { valuesWork } from '../checks/config/new-values.ts';
import {
  hasValuesInUse,
  valuesInUse,
  valuesReachWeave,
  warnOfDoubtfulValues,
} from '../checks/config/settings.ts';
import { checkRule } from '../checks/reports.ts';
import { exceptPresentSettings } from '../checks/service/start.ts';
import { type Checklist, defineProcedure, type ProcedureInput } from '../procedure.ts';
import { defineState, listField, numberField, type SavedState } from '../saved-state.ts';
import { editSettingsSteps } from '../steps/edit-settings.ts';
import { bridgesHaveMtu, currentMtu, setMtuStep, withMtuRepair } from '../steps/mtu.ts';
import { OUTAGE, restartTogether } from '../steps/restart-together.ts';
import { rollingRestart } from '../steps/rolling-restart.ts';
import {
  captureForRollback,
  describeNoRollback,
  settingsRollbackSteps,
  undoByRollback,
  whenToRollBack,
} from '../steps/settings-rollback.ts';
import { commandOf, finalCheck, hostAddresses, preCheck, type Step } from '../steps/step.ts';
import { type SettingsChange, setParams } from './params/set.ts';

/** The hosts that ran with the new values at the pre-check, and the MTU that most bridges had then. */
const setState = defineState({ settled: listField('settled'), oldMtu: numberField('old-mtu') });

const ROLLOUTS: Readonly<Record<Rollout, string>> = {
  restart: 'The peers get the value and are restarted, one at a time.',
  reboot: 'The hosts get the value one at a time, and you reboot each.',
  together: OUTAGE,
  mtu: OUTAGE,
};

/** Builds the steps of `set`: write the files, do what the settings need, and prove that weave runs with them. */
const buildChecklist = ({ id: run, members: given, params }: ProcedureInput<SettingsChange>): Checklist => {
  const { values, rollout } = params;
  // Whoever resumes may have another order in the config.
  const members = given.toSorted((a, b) => compareNumerically(a.address, b.address));
  const all = hostAddresses(members);
  const names = [...values.keys()];
  const verb = [...values.values()].every((value) => value === null) ? 'Unset' : 'Set';
  const what = `${verb} ${names.length > 2 ? `${names.length} variables` : names.join(' and ')}`;
  const mtu = rollout === 'mtu' ? Number(values.get('WEAVE_MTU')) || 'default' : undefined;
  const unlessSettled = (ids: readonly HostAddress[]) => (saved: SavedState) =>
    ids.every((id) => setState.read(saved).settled?.includes(id))
      ? 'weave runs with these settings already'
      : null;
  const write = (peer: HostConfig, more: Partial<Step>) =>
    editSettingsSteps(run, peer, {
      ...more,
      ...(rollout !== 'reboot' && { undo: undoByRollback }),
      name: 'set',
      title: msg`${what} on ${hostRef(peer.address)}`,
      label: lowerFirst(what),
      edit: () => assignVariables(values),
      typed: values,
    });

  const mustReboot = rollout === 'reboot';
  const rolling = rollingRestart(members, { pauseForReboot: mustReboot, mustReboot });
  const turn = (peer: HostConfig, steps: readonly Step[]): readonly Step[] => {
    const [id, [stop]] = [peer.address, steps];
    const group = stop?.group && {
      ...stop.group,
      title: () => msg`${what} on ${hostRef(id)} and restart it`,
      label: () => lowerFirst(what),
    };
    // The file waits for the same checks as the stop, so that it isn't left ahead of the running weave.
    const files = write(peer, {
      why: 'The peer keeps its addresses and its data.',
      group,
      preconditions: rolling.clusterIsHealthy,
    });
    return [
      ...files,
      ...steps.map((one) => ({
        ...one,
        group,
        optional: undefined,
        autoSkipReason: unlessSettled([id]),
        postconditions: [
          ...one.postconditions,
          ...(commandOf(one)?.weave === 'starts' ? [valuesInUse([id], values)] : []),
        ],
      })),
    ];
  };
  const together = restartTogether(members, 'It would keep the old value, and be cut off.');
  const apply = {
    id: 'apply',
    title: () => `Set the MTU and restart ${all.length} peers together`,
    label: () => 'set MTU',
  };
  const writeAll = members.flatMap((peer) =>
    write(peer, {
      group: { id: 'set', title: (hosts) => `${what} on ${hosts} peers` },
    }),
  );
  const restartAll = together.step({
    group: mtu ? apply : undefined,
    undo: undoByRollback,
    autoSkipReason: unlessSettled(all),
    postconditions: [valuesInUse(all, values)],
  });
  const togetherSteps = (saved: SavedState): readonly Step[] =>
    mtu
      ? [
          ...writeAll,
          setMtuStep(members, mtu, { id: 'mtu', group: apply, undo: undoByRollback }),
          ...withMtuRepair(restartAll, members, mtu, saved),
        ]
      : [...writeAll, restartAll];

  const isRolling = rollout === 'restart' || rollout === 'reboot';
  const restart = isRolling ? rolling : together;
  const check = preCheck({
    why: 'Every peer must get the change, and be able to start with it.',
    preconditions: [
      warnOfDoubtfulValues(all, values),
      ...exceptPresentSettings(restart.preconditions),
      ...(isRolling ? [] : [checkRule(passwordRule, all)]),
      withReads(readsOn(all, 'launch'), valuesReachWeave(all, values)),
      { ...valuesWork(all, values), precedesLookAhead: true },
    ],
    saveState: (context) => ({
      ...restart.saveState(context),
      ...captureForRollback(context, all),
      ...setState.write({
        settled: all.filter((id) => hasValuesInUse(context, id, values)),
        oldMtu: (mtu && mostCommon(all.map((id) => currentMtu(context, id)))) ?? undefined,
      }),
    }),
  });
  const [onlyValue] = values.size === 1 ? values.values() : [];
  const hidden = names.filter((name) => !weaveSettings.get(name)?.shownAs);
  return {
    title: `${what}${onlyValue && onlyValue.length <= 24 ? ` to ${onlyValue}` : ''} on all peers`,
    about: [
      ...[...values].map(([name, value]) => (value === null ? `${name} is removed.` : `${name}=${value}`)),
      [...new Set(names.flatMap((name) => weaveSettings.get(name)?.why ?? [])), ROLLOUTS[rollout]].join(' '),
      ...(hidden.length > 0
        ? [
            `Weave doesn't show ${listNames(hidden)}, so the console verifies only that weave starts from the new file.`,
          ]
        : []),
    ],
    undo: msg`Set the old ${names.length > 1 ? 'values' : 'value'} again, which the log has. If there was none: ${consoleCommand('set', '--unset', names.join(' '))}`,
    steps: (saved) => [
      check,
      ...(isRolling ? rolling.steps(saved, turn) : togetherSteps(saved)),
      finalCheck({
        preconditions: [
          ...restart.finalChecks,
          valuesInUse(all, values),
          ...(mtu ? [bridgesHaveMtu(all, mtu)] : []),
        ],
      }),
    ],
    // A restart can't bring back what a reboot has changed.
    ...(rollout !== 'reboot' && {
      aboutHosts: (context) => describeNoRollback(context, all),
      rollback: {
        ...whenToRollBack,
        title: `Roll back the change of ${names.join(' and ')}`,
        steps: (saved) => [
          check,
          ...settingsRollbackSteps(run, members, saved, mtu && (setState.read(saved).oldMtu ?? 'default')),
        ],
      },
    }),
  };
};

/** Changes variables of weave on all peers, and applies them in the way that each needs. */
export const setSettings = defineProcedure({
  kind: 'set',
  command: 'set',
  description: 'change a setting on all peers, and apply it',
  phrase: () => 'change a setting',
  scope: 'cluster',
  params: setParams,
  key: { name: 'V' },
  yieldsToCluster: true,
  effect: 'restarts-all',
  build: buildChecklist,
});
