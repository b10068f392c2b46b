import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { HostState } from '../../../source/host/host-state.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';
import { readReport } from '../../../source/weave/read-report.ts';
import { hostState, silent, told } from './host-state.ts';

const traces = join(import.meta.dirname, '../../fixtures/traces');

/** All folders of the traces that hold reports, e.g. `04-partition/b-85s-after`. */
export const traceFolders: readonly string[] = [
  ...new Set(
    globSync('**/h*.report.json', { cwd: traces }).map((path) => path.slice(0, -basename(path).length - 1)),
  ),
].sort();

/** The bytes of one trace. The second recorded cluster is moved into the network of the first. */
export function traceBytes(path: string): string {
  return readFileSync(join(traces, path), 'utf8').replaceAll('10.78.', '10.77.');
}

export const hasTrace = (folder: string, host: string): boolean =>
  existsSync(join(traces, folder, `${host}.report.json`));

export function reportOf(bytes: string): PeerReport {
  const read = readReport(bytes);
  if (read.kind !== 'report') throw new Error(`not a report: ${read.why}`);
  return read.report;
}

/** The reports of a trace folder by host, e.g. `h1`. */
export function traceReports(folder: string): Map<string, PeerReport> {
  const names = globSync('h*.report.json', { cwd: join(traces, folder) }).sort();
  return new Map(
    names.map((name) => [basename(name, '.report.json'), reportOf(traceBytes(`${folder}/${name}`))]),
  );
}

/** The address that host hN has in the traces. */
export function traceAddress(host: string): string {
  return `10.77.0.${10 + Number(host.slice(1))}`;
}

/** The hosts of a trace folder: hosts with a report tell it, the others given are silent by SSH. */
export function traceWatches(folder: string, hosts: readonly string[], at = 1000): HostState[] {
  const reports = traceReports(folder);
  return hosts.map((host) => {
    const report = reports.get(host);
    return hostState(traceAddress(host), report ? told(report, at) : silent({}, at));
  });
}
