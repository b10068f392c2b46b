import type { HostFacts } from './host-facts.ts';
import { optionValue } from './launch-arguments.ts';

type Facts = HostFacts | null | undefined;

/** With `--name`, the machine-id has no part in the peer name. */
export const givenName = (facts: Facts): string | null => optionValue(facts?.file.settings.PEERS, 'name');

/** `systemd-machine-id-setup` keeps a valid id, and takes that of D-Bus if there is none. So both files must go. */
export const newMachineId = (facts: Facts): string =>
  `rm -f /etc/machine-id /var/lib/dbus/machine-id; ${
    facts && !facts.unit.known
      ? 'tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id'
      : 'systemd-machine-id-setup'
  }`;

/**
 * Weave must be stopped first: `weave reset` on a running clone gives away the addresses of the original, which has the same
 * peer name. The name comes back from the old bridge and volume, so `--force` has to delete them.
 */
export const cloneRemedy = (facts: Facts): string =>
  `Stop weave on the newer host. ${
    givenName(facts) === null
      ? `Run there: ${newMachineId(facts)};`
      : 'Give it another --name in PEERS, and run'
  } weave reset --force. Then start it.`;
