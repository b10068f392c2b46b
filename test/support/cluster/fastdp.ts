import { readFileSync } from 'node:fs';
import type { BridgeFacts } from '../../../source/host/bridge-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { pathOf } from './containers.ts';
import { known } from './host-facts.ts';
import { told } from './host-state.ts';
import { hosts } from './mesh.ts';
import { reportOf } from './traces.ts';

/** Three hosts with the reports of a real cluster with fast datapath, after `edit`. `paths` has what their probes tell. */
export const fastdpHosts = (
  recording: string,
  paths: Readonly<Record<string, Partial<BridgeFacts>>> = {},
  edit = (text: string, _host: string) => text,
): HostState[] => {
  const reports: unknown[] = JSON.parse(
    readFileSync(`test/fixtures/fastdp/${recording}.json`, 'utf8').replaceAll('10.79.0.1', '10.0.0.'),
  );
  const facts = reports.map((_, at) => ({
    ...pathOf({ bridge: known({ state: 'up', mtu: 1376 }), ...paths[`h${at + 1}`] }),
  }));
  return hosts(3, { ...facts }).map((host, at) => {
    const poll = told(reportOf(edit(JSON.stringify(reports[at]), `h${at + 1}`)));
    return { ...host, poll, lastReport: poll };
  });
};
