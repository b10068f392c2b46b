import { clean } from '../../../base/text/clean.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import { isHostIp, isIpv4Range } from '../../../host/address.ts';
import type { ArgumentSpec, Arguments, ParamsSpec } from '../../params.ts';
import { defineState, listField, type SavedState, textField } from '../../saved-state.ts';
import type { AddressChoice } from '../../steps/peer-entries.ts';

// A new host may have several IP addresses. The options `--address` and `--network` choose which one goes into PEERS.
// The choice is saved with the change, so that it can be resumed.

const choiceState = defineState({
  addresses: listField('host-addresses'),
  network: textField('host-network'),
});

/** The option that names the network of the addresses in PEERS. */
export const networkOption: ArgumentSpec = {
  syntax: '--network <CIDR>',
  description: "put each host's address in this network into PEERS",
};

/** Returns the value of `--network`. Throws UsageProblem if it is no network. */
export const parseNetwork = ({ network }: Arguments): string | undefined => {
  if (typeof network !== 'string') return undefined;
  if (isIpv4Range(network)) return network;
  throw new UsageProblem(
    `--network: ${JSON.stringify(clean(network, 60))} is not an IPv4 network such as 10.0.1.0/24. Nothing was changed.`,
  );
};

const parseAddresses = ({ address }: Arguments): readonly string[] | undefined => {
  if (typeof address !== 'string') return undefined;
  const addresses = address.split(',').map((word) => word.trim());
  const wrong = addresses.find((address) => !isHostIp(address));
  if (wrong === undefined) return addresses;
  throw new UsageProblem(
    `--address: ${JSON.stringify(clean(wrong, 60))} is not the IPv4 address of a host, such as 10.0.1.16. Nothing was changed.`,
  );
};

/** Validates `--address` and `--network`, and returns them as state for the caller to save. Throws UsageProblem. */
export const storeAddressChoice = (args: Arguments): SavedState =>
  choiceState.write({ addresses: parseAddresses(args), network: parseNetwork(args) });

/**
 * Reads the choice from saved state; undefined if a value is malformed. Both values may be missing.
 */
export const restoreAddressChoice = (saved: SavedState): AddressChoice | undefined => {
  const { addresses, network } = choiceState.read(saved);
  if (addresses?.some((address) => !isHostIp(address)) || (network && !isIpv4Range(network)))
    return undefined;
  return { addresses, network: network ?? undefined };
};

/** The parameters of `add`. */
export const joinParams: ParamsSpec<AddressChoice> = {
  args: {
    address: {
      syntax: '--address <IP>',
      description: "the new host's address in PEERS; for several hosts, comma-separated",
      conflicts: ['network'],
    },
    network: networkOption,
  },
  example: {},
  validate: storeAddressChoice,
  checkNewHostCount: (args, count) => {
    const given = parseAddresses(args)?.length ?? count;
    if (given !== count)
      throw new UsageProblem(
        `--address needs one address for each new host: ${count}, not ${given}. Nothing was changed.`,
      );
  },
  // The options need nothing from the hosts, so they resolve alike with and without access to them.
  resolve: (args) => ({ saved: storeAddressChoice(args) }),
  resolveFromView: (args) => ({ saved: storeAddressChoice(args) }),
  restore: ({ saved }) => restoreAddressChoice(saved),
  toArguments: (saved) => {
    const choice = restoreAddressChoice(saved);
    return { address: choice?.addresses?.join(','), network: choice?.network };
  },
};
