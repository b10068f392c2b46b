import { expect, it, onTestFinished } from 'vitest';
import { readLinkLog } from '../../../source/host/link-log.ts';
import { readLinkLogCommand } from '../../../source/remote/history.ts';
import { hostFacts } from '../../support/cluster/host-facts.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const NOON = Date.UTC(2026, 2, 1, 12);
const NAME = '82:93:65:46:db:ca';
const line = (minute: number, text: string) =>
  `2026-03-01T11:0${minute}:00.000000000Z INFO: 2026/03/01 11:0${minute}:00.000000 ${text}`;
const at = (minute: number) => Date.UTC(2026, 2, 1, 11, minute);

/** Runs the real script on a host whose weave has logged these lines. */
const read = (lines: readonly string[], { code = 0, skew = 0, newest = lines.at(-1) } = {}) => {
  const host = stubHost({
    docker: `if [ $4 = 1 ]; then cat {}/newest; else cat {}/log; fi >&2; exit ${code}`,
  });
  onTestFinished(host.remove);
  host.write('log', `${lines.join('\n')}\n`);
  host.write('newest', `${newest}\n`);
  const { stdout } = host.run(readLinkLogCommand(inventoryPeer(), false));
  return readLinkLog(stdout, { wall: NOON, skew, facts: hostFacts() });
};

it('has one record for each peer and address, from its first line to its last', () => {
  expect(
    read([
      line(1, `->[10.0.0.5:45521|${NAME}(h5)]: connection added (new peer)`),
      line(2, '->[10.0.0.5:6783] attempting connection'),
      line(3, `->[10.0.0.5:6783|${NAME}(h5)]: connection deleted`),
    ]),
  ).toEqual([
    { source: 'log', name: NAME, nickname: 'h5', addresses: ['10.0.0.5'], since: at(1), wall: at(3) },
  ]);
});

it.each([
  ['an IPv6 address', `->[[fd00::5]:6783|${NAME}(h5)]: connection deleted`, 'fd00::5 h5'],
  [
    'a nickname with a blank',
    `->[10.0.0.5:6783|${NAME}(rack 2 (old))]: connection deleted`,
    '10.0.0.5 rack 2 (old)',
  ],
  ['a line that ends in CR LF', `->[10.0.0.5:6783|${NAME}(h5)]: connection deleted\r`, '10.0.0.5 h5'],
  ['no control character', `->[10.0.0.5:6783|${NAME}(h\u001b[2J5)]: connection deleted`, '10.0.0.5 h5'],
  ['no link that a peer quotes', `->[10.0.0.9:1] error: ->[10.0.0.5:6783|${NAME}(h5)]: connection added`, ''],
  ['no address of UDP', `sleeve ->[10.0.0.5:6783|${NAME}(h5)]: Effective MTU verified at 1438`, ''],
])('reads %s', (_, text, expected) => {
  const records = read([line(1, text)]);
  expect(records?.map(({ addresses, nickname }) => `${addresses} ${nickname}`).join()).toBe(expected);
});

it("dates a record by the console's clock", () => {
  const [record] =
    read([line(3, `->[10.0.0.5:6783|${NAME}(h5)]: connection deleted`)], { skew: 60_000 }) ?? [];
  expect(record?.wall).toBe(at(2));
});

it('uses nothing of a log that Docker could not read to its end', () => {
  expect(read([line(1, `->[10.0.0.5:6783|${NAME}(h5)]: connection added`)], { code: 124 })).toBeNull();
});

it('asks for a limited number of lines, of the container that the unit names', () => {
  expect(readLinkLogCommand(inventoryPeer(), false, 'router').args).toEqual([
    'weave.service',
    '50000',
    'router',
  ]);
});

it.each([
  ['ends early, at a damaged entry', 3, undefined],
  ['has grown while it was read', 1, 1],
])('holds a log against its newest line if it %s', (_, minute, count) => {
  const lines = [line(2, `->[10.0.0.5:6783|${NAME}(h5)]: connection added`)];
  expect(read(lines, { newest: line(minute, 'Discovered remote MAC') })?.length).toBe(count);
});
