import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { summaryPath } from '../source/remote/report.ts';
import { renderSummary } from '../source/weave/report-summary.ts';

// The captured report is of a real cluster of five. A cluster of N has the same rows, N times.

type Row = Record<string, unknown>;
type Captured = Row & {
  Router: Row & { Connections: Row[] };
  IPAM: Row & { RangeNumIPs: number; Entries: Row[] };
};

const captured = new URL('../test/fixtures/traces/03-primed-5of5/b-with-ips/h1.report.json', import.meta.url);

/** What one peer answers to the console's request. `waits`: there is no ring yet, and the first peer was primed. */
export type Answer = (path: string | undefined, waits: boolean) => string;

const nameOf = (index: number): string =>
  `12:e0:96:5c:${(index >> 8).toString(16).padStart(2, '0')}:${(index & 255).toString(16).padStart(2, '0')}`;

const ipv4 = (value: number): string => [24, 16, 8, 0].map((bits) => (value >>> bits) & 255).join('.');

/** Weave lists Go maps: unsorted, and each time from another row on. So no two answers are the same bytes. */
const asGoMap = (values: readonly string[], between: string): (() => string) => {
  const rows: string[] = [];
  for (const value of values) rows.splice(randomInt(rows.length + 1), 0, value);
  return () => {
    const first = randomInt(rows.length);
    return [...rows.slice(first), ...rows.slice(0, first)].join(between);
  };
};

const jsonRows = (values: readonly unknown[]) =>
  asGoMap(
    values.map((value) => JSON.stringify(value)),
    ',',
  );

/** A healthy cluster: each peer is linked to all others, and owns its part of the range. */
export const answersOf = (addresses: readonly string[]): Answer[] => {
  const { Ready, Version, Router, IPAM } = JSON.parse(readFileSync(captured, 'utf8')) as Captured;
  const { Encryption, ProtocolMinVersion, ProtocolMaxVersion, PeerDiscovery, TerminationCount } = Router;
  const ourself = Router.Connections.find((row) => row.State === 'failed');
  const all = addresses.map((_, index) => ({ Name: nameOf(index), NickName: `h${index + 1}` }));
  const size = Math.floor(IPAM.RangeNumIPs / all.length);
  const Entries = all.map(({ Name, NickName }, index) => ({
    ...IPAM.Entries[0],
    Token: ipv4(0x0a200000 + index * size),
    Size: index === all.length - 1 ? IPAM.RangeNumIPs - index * size : size,
    Peer: Name,
    Nickname: NickName,
  }));
  const primed = JSON.stringify({ ...IPAM, Entries });
  const Quorum = Math.floor(all.length / 2) + 1;

  return all.map((own, index) => {
    const router = {
      ...own,
      Encryption,
      ProtocolMinVersion,
      ProtocolMaxVersion,
      PeerDiscovery,
      TerminationCount,
    };
    const head = JSON.stringify({ Ready, Version, Router: router }).slice(0, -2);
    const [targets, peers] = [jsonRows(addresses), jsonRows(all)];
    const connections = jsonRows(
      all.map(({ Name, NickName }, other) => ({
        ...(other === index ? ourself : { ...Router.Connections[0], Info: `sleeve ${Name}(${NickName})` }),
        Address: `${addresses[other]}:6783`,
      })),
    );
    const Paxos = index === 0 ? { Elector: true, KnownNodes: Quorum - 1, Quorum } : null;
    const waiting = JSON.stringify({ ...IPAM, Entries: null, Paxos });
    const report = (waits: boolean) =>
      `${head},"Targets":[${targets()}],"Connections":[${connections()}],"Peers":[${peers()}]},"IPAM":${waits ? waiting : primed}}`;
    const summaryIf = (waits: boolean) => asGoMap(renderSummary(JSON.parse(report(waits))).split('\n'), '\n');
    const [whileWaiting, whilePrimed] = [summaryIf(true), summaryIf(false)];
    return (path, waits) => (path === summaryPath ? (waits ? whileWaiting : whilePrimed)() : report(waits));
  });
};
