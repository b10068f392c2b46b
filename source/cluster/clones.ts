import type { HostFacts } from './host-facts.ts';
import { optionValue } from './launch-arguments.ts';

type Facts = HostFacts | null | undefined;

/** With `--name`, the machine-id has no part in the peer name. */
export const givenName = (facts: Facts): string | null => optionValue(facts?.file.settings.PEERS, 'name');

/**
 * `systemd-machine-id-setup` keeps a valid id. Without one it takes that of D-Bus, the VM or the container, and so may bring
 * the old id back. This needs no systemd, either.
 */
export const NEW_MACHINE_ID =
  'rm -f /etc/machine-id /var/lib/dbus/machine-id; tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id';

/**
 * Weave must be stopped first: `weave reset` on a running clone gives away the addresses of the original, which has the same
 * peer name. The name comes back from the old bridge and volume, so `--force` has to delete them.
 */
export const cloneRemedy = (facts: Facts): string =>
  `Stop weave on the newer host. ${
    givenName(facts) === null ? `Run there: ${NEW_MACHINE_ID};` : 'Give it another --name in PEERS, and run'
  } weave reset --force. Then start it.`;
