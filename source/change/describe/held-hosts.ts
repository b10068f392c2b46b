import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { AwaitedApplication } from '../checks/result.ts';
import { heldHosts } from '../engine/detour.ts';
import { waivableResults } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { currentStep } from '../engine/run-update.ts';
import { maintenanceOf, type Step } from '../steps/step.ts';
import { detailLines } from './effects.ts';
import {
  type DraftPanel,
  indentedLine,
  leaveAction,
  line,
  onlyInKeyBar,
  panelAction,
  rollbackAction,
  warningLine,
  withNotices,
} from './panel.ts';
import type { Wait } from './wait.ts';

// What the screens say of hosts that stay out of service until their network is back.

/** The actions that have the key of `waive`. */
const RIVALS = ['without', 'skip', 'waive'];

const ownResults = (run: Run) => waivableResults(run).filter(({ awaited }) => awaited.holdsHost);

/** Returns the wait of the step that runs after-start; null if it waits for no network. */
export function networkWait(run: Run, step: Step, since: Millis): Wait | null {
  const results = ownResults(run);
  if (results.length === 0) return null;
  const hosts = results.map(({ awaited }) => awaited.host);
  const { failed = [], pending = [] } = Object.groupBy(results, ({ awaited }) =>
    awaited.hasFailed ? 'failed' : 'pending',
  );
  return {
    title: 'waiting',
    awaited: msg`Waiting to put ${listHosts(hosts)} back into service.`,
    since,
    hosts,
    needs: 'links',
    seen: pending.flatMap(({ because, details }) => [
      indentedLine(because, 'plain', '◐ '),
      ...detailLines(details),
    ]),
    obstacles: failed.map(({ because, details }) => ({ text: because, details, hasFailed: true })),
    outlook: 'The change then goes on by itself.',
    actions: [
      ...(failed.length > 0 ? rollbackAction(run, step) : []),
      panelAction('check', '', 'check now'),
      onlyInKeyBar(leaveAction(run)),
    ],
  };
}

/** Begins the panel of a step with the hosts that are held, unless it is about them, and offers to put them back. */
export function withHeldHosts(run: Run, shown: DraftPanel): DraftPanel {
  const held = heldHosts(run);
  const [first] = held;
  if (first === undefined) return shown;
  const hosts = listHosts(held.map(({ on }) => on));
  const text =
    held.length === 1
      ? first.result.because
      : msg`${hosts} stay out of service, and owe their hook after-start, until they have a link to another peer.`;
  const notice = shown.kind === 'busy' ? line(text) : warningLine(text);
  // A host that has just booted may lack the lock, and so take no command.
  const isOffered =
    !maintenanceOf(currentStep(run)) && !shown.actions.some(({ action }) => RIVALS.includes(action));
  const putBack = panelAction('waive', msg`put ${hosts} back into service anyway`, 'put back');
  return {
    ...withNotices(shown, ownResults(run).length > 0 ? [] : [notice]),
    actions: isOffered ? [...shown.actions, putBack] : shown.actions,
  };
}

/** Returns the question whether to put these hosts back, and what to know before answering it. */
export const describePuttingBack = (held: readonly AwaitedApplication[]): readonly Message[] => [
  msg`Put ${listHosts(held.map(({ host }) => host))} back into service now?`,
  'The hook after-start runs there at once. Requests that need another host will probably fail. The log keeps your decision.',
];
