import { onAll } from '../../../scripts/lab/processes.ts';
import { pruneImages, removeWeave } from '../images.ts';
import { ask, expectMentions, type Incident } from '../incident.ts';
import { makeChange } from '../make-change.ts';

const RESTARTING_CHANGES = [
  'restart h2',
  'restart h2 --maintenance',
  'restart --all',
  'set WEAVE_DEBUG=1',
  'set WEAVE_MTU=1300',
  'password',
];

/** All peers are pruned, and the registry is away. Each plan that would stop weave is blocked, and its advice needs no registry. */
export const noRegistry: Incident = {
  peers: 2,
  hasNewHost: true,
  user: 'ops',
  play: async (site) => {
    const { peers, newHost, layout, workload, lab } = site;
    const prune = () => onAll(peers, (host) => pruneImages(host, layout.version));
    await onAll(peers, (host) => workload.start(host, `app${host.number}`));
    await removeWeave(site, newHost);
    await prune();
    lab.internet.setRegistry('away');
    for (const change of RESTARTING_CHANGES)
      expectMentions(await ask(site, `plan ${change}`, 3), 'weavedb:latest');
    await makeChange(site, ['password'], { restarts: peers });

    await prune();
    await makeChange(site, ['add', newHost.address], { adds: newHost });
  },
};
