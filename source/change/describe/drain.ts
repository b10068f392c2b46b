import { formatDuration, hostsWithVerb, listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { drainedHosts } from '../engine/drain.ts';
import type { Run } from '../engine/run.ts';
import { TIME_LIMIT } from '../hooks/describe.ts';
import { type DraftPanel, indentedLine, line, panel, panelAction } from './panel.ts';

// What the screens say between the beginning of a drain and the stop of weave.

/** Builds the panel of a drain, or of the hook that takes it back; null if neither runs. */
export function hookPanel({ phases, at, pausing, lock }: Run, now: Millis): DraftPanel | null {
  if (lock.kind === 'suspended') return null;
  const phase = phases[at];
  if (phase?.phase === 'checking' && phase.leaving)
    return panel(
      'busy',
      'checking',
      [msg`Checking that ${hostsWithVerb(phase.leaving.hosts, 'is', 'are')} back in service.`],
      [],
    );
  if (phase?.phase !== 'running' || !phase.hook) return null;
  const hosts = listHosts(phase.hook.hosts);
  const right = formatDuration(now - phase.since);
  const limit = indentedLine(`The hook ${phase.hook.name} may take up to ${TIME_LIMIT}.`);
  if (phase.hook.name === 'after-start') {
    const headline = line(msg`Putting ${hosts} back into service. Weave was not stopped.`, { right });
    return panel('busy', 'putting back', [headline, '', limit, '', 'No action needed.'], []);
  }
  const sequel = pausing
    ? msg`After the drain, the change puts ${hosts} back and pauses. Weave is not stopped.`
    : 'No action needed. After the drain, the peers are checked again, and then weave stops.';
  return panel(
    'busy',
    'draining',
    [line(msg`Draining ${hosts}. Weave still runs there.`, { right }), '', limit, '', sequel],
    pausing ? [] : [panelAction('pause', 'call the stop off, and pause', 'call off')],
  );
}

/** Begins the panel of a step with the hosts that wait for their stop, and says that a pause puts them back. */
export function withDrainedHosts(run: Run, shown: DraftPanel): DraftPanel {
  const hosts = drainedHosts(run);
  const phase = run.phases[run.at]?.phase;
  if (hosts.length === 0 || phase === 'running' || phase === 'verifying') return shown;
  const notice = msg`${hostsWithVerb(hosts, 'is', 'are')} drained, and weave still runs there.`;
  const putBack = panelAction('pause', msg`put ${listHosts(hosts)} back into service, and pause`, 'put back');
  const canPutBack = run.lock.kind === 'held';
  return {
    ...shown,
    lines: [
      line(notice, shown.kind === 'busy' ? {} : { tone: 'warning', label: '▲ ' }),
      line(''),
      ...shown.lines,
    ],
    actions: shown.actions.map((one) => (one.action === 'pause' && canPutBack ? putBack : one)),
  };
}

/** Says what becomes of the drained hosts if the console leaves now; null if there are none. */
export function describeLeftDrain({ drained }: Run): Message | null {
  if (drained.length === 0) return null;
  const hosts = listHosts(drained.map(({ on }) => on));
  return msg`Weave is not stopped on ${hosts}. Once its drain has ended, the host runs after-start by itself.`;
}
