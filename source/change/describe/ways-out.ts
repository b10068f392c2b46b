import { endSentence, hostsWithVerb, listHosts, upperFirst } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { hostsInTheWay, isUnreachable, reliesOnLeftOutHost, withoutHosts } from '../engine/absence.ts';
import { canRollBack } from '../engine/rollback.ts';
import type { Run } from '../engine/run.ts';
import { currentOutages } from '../engine/run-outages.ts';
import { allSteps } from '../engine/run-update.ts';
import { canGiveUp, needsNoResume } from '../engine/stop-rules.ts';
import { titleOfChange } from '../engine/titles.ts';
import { summarizeProgress } from '../history/handover.ts';
import { seemsDead } from '../history/next-change.ts';
import { describeNextSteps, hostsToRemove, wayBackOf } from '../history/next-steps.ts';
import { type DraftPanel, line, type PanelAction, panelAction } from './panel.ts';

// The two ways out of a step that doesn't come to an end: going on without a host, and giving the change up.

/** Says how a host fails, as the dashboard would. */
function describeSilentHost(run: Run, id: HostAddress): Message {
  const { context } = run;
  // No peer sees a host that has missed a new password, although it runs.
  const mayHaveMissedRestart = currentOutages(run).some(({ host, isTogether }) => host === id && isTogether);
  if (context === null || (seemsDead(context.view, id) && !mayHaveMissedRestart))
    return msg`${hostRef(id)} is down.`;
  if (isUnreachable(context, id))
    return msg`SSH doesn't reach ${hostRef(id)}, but weave may still run there.`;
  return msg`Weave on ${hostRef(id)} doesn't answer: ${lookUpHost(context, id).silence ?? 'no reply'}.`;
}

/** Returns the lines that say for which hosts the current step waits; none if it waits for none. */
function waitingForHostsLines(run: Run): readonly Message[] {
  const hosts = hostsInTheWay(run);
  if (hosts.length === 0) return [];
  const [first = ''] = hosts;
  const problem =
    hosts.length === 1
      ? describeSilentHost(run, first)
      : msg`${hostsWithVerb(hosts, "doesn't", "don't")} answer.`;
  const it = hosts.length === 1 ? 'it' : 'them';
  return [msg`${problem} This step waits for ${it}. Bring ${it} back, or go on without ${it}.`];
}

/** Returns the action that gives a change up; none where a pause frees the lock as well. */
function giveUpAction(run: Run, isShown: boolean): readonly PanelAction[] {
  if (!canGiveUp(run) || needsNoResume(run)) return [];
  return [panelAction('give-up', isShown ? 'give up, and free the lock' : '', 'give up')];
}

/** Adds the ways out to the panel of the current step. Going on without a host takes the place of a skip. */
export function withWaysOut(run: Run, shown: DraftPanel): DraftPanel {
  const hosts = hostsInTheWay(run);
  const isStuck = shown.kind === 'bad' || shown.kind === 'unknown';
  const actions = [...shown.actions, ...giveUpAction(run, isStuck || hosts.length > 0)];
  if (hosts.length === 0) return { ...shown, actions };
  const without = {
    ...panelAction('without', msg`go on without ${listHosts(hosts)}`, msg`without ${listHosts(hosts)}`),
    nameless: 'go on without',
  };
  // The last line says what happens next, and doesn't know of the hosts.
  const reasons = shown.lines.slice(0, shown.shortTitle === 'failed' ? undefined : -1);
  const gap = isBlank(reasons.at(-1)?.text) ? [] : [line('')];
  return {
    ...shown,
    kind: shown.kind === 'busy' ? 'warning' : shown.kind,
    lines: [...reasons, ...gap, ...waitingForHostsLines(run).map((text) => line(text, { tone: 'warning' }))],
    actions: [without, ...actions.filter(({ action }) => !['skip', 'waive', 'override'].includes(action))],
  };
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

/** Returns the actions that open the plans to which an ended change leads on. */
export function nextActions(run: Run): readonly PanelAction[] {
  if (run.ended?.how !== 'finished' && !run.isGivenUp) return [];
  const [dead] = hostsToRemove(run);
  const wayBack = run.isGivenUp ? wayBackOf(run) : null;
  const actions: PanelAction[] = [];
  if (dead !== undefined) {
    const label = msg`remove dead ${hostRef(dead)}`;
    actions.push(panelAction('remove-dead', msg`${label}: only if it is gone for good`, label));
  }
  if (wayBack) actions.push(panelAction('back', msg`go back: remove ${hostRef(wayBack.target)}`, 'go back'));
  return actions;
}
