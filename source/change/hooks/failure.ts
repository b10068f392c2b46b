import { endSentence, listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { type HookName, type HookRun, parseHookRuns } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { lastErrorLine } from '../../host/reasons.ts';
import { succeeded } from '../../remote/command.ts';
import type { Failure, HostOutcome } from '../steps/action.ts';
import { awaitedHook } from './state.ts';

/** Says how a hook has failed, with its last lines. */
export function describeFailure(id: HostAddress, { name, ending, lastLines, outputFile }: HookRun): Message {
  const output = lastLines.length === 0 ? '' : ` Its last lines: "${lastLines.join(' | ')}".`;
  const file = outputFile && lastLines.length > 0 ? ` Its whole output is in ${outputFile} there.` : '';
  return msg`The hook ${name} on ${hostRef(id)} has not passed. ${ending}${output}${file}`;
}

const causeOf = ({ outcome }: HostOutcome): string =>
  endSentence('why' in outcome ? outcome.why.text : lastErrorLine(`${outcome.stdout}\n${outcome.stderr}`));

const firstFailed = (outcomes: readonly HostOutcome[]) => outcomes.find(({ outcome }) => !succeeded(outcome));

/** Says why a command that was to run after-start has not put its host back; null if all have. */
export function afterStartFailure(outcomes: readonly HostOutcome[]): Failure | null {
  const failed = firstFailed(outcomes);
  if (failed === undefined) return null;
  const { on, outcome } = failed;
  const [run] = outcome.kind === 'exited' ? parseHookRuns(outcome.stdout.split('\n')) : [];
  const failure = run
    ? describeFailure(on, run)
    : msg`The hook after-start was not seen to pass on ${hostRef(on)}: ${causeOf(failed)}`;
  return { why: msg`${failure} So ${hostRef(on)} may be out of service.`, changed: 'maybe' };
}

/** Returns what the output of a drain, and of putting hosts back, says of failed hooks; null if nothing. */
export function hookFailure(outcomes: readonly HostOutcome[]): Failure | null {
  const runs = outcomes.flatMap(({ on, outcome }) =>
    outcome.kind === 'exited' ? parseHookRuns(outcome.stdout.split('\n')).map((run) => ({ on, ...run })) : [],
  );
  const select = (name: HookName, hasPassed: boolean) =>
    runs.filter((run) => run.name === name && run.hasPassed === hasPassed);
  const [failed, unpaid] = [select('before-stop', false), select('after-start', false)];
  if (failed.length + unpaid.length === 0) return null;
  const describe = (some: typeof runs) => some.slice(0, 2).map((run) => describeFailure(run.on, run));
  const hostsOf = (some: typeof runs) => listHosts(some.map(({ on }) => on));
  const paid = select('after-start', true);
  const sentences: Message[] = [...describe(failed), 'Weave was not stopped.'];
  if (paid.length > 0) sentences.push(msg`The hook after-start has put ${hostsOf(paid)} back.`);
  if (unpaid.length > 0)
    sentences.push(...describe(unpaid), msg`So ${hostsOf(unpaid)} may be out of service.`);
  return {
    why: joinMessages(sentences),
    changed: unpaid.length > 0 ? 'maybe' : 'no',
    waivable: failed.map(({ on }) => awaitedHook(on, 'before-stop', true)),
  };
}

/** Like `hookFailure`, and a drain has also failed if it has ended without a result of its hook. */
export function drainFailure(outcomes: readonly HostOutcome[]): Failure | null {
  const failed = firstFailed(outcomes);
  if (failed === undefined) return null;
  const { kind } = failed.outcome;
  return (
    hookFailure(outcomes) ?? {
      why: msg`The hook before-stop was not seen to pass on ${hostRef(failed.on)}: ${causeOf(failed)} Weave was not stopped.`,
      changed: kind === 'lost' || kind === 'killed' ? 'maybe' : 'no',
    }
  );
}
