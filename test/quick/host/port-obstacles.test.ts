import { assert, expect, it } from 'vitest';
import { HOST_BEGIN, HOST_END } from '../../../source/host/probe-fields.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { connectionLimit } from '../../../source/host/startup/connection-limit.ts';
import { lastFailureObstacle, portObstacle } from '../../../source/host/startup/port-obstacles.ts';
import { containerFacts, known } from '../../support/cluster/host-facts.ts';
import { factsOf, unitOf } from '../../support/cluster/world.ts';

const ANY6 = '0'.repeat(32);

const portFacts = (lines: readonly string[]) => {
  const fields = [
    'ports-known yes',
    'address 3: docker0    inet 172.17.0.1/16 scope global docker0',
    ...lines,
  ];
  const printed = fields.map((line) => (line.startsWith('!') ? line : `= ${line}`));
  const read = readHostFacts([HOST_BEGIN, ...printed, HOST_END, ''].join('\n'));
  assert(read.kind === 'facts');
  const { inUse, ipv6OnlyPorts } = read.facts;
  return { inUse, ipv6OnlyPorts };
};

const NO_SS = '! single-stack no-tool ss';

it.each([
  ['port 53 on all addresses', 'exited', ['port-in-use udp 0035 00000000'], 'fatal'],
  ["port 53 on Docker's bridge", 'absent', ['port-in-use tcp 0035 010011AC'], 'fatal'],
  ['systemd-resolved on 127.0.0.53', 'exited', ['port-in-use udp 0035 3500007F'], null],
  ['port 53 for IPv4 and IPv6', 'exited', [`port-in-use tcp 0035 ${ANY6}`], 'fatal'],
  ['port 53 only for IPv6', 'exited', [`port-in-use tcp 0035 ${ANY6}`, 'single-stack 53/tcp'], null],
  ['port 53 for IPv6, and perhaps for IPv4', 'exited', [`port-in-use tcp 0035 ${ANY6}`, NO_SS], 'unchecked'],
  ['another port of that kind', 'exited', [`port-in-use tcp 0016 ${ANY6}`, NO_SS], null],
  ['port 53 for IPv4, on a host without ss', 'exited', ['port-in-use tcp 0035 00000000', NO_SS], 'fatal'],
  ['the port of the peers on one address', 'exited', ['port-in-use tcp 1A7F 0100007F'], 'fatal'],
  ['the control port', 'exited', ['port-in-use tcp 1A80 0100007F'], 'fatal'],
  ["the kernel's port of fast datapath", 'exited', ['port-in-use udp 1A80 00000000'], null],
  ['the ports of the running weave', 'running', ['port-in-use udp 0035 010011AC'], null],
])('judges whether weave can start beside %s', (_, status, lines, weight) => {
  const facts = factsOf('h1', { container: known(containerFacts({ status })), ...portFacts(lines) });
  expect(portObstacle(facts)).toEqual(weight && expect.objectContaining({ weight }));
});

it.each([
  ['an error without a check of its own', 'FATA: 2026/01/02 03:04:05.6 [boltDB] Unable to open', 'doubt'],
  [
    'a port, which is checked itself',
    'FATA: listen udp 172.17.0.1:53: bind: address already in use',
    undefined,
  ],
  ['an ordinary line before a kill', 'INFO: connection added', undefined],
])('weighs the last line of a failed unit: %s', (_, lastLine, weight) => {
  expect(lastFailureObstacle(factsOf('h1', { unit: unitOf({ active: 'failed' }), lastLine }))?.weight).toBe(
    weight,
  );
});

it.each([
  ['3', '2.8.1', 3],
  ['0', '2.8.1', Number.POSITIVE_INFINITY],
  [null, '2.8.1', 200],
  [null, '2.5.2', 100],
  [null, '2.1.3', 30],
])('with --conn-limit %s, weave %s takes %d links', (option, version, limit) => {
  expect(connectionLimit(option, version)).toBe(limit);
});
