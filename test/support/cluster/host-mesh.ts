import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import { address, mesh, nickname, type Over } from './mesh.ts';
import { containerFacts, facts, hostFacts, silent, unitFacts } from './watches.ts';

export const known = <T>(value: T) => ({ known: true, value }) as const;

/** The environment file of a host, with this list. */
export const file = (
  peers: readonly string[] | null,
  over: Partial<HostFacts['file']> = {},
): HostFacts['file'] => ({ ...hostFacts().file, peers, ...over });

/** The addresses of a mesh of so many. */
export const all = (count: number): string[] => Array.from({ length: count }, (_, index) => address(index));

/** A healthy cluster with facts of every host, but for what is given of some. */
export function hosts(
  count: number,
  over: Readonly<Record<number, Partial<HostFacts>>> = {},
  skews: readonly (number | null)[] = [],
  reports: Readonly<Record<number, Over>> = {},
): HostState[] {
  // Peers that were started with a password encrypt.
  const encryption = Object.values(over).some(({ file }) => file && 'WEAVE_PASSWORD' in file.settings);
  const running = Object.fromEntries(
    all(count).map((_, index) => [index, { encryption, ...reports[index] }]),
  );
  return mesh(count, running).map((peer, index) => {
    const given = {
      hostname: nickname(index),
      machineId: known(`m${index + 1}`),
      file: file(all(count)),
      ...over[index],
    };
    const result = facts(given, 1000, skews[index] ?? 0);
    return { ...peer, reading: result, lastReading: result.kind === 'facts' ? result : null };
  });
}

/** Nothing listens where weave's port should be. */
export const down = silent({ layer: 'weave', kind: 'refused', text: 'nothing listens' });
/** The port takes the question and nobody answers. */
export const mute = silent({ layer: 'weave', kind: 'timeout', text: 'no answer in 5 s' });

/** The same watches, but what the newest look at one of them gave. */
export const withLook = (hosts: readonly HostState[], index: number, poll: HostState['poll']): HostState[] =>
  hosts.map((peer, other) => (other === index ? { ...peer, poll } : peer));

/** A host whose weave was stopped in order. */
export const stoppedHost = {
  container: known(containerFacts({ status: 'exited' })),
  unit: known(unitFacts({ active: 'inactive' })),
};

/** A host without weave's unit and without its container. */
export const bareHost = {
  leftovers: { container: false, volume: false, bridge: false },
  container: known(containerFacts({ status: 'absent' })),
  unit: known(unitFacts({ load: 'not-found', active: 'inactive', enabled: '' })),
};
