import { memoize } from '../../../source/base/memoize.ts';
import { hostsIn } from '../../../source/base/text/message.ts';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { type CheckRecord, resultTexts } from '../../../source/change/checks/result.ts';
import { describeChange } from '../../../source/change/describe/describe.ts';
import type { ChangeAction, Panel } from '../../../source/change/describe/panel.ts';
import { hostsInTheWay } from '../../../source/change/engine/absence.ts';
import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { hostsToRemove } from '../../../source/change/history/next-steps.ts';
import { chooseKind, procedures } from '../../../source/change/procedures/index.ts';
import { renderForView } from '../../../source/cluster/describe/names.ts';
import { type Finding, findingsInWorkOrder } from '../../../source/findings/index.ts';
import {
  adviceGivenLock,
  firstStepAdvice,
  lockCommands,
} from '../../../source/session/change/lock-advice.ts';
import type {
  ActiveChange,
  ChangeRequest,
  ChangeState,
  Refusal,
  StartResult,
  TypedConsent,
} from '../../../source/session/change/model.ts';
import { createTrafficTester } from '../../../source/session/traffic/test-traffic.ts';
import type { Wish } from '../changes.ts';
import type { Console } from '../console.ts';
import type { ConsoleSession } from '../invariants/commands.ts';
import { harmOf, judgeAdvice } from '../invariants/true-advice.ts';
import type { Site } from '../person.ts';
import { takeSeat } from '../seat.ts';
import { addressOf } from '../world/host.ts';
import { type Offer, offersIn, offersOf } from './advice.ts';
import { Truth } from './truth.ts';

/** How long the operator looks at a screen that doesn't move, once no fault is passing. Weave relinks within this time. */
const PATIENCE = 150_000;
/** How long the dashboard gets to show what a change has left. */
const FIRST_LOOK = 10_000;
/** No way out needs more changes. */
const MOST_CHANGES = 12;

const panelOfState = memoize(({ run, steps, now, log }: ChangeState) =>
  describeChange(run, steps, now, { log }),
);
const panelOf = (change: ActiveChange): Panel => panelOfState(change.snapshot());
const offers = ({ actions }: Panel, wanted: ChangeAction): boolean =>
  actions.some(({ action }) => action === wanted);
const panelText = ({ title, lines, actions }: Panel): string =>
  [`[${title}]`, ...lines.map(({ text }) => text), ...actions.map(({ label }) => `<${label}>`)]
    .filter(Boolean)
    .join('\n');

/** Names the hosts of a change as the person does, who knows by which address to log in. */
export type InOwnWords = (offer: Offer) => Offer;

/**
 * An operator who does only what the screens offer, and answers truthfully. They never override a check
 * or touch a host. Of the world they know only which hosts are dead for good, and whether a fault is still passing.
 */
export class LiteralOperator {
  /** What they looked at last. */
  lastScreen = '';
  /** All that they have read. */
  readonly screens = new Set<string>();
  readonly #console: Console;
  readonly #site: Site;
  readonly #truth: Truth;
  readonly #inOwnWords: InOwnWords;
  #waived: readonly string[] = [];
  readonly #onTurn: (turn: ConsoleSession) => void;
  /** The changes that were tried, each with the state of the hosts at that time. */
  readonly #tried = new Set<string>();
  #begun = 0;

  constructor(console: Console, site: Site, inOwnWords: InOwnWords, onTurn: (turn: ConsoleSession) => void) {
    // Nobody needs a login for a dead host, so that advice is typed as it stands.
    this.#inOwnWords = (offer) =>
      offer.kind === 'reclaim-peer' && !('leaving' in offer) ? offer : inOwnWords(offer);
    this.#console = console;
    this.#site = site;
    this.#truth = new Truth(site);
    this.#onTurn = onTurn;
  }

  #look(screen: string): void {
    if (screen.replaceAll(/\d+ ?s\b/g, '') !== this.lastScreen.replaceAll(/\d+ ?s\b/g, ''))
      this.#site.log.say(`${this.#console.who} reads: ${screen.replaceAll('\n', ' ')}`);
    this.lastScreen = screen;
    this.screens.add(screen);
  }

  /** Whether a warning asks to vouch for the death of a host that will be back. */
  #isUntrue({ check, because }: CheckRecord): boolean {
    const vouches = /^(?:told|refused|turned-on|said|strangers)\b/.test(check);
    return (
      vouches &&
      (check === 'strangers' ? this.#truth.isFaultPassing() : !hostsIn(because).every(this.#truth.staysOff))
    );
  }

  #isOutOfPatience(waited: number): boolean {
    return Math.min(waited, this.#truth.calmFor()) > PATIENCE;
  }

  /** Answers the question which peer a dead host is, as somebody does who knows the host's name. */
  #choosePeer(plan: ActiveChange): Offer | null {
    const { procedure, context } = plan.snapshot().run;
    const choice = context && procedure.choice?.(context);
    const host = this.#site.hosts.find(({ words }) => words.includes(procedure.target ?? ''));
    if (!context || !choice || !('prompt' in choice) || !host) return null;
    const line = choice.prompt
      .about(context.view)
      .find((text) => [...host.peerNames].some((name) => text.includes(name)));
    const { kind, target, newHosts } = procedure;
    const offer = {
      hasOption: true as const,
      kind: kind as Offer['kind'],
      target,
      newHosts,
      args: choice.prompt.toArguments(line?.split(' ')[0] ?? 'none'),
    };
    return this.#tried.has(this.#attemptOf(offer)) ? null : offer;
  }

  /** Reads a plan until it passes. Resolves with null then, and otherwise with the changes that it advises instead. */
  async #readPlan(plan: ActiveChange): Promise<readonly Offer[] | null> {
    const { process } = this.#console;
    const openedAt = process.now();
    for (;;) {
      await process.sleep(1_000);
      const panel = panelOf(plan);
      this.#look(panelText(panel));
      if (offers(panel, 'yes')) return null;
      const chosen = panel.kind === 'bad' ? this.#choosePeer(plan) : null;
      if (chosen) return [chosen];
      const warnings = panel.accepts?.filter((warning) => !this.#isUntrue(warning)) ?? [];
      for (const { check } of warnings) plan.send({ kind: 'acknowledged', check });
      const advised = currentUnresolvedChecks(plan.snapshot().run).flatMap(resultTexts).flatMap(offersIn);
      const waited = process.now() - openedAt;
      if (
        warnings.length === 0 &&
        waited > 15_000 &&
        advised.some((offer) => this.#mayFollow(this.#inOwnWords(offer)))
      )
        return advised;
      if (this.#isOutOfPatience(waited)) return advised;
    }
  }

  /** Starts a change. If only dead hosts keep it from its lock, the console offers to go on without them. */
  async #withConsent<Done extends { ok: true }>(start: (consent?: TypedConsent) => Promise<Done | Refusal>) {
    this.#waived = [];
    const first = await start();
    const seen = first.ok || first.shortage?.whyNot ? undefined : first.shortage?.seen;
    if (!seen || ![...seen.missing.keys()].every(this.#truth.staysOff)) return first;
    this.#waived = [...seen.missing.keys()].map((word) => addressOf(this.#site.hosts, word));
    return start({ seen, typed: this.#console.session.snapshot().view.cluster });
  }

  async #drive(started: StartResult): Promise<void> {
    const { who, process, lockSession } = this.#console;
    const { history, log, hosts } = this.#site;
    if (!started.ok)
      return this.#look(
        `[refused] ${started.why} ${started.shortage ? (started.shortage.whyNot ?? '<go on without a majority>') : ''}`,
      );
    const change = started.maintenance;
    const { run, reason } = change.snapshot();
    const wish = history.wishes.get(reason) as Wish;
    const turn: ConsoleSession = {
      who,
      change: { id: run.id, kind: run.procedure.kind, wish },
      session: lockSession(),
      permits: [],
      objections: [],
      waived: this.#waived,
    };
    this.#onTurn(turn);
    history.opened(wish, hosts);
    const seat = takeSeat(change, {
      turn,
      process,
      history,
      log,
      addressOf: (word) => addressOf(hosts, word),
    });
    // Some people wait for a host that will be back, and some don't.
    const waitsForHosts = process.random() < 0.5;
    const retried = new Set<string>();
    await seat.untilEnded(() => {
      const { run: now, step, phase } = seat.screen();
      if (!step || !phase || now.ended) return;
      const panel = panelOf(change);
      this.#look(panelText(panel));
      if (offers(panel, 'yes') && phase.phase === 'ready') {
        const isReboot = step.action.kind === 'human' && offers(panel, 'skip');
        return isReboot ? change.send({ kind: 'skip', reason: 'not tonight' }) : seat.confirm(step, phase);
      }
      for (const warning of panel.accepts ?? []) if (!this.#isUntrue(warning)) seat.accept(warning);
      if (seat.waited() < 3_000) return;
      const inTheWay = offers(panel, 'without') ? hostsInTheWay(now) : [];
      const waits = waitsForHosts && this.#truth.isFaultPassing() && !inTheWay.every(this.#truth.staysOff);
      if (inTheWay.length > 0) return waits ? undefined : seat.goOnWithout(inTheWay);
      const attempt = `${seat.place()} ${this.#truth.fingerprint()}`;
      if (offers(panel, 'check') && /failed|unknown/.test(panel.title) && !retried.has(attempt)) {
        retried.add(attempt);
        return change.send({ kind: 'retry' });
      }
      if (!this.#isOutOfPatience(seat.waited() - step.wait.stableFor)) return;
      log.count('people', offers(panel, 'give-up') ? 'gave up' : 'paused');
      turn.givesUp = true;
      change.send({ kind: offers(panel, 'give-up') ? 'give-up' : 'pause' });
    });
    this.#look(panelText(panelOf(change)));
    const [dead] = offers(panelOf(change), 'remove-dead') ? hostsToRemove(change.snapshot().run) : [];
    await process.sleep(1_000);
    if (dead !== undefined) await this.#follow([{ kind: 'reclaim-peer', target: dead }]);
  }

  #attemptOf = ({ kind, target, args, hasOption }: Offer): string =>
    `${kind} ${hasOption ? JSON.stringify(args) : target} ${this.#truth.fingerprint()}`;

  #mayFollow(offer: Offer): boolean {
    const callsDead = offer.kind === 'reclaim-peer';
    if (callsDead && !this.#truth.staysOff(offer.target ?? '')) return false;
    const isAdvice = !('leaving' in offer);
    const { view } = this.#console.session.snapshot();
    if (this.#site.hasColleague && isAdvice && harmOf(offer, view, this.#site) !== null) return false;
    return !this.#tried.has(this.#attemptOf(offer));
  }

  /** Plans and runs the first of these changes that is true and new. Resolves with false if there is none. */
  async #follow(all: readonly Offer[]): Promise<boolean> {
    const offer = all.map(this.#inOwnWords).find((one) => this.#mayFollow(one));
    if (offer === undefined || this.#begun >= MOST_CHANGES) return false;
    this.#tried.add(this.#attemptOf(offer));
    const { service, session } = this.#console;
    const { history, log } = this.#site;
    const { newHosts = [] } = offer;
    for (const host of [offer.target, ...newHosts]) await service.prepare(host);
    const { view } = session.snapshot();
    const spec = procedures[offer.kind];
    const target = offer.target ?? (spec.scope === 'cluster' ? null : (spec.defaultTarget?.(view) ?? null));
    const wish = this.#truth.wishFor({ ...offer, target });
    const kind = chooseKind(wish.kind, { ...wish, target, newHosts }, view);
    // The title of this plan calls the host dead.
    if (kind === 'replace-dead-peer' && !this.#truth.staysOff(target ?? '')) return true;
    log.say(`${this.#console.who} plans ${kind} ${target ?? ''} ${newHosts}`);
    const params = await service.resolveParams(kind, wish.args).catch((error: unknown) => {
      if (error instanceof UsageProblem) return error;
      throw error;
    });
    if (params instanceof UsageProblem) {
      this.#look(`[refused] ${params.message}`);
      return true;
    }
    const request: ChangeRequest = { kind, target, newHosts, args: wish.args, params, reason: '' };
    const planned = service.plan(request);
    if (!planned.ok) {
      this.#look(`[refused] ${planned.why}`);
      return true;
    }
    const advised = await this.#readPlan(planned.maintenance);
    const decided = planned.maintenance.snapshot().run;
    const closePlan = () => planned.maintenance.send({ kind: 'pause' });
    if (advised !== null) {
      closePlan();
      await this.#follow(advised);
      return true;
    }
    this.#begun += 1;
    log.count('changes followed', kind);
    for (const check of decided.acknowledged.keys()) history.accepted.add(check.replace(/.*\//, ''));
    const reason = history.asked(wish);
    const started = await this.#withConsent((consent) =>
      service.begin({ ...request, reason }, consent, decided),
    );
    closePlan();
    await this.#drive(started);
    return true;
  }

  /** Tests the traffic where a finding asks for that, unless nothing has changed since the last such test. */
  async #testAgain(findings: readonly Finding[]): Promise<boolean> {
    const attempt = `traffic ${this.#truth.fingerprint()}`;
    if (!findings.some(({ id }) => id === 'traffic-unproved') || this.#tried.has(attempt)) return false;
    this.#tried.add(attempt);
    const { who, session, ports } = this.#console;
    this.#site.log.say(`${who} tests the traffic`);
    await createTrafficTester(session, ports)();
    return true;
  }

  /** Looks at the dashboard, and does what it says. Resolves with false if it offers nothing new. */
  async #followDashboard(): Promise<boolean> {
    const { service, session } = this.#console;
    const lock = await service.lock();
    const { view } = session.snapshot();
    const findings = findingsInWorkOrder(view).filter(({ severity }) => severity !== 'info');
    const say = (text: Parameters<typeof renderForView>[1]) => renderForView(view, text);
    const firstStep = lock.kind === 'left-behind' ? say(firstStepAdvice(lock, lockCommands)) : '';
    const lines = findings.map(
      (finding) =>
        `${finding.title}: ${finding.because} ${say(adviceGivenLock(lock, finding, lockCommands))} ${finding.blocked ?? ''}`,
    );
    this.#look([`[dashboard, lock ${lock.kind}] ${firstStep}`, ...lines].join('\n'));
    if (this.#site.hasColleague && lock.kind === 'free') judgeAdvice(view, this.#site);
    const staysUnknown = lock.kind === 'unknown' && this.#truth.calmFor() > PATIENCE;
    if (lock.kind === 'free' || lock.kind === 'too-few' || staysUnknown)
      return (await this.#follow(findings.flatMap(offersOf))) || this.#testAgain(findings);
    if (lock.kind !== 'left-behind') return false;
    const attempt = `${firstStep} ${lock.record.id} ${this.#truth.fingerprint()}`;
    if (this.#tried.has(attempt)) return false;
    this.#tried.add(attempt);
    if (firstStep.startsWith('Resume'))
      await this.#drive(await this.#withConsent((consent) => service.resume(lock.record, consent)));
    const advice = this.lastScreen.startsWith('[refused]') ? this.lastScreen : firstStep;
    if (/force unlock/i.test(advice) && !this.#truth.isFaultPassing()) {
      const typed = lock.record.id.slice(0, 6);
      const answer = await this.#withConsent((consent) =>
        service.breakLock(lock, typed, 'as advised', consent),
      );
      if (answer.ok) this.#site.log.count('people', 'unlocked by force');
      else this.#look(`[refused] ${answer.why}`);
    }
    return true;
  }

  /** Makes a change, if one is given, and then follows the screens until they offer nothing more. */
  async work(wish?: Wish): Promise<void> {
    const { process } = this.#console;
    if (wish) await this.#follow([wish]);
    let idleSince = process.now();
    while (this.#site.log.violation === null) {
      await process.sleep(FIRST_LOOK);
      const wasHealthy = !this.lastScreen.includes('\n') && this.lastScreen.includes('lock free');
      if (await this.#followDashboard()) idleSince = process.now();
      else if (this.#isOutOfPatience(process.now() - idleSince)) return;
      else if (wasHealthy && !this.lastScreen.includes('\n') && this.#truth.calmFor() > 70_000) return;
    }
  }
}
