import { hostsWithVerb, listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { HOOK_TIME } from '../../remote/hooks.ts';
import { preparedHosts } from '../engine/preparation.ts';
import type { Run } from '../engine/run.ts';
import { hookOfDetour, TIME_LIMIT } from '../hooks/describe.ts';
import { type DraftPanel, indentedLine, line, panelAction, warningLine, withNotices } from './panel.ts';
import type { Wait } from './wait.ts';

// What the screens say between the beginning of a drain and the stop of weave.

/** Returns the wait for a drain, or for the hook that takes it back; null if neither runs. */
export function drainWait({ phases, at, pausing, lock }: Run): Wait | null {
  if (lock.kind === 'suspended') return null;
  const phase = phases[at];
  if (phase?.phase === 'checking' && phase.leaving) {
    const { since, leaving } = phase;
    const awaited = msg`Checking that ${hostsWithVerb(leaving.hosts, 'is', 'are')} back in service.`;
    return { title: 'checking', awaited, since, hosts: leaving.hosts, needs: 'login', actions: [] };
  }
  if (phase?.phase !== 'running' || !phase.detour) return null;
  const { step, hosts, purpose } = phase.detour;
  const name = hookOfDetour(step.stage);
  const names = listHosts(hosts);
  const seen = [indentedLine(`The hook ${name} may take up to ${TIME_LIMIT}.`)];
  const common = { since: phase.since, hosts, needs: 'login', seen } as const;
  if (name === 'after-start') {
    const awaited = msg`Putting ${names} back into service.${purpose.kind === 'early' ? '' : ' Weave was not stopped.'}`;
    return { ...common, title: 'putting back', awaited, actions: [] };
  }
  return {
    ...common,
    title: 'draining',
    awaited: msg`Draining ${names}. Weave still runs there.`,
    // A drain lasts as long as the requests that it waits for.
    usualTime: HOOK_TIME,
    outlook: pausing
      ? msg`After the drain, the change puts ${names} back and pauses. Weave is not stopped.`
      : 'After the drain, the peers are checked again, and then weave stops.',
    actions: pausing ? [] : [panelAction('pause', 'call the stop off, and pause', 'call off')],
  };
}

/** Begins the panel of a step with the hosts that wait for their stop, and says that a pause puts them back. */
export function withDrainedHosts(run: Run, shown: DraftPanel): DraftPanel {
  const hosts = preparedHosts(run);
  const phase = run.phases[run.at]?.phase;
  if (hosts.length === 0 || phase === 'running' || phase === 'verifying') return shown;
  const notice = msg`${hostsWithVerb(hosts, 'is', 'are')} drained, and weave still runs there.${phase === 'checking' ? '' : ' The hook before-stop runs again before the stop.'}`;
  const putBack = panelAction('pause', msg`put ${listHosts(hosts)} back into service, and pause`, 'put back');
  const canPutBack = run.lock.kind === 'held';
  return {
    ...withNotices(shown, [shown.kind === 'busy' ? line(notice) : warningLine(notice)]),
    actions: shown.actions.map((one) => (one.action === 'pause' && canPutBack ? putBack : one)),
  };
}

/** Says what becomes of the drained hosts if the console leaves now; null if there are none. */
export function describeLeftDrain({ prepared: drained }: Run): Message | null {
  if (drained.length === 0) return null;
  const hosts = listHosts(drained.map(({ on }) => on));
  return msg`Weave is not stopped on ${hosts}. Once its drain has ended, the host runs after-start by itself.`;
}
