import { expect, it, onTestFinished } from 'vitest';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const read = (stubs: Record<string, string>, entry: string) => {
  const host = stubHost(stubs);
  onTestFinished(host.remove);
  const answer = readHostFacts(
    host.run(readHostCommand(inventoryPeer(), '', { ask: [entry], ports: true })).stdout,
  );
  if (answer.kind !== 'facts') throw new Error(answer.why);
  return answer.facts;
};

const fails = (code: number, text = '') => `echo '${text}' >&2; exit ${code}`;
const curl = (code: number, seconds: string, text = '') =>
  `echo 'connected-after ${seconds}'; ${fails(code, text)}`;

it.each([
  ['open', 'curl 8.16', { curl: curl(48, '0.0002', '* Established connection to 10.0.0.2') }],
  ['open', 'a curl without messages', { curl: 'exit 48' }],
  ['open', 'a curl that stays connected', { curl: curl(28, '0.0002') }],
  ['timeout', 'a curl that never connects', { curl: curl(28, '0.000', '* Timeout after 3001 ms') }],
  ['refused', 'curl', { curl: curl(7, '0.000', '* connect failed: Connection refused') }],
  ['unreachable', 'curl', { curl: curl(7, '0.000', '* connect failed: No route to host') }],
  ['refused', 'bash, if curl gives no reason', { curl: 'exit 7', bash: fails(1, 'Connection refused') }],
  ['unknown', 'words that are new', { curl: fails(7, 'nope'), bash: fails(1, 'nope') }],
  ['open', 'bash, if curl has no telnet', { curl: curl(1, '0.000'), bash: 'exit 0' }],
  ['timeout', 'the timeout of busybox', { bash: 'exit 143' }],
  ['refused', 'nc', { nc: fails(1, 'nc: connect failed: Connection refused') }],
  ['open', 'the nc of busybox', { nc: '[ "$1" = -w ]' }],
  ['unknown', 'no program', {}],
])('a port is %s by %s', (reach, _, stubs) => {
  // macOS has no timeout.
  expect(read({ timeout: 'shift; exec "$@"', ...stubs }, '10.0.0.2').reaches.get('10.0.0.2')).toBe(reach);
});
