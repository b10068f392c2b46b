import type { CheckContext } from '../../../source/change/checks/check.ts';
import { isBlocking } from '../../../source/change/checks/result.ts';
import { plannedRun, runFirstPreconditions } from '../../../source/change/describe/plan.ts';
import type { Lookups } from '../../../source/change/params.ts';
import { planChange } from '../../../source/change/planning.ts';
import { removeDeadPeer } from '../../../source/change/procedures/remove-dead.ts';
import { removalState } from '../../../source/change/saved-state.ts';
import { allHosts, type ClusterView } from '../../../source/cluster/cluster-view.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { IdentityRecord } from '../../../source/host/identity-record.ts';
import type { Connection, PeerReport } from '../../../source/weave/peer-report.ts';
import { textOf } from '../plans/messages.ts';
import { known, stoppedHost } from './host-facts.ts';
import { down, hostState, silent, told } from './host-state.ts';
import { meshReport } from './mesh.ts';
import { factsOf, fileOf, inspectionOf, notInspected } from './world.ts';

/** A machine as it really is. `id` is what the config calls it, and `entry` what PEERS does. */
export type Machine = {
  readonly id: string;
  readonly entry: string;
  readonly ip: string;
  readonly loginIp?: string;
  readonly name: string;
  readonly hostname: string;
  readonly ownsAddresses: boolean;
  /** `no-ssh`: weave runs and is linked. `stopped`: only SSH works. */
  readonly state: 'up' | 'no-ssh' | 'stopped' | 'dead';
};

export const peerNameOf = (number: number): string => `02:00:00:00:00:${String(number).padStart(2, '0')}`;

/** The machine hN at 10.0.0.N, but for what is given. */
export const machine = (number: number, given: Partial<Machine> = {}): Machine => ({
  id: `10.0.0.${number}`,
  entry: `10.0.0.${number}`,
  ip: `10.0.0.${number}`,
  name: peerNameOf(number),
  hostname: `h${number}`,
  ownsAddresses: true,
  state: 'up',
  ...given,
});

const runs = ({ state }: Machine) => state === 'up' || state === 'no-ssh';
const refOf = ({ name, hostname }: Machine) => ({ name, nickname: hostname });

function reportOf(itself: Machine, machines: readonly Machine[], former: readonly Machine[]): PeerReport {
  const connections = machines.map((other): Connection => {
    const dial = { address: `${other.ip}:6783`, outbound: true, info: '', retry: null };
    if (other === itself) return { ...dial, state: 'failed', peer: null, fault: 'ourself' };
    if (runs(other)) return { ...dial, state: 'established', peer: refOf(other), fault: null };
    return { ...dial, state: 'failed', peer: null, fault: other.state === 'dead' ? 'no-route' : 'refused' };
  });
  const owners = [...machines, ...former]
    .filter(({ ownsAddresses }) => ownsAddresses)
    .sort((a, b) => a.name.localeCompare(b.name));
  const entries = owners.map((owner, at) => ({
    token: `10.32.${at}.0`,
    size: 64,
    owner: owner.name,
    nickname: owner.hostname,
    known: machines.includes(owner) && runs(owner),
    version: 0,
  }));
  return {
    ...meshReport(0, 1, { ipam: { entries, rangeSize: 64 * entries.length } }),
    ...refOf(itself),
    targets: machines.map(({ entry }) => entry),
    connections,
    peers: machines.filter(runs).map((peer) => ({ ...refOf(peer), uid: null, links: null })),
  };
}

/** Returns what a new console learns of these machines. `former` are peers that are gone, but still in the ring. */
export function answersOf(machines: readonly Machine[], former: readonly Machine[] = []): HostState[] {
  const resolved = Object.fromEntries(
    machines.flatMap(({ entry, ip }) => (entry === ip ? [] : [[entry, ip]])),
  );
  const file = fileOf([`PEERS="${machines.map(({ entry }) => entry).join(' ')}"`], { resolved });
  return machines.map((one) => {
    const { id, ip, loginIp, hostname, state } = one;
    if (state === 'dead' || state === 'no-ssh')
      return hostState(id, silent(), { reading: notInspected('h1') });
    const addresses = [ip, ...(loginIp ? [loginIp] : [])].map((own) => ({
      ip: own,
      subnet: own.replace(/\d+$/, '0/24'),
    }));
    const facts = factsOf(hostname, {
      file,
      addresses: known(addresses),
      ...(state === 'stopped' && stoppedHost),
    });
    const bootId = { known: true, value: id } as const;
    const reading = inspectionOf(hostname, { facts: { ...facts, bootId }, host: id, at: 1000 });
    return hostState(id, state === 'up' ? told(reportOf(one, machines, former)) : down, { reading });
  });
}

/** Returns what the other peers have logged of a machine that was linked until `wall`. */
export const loggedLink = (one: Machine, wall: number, since = wall): IdentityRecord => ({
  ...refOf(one),
  source: 'log',
  addresses: [one.ip],
  since,
  wall,
});

/** Plans `remove-dead`. `rmpeer` is the name that it would get: null for none, and undefined if the plan is blocked. */
export async function planRemoval(view: ClusterView, target: string, peerName?: string) {
  const hosts = allHosts(view);
  const inventory = { cluster: view.cluster, hosts: hosts.map(({ peer }) => peer) };
  const params = await removeDeadPeer.params?.resolve({ peerName }, { view } as Lookups);
  const procedure = planChange(removeDeadPeer.kind, target, { inventory, view }, params);
  if (typeof procedure === 'string') return { rmpeer: undefined, issue: procedure, question: '' };
  const readings = new Map(hosts.flatMap(({ peer, reading }) => (reading ? [[peer.address, reading]] : [])));
  const context: CheckContext = { now: view.at, view, readings, saved: procedure.initialState };
  const checks = runFirstPreconditions(procedure, context);
  const result = checks.find(({ check }) => check === 'name');
  const { saved } = plannedRun(procedure, context);
  return {
    rmpeer: checks.some((one) => one.mandatory && isBlocking(one))
      ? undefined
      : removalState.read(saved).peerName,
    /** What the check of the name objects to. */
    issue:
      result?.level === 'pass'
        ? ''
        : `${result?.level}: ${[result?.because, ...(result?.details ?? [])].map(textOf).join('\n')}`,
    question: textOf(procedure.steps(saved).find(({ id }) => id === 'rmpeer')?.why),
  };
}
