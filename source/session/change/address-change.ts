import type { Arguments, StoredParams } from '../../change/params.ts';
import { type ChangeKind, procedures } from '../../change/procedures/index.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import {
  type AddressChange,
  afterAddressChange,
  type HostConfig,
  type Inventory,
  withNewAddress,
  withSuccessors,
} from '../../host/inventory.ts';
import { wasRead } from '../../host/peer-state.ts';
import { waitForCondition } from '../emitter.ts';
import { untilLoggedIn } from '../logins.ts';
import type { ChangeServiceParts } from './model.ts';

// The checks of a move must reach the host at its new address, so
// the session switches to that address as soon as the move is planned, and back if the plan is dropped.

/** Returns the change of address that a change with these parameters makes in the config, if it makes one. */
export const addressChangeOf = (
  kind: ChangeKind,
  params: StoredParams | undefined,
): AddressChange | undefined => params && procedures[kind].params?.addressChange?.(params);

/** Returns the inventory with a host at its new address. It is the same object if no host has the old one. */
export const withAddressChange = async (
  inventory: Inventory,
  change: AddressChange,
  resolveMovedHost: ChangeServiceParts['movedHost'],
): Promise<Inventory> => {
  if (inventory.hosts.every(({ address }) => address !== change.from)) return inventory;
  const moved = await resolveMovedHost?.(change);
  // If PEERS has the new address already, a host was found there, but without the settings that the config has for it.
  const isConfigured = inventory.hosts.some(({ address, isFound }) => address === change.from && !isFound);
  const hosts = afterAddressChange<HostConfig>(
    inventory.hosts.filter(({ address, isFound }) => !(isConfigured && isFound && address === change.to)),
    change,
    (old) => moved ?? withNewAddress(old, change),
  );
  return withSuccessors(inventory, hosts);
};

/**
 * Lets a session watch a host at its new address while a move is planned or runs. The login there is like any first
 * one, so a person is asked about an unknown host key.
 */
export const createAddressFollower = ({
  session,
  movedHost,
  resolveParams,
}: Pick<ChangeServiceParts, 'session' | 'movedHost' | 'resolveParams'>) => {
  /** The move that is only planned, with the hosts from before it. */
  let planned: {
    /** The kind and arguments as JSON, to recognise the same request again. */
    readonly request: string;
    readonly params: StoredParams;
    readonly hosts: Inventory['hosts'];
  } | null = null;

  /** Switches the session to the new address, and waits until the host was read there. */
  const follow = async (change: AddressChange | undefined): Promise<void> => {
    if (change === undefined) return;
    const { inventory } = session.snapshot();
    const next = await withAddressChange(inventory, change, movedHost);
    if (next === inventory) return;
    session.setInventory(next);
    // Until it has answered, the host counts as no member, and would be polled only rarely.
    const endPolling = session.pollForChange([change.to]);
    const isReadAtNewAddress = () => {
      const hosts = allHosts(session.snapshot().view);
      const host = hosts.find(({ peer }) => peer.address === change.to);
      if (!host?.poll || !wasRead({ host })) return false;
      const hasOldAddress = hosts.some(({ peer }) => peer.address === change.from);
      return !hasOldAddress;
    };
    await waitForCondition(session, isReadAtNewAddress);
    // The first answer may only say that the login waits for a person.
    await untilLoggedIn(session);
    await waitForCondition(session, isReadAtNewAddress);
    endPolling();
  };

  /** Goes back to the old address, if the move with these parameters is still only planned. */
  const cancel = (params: StoredParams | undefined): void => {
    if (planned === null || planned.params !== params) return;
    session.setInventory({ ...session.snapshot().inventory, hosts: planned.hosts });
    planned = null;
  };

  return {
    follow,
    cancel,
    /** Stays at the new address, because the move has begun. */
    keep: (): void => {
      planned = null;
    },
    /** Resolves the arguments of a change, and follows the host if it is a move. */
    resolveParams: async (kind: ChangeKind, args?: Arguments): Promise<StoredParams | undefined> => {
      // After a login question, the console repeats this call. The session has forgotten the old address by then, so
      // the arguments can't be resolved again, and the first result is reused.
      const request = JSON.stringify([kind, args]);
      if (planned?.request === request) return planned.params;
      cancel(planned?.params);
      const params = await resolveParams(kind, args);
      const change = addressChangeOf(kind, params);
      if (params && change) planned = { request, params, hosts: session.snapshot().inventory.hosts };
      await follow(change).catch((error: unknown) => {
        cancel(params);
        throw error;
      });
      return params;
    },
  };
};
