import { expect, it, onTestFinished } from 'vitest';
import { knownValue } from '../../../source/host/facts/known.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

type Process = { readonly mode?: string; readonly net: Readonly<Record<string, readonly string[]>> };

const ROUTES = ['eth0 00000000 010011AC 0003 0 0 0 00000000', 'ethwe 0000200A 00000000 0001 0 0 0 0000F0FF'];
const idOf = (at: number) => `${at + 1}`.padStart(12, 'a');

/** Runs the probe on a host with a container for each process. */
function readSockets(processes: readonly Process[], stubs: Record<string, string> = {}) {
  const host = stubHost({
    id: 'echo 0',
    systemctl: `[ "$*" != 'show -p UnitPath' ] || echo UnitPath={}/etc/systemd/system`,
    docker: `case "$*" in ps*) echo 'a web "serve" Up 2 days on=bridge' ;; *NetworkMode*) cat {}/processes ;; inspect*) exit 1 ;; esac`,
    ...stubs,
  });
  onTestFinished(host.remove);
  host.write(
    'processes',
    processes.map(({ mode = 'default' }, at) => `${idOf(at)}ff ${at + 7} ${mode}\n`).join(''),
  );
  for (const [at, { net }] of processes.entries())
    for (const [name, lines] of Object.entries({ route: ROUTES, ...net }))
      host.write(`proc/${at + 7}/net/${name}`, `a heading\n${lines.join('\n')}\n`);
  const read = readHostFacts(host.run(readHostCommand(inventoryPeer(), 's', { sockets: true })).stdout);
  if (read.kind !== 'facts') throw new Error(read.why);
  return read.facts.sockets;
}

const LISTENS = '0: 00000000:1538 00000000:0000 0A';
const from = (remote: string, state = '01') => `1: 0100200A:1538 ${remote} ${state}`;
const MAPPED = '0000000000000000FFFF0000';

it.each<[string, Process, string[]]>([
  [
    'two clients at one address',
    { net: { tcp: [from('0400200A:C350'), LISTENS, from('0400200A:C351')] } },
    ['incoming tcp 5432 10.32.0.4 2'],
  ],
  [
    'a client of its own',
    { net: { tcp: ['1: 0100200A:C350 0900280A:0050 01'] } },
    ['outgoing tcp 80 10.40.0.9 1'],
  ],
  [
    'a server that listens on IPv6',
    {
      net: {
        tcp6: [
          `0: ${'0'.repeat(32)}:1538 ${'0'.repeat(32)}:0000 0A`,
          `1: ${MAPPED}0100200A:1538 ${MAPPED}0400200A:C350 01`,
        ],
      },
    },
    ['incoming tcp 5432 10.32.0.4 1'],
  ],
  [
    'a connected UDP socket',
    { net: { udp: ['1: 0100200A:C350 0400200A:1FBD 01'] } },
    ['outgoing udp 8125 10.32.0.4 1'],
  ],
  [
    'a server that no longer listens',
    { net: { tcp: [from('0400200A:C350')] } },
    ['incoming tcp 5432 10.32.0.4 1'],
  ],
  ['a connection that has closed', { net: { tcp: [LISTENS, from('0400200A:C350', '06')] } }, []],
  [
    'clients beyond a gateway, and on loopback',
    { net: { tcp: [LISTENS, from('010200C0:C350'), from('0100007F:C350')] } },
    [],
  ],
  ["the host's network", { mode: 'host', net: { tcp: [LISTENS, from('0400200A:C350')] } }, []],
  [
    'a big-endian processor',
    {
      net: { route: ['ethwe 0A200000 00000000 0001 0 0 0 FFF00000'], tcp: [LISTENS, from('0A200004:C350')] },
    },
    ['incoming tcp 5432 10.32.0.4 1'],
  ],
])('reads the sockets of a container with %s', (_, process, expected) => {
  const rows = knownValue(readSockets([process]))?.open.map(
    ({ direction, protocol, port, address, count }) => `${direction} ${protocol} ${port} ${address} ${count}`,
  );
  expect(rows).toEqual(expected);
});

it.each([
  [25, 5000, true],
  [50, 5000, false],
])('sums up 10,000 connections of 200 containers from %i addresses', (addresses, rows, isWhole) => {
  const hex = (n: number) => n.toString(16).toUpperCase().padStart(2, '0');
  const tcp = [
    LISTENS,
    ...Array.from({ length: 50 }, (_, n) => from(`${hex(n % addresses)}01200A:C3${hex(n)}`)),
  ];
  const sockets = knownValue(readSockets(Array.from({ length: 200 }, () => ({ net: { tcp } }))));
  expect([sockets?.open.length, sockets?.isWhole]).toEqual([rows, isWhole]);
});

it('lists the containers again if one is replaced while it is asked about', () => {
  const docker = `case "$*" in
    ps*) echo "$([ -e {}/replaced ] && echo new || echo old) web \\"serve\\" Up 2 days on=bridge" ;;
    *NetworkMode*new) cat {}/processes ;;
    *NetworkMode*) : >{}/replaced; exit 1 ;;
    inspect*) exit 1 ;;
  esac`;
  const sockets = readSockets([{ net: { tcp: [LISTENS, from('0400200A:C350')] } }], { docker });
  expect(knownValue(sockets)?.open).toMatchObject([{ port: 5432 }]);
});

it.each([
  ['without root', { id: 'echo 1000' }, 'needs-root'],
  ['if Docker is down', { docker: 'exit 1' }, 'docker-down'],
  ['if Docker fails to list its containers', { docker: '[ $1 != ps ] && echo {}' }, 'failed'],
])('knows no sockets %s', (_, stubs, reason) => {
  expect(readSockets([], stubs)).toMatchObject({ known: false, reason });
});
