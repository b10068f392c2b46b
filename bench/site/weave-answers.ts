import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { projectionPath, summaryPath } from '../../source/remote/report.ts';
import { renderSummary } from '../../source/weave/report-summary.ts';
import { type BenchHost, conditions } from './conditions.ts';
import { churnAt, rangeOf } from './containers.ts';

type Row = Record<string, unknown>;
type Captured = {
  readonly Ready: boolean;
  readonly Version: string;
  readonly Router: Row & { Connections: Row[] };
  readonly IPAM: Row;
};

/** The report of a real cluster of five. A cluster of N has the same rows, N times. */
const captured: Captured = JSON.parse(
  readFileSync(
    new URL('../../test/fixtures/traces/03-primed-5of5/b-with-ips/h1.report.json', import.meta.url),
    'utf8',
  ),
);

const peerOf = ({ index, name }: BenchHost) => ({
  Name: `12:e0:96:5c:00:${index.toString(16).padStart(2, '0')}`,
  NickName: name,
});

/** Returns a function that joins rows as weave lists a Go map: unsorted, and each time from another row on. */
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

/** Returns the links of a peer in a full mesh. Like a real one, it also tries its own address. */
const connectionsOf = (own: BenchHost, hosts: readonly BenchHost[]): readonly Row[] => {
  const { Connections } = captured.Router;
  return hosts.map((host) => ({
    ...(host === own
      ? Connections.find(({ State }) => State === 'failed')
      : { ...Connections[0], Info: `sleeve ${peerOf(host).Name}(${host.name})` }),
    Address: `${host.address}:6783`,
  }));
};

/**
 * Returns what the weave of one host answers for a URL path, `time` ms after the start; undefined for an unknown path.
 * The cluster is healthy. As in weave, each container that stops or starts raises the version of its host's range.
 */
export const createWeaveAnswers = (own: BenchHost, hosts: readonly BenchHost[]) => {
  const { length: size } = hosts;
  const { Ready, Version } = captured;
  const { Encryption, ProtocolMinVersion, ProtocolMaxVersion, PeerDiscovery, TerminationCount } =
    captured.Router;
  const settings = { Encryption, ProtocolMinVersion, ProtocolMaxVersion, PeerDiscovery, TerminationCount };
  const head = JSON.stringify({ Ready, Version, Router: { ...peerOf(own), ...settings } }).slice(0, -2);
  const lists = {
    Targets: hosts.map(({ address }) => address),
    Connections: connectionsOf(own, hosts),
    Peers: hosts.map(peerOf),
  };
  const rows = Object.entries(lists).map(([name, values]) => ({ name, join: jsonRows(values) }));
  const ranges = hosts.map((host) => ({ host, peer: peerOf(host).Name, ...rangeOf(host, size) }));

  const ipamAt = (time: number) => {
    const { gossipInterval, containers } = conditions;
    const gossipAt = Math.max(
      0,
      time - ((time + (own.index / size + 0.5) * gossipInterval) % gossipInterval),
    );
    return {
      ...captured.IPAM,
      ActiveIPs: containers - (churnAt(own, size, time) % 2),
      Entries: ranges.map(({ host, peer, token, size: addresses }) => ({
        Token: token,
        Size: addresses,
        Peer: peer,
        Nickname: host.name,
        IsKnownPeer: true,
        Version: containers + churnAt(host, size, host === own ? time : gossipAt),
      })),
    };
  };

  const answers: Readonly<Record<string, (time: number) => string>> = {
    [projectionPath]: (time) =>
      `${head},${rows.map(({ name, join }) => `"${name}":[${join()}]`).join()}},"IPAM":${JSON.stringify(ipamAt(time))}}`,
    [summaryPath]: (time) =>
      renderSummary({
        Ready,
        Version,
        Router: { ...peerOf(own), ...settings, ...lists },
        IPAM: ipamAt(time),
      } as never),
  };
  return (path: string, time: number): string | undefined => answers[path]?.(time);
};
