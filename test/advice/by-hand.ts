import { hostPaths } from '../../source/demo/machine/files.ts';
import type { Finding } from '../../source/findings/finding.ts';
import { MUTE_LASTS, type Site } from './site.ts';

/** Work that no command can do, because it is outside the hosts or depends on the site. `says` is the advice that asks for it. */
type Work = {
  readonly name: string;
  readonly says: RegExp;
  readonly work: (site: Site, finding: Finding) => Promise<unknown>;
};

/** Runs a cure from the demo's menu of faults on the hosts that the finding is about. */
const cure =
  (verb: string): Work['work'] =>
  ({ faults, stage }, { peers }) =>
    Promise.all(
      stage.peers.flatMap(({ host }) =>
        peers.includes(host.address) ? faults.run(`${verb} ${host.id}`) : [],
      ),
    );

export const byHand: readonly Work[] = [
  { name: 'fix the network', says: /^Fix the network/, work: ({ faults }) => faults.run('heal') },
  { name: 'open UDP', says: /^Open 6783-6784\/udp/, work: cure('no-udp') },
  { name: 'let large packets pass', says: /^Correct the MTU of the network/, work: cure('pass-large') },
  {
    name: 'put the range back',
    says: /^Set --ipalloc-range \S+ there/,
    work: async ({ stage }, { peers, remedy }) => {
      for (const { files } of stage.peers.filter(({ host }) => peers.includes(host.address))) {
        const text = files.read(hostPaths.environmentFile) ?? '';
        files.write(
          hostPaths.environmentFile,
          text.replace(/(?<=--ipalloc-range=)\S+/, remedy.split(' ')[2] ?? ''),
        );
      }
    },
  },
  { name: 'mend SSH', says: /^Check routes and VPN/, work: ({ clock }) => clock.sleep(MUTE_LASTS) },
];
