import { endSentence } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { type HookRun, parseHookRuns } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { lastErrorLine } from '../../host/reasons.ts';
import type { HostOutcome } from '../steps/action.ts';

/** Says how a hook has failed, with its last lines. */
export function describeFailure(id: HostAddress, { name, ending, lastLines, outputFile }: HookRun): Message {
  const output = lastLines.length === 0 ? '' : ` Its last lines: "${lastLines.join(' | ')}".`;
  const file = outputFile && lastLines.length > 0 ? ` Its whole output is in ${outputFile} there.` : '';
  return msg`The hook ${name} on ${hostRef(id)} has not passed. ${ending}${output}${file}`;
}

/** Says why a command that was to run after-start has not put its host back. */
export function describeUnpaid({ on, outcome }: HostOutcome): Message {
  const [run] = outcome.kind === 'exited' ? parseHookRuns(outcome.stdout.split('\n')) : [];
  const cause = 'why' in outcome ? outcome.why.text : lastErrorLine(`${outcome.stdout}\n${outcome.stderr}`);
  const failure = run
    ? describeFailure(on, run)
    : msg`The hook after-start was not seen to pass on ${hostRef(on)}: ${endSentence(cause)}`;
  return msg`${failure} So ${hostRef(on)} may be out of service.`;
}
