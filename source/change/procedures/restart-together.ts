import { settingsRule } from '../../cluster/rules/consistency-rules.ts';
import { passwordInUseRule, passwordRule } from '../../cluster/rules/password-rules.ts';
import { failedResults } from '../../cluster/rules/rule.ts';
import { passwordInUse } from '../checks/config/password.ts';
import { checkRule } from '../checks/reports.ts';
import { warn } from '../checks/result.ts';
import { defineProcedure } from '../procedure.ts';
import { finalCheck, preCheck } from '../steps/builders.ts';
import { restartTogether } from '../steps/restart-together.ts';
import { hostAddresses } from '../steps/step.ts';
import { nothingToUndo } from '../steps/undo.ts';

/** Restarts all peers at the same time, for files with which a peer could not rejoin the others alone. */
export const restartAllTogether = defineProcedure({
  kind: 'restart-together',
  command: 'restart',
  variant: { flag: 'together', description: 'restart all peers at the same time', conflicts: ['all'] },
  description: 'restart all peers at the same time',
  phrase: () => 'restart all peers together',
  scope: 'cluster',
  key: {
    name: 'T',
    isOffered: ({ results }) => failedResults(results.get(passwordInUseRule.id) ?? []).length > 0,
  },
  effect: 'restarts-all',
  build: ({ members }) => {
    const all = hostAddresses(members);
    const restart = restartTogether(members, 'It would keep its old settings, and might be cut off.');
    const steps = [
      preCheck({
        why: 'Every host must be able to start weave. Until then, no peer is stopped.',
        preconditions: [
          ...restart.preconditions,
          checkRule(passwordRule, all),
          checkRule(settingsRule, all, { level: warn, doubt: warn }),
        ],
        saveState: restart.saveState,
      }),
      { stop: restart.step({ postconditions: [passwordInUse(all)] }) },
      finalCheck({ preconditions: restart.finalChecks }),
    ];
    return {
      title: 'Restart all peers together',
      undo: nothingToUndo().text,
      steps: () => steps,
    };
  },
});
