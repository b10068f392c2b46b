import { defineProcedure } from '../procedure.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { maintenanceChoice, restartParams } from './params/restart.ts';
import { rollingRestart } from './rolling-restart.ts';

/** Restarts every peer, one after the other. */
export const restartAllPeers = defineProcedure({
  kind: 'restart-all',
  command: 'restart',
  variant: { flag: 'all', description: 'restart every peer, one after the other' },
  description: 'restart all peers, one after the other',
  phrase: () => 'restart all peers',
  scope: 'cluster',
  effect: 'restarts-all',
  params: { ...restartParams, usage: 'restart is for all peers.' },
  build: ({ members, params }) => {
    const { preconditions, saveState, turns, finalChecks } = rollingRestart(members, params);
    return {
      title: params.pauseForReboot ? 'Patch all hosts' : 'Restart all peers',
      isPatchDay: params.pauseForReboot,
      choice: maintenanceChoice(params.pauseForReboot),
      undo: nothingToUndo().text,
      steps: (saved) => [
        preCheck({
          why: 'All peers must be up and agree. Until then, no peer is stopped.',
          preconditions,
          saveState,
        }),
        ...turns(saved),
        finalCheck({ preconditions: finalChecks }),
      ],
    };
  },
});
