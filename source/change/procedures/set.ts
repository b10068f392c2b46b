import { mostCommon } from '../../base/majority.ts';
import { listHosts, listNames, lowerFirst } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { passwordRule } from '../../cluster/rules/password-rules.ts';
import { DEFAULT_PORT } from '../../host/address.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { compareNumerically } from '../../host/release.ts';
import { bridgeType, nextBridgeType } from '../../host/startup/bridge-obstacles.ts';
import { assignVariables, factsAfterEdit } from '../../host/startup/settings-edit.ts';
import { type Rollout, weaveSettings } from '../../weave/settings.ts';
import { type CheckContext, readsOn, withReads } from '../checks/check.ts';
import { valuesWork } from '../checks/config/new-values.ts';
import {
  hasValuesInUse,
  valuesInUse,
  valuesReachWeave,
  warnOfDoubtfulValues,
} from '../checks/config/settings.ts';
import { hostsWhere } from '../checks/host-lookup.ts';
import { checkRule } from '../checks/reports.ts';
import { exceptPresentSettings } from '../checks/service/start.ts';
import { type Checklist, defineProcedure, type ProcedureInput } from '../procedure.ts';
import { defineState, listField, numberField, type SavedState } from '../saved-state.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { editSettingsSteps } from '../steps/edit-settings.ts';
import { bridgesHaveMtu, captureOtherMtus, currentMtu, mtuTurns, setMtuStep } from '../steps/mtu.ts';
import type { TurnExtension } from '../steps/restart.ts';
import { restartTogether } from '../steps/restart-together.ts';
import { hostAddresses, type Step } from '../steps/step.ts';
import type { ChecklistItem } from '../steps/turn.ts';
import { type SettingsChange, setParams } from './params/set.ts';
import { rollingRestart } from './rolling-restart.ts';
import {
  captureForRollback,
  describeNoRollback,
  settingsRollbackSteps,
  undoByRollback,
  whenToRollBack,
} from './settings-rollback.ts';

// `set` changes variables in the environment files of all peers. Its "rollout" is how the new values take effect: by
// a restart or reboot of one peer after the other, or by a restart of all peers together. The rollout `mtu` is a
// restart together that also gives weave's bridges a new MTU.

/** The hosts that ran with the new values at the pre-check, and the MTU that most bridges had then. */
const setState = defineState({
  hostsWithNewValues: listField('settled'),
  oldMtu: numberField('old-mtu'),
  /** The hosts that need no reboot, since their bridge is of the type that the new values ask for. */
  hostsWithRightBridge: listField('bridge-fits'),
});

const RESTART_TOGETHER = 'The peers get the value, and are restarted together.';

const ROLLOUT_TEXTS: Readonly<Record<Rollout, string>> = {
  restart: 'The peers get the value and are restarted, one at a time.',
  reboot: 'The hosts get the value one at a time, and you reboot each that needs a new bridge.',
  together: RESTART_TOGETHER,
  mtu: RESTART_TOGETHER,
};

const MAX_VALUE_LENGTH_IN_TITLE = 24;

type SetInput = ProcedureInput<SettingsChange>;

/** Names the change for titles: `Set WEAVE_MTU`, or `Unset 3 variables`. */
function summarize({ values }: SettingsChange): string {
  const names = [...values.keys()];
  const verb = [...values.values()].every((value) => value === null) ? 'Unset' : 'Set';
  return names.length > 2 ? `${verb} ${names.length} variables` : `${verb} ${names.join(' and ')}`;
}

/** Returns the title of the change. It has the new value, if there is only one and it is short. */
function changeTitle(change: SettingsChange): string {
  const [value] = change.values.values();
  const showsValue = change.values.size === 1 && value && value.length <= MAX_VALUE_LENGTH_IN_TITLE;
  return showsValue ? `${summarize(change)} to ${value} on all peers` : `${summarize(change)} on all peers`;
}

/** Returns the lines of the plan: the new values, how they take effect, and what can't be verified. */
function describeSettings({ values, rollout }: SettingsChange): readonly string[] {
  const names = [...values.keys()];
  const lines = [...values].map(([name, value]) =>
    value === null ? `${name} is removed.` : `${name}=${value}`,
  );
  const reasons = new Set(names.flatMap((name) => weaveSettings.get(name)?.why ?? []));
  lines.push([...reasons, ROLLOUT_TEXTS[rollout]].join(' '));
  const unverifiable = names.filter((name) => !weaveSettings.get(name)?.shownAs);
  if (unverifiable.length > 0)
    lines.push(
      `Weave doesn't show ${listNames(unverifiable)}, so the console verifies only that weave starts from the new file.`,
    );
  return lines;
}

function undoAdvice(names: readonly string[]) {
  const noun = names.length > 1 ? 'values' : 'value';
  const unset = consoleCommand('set', '--unset', names.join(' '));
  return msg`Set the old ${noun} again, which the log has. If there was none: ${unset}`;
}

/** Returns the MTU that the bridges get; undefined if the change leaves it alone. */
function newMtu({ values, rollout }: SettingsChange): number | 'default' | undefined {
  if (rollout !== 'mtu') return undefined;
  // An unset WEAVE_MTU is null here, and means weave's default.
  return Number(values.get('WEAVE_MTU')) || 'default';
}

/** Returns an `autoSkipReason` that skips the restart if these peers already ran with the new values. */
const skipIfValuesInUse = (ids: readonly HostAddress[]) => (saved: SavedState) => {
  const { hostsWithNewValues = [] } = setState.read(saved);
  return ids.every((id) => hostsWithNewValues.includes(id)) ? 'weave runs with these settings already' : null;
};

/** Returns the steps that write the new values into the files of one peer. */
function writeSteps(
  { id: runId, params }: SetInput,
  peer: HostConfig,
  fields: Partial<Step>,
): readonly Step[] {
  const what = summarize(params);
  return editSettingsSteps(runId, peer, {
    ...fields,
    ...(params.rollout !== 'reboot' && { undo: undoByRollback }),
    name: 'set',
    title: msg`${what} on ${hostRef(peer.address)}`,
    label: lowerFirst(what),
    edit: () => assignVariables(params.values),
    // These values are no secret, so the diff may show them.
    typed: params.values,
  });
}

/** Returns the checks and steps of a rollout in which one peer after the other gets its files and is restarted. */
function rollOutInTurns(input: SetInput, members: readonly HostConfig[]) {
  const { values, rollout } = input.params;
  const what = summarize(input.params);
  const mustReboot = rollout === 'reboot';
  const rolling = rollingRestart(members, {
    pauseForReboot: mustReboot,
    mustReboot,
    withoutReboot: (saved) => setState.read(saved).hostsWithRightBridge ?? [],
  });
  /** Extends one peer's turn: its files are written first, and the start verifies the new values. */
  const newValues = (peer: HostConfig, ofRestart: Step['group']): TurnExtension => {
    const id = peer.address;
    const group = ofRestart && {
      ...ofRestart,
      title: () => msg`${what} on ${hostRef(id)} and restart it`,
      label: () => lowerFirst(what),
    };
    // The file waits for the same checks as the stop, so that it isn't left ahead of the running weave.
    const edits = writeSteps(input, peer, {
      why: 'The peer keeps its addresses and its data.',
      group,
      preconditions: rolling.clusterIsHealthy,
    });
    const fields = { group, optional: undefined, autoSkipReason: skipIfValuesInUse([id]) };
    return { edits, fields, resultChecks: [valuesInUse([id], values)] };
  };
  return { ...rolling, steps: (saved: SavedState) => rolling.turns(saved, newValues) };
}

/** Returns the checks and steps of a rollout in which all peers get their files, and then restart together. */
function rollOutTogether(input: SetInput, members: readonly HostConfig[]) {
  const { values } = input.params;
  const what = summarize(input.params);
  const mtu = newMtu(input.params);
  const all = hostAddresses(members);
  const newPort = values.has('WEAVE_PORT') ? Number(values.get('WEAVE_PORT') ?? DEFAULT_PORT) : undefined;
  const together = restartTogether(members, 'It would keep the old value, and be cut off.', newPort);
  const mtuGroup = {
    id: 'apply',
    title: () => `Set the MTU and restart ${all.length} peers together`,
    label: () => 'set MTU',
  };
  const writeAll = members.flatMap((peer) =>
    writeSteps(input, peer, {
      group: { id: 'set', title: (hosts) => `${what} on ${hosts} peers` },
    }),
  );
  const restartAll: Step = together.step({
    group: mtu ? mtuGroup : undefined,
    undo: undoByRollback,
    autoSkipReason: skipIfValuesInUse(all),
    postconditions: [valuesInUse(all, values)],
    saveState: mtu ? (context) => captureOtherMtus(context, restartAll.id, members, mtu) : undefined,
  });
  const steps = (saved: SavedState): readonly ChecklistItem[] => {
    if (!mtu) return [...writeAll, { stop: restartAll }];
    const setMtu = setMtuStep(members, mtu, { id: 'mtu', group: mtuGroup, undo: undoByRollback });
    return [...writeAll, ...mtuTurns(setMtu, restartAll, members, mtu, saved)];
  };
  return { ...together, steps };
}

/** Builds the steps of `set`: write the files, do what the settings need, and prove that weave runs with them. */
const buildChecklist = (input: SetInput): Checklist => {
  const { id: runId, params } = input;
  const { values, rollout } = params;
  // Sorted, because whoever resumes may have the hosts in another order in their config.
  const members = input.members.toSorted((a, b) => compareNumerically(a.address, b.address));
  const all = hostAddresses(members);
  const names = [...values.keys()];
  const mtu = newMtu(params);
  const isRolling = rollout === 'restart' || rollout === 'reboot';
  const restart = isRolling ? rollOutInTurns(input, members) : rollOutTogether(input, members);

  const usualMtu = (context: CheckContext) =>
    mostCommon(all.map((id) => currentMtu(context, id))) ?? undefined;
  const sparedHosts = (context: CheckContext) =>
    hostsWhere(context, all, (facts) => {
      const after = factsAfterEdit(facts, assignVariables(values));
      return after && bridgeType(facts) !== null && bridgeType(facts) === nextBridgeType(after);
    }).filter((id) => !hasValuesInUse(context, id, values));
  const describeSpared = (context: CheckContext) => {
    const ids = sparedHosts(context);
    return ids.length === 0
      ? []
      : [
          msg`No reboot is needed on ${listHosts(ids)}: the bridge there has that type already, so weave is only restarted.`,
        ];
  };
  const preCheckStep = preCheck({
    why: 'Every peer must get the change, and be able to start with it.',
    preconditions: [
      warnOfDoubtfulValues(all, values),
      // The present settings need not work: this change may be their repair. `valuesWork` judges the new ones.
      ...exceptPresentSettings(restart.preconditions),
      ...(isRolling ? [] : [checkRule(passwordRule, all)]),
      withReads(readsOn(all, 'launch'), valuesReachWeave(all, values)),
      // `precedesLookAhead`: if such a check fails, the plan omits the failures that it would cause in later steps.
      { ...valuesWork(all, values), precedesLookAhead: true },
    ],
    saveState: (context) => ({
      ...restart.saveState(context),
      ...captureForRollback(context, all),
      ...setState.write({
        hostsWithNewValues: all.filter((id) => hasValuesInUse(context, id, values)),
        hostsWithRightBridge: rollout === 'reboot' ? sparedHosts(context) : undefined,
        oldMtu: mtu ? usualMtu(context) : undefined,
      }),
    }),
  });
  const finalChecks = [...restart.finalChecks, valuesInUse(all, values)];
  if (mtu) finalChecks.push(bridgesHaveMtu(all, mtu));
  const checklist: Checklist = {
    title: changeTitle(params),
    about: describeSettings(params),
    undo: undoAdvice(names),
    steps: (saved) => [preCheckStep, ...restart.steps(saved), finalCheck({ preconditions: finalChecks })],
  };
  // There is no rollback then: a restart can't bring back what a reboot has changed.
  if (rollout === 'reboot') return { ...checklist, aboutHosts: describeSpared };

  return {
    ...checklist,
    aboutHosts: (context) => describeNoRollback(context, all),
    rollback: {
      ...whenToRollBack,
      title: `Roll back the change of ${names.join(' and ')}`,
      steps: (saved) => {
        const oldMtu = mtu ? (setState.read(saved).oldMtu ?? 'default') : undefined;
        const changesPort = values.has('WEAVE_PORT');
        const change = {
          id: runId,
          kind: setSettings.kind,
          members,
          isRolling,
          changesPort,
          oldMtu,
        } as const;
        return [preCheckStep, ...settingsRollbackSteps(change, saved)];
      },
    },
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
  effect: 'restarts-all',
  build: buildChecklist,
});
