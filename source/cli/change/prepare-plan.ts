import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { Clock } from '../../base/time.ts';
import type { CheckContext } from '../../change/checks/check.ts';
import type { Arguments, Lookups, StoredParams } from '../../change/params.ts';
import { planChange } from '../../change/planning.ts';
import type { NamedHosts, Procedure } from '../../change/procedure.ts';
import { type ChangeKind, chooseKind, procedures } from '../../change/procedures/index.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { systemClock } from '../../disk/clock.ts';
import { withLoginOf } from '../../host/address.ts';
import type { HostAddress, Inventory } from '../../host/inventory.ts';
import type { RemoteShell } from '../../ports.ts';
import { addressChangeOf, withAddressChange } from '../../session/change/address-change.ts';
import type { LockView } from '../../session/change/lock-view.ts';
import { createPlanReader } from '../../session/read-host.ts';
import { clusterForChange } from '../cluster/choose-cluster.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { connect, outsideHostReacher, withLastTraffic, withPoll } from '../cluster/connect.ts';
import { resolveHosts, withImpliedArguments } from '../find/find-host.ts';
import { readLock, refuseNewerLock } from '../lock.ts';
import { hostWords, type TypedChange, typedWords } from './arguments.ts';
import { resolveParams } from './resolve-params.ts';

// Reads the cluster and builds the plan of a change, for the commands `plan` and `apply`. A `TypedChange` is a change
// as the user typed it: its kind, hosts and arguments.

/** A planned change: its steps, and the state of the hosts against which its checks run. */
type Plan = { readonly procedure: Procedure; readonly context: CheckContext };

export type PlanWithLock = Plan & {
  readonly lock: LockView;
  /** The command line of the change, with addresses for the hosts: `['restart', '10.0.0.12']`. */
  readonly request: string[];
};

/**
 * Returns the typed hosts with their addresses, and keeps the users: `anna@h6` becomes `anna@10.0.0.16`. The hosts of a
 * change without a target, such as those of a new cluster, stay as they were typed.
 */
const withAddresses = (typedHosts: readonly string[], { target, newHosts = [] }: NamedHosts) => {
  if (target === null) return typedHosts;
  return [target, ...newHosts].map((address, index) => withLoginOf(typedHosts[index] ?? address, address));
};

/**
 * Reads the hosts and the lock once, plans the change, and runs `work` on the plan. Throws UsageProblem if
 * the change isn't possible.
 */
export const withPlan = async <T>(
  typed: TypedChange,
  cluster: Cluster,
  work: (plan: PlanWithLock) => T | Promise<T>,
): Promise<T> => {
  const { kind, hosts: typedHosts } = typed;
  // The target and the new hosts, without any `USER@`.
  const hostNames = hostWords(typed, cluster.inventory);
  const clusterWithNewHosts = await clusterForChange(kind, typedHosts, cluster);
  const { inventory: named, params } = await followMovedHost(kind, typed.args, clusterWithNewHosts);
  const connections = await connect(named);
  const planAndWork = async (view: ClusterView, read: PlanParts['read'], inventory: Inventory) => {
    const lock = refuseNewerLock(await readLock(view, read));
    const args = withImpliedArguments(kind, hostNames, typed.args, view);
    const prepared = await preparePlan(inventory, withLastTraffic(view, connections), {
      kind,
      words: hostNames,
      args,
      params,
      read,
      reachHost: outsideHostReacher(connections, cluster.hostAt),
      clock: systemClock,
    });
    const addresses = withAddresses(typedHosts, resolveHosts(kind, hostNames, inventory, view));
    return work({ ...prepared, lock, request: [...typedWords({ kind, hosts: addresses, args })] });
  };
  // Passing the names makes the poll wait for these hosts, even if they are not peers yet.
  return withPoll(connections, planAndWork, ...hostNames);
};

/**
 * Returns the inventory with which to plan. If the change gives a host a new address, the plan must read it there.
 * Finding that address resolves the parameters of the change, so they are returned too.
 */
const followMovedHost = async (
  kind: ChangeKind,
  args: Arguments,
  { inventory, movedHost }: Cluster,
): Promise<{ readonly inventory: Inventory; readonly params?: StoredParams }> => {
  if (!procedures[kind].params?.addressChange) return { inventory };
  return withPoll(inventory, async (view, read, whole) => {
    const params = await resolveParams(kind, args, { inventory: whole, view, read });
    const change = addressChangeOf(kind, params);
    return { params, inventory: change ? await withAddressChange(whole, change, movedHost) : whole };
  });
};

/** The change that `preparePlan` plans, and its means to read the hosts. */
type PlanParts = {
  readonly kind: ChangeKind;
  /** The target and the new hosts as they were typed. */
  readonly words: readonly string[];
  readonly args?: Arguments;
  /** The parameters, if the arguments are resolved already. */
  readonly params?: StoredParams;
  readonly read: (host: HostAddress) => RemoteShell;
  readonly reachHost?: Lookups['reachHost'];
  readonly clock: Clock;
};

/**
 * Builds the procedure of a change and reads its hosts once, for the context of its checks. Changes nothing. Throws
 * UsageProblem if the change isn't possible.
 */
export const preparePlan = async (
  inventory: Inventory,
  view: ClusterView,
  { kind, words, args, params: resolvedParams, read, reachHost, clock }: PlanParts,
): Promise<Plan> => {
  const hosts = resolveHosts(kind, words, inventory, view);
  const params = resolvedParams ?? (await resolveParams(kind, args, { inventory, view, read, reachHost }));
  const chosen = chooseKind(kind, hosts, view);
  const procedure = planChange(chosen, hosts.target, { inventory, view }, params, hosts.newHosts);
  if (typeof procedure === 'string') throw new UsageProblem(procedure);
  const readHost = createPlanReader(procedure, read, clock);
  const readings = new Map(
    await Promise.all(
      procedure.hosts.map(
        async ({ address }) =>
          [address, await readHost(address, { view, isReadOnly: inventory.readOnly })] as const,
      ),
    ),
  );
  // The checks run at the time of the earliest poll, or the wait for a slow host would make the other reports too old.
  const pollTimes = allHosts(view)
    .map(({ poll }) => poll?.at)
    .filter((at) => at !== undefined);
  const now = Math.min(clock.now(), ...pollTimes);
  return { procedure, context: { now, view, readings, saved: procedure.initialState } };
};
