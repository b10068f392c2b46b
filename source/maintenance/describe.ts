import type { Millis } from '../cluster/connection-problem.ts';
import type { StyledText } from '../cluster/describe.ts';
import { age, limit } from '../text/duration.ts';
import { endSentence } from '../text/end-sentence.ts';
import { width } from '../text/width.ts';
import type { CheckRecord } from './check.ts';
import { hostIn } from './checks/known-hosts.ts';
import { effects, inside, line, type PanelLine, pathOf } from './effects.ts';
import { commandOf, standing } from './evaluate-step.ts';
import { withPlannedNotes } from './plan.ts';
import type { Run, StepPhase } from './run.ts';
import { changedNothing, needsNoResume, skippedTogether } from './run-steps.ts';
import { confirmedStages, hostCount, type Stage, stageAt, stagesOf, titleOf } from './stages.ts';
import { type Step, whyOptional } from './step.ts';
import {
  acceptedWords,
  fullTitle,
  hostName,
  lower,
  shortTitle,
  shownTitle,
  titleOfChange,
  withNames,
} from './titles.ts';

/** What a person can do with a change. The screen maps it to keys. */
export type ChangeAction =
  | 'yes'
  | 'first'
  | 'accept'
  | 'override'
  | 'check'
  | 'log'
  | 'skip'
  | 'pause'
  | 'ticket'
  | 'cancel'
  | 'copy'
  | 'close';

export type PanelAction = {
  readonly action: ChangeAction;
  /** For the panel. Empty if the key bar is enough. */
  readonly does: string;
  /** For the key bar, in at most three words. */
  readonly label: string;
};

/** What matters about a change now: a question, a result, or what it waits for. */
export type Panel = {
  readonly kind: 'plan' | 'decision' | 'busy' | 'warning' | 'unknown' | 'bad' | 'good';
  readonly title: string;
  readonly lines: readonly PanelLine[];
  readonly actions: readonly PanelAction[];
  /** For the line under the panel. */
  readonly below: readonly StyledText[];
};

const panel = (
  kind: Panel['kind'],
  title: string,
  lines: readonly (string | PanelLine)[],
  actions: readonly PanelAction[],
  below: readonly string[] = [],
): Panel => ({
  kind,
  title,
  lines: lines.map((one) => (typeof one === 'string' ? line(one) : one)),
  actions,
  below: below.map((text) => ({ tone: 'plain', text })),
});

const act = (action: ChangeAction, does: string, label = does): PanelAction => ({ action, does, label });
const pause = act('pause', 'pause, so that anyone can resume', 'pause');
const stop = act('pause', 'end this change: nothing was changed yet', 'end change');
const leaving = (run: Run): PanelAction =>
  run.lock.kind === 'none' ? cancel : changedNothing(run) ? stop : pause;
const cancel = act('cancel', 'cancel');

/** The action to skip a step, if that is possible: `skip h1` where the question is about more hosts than it can skip. */
const skipAction = (run: Run, step: Step, many = false): readonly PanelAction[] => {
  const why = whyOptional(step, run.world);
  const who = many && skippedTogether(run, step).length === 1 ? ` ${hostName(run, step.on ?? '')}` : '';
  return why === null ? [] : [act('skip', `skip${who}: ${why}`, 'skip')];
};

const onHost = (run: Run, { on }: Step): string => (on === null ? '' : ` on ${hostName(run, on)}`);

const question = (
  run: Run,
  steps: readonly Step[],
  step: Step,
  { shown }: Extract<StepPhase, { phase: 'ready' }>,
): Panel => {
  const isTyped = step.confirm.kind === 'type';
  const group = isTyped ? [step] : steps.filter(({ id }) => shown.has(id));
  const many = hostCount(group) > 1;
  const host = hostName(run, step.on ?? '');
  const title = titleOf(group, steps);
  const undo =
    many && step.file !== undefined
      ? 'Undo: the old file is kept next to the new one.'
      : `Undo: ${step.undo}${many && !step.undo.startsWith('Nothing') ? ' The same on the others.' : ''}`;
  return panel(
    'decision',
    isTyped ? "your decision: can't be undone" : 'your decision',
    [`${title}?`, '', ...effects(run, group), inside(step.why)],
    [
      step.action.kind === 'human'
        ? act('yes', step.action.when, step.action.when.replace(/:.*$/, ''))
        : act('yes', `${lower(title)}${many ? ', one after the other' : ''}`, shortTitle(title)),
      ...(many ? [act('first', `only ${host}, then ask again`, `only ${host}`)] : []),
      ...skipAction(run, step, many),
      { ...leaving(run), does: '' },
    ],
    isTyped ? [] : [undo],
  );
};

const checkLines = (checks: readonly CheckRecord[], open: string): readonly PanelLine[] =>
  [...new Map(checks.map((one) => [one.level === 'pass' ? one.title : one.because, one])).values()].map(
    ({ level, title, because }) =>
      level === 'pass'
        ? inside(`✔ ${title}`, 'good')
        : inside(`${open} ${because}`, level === 'unknown' ? 'info' : 'plain'),
  );

const running = (
  run: Run,
  steps: readonly Step[],
  step: Step,
  stage: Stage | undefined,
  since: Millis | null,
): Panel => {
  const group = stage !== undefined && hostCount(stage.steps) > 1 ? stage.steps : [];
  const indexes = group.map((one) => steps.indexOf(one));
  const isSkipped = (at: number) => run.phases[at]?.phase === 'skipped';
  const hosts = group.map(({ on }, index) => {
    const at = indexes[index] ?? 0;
    const mark = isSkipped(at) ? '–' : at < run.at ? '✔' : at === run.at ? '◐' : '·';
    return `${mark} ${on === null ? '' : hostName(run, on)}`;
  });
  const done = indexes.filter((index) => index < run.at && !isSkipped(index)).length;
  const title = group.length > 0 ? `${stage?.title}: ${done} of ${group.length} done` : step.title;
  const after = group.length > 0 && step.on !== null ? hostName(run, step.on) : 'this step';
  const took = since === null ? '' : age(since);
  return panel(
    'busy',
    'running',
    [
      line(title, { right: took === '0s' ? '' : took }),
      '',
      ...(hosts.length > 0 ? [inside(hosts.join('   ')), ''] : []),
      run.pausing ? `Pauses after ${after}.` : 'No action needed.',
    ],
    run.pausing ? [] : [act('pause', `pause after ${after}`)],
  );
};

const verifying = (
  run: Run,
  step: Step,
  phase: Extract<StepPhase, { phase: 'verifying' }>,
  now: Millis,
): Panel => {
  const isManual = step.action.kind === 'human';
  const says = run.world === null ? undefined : commandOf(step, run.world)?.says;
  const facts = [
    ...checkLines(phase.checks, '◐'),
    ...(phase.heldSince === null
      ? []
      : [
          inside(
            `◐ true for ${age(now - phase.heldSince)}, must stay true for ${limit(step.stableFor)}`,
            'info',
          ),
        ]),
    ...((run.world && step.waitsFor?.(run.world)) ?? []).map((text) => inside(text)),
  ];
  const most = step.timeout + step.stableFor;
  const then = most === Number.POSITIVE_INFINITY ? '' : `, or asks you after ${limit(most)}`;
  return panel(
    'busy',
    'verifying',
    [
      line(
        isManual
          ? `Waiting until this is done: ${lower(step.title)}.`
          : says === undefined
            ? `Checking the result: ${lower(step.title)}.`
            : `${says} ended${onHost(run, step)}. Checking the result.`,
        { right: age(now - phase.since) },
      ),
      '',
      ...facts,
      ...(facts.length > 0 ? [''] : []),
      run.pausing
        ? 'Pauses when this is true.'
        : `${isManual ? 'When that is done, it' : 'No action needed. It'} continues by itself${then}.`,
    ],
    [
      // Nothing was sent for a manual step, so it can still be skipped.
      ...(isManual ? skipAction(run, step) : []),
      { ...leaving(run), does: '' },
    ],
  );
};

const uncertain = (run: Run, step: Step, phase: Extract<StepPhase, { phase: 'uncertain' }>): Panel => {
  const checks = checkLines(phase.checks, '?');
  const what = step.on === null ? 'the result' : hostName(run, step.on);
  return panel(
    'unknown',
    'result unknown: it may have run',
    [
      `? ${step.title}: ${phase.why}`,
      '',
      ...checks,
      ...(checks.length > 0 ? [''] : []),
      `Don't run it by hand. This continues as soon as ${what} can be checked.`,
    ],
    [act('check', 'check now'), act('pause', 'pause and hand over', 'pause')],
  );
};

/** Only peers have a page with their log. */
const logAction = ({ world }: Run, { on, hopeless }: Step): readonly PanelAction[] =>
  hopeless && world?.view.peers.some(({ id }) => id === on) ? [act('log', "show the unit's log", 'log')] : [];

const failed = (run: Run, step: Step, phase: Extract<StepPhase, { phase: 'failed' }>): Panel =>
  panel(
    'bad',
    `failed: ${phase.changed === 'no' ? 'nothing was changed' : 'something may have changed'}${onHost(run, step)}`,
    [line(`✖ ${step.title}`, { tone: 'critical' }), '', inside(endSentence(phase.why))],
    [
      act('check', 'check again, then ask', 'check again'),
      ...logAction(run, step),
      ...skipAction(run, step),
      pause,
    ],
  );

const hostsIn = (run: Run, text: string): readonly string[] =>
  run.procedure.hosts
    .filter(({ address }) => text.includes(address))
    .map(({ address }) => hostName(run, address));

/** A warning without the hosts that it is about. */
const withoutHosts = (run: Run, { because }: CheckRecord): string =>
  hostsIn(run, because).reduce((rest, name) => rest.replaceAll(name, '*'), withNames(run, because));

/** The warning to decide now. If it is the same for several hosts, they are accepted together. */
export const firstWarning = (run: Run, open: readonly CheckRecord[]): readonly CheckRecord[] => {
  const warnings = open.filter(({ level }) => level === 'warn');
  const [first] = warnings;
  return warnings.filter((one) => first && withoutHosts(run, one) === withoutHosts(run, first));
};

/** Warnings that say the same of several hosts count once. */
const countWarnings = (run: Run, checks: readonly CheckRecord[]): number =>
  new Set(checks.filter(({ level }) => level === 'warn').map((one) => withoutHosts(run, one))).size;

/** `all`: with the warnings that were accepted before this one. */
const warning = (
  run: Run,
  open: readonly CheckRecord[],
  all: readonly CheckRecord[],
  leave: PanelAction,
): Panel => {
  const [first, ...same] = firstWarning(run, open);
  const count = countWarnings(run, all);
  const number = count - countWarnings(run, open) + 1;
  const others = new Set(same.flatMap(({ because }) => hostsIn(run, because)));
  return panel(
    'warning',
    count === 1 ? '1 warning' : `warning ${number} of ${count}`,
    [
      ...(run.lock.kind === 'none' ? [`${fullTitle(run)}?`, ''] : []),
      line(`▲ ${first?.because ?? ''}`, { tone: 'warning' }),
      ...(others.size === 0 ? [] : ['', inside(`The same is true of ${[...others].join(' ')}.`)]),
    ],
    [act('accept', 'accept and continue', 'accept'), leave],
  );
};

const blocked = (
  run: Run,
  step: Step,
  checks: readonly CheckRecord[],
  open: readonly CheckRecord[],
): Panel => {
  const isPlan = run.lock.kind === 'none';
  const leave = leaving(run);
  const blocks = open.filter(({ level }) => level !== 'warn');
  if (blocks.length === 0) return warning(run, open, checks, leave);
  const asksPerson = run.procedure.hosts.some(({ address }) => {
    const problem = run.world && hostIn(run.world, address).problem;
    return problem?.waitsFor === 'person' && blocks.some(({ because }) => because.includes(problem.text));
  });
  if (asksPerson) return panel('busy', 'logging in', ['The checks go on after the login.'], [leave]);
  // What is unknown mostly follows from what is wrong.
  const certain = blocks.filter(({ level }) => level === 'block');
  const sentences = new Set((certain.length > 0 ? certain : blocks).map(({ because }) => because));
  return panel(
    'bad',
    isPlan ? 'blocked: nothing was changed' : 'blocked',
    [
      line(`✖ ${isPlan ? titleOfChange(run) : step.title}: not possible now`, { tone: 'critical' }),
      '',
      ...[...sentences].slice(0, 4).map((text) => inside(text)),
      '',
      isPlan
        ? 'Checked every few seconds. Nothing runs before you start it.'
        : 'Checked every few seconds. When it is fixed, you are asked again.',
    ],
    [
      ...(blocks.some(({ mandatory }) => !mandatory)
        ? [act('override', 'override (asks for a reason and the cluster name)', 'override')]
        : []),
      ...(isPlan ? [] : skipAction(run, step)),
      act('check', 'check now'),
      leave,
    ],
  );
};

/** The files or the command of a stage: the first path in full, the others by their file names. */
const workOf = (run: Run, { steps }: Stage): string => {
  const [file, ...more] = new Set(
    steps.flatMap((step) => (step.file === undefined ? [] : pathOf(step.file))),
  );
  if (file !== undefined) return [file, ...more.map((path) => path.replace(/^.*\//, ''))].join(', ');
  const [first] = steps;
  if (first?.action.kind === 'human') return whyOptional(first, run.world) === null ? '' : 'optional';
  return (first && run.world && commandOf(first, run.world)?.says) ?? '';
};

const plan = (run: Run, ticket: string): Panel => {
  const stages = confirmedStages(stagesOf(run, run.procedure.steps(run.notes)));
  const titles = stages.map(({ title }) => withNames(run, title));
  const works = stages.map((stage) => workOf(run, stage));
  const widest = Math.max(...titles.map(width));
  // Two columns must fit a terminal of 80.
  const isBeside = widest + Math.max(...works.map(width)) <= 64;
  const phase = run.phases[0];
  const checks = phase?.phase === 'ready' ? phase.checks : [];
  const passed = checks.filter(({ level }) => level === 'pass').length;
  const accepted = countWarnings(run, checks);
  const overridden = checks.filter(({ level }) => level === 'block' || level === 'unknown').length;
  const facts = [
    `✔ ${passed} checks passed`,
    ...(accepted === 0 ? [] : [`${accepted} ${accepted === 1 ? 'warning' : 'warnings'} accepted`]),
    ...(overridden === 0 ? [] : [`${overridden} overridden`]),
  ];
  const confirms = ['No change is needed.', 'You confirm this step.'][stages.length];
  return panel(
    'plan',
    'plan: nothing has changed yet',
    [
      line(`${fullTitle(run)}?`, { keep: true }),
      '',
      ...titles.map((title, index) => {
        const number = String(index + 1).padStart(String(stages.length).length);
        const work = isBeside ? `${' '.repeat(widest - width(title))}   ${works[index]}` : '';
        return line(`${number}  ${title}${work}`.trimEnd(), { indent: 2, keep: true });
      }),
      '',
      `${facts.join(', ')}. ${confirms ?? `You confirm each of the ${stages.length} steps.`}`,
      `Ticket or reason: ${ticket || 'none'}`,
    ],
    [
      ...(stages.length === 0
        ? []
        : [
            act('yes', 'start (locks out other changes)', 'start'),
            act('ticket', 'enter a ticket', 'ticket'),
          ]),
      cancel,
    ],
  );
};

const ended = (run: Run, steps: readonly Step[], how: NonNullable<Run['ended']>['how']): Panel => {
  const title = titleOfChange(run);
  const log = inside(`Log        weave-console history show ${run.id}`);
  const close = [act('copy', 'copy this for the ticket', 'copy'), act('close', 'back to the grid', 'grid')];
  if (how === 'finished') {
    const titlesOf = (holds: (phase: StepPhase | undefined, step: Step) => boolean) =>
      confirmedStages(stagesOf(run, steps)).flatMap((stage) => {
        const found = stage.steps.filter((step) => holds(run.phases[steps.indexOf(step)], step));
        return found.length === 0 ? [] : titleOf(found, steps);
      });
    const changed = titlesOf((phase, { on }) => phase?.phase === 'done' && !phase.already && on !== null);
    const skipped = titlesOf((phase) => phase?.phase === 'skipped');
    const warnings = [...new Set([...run.acknowledged.values()].map(acceptedWords))];
    return panel(
      'good',
      'done',
      [
        line(`✔ ${title}: done.`, { tone: 'good' }),
        '',
        inside(`Changed    ${changed.join(', ') || 'nothing'}`),
        inside(`Warnings   ${warnings.join(' ') || 'none accepted'}`),
        inside(`Skipped    ${skipped.join(', ') || 'none'}`),
        ...(run.procedure.afterwards === undefined ? [] : [inside(`Remember   ${run.procedure.afterwards}`)]),
        log,
      ],
      close,
    );
  }
  if (how === 'paused' && needsNoResume(run))
    return panel(
      'good',
      'stopped',
      [
        `${title}: stopped ${changedNothing(run) ? 'before anything was changed' : 'watching'}.`,
        '',
        inside('The lock was released. There is nothing to resume.'),
      ],
      close,
    );
  const isPaused = how === 'paused';
  const stage = stageAt(stagesOf(run, steps), run.at)?.steps ?? [];
  const isUntouched = stage.every(({ id }) => !run.sent.has(id));
  return panel(
    isPaused ? 'warning' : 'bad',
    isPaused ? 'paused' : 'lock lost',
    [
      `${title}: stopped ${isUntouched ? 'before' : 'at'} "${shownTitle(run)}"${isUntouched ? ', which has not run' : ''}.`,
      '',
      inside(
        isPaused
          ? 'Anyone can resume it: l, then u; or weave-console resume. Until then nobody can start another change.'
          : 'Somebody else may be changing the cluster now. Nothing more was run from here.',
      ),
      '',
      log,
    ],
    close,
  );
};

const panelOf = (before: Run, steps: readonly Step[], now: Millis, ticket: string): Panel => {
  const run = before.lock.kind === 'none' ? withPlannedNotes(before) : before;
  if (run.ended !== null) return ended(run, steps, run.ended.how);
  const step = steps[run.at];
  const phase = run.phases[run.at];
  const isPlan = run.lock.kind === 'none';
  const leave = leaving(run);
  if (step === undefined || phase === undefined) return panel('busy', 'checking', ['Finishing.'], [leave]);
  if (run.lock.kind === 'suspended')
    return panel(
      'warning',
      'lock not confirmed',
      [
        `The lock is not confirmed: ${endSentence(run.lock.why)} ${phase.phase === 'running' ? 'The command that was sent may still run.' : 'Nothing runs until it is.'}`,
      ],
      [leave],
    );
  const stage = stageAt(stagesOf(run, steps), run.at);
  const checking = (): Panel => {
    // While a group is confirmed, the picture stays the same from host to host.
    if (run.confirmedGroup !== null && stage && run.at > stage.first && hostCount(stage.steps) > 1)
      return running(run, steps, step, stage, null);
    const text = isPlan
      ? 'Checking whether this is possible. Nothing is changed.'
      : run.at === 0
        ? 'Checking all hosts once more before the first step.'
        : `Checking before the next step: ${lower(stage?.title ?? step.title)}`;
    return panel('busy', 'checking', [text], [leave]);
  };
  switch (phase.phase) {
    case 'ready':
      return isPlan ? plan(run, ticket) : question(run, steps, step, phase);
    case 'blocked': {
      const open = standing(run, step, phase.checks);
      return open.length === 0 ? checking() : blocked(run, step, phase.checks, open);
    }
    case 'running':
      return running(run, steps, step, stage, now - phase.since);
    case 'verifying':
      return run.confirmedGroup !== null && phase.checks.length === 0
        ? running(run, steps, step, stage, now - phase.since)
        : verifying(run, step, phase, now);
    case 'uncertain':
      return uncertain(run, step, phase);
    case 'failed':
      return failed(run, step, phase);
    default:
      return checking();
  }
};

/** `ticket` and `starting`: of a plan, its ticket and what is in progress to start it. */
export const describeChange = (
  run: Run,
  steps: readonly Step[],
  now: Millis,
  { ticket = '', starting = null }: { ticket?: string; starting?: string | null } = {},
): Panel => {
  const shown = panelOf(run, steps, now, ticket);
  // It can't be confirmed twice.
  const { kind, title, lines, actions, below }: Panel =
    starting === null
      ? shown
      : { ...shown, kind: 'busy', lines: [...shown.lines.slice(0, -1), line(`${starting}…`)], actions: [] };
  const say = (text: string): string => withNames(run, text);
  return {
    kind,
    title: say(title),
    lines: lines.map((one) => (one.keep ? one : { ...one, text: say(one.text) })),
    actions: actions.map((one) => ({ ...one, does: say(one.does), label: say(one.label) })),
    below: below.map((one) => ({ ...one, text: say(one.text.replaceAll(/\/\S+\/hosts\/\w+(?=\/)/g, '')) })),
  };
};
