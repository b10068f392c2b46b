import { clean } from '../../base/text/clean.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { storedParts } from '../../base/text/stored-message.ts';
import { describeHiddenNames, type FilePart, redactEnvironmentFile } from '../../host/files/redaction.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import { redactUnit } from '../../host/files/unit-redaction.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import { passedVariables } from '../../host/startup/startup.ts';
import type { Affected } from '../affected/affected.ts';
import { summarizeAffected } from '../affected/describe.ts';
import { describeApplications, forecastApplications } from '../applications/forecast.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { describeUncheckedResults } from '../checks/merge-results.ts';
import { type CheckRecord, isBlocking } from '../checks/result.ts';
import { shownPath, withPreparations } from '../describe/effects.ts';
import { aboutLines, plannedRun, runFirstPreconditions } from '../describe/plan.ts';
import { affectedBy } from '../describe/plan-rows.ts';
import { describeDuration, describeLoss, plannedOutages } from '../describe/risks.ts';
import { jointOutageIn, outagesOf } from '../engine/risks.ts';
import type { Run } from '../engine/run.ts';
import { listPlannedHooks } from '../hooks/describe.ts';
import { hooksOn } from '../hooks/state.ts';
import type { Procedure } from '../procedure.ts';
import { describeLeftOutObservers } from '../steps/observers.ts';
import {
  commandOf,
  hostAddresses,
  type Step,
  stepCommands,
  stepDiff,
  stepHosts,
  stepUndo,
} from '../steps/step.ts';
import { buildTasks, taskNumber } from '../tasks/tasks.ts';
import { fullTitle, hostName, runNames } from '../tasks/titles.ts';
import type { PlanContent } from './plan-schema.ts';

// Turns a planned change into the data of a plan file (see `plan-schema.ts`), which a person can review before `apply`
// runs it. The file is meant to be passed on, so secrets are redacted, and its texts name hosts by address.

const stepKinds = { command: 'command', human: 'manual', 'check-only': 'check' } as const;

const shownLines = (parts: readonly FilePart[]): string[] =>
  parts.map(({ shown }) => clean(shown).trim()).filter((line) => line !== '');

/**
 * Returns the redacted lines of the files by which a host starts weave. A plan stores these and no digest of the
 * files, which would help to guess a password.
 */
const startupFiles = (facts: HostFacts) => {
  const { file, setup, unitFile } = facts;
  const environment = [file, ...(setup?.otherFiles ?? [])].flatMap(({ path, content }) => {
    if (content === null) return [];
    const lines = shownLines(redactEnvironmentFile(content.reveal()));
    // Knowing which variables the unit passes to weave may prove more lines to be no secret.
    const linesAsUsed = shownLines(redactEnvironmentFile(content.reveal(), passedVariables(facts)));
    return {
      path: displayPath(path),
      lines,
      ...(linesAsUsed.join('\n') !== lines.join('\n') && { linesAsUsed }),
    };
  });
  const dropIns = setup?.unitFiles.filter(({ name }) => setup.dropIns.includes(name)) ?? [];
  const unit = [unitFile, ...dropIns].flatMap(({ path, content }) =>
    content === null ? [] : { path: displayPath(path), lines: shownLines(redactUnit(content.reveal())) },
  );
  return [...environment, ...unit];
};

/** Returns what the scripts of a host's unit do with weave. The host has removed their secrets. */
const scriptLines = ({ setup }: HostFacts): string[] =>
  (setup?.directives ?? [])
    .filter(({ key }) => key.startsWith('Script'))
    .flatMap(({ value }) => describeHiddenNames(value));

/** Renders a message with hosts as addresses, so that it is the same on every machine. */
const portableText = (run: Run, message: Message): string => render(message, { path: runNames(run).path });

function stepContent(
  run: Run,
  context: CheckContext,
  step: Step,
  number: number | null,
): PlanContent['steps'][number] {
  return {
    id: step.id,
    number,
    title: portableText(run, step.title),
    kind: stepKinds[step.action.kind],
    hosts: [...stepHosts(step)],
    commands: stepCommands(step, context).map(({ on, command }) => ({
      host: on,
      says: command.says ?? null,
      ...(command.does && { does: portableText(run, command.does) }),
      script: command.name,
      arguments: [...command.args],
      inputFrom: command.feed?.from ?? null,
    })),
    instruction: step.action.kind === 'human' ? portableText(run, step.action.instruction) : null,
    file: shownPath(run, step) ?? null,
    diff: [...(stepDiff(step, context)?.lines ?? [])],
    irreversible: stepUndo(step, context).kind === 'impossible',
    // What a restart loses depends on the containers of the moment, so the step that restores it is not compared.
    ...(commandOf(step)?.varies && { varies: true }),
  };
}

function checkContent(run: Run, result: CheckRecord): PlanContent['checks'][number] {
  const { check, level, because, details = [], varies = false } = result;
  const gaps = level === 'unchecked' ? [] : describeUncheckedResults([result]);
  return {
    id: check,
    // A script that asks only for the level must see that nothing is in the way.
    ...(level === 'unchecked' ? { level: 'pass', notChecked: true } : { level }),
    text: portableText(run, because),
    ...(gaps.length > 0 && { gaps: gaps.map((gap) => portableText(run, gap)) }),
    parts: storedParts(because, { path: runNames(run).path }),
    details: details.map((detail) => portableText(run, detail)),
    varies,
  };
}

function hostContent(run: Run, context: CheckContext, address: string): PlanContent['hosts'][number] {
  const { report, facts } = lookUpHost(context, address);
  const hooks =
    hooksOn(context, address)?.hooks.map(({ name, digest }) => ({ name, checksum: digest })) ?? [];
  return {
    address,
    name: hostName(run, address),
    isPeer: context.view.peers.some(({ id }) => id === address),
    weave: report && { peerName: report.name, version: report.version },
    files: facts && startupFiles(facts),
    ...(facts && { scriptLines: scriptLines(facts) }),
    ...(hooks.length > 0 && { hooks }),
  };
}

function affectedContent(affected: Affected | null): Pick<PlanContent, 'affected'> {
  if (affected === null) return {};
  return {
    affected: {
      names: affected.soleNames.map(({ name, hosts, isInUse }) => ({
        name,
        hosts: [...hosts],
        inUse: isInUse,
      })),
      connections: affected.connections.map(({ names, ...connection }) => ({
        ...connection,
        names: [...names],
      })),
      notChecked: affected.gaps.map(({ host, subject, because }) => ({ host, subject, because })),
    },
  };
}

// The sentences in `about` of a plan's JSON, which scripts may read. People get the same facts from `plan-rows.ts`.

/** Sums up the outages that end with a start of weave. The loss by a reset is a risk. */
const passingOutages = (run: Run, context: CheckContext): readonly Message[] =>
  plannedOutages(run, context)
    .filter(({ lasts }) => lasts !== 'for-good')
    .map(({ hosts, lasts, order }) => {
      const time = `${describeDuration(lasts)}${order}`;
      return describeLoss(context, hosts, time) ?? `Weave is down ${time}. No container uses it.`;
    });

function expectedLines(run: Run): readonly Message[] {
  const { context, procedure } = run;
  if (context === null) return [];
  const turns = procedure.turns(procedure.initialState);
  const affected = affectedBy(run);
  const hooks = listPlannedHooks(turns, context);
  return [
    ...passingOutages(run, context),
    ...(affected ? summarizeAffected(affected, 'The JSON of the plan') : []),
    ...describeApplications(forecastApplications(turns, hostAddresses(procedure.hosts), context)),
    ...(hooks === null ? [] : [msg`These hooks run as root: ${hooks}.`]),
    ...describeLeftOutObservers(procedure.leftOutObservers ?? []),
  ];
}

/** Returns a plan as data, for a review and for the comparison before it is applied. */
export const planContent = (procedure: Procedure, currentContext: CheckContext): PlanContent => {
  const run = plannedRun(procedure, currentContext);
  // The run's context also has the state that the pre-check would save, from which the later steps are built.
  const context = run.context ?? currentContext;
  const checks = runFirstPreconditions(procedure, currentContext);
  const warnings = checks.filter(({ level }) => level === 'warn');
  const addresses = new Set([...context.view.peers.map(({ id }) => id), ...hostAddresses(procedure.hosts)]);
  const tasks = buildTasks(run);
  return {
    title: fullTitle(run),
    cluster: context.view.cluster,
    procedure: procedure.kind,
    about: [...aboutLines(run), ...expectedLines(run)].map((line) => portableText(run, line)),
    blocked: checks.some(isBlocking),
    warnings: [...new Set(warnings.map(({ because }) => portableText(run, because)))],
    steps: tasks.flatMap((task) => {
      const number = taskNumber(tasks, task) ?? null;
      return withPreparations(run, task.steps).map((step) => stepContent(run, context, step, number));
    }),
    outages: tasks.flatMap((task) => {
      const step = taskNumber(tasks, task) ?? null;
      const joint = jointOutageIn(run, task.steps);
      const drain = joint && { drain: { hosts: [...joint.hosts], atMost: joint.atMost / 1000 } };
      return outagesOf(run, task.steps).map(({ hosts, lasts }) => ({
        step,
        hosts: [...hosts],
        lasts,
        ...drain,
      }));
    }),
    ...affectedContent(affectedBy(run)),
    checks: checks.map((result) => checkContent(run, result)),
    hosts: [...addresses].map((address) => hostContent(run, context, address)),
  };
};
