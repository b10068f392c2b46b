import type { Unknown } from './facts/known.ts';
import type { HostFacts } from './host-facts.ts';

/** A way in which an installed Docker doesn't run. `state` continues "Docker", and `commands` follow the `advice`. */
type DockerOutage = { readonly state: string; readonly advice: string; readonly commands: readonly string[] };

const START = 'systemctl start docker';
const START_FIRST = 'Start Docker first, and weave afterwards.';

export const DOCKER_OUTAGES: ReadonlyMap<Unknown['reason'], DockerOutage> = new Map([
  ['docker-down', { state: 'is stopped', advice: START_FIRST, commands: [START] }],
  [
    'docker-masked',
    { state: 'is masked', advice: START_FIRST, commands: ['systemctl unmask docker', START] },
  ],
  [
    'docker-failed',
    {
      state: 'has failed',
      advice: `Read Docker's log and fix the cause, such as an error in /etc/docker/daemon.json. ${START_FIRST}`,
      // Docker has usually reached its start limit.
      commands: ['journalctl -u docker -n 30 --no-pager', 'systemctl reset-failed docker', START],
    },
  ],
]);

/** Returns why Docker doesn't run on a host; undefined if it does, is missing, hangs or refuses this user. */
export const dockerOutageOf = ({ container }: HostFacts): DockerOutage | undefined =>
  container.known ? undefined : DOCKER_OUTAGES.get(container.reason);

export const isDockerDown = (facts: HostFacts): boolean => dockerOutageOf(facts) !== undefined;
