import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { HookRun } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';

/** Says how a hook has failed, with its last lines. */
export function describeFailure(id: HostAddress, { name, ending, lastLines, outputFile }: HookRun): Message {
  const output = lastLines.length === 0 ? '' : ` Its last lines: "${lastLines.join(' | ')}".`;
  const file = outputFile && lastLines.length > 0 ? ` Its whole output is in ${outputFile} there.` : '';
  return msg`The hook ${name} on ${hostRef(id)} has not passed. ${ending}${output}${file}`;
}
