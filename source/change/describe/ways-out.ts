import { endSentence, listHosts, upperFirst } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { Move } from '../../cluster/members/moves.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { hostsInTheWay, indispensableHosts, reliesOnLeftOutHost, withoutHosts } from '../engine/absence.ts';
import { canRollBack } from '../engine/rollback.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { canGiveUp, needsNoResume } from '../engine/stop-rules.ts';
import { debtorsOf } from '../history/debts.ts';
import { summarizeProgress } from '../history/handover.ts';
import { describeNextSteps, hostsToRemove, movesDuring, wayBackOf } from '../history/next-steps.ts';
import { needsNewPassword } from '../steps/password-outside.ts';
import { titleOfChange } from '../tasks/titles.ts';
import { type FindObstacles, obstacleLines, silenceOf } from './obstacles.ts';
import { type DraftPanel, line, type PanelAction, panelAction } from './panel.ts';

// The ways out of a step that doesn't come to an end: going on without a host, moving it, and giving the change up.

/** Returns the action that gives a change up; none where a pause frees the lock as well. */
function giveUpAction(run: Run, isShown: boolean): readonly PanelAction[] {
  if (!canGiveUp(run) || needsNoResume(run)) return [];
  return [panelAction('give-up', isShown ? 'give up, and free the lock' : '', 'give up')];
}

/** Returns the action that leads to `move`, if one of these hosts has a new address. */
function moveAction(run: Run, hosts?: readonly HostAddress[]): readonly PanelAction[] {
  const move = movesDuring(run).find(({ host }) => hosts?.includes(host) ?? true);
  if (move === undefined) return [];
  const label = msg`move ${hostRef(move.host)}`;
  return [panelAction('move', msg`${run.ended ? '' : 'end this change, and '}${label}`, label)];
}

/** Adds the ways out to the actions of the current step. Going on without a host takes the place of a skip. */
export function withExits(
  run: Run,
  given: readonly PanelAction[],
  { isStuck }: { readonly isStuck: boolean },
): readonly PanelAction[] {
  const hosts = hostsInTheWay(run);
  const actions = [...given, ...giveUpAction(run, isStuck || hosts.length > 0)];
  if (hosts.length === 0) return actions;
  const without = {
    ...panelAction('without', msg`go on without ${listHosts(hosts)}`, msg`without ${listHosts(hosts)}`),
    nameless: 'go on without',
  };
  const others = actions.filter(({ action }) => !['skip', 'waive', 'override'].includes(action));
  return [...moveAction(run, hosts), without, ...others];
}

/** Adds the ways out to the panel of a step that is no wait, and says why the hosts in its way are silent. */
export function withWaysOut(run: Run, shown: DraftPanel, findObstacles: FindObstacles): DraftPanel {
  const hosts = hostsInTheWay(run);
  const actions = withExits(run, shown.actions, {
    isStuck: shown.kind === 'bad' || shown.kind === 'unknown',
  });
  const needed = indispensableHosts(run);
  if (hosts.length === 0 && needed.length > 0) {
    const why = msg`The other peers still see ${listHosts(needed)}, and would lose it at their restart. So the change can't go on until SSH works there.`;
    // An override would only lead to a check that allows none.
    return {
      ...shown,
      lines: [...shown.lines, line(''), line(why)],
      actions: actions.filter(({ action }) => action !== 'override'),
    };
  }
  if (hosts.length === 0) return { ...shown, actions };
  const found = findObstacles({ hosts, needs: 'login', since: 0 });
  const obstacles = [...found, ...silenceOf(run, hosts, found, { canGoOn: true })];
  // The last line says what happens next, and doesn't know of the hosts.
  const reasons = shown.lines.slice(0, shown.shortTitle === 'failed' ? undefined : -1);
  const gap = isBlank(reasons.at(-1)?.text) ? [] : [line('')];
  return { ...shown, lines: [...reasons, ...gap, ...obstacleLines(obstacles)], actions };
}

const isBlank = (text: Message | undefined): boolean => render(text ?? '') === '';

/** Returns what these hosts may hold of the steps that have run and can't be undone. */
const irreversibleResults = (run: Run, hosts: readonly HostAddress[]): readonly Message[] =>
  allSteps(run).flatMap(({ id, result }) => {
    const holders = hosts.filter((host) => result?.on.includes(host));
    if (!result || !run.sent.has(id) || holders.length === 0) return [];
    return msg`${listHosts(holders)} may have got ${result.what}. Nobody can use them until it is back, or removed as dead.`;
  });

/** Returns the question whether to go on without these hosts, and what to know before answering it. */
export function describeGoingOn(run: Run, hosts: readonly HostAddress[]): readonly Message[] {
  const after = withoutHosts(run, hosts);
  const needs = allSteps(run)
    .slice(run.at)
    .flatMap(({ on, ifLeftOut }) => (on !== null && hosts.includes(on) && ifLeftOut ? ifLeftOut : []));
  const effect = reliesOnLeftOutHost(after)
    ? [
        `The rest of the change needs ${hosts.length === 1 ? 'it' : 'them'}, so the change ends here, and frees the lock.`,
      ]
    : uniqueMessages(needs)
        .slice(0, 2)
        .map((text) => endSentence(upperFirst(text)));
  return [
    msg`Go on without ${listHosts(hosts)}?`,
    'This declares no host dead, and takes no addresses away. The log keeps your decision.',
    ...irreversibleResults(run, hosts),
    ...effect,
  ];
}

/** Returns the question whether to give a change up, with what is half done then, and where to go from there. */
export function describeGivingUp(run: Run): readonly Message[] {
  const { done, mayHaveRun, notDone } = summarizeProgress(run);
  const row = (name: string, titles: readonly string[]) =>
    titles.length === 0 ? [] : [`${name}: ${titles.join(', ')}.`];
  return [
    msg`Give up "${titleOfChange(run)}"? It stays half done, and the lock is freed.`,
    ...row('Done', done),
    ...row('May have run', mayHaveRun),
    ...row('Not done', notDone),
    ...(canRollBack(run) ? ['To restore the old settings instead, press Esc, and then b.'] : []),
    ...describeNextSteps(run, true),
  ];
}

/** Returns the question whether to end a change for the move of a host. */
export function describeMoving(run: Run, { host, to }: Move): readonly Message[] {
  const owes = debtorsOf(run).some(({ address }) => address === host);
  return [
    msg`End "${titleOfChange(run)}", and plan the move of ${hostRef(host)} to ${to}?`,
    `The move needs the lock, and restarts nothing.${owes ? ' It also runs the hook after-start there.' : ''} Check afterwards that the containers there are back.`,
  ];
}

/** Returns the actions that open the plans to which an ended change leads on. */
export function nextActions(run: Run): readonly PanelAction[] {
  if (run.ended?.how !== 'finished' && !run.isGivenUp) return [];
  const [dead] = hostsToRemove(run);
  const wayBack = run.isGivenUp ? wayBackOf(run) : null;
  const actions = [...moveAction(run)];
  if (dead !== undefined) {
    const label = msg`remove dead ${hostRef(dead)}`;
    actions.push(panelAction('remove-dead', msg`${label}: only if it is gone for good`, label));
  }
  // The last peer leaves no cluster that could get one.
  if (!run.isGivenUp && needsNewPassword(run.saved) && run.procedure.hosts.length > 1)
    actions.push(panelAction('password', 'plan a new password', 'new password'));
  if (wayBack) actions.push(panelAction('back', msg`go back: remove ${hostRef(wayBack.target)}`, 'go back'));
  return actions;
}
