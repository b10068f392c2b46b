import { defineProcedure } from '../procedure.ts';
import { rollingRestart } from '../steps/rolling-restart.ts';
import { finalCheck, nothingToUndo, preCheck } from '../steps/step.ts';

/** Restarts every peer, one after the other, with a pause for work on each host. */
export const restartAllPeers = defineProcedure({
  kind: 'restart-all',
  command: 'restart',
  variant: { flag: 'all', description: 'every peer, one after the other' },
  description: 'restart all peers, one after the other',
  phrase: () => 'restart all peers',
  scope: 'cluster',
  effect: 'restarts-all',
  build: ({ members }) => {
    const { preconditions, saveState, steps, finalChecks } = rollingRestart(members, {
      pauseForReboot: true,
    });
    return {
      title: 'Restart all peers',
      undo: nothingToUndo(),
      steps: (saved) => [
        preCheck({
          why: 'All peers must be up and agree. No peer is stopped otherwise.',
          preconditions,
          saveState,
        }),
        ...steps(saved),
        finalCheck({ preconditions: finalChecks }),
      ],
    };
  },
});
