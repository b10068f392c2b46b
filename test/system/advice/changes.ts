import { render } from '../../../source/base/text/render.ts';
import type { CheckRecord } from '../../../source/change/checks/result.ts';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { distinctReasons } from '../../../source/change/describe/reasons.ts';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { chooseKind } from '../../../source/change/procedures/index.ts';
import { optionalReason } from '../../../source/change/steps/step.ts';
import { describeLikelyCause } from '../../../source/findings/likely-cause.ts';
import type { ActiveChange, ChangeRequest } from '../../../source/session/change/model.ts';
import { drive, type Human } from '../../support/change/change-driver.ts';
import { plainLines } from '../../support/plans/messages.ts';
import { pasteAll } from './shell.ts';
import type { Site } from './site.ts';

/** Returns the box that the console shows for a plan or a change. */
const panelOf = ({ session }: Site, change: ActiveChange) => {
  const { run, steps, now, log } = change.snapshot();
  return describeChange(run, steps, now, {
    log,
    likelyCause: (blocks) => describeLikelyCause(session.snapshot().view, run.procedure, blocks),
  });
};

export const linesOf = (site: Site, change: ActiveChange) =>
  panelOf(site, change).lines.map(({ text }) => text);

const phaseOf = (change: ActiveChange) => {
  const { run } = change.snapshot();
  return run.phases[run.at];
};

/** A plan after its checks. `blocks` is empty if it can start, and `lines` is what its box says. */
export type Plan = {
  readonly request: ChangeRequest;
  readonly change: ActiveChange;
  readonly blocks: readonly CheckRecord[];
  readonly lines: readonly string[];
};

/** Opens a plan as the console does, and waits for its checks. Returns a sentence if the change is refused at once. */
export const openPlan = async (site: Site, asked: ChangeRequest): Promise<Plan | string> => {
  const { service, session, clock } = site;
  const kind = chooseKind(asked.kind, asked, session.snapshot().view);
  const params = await service.resolveParams(kind, asked.args).catch((error: Error) => error);
  if (params instanceof Error) return params.message;
  const request = { ...asked, kind, params };
  const planned = service.plan(request);
  if (!planned.ok) return planned.why;
  const change = planned.maintenance;
  const isOpen = () =>
    phaseOf(change)?.phase === 'checking' ||
    currentUnresolvedChecks(change.snapshot().run).some(({ unread }) => unread);
  for (let tries = 0; isOpen() && tries < 100; tries += 1) await clock.sleep(250);
  const failed = currentUnresolvedChecks(change.snapshot().run).filter(({ level }) => level !== 'warn');
  return {
    request,
    change,
    blocks: distinctReasons(failed, change.snapshot().run.context),
    lines: linesOf(site, change),
  };
};

/** Opens a plan, reads it, and cancels it. */
export const readPlan = async (site: Site, request: ChangeRequest): Promise<Plan | string> => {
  const plan = await openPlan(site, request);
  if (typeof plan !== 'string') plan.change.send({ kind: 'pause' });
  return plan;
};

/** Accepts the warning in the box, and returns its sentences. */
export const accept = (site: Site, change: ActiveChange): readonly string[] =>
  (panelOf(site, change).accepts ?? []).map(({ check, because }) => {
    change.send({ kind: 'acknowledged', check });
    return render(because);
  });

/**
 * Starts a plan and confirms each step. It pastes the commands that a warning has, reboots a host if it must, and never overrides
 * or retries. Throws if the change doesn't finish, or if a warning of the plan comes again.
 * Returns the warnings that were not in the plan.
 */
export const runPlan = async (site: Site, plan: Plan): Promise<readonly string[]> => {
  const late: string[] = [];
  const accepted = accept(site, plan.change);
  const begun = await site.service.begin(plan.request, undefined, plan.change.snapshot().run);
  plan.change.send({ kind: 'pause' });
  if (!begun.ok) throw new Error(begun.why);
  const change = begun.maintenance;
  site.changes.push(change);

  const answerWarnings = async (): Promise<void> => {
    const warnings = panelOf(site, change).accepts ?? [];
    if (warnings.some(({ because, mandatory }) => !mandatory && accepted.includes(render(because))))
      throw new Error('A warning of the plan comes again.');
    const lost = warnings.find(({ check, details }) => check === 'containers-back' && details);
    if (lost === undefined) return void late.push(...accept(site, change));
    await pasteAll(site, plainLines(...(lost.details ?? [])));
    await site.clock.sleep(15_000);
    if (currentUnresolvedChecks(change.snapshot().run).some(({ details }) => details))
      throw new Error('Its commands did not help.');
  };
  const rebootIfAsked = (): void => {
    const { run, steps } = change.snapshot();
    const step = steps[run.at];
    if (step?.id.startsWith('work') && optionalReason(step, run.context) === null)
      site.testbed.peers.find(({ host }) => host.address === step.on)?.reboot();
  };
  const person: Human = {
    confirmsGroups: true,
    skips: /^(?:work|trial)/,
    uncertain: 'stop',
    resends: false,
    stepLimit: 180_000,
    onReady: rebootIfAsked,
    onBlocked: () => site.clock.sleep(500).then(answerWarnings),
  };
  const { how } = await drive(change, person, site.clock);
  if (how !== 'finished') throw new Error(['It is not finished.', ...linesOf(site, change)].join('\n'));
  return late;
};
