import { parseLaunchOptions } from '../../weave/launch-arguments.ts';
import { currentReport, type HostState } from '../host-state.ts';
import { launchOption } from './startup.ts';

export const OBSERVER_OPTION = '--ipalloc-init observer';

/** Whether weave runs on a host without a vote in prime, or will start so. */
export function isObserver(host: HostState): boolean {
  const paxos = currentReport(host)?.ipam?.paxos;
  if (paxos) return !paxos.elector;
  const facts = host.lastReading?.facts;
  const running = facts?.setup?.containerArguments;
  if (running === undefined) return launchOption(facts, 'ipalloc-init') === 'observer';
  return (
    running.includes('observer') &&
    parseLaunchOptions(running).findLast(({ option }) => option === 'ipalloc-init')?.value === 'observer'
  );
}
