import { isBeingChecked } from '../../host/peer-state.ts';
import { isChangeOpen, type ScreenContext } from '../screen-context.ts';
import { showScreen } from '../ui-state.ts';
import { type KeyBinding, NOT_ON_BAR, watchScreens } from './key-binding.ts';

/** Returns the sentence that says why no traffic test can start now; null if one can. */
export const whyNoTrafficTest = ({ can, change, model }: ScreenContext): string | null => {
  if (model.inventory.copy?.kind === 'snapshot') return 'A snapshot has no hosts to test.';
  if (!can.testTraffic) return "This console is read-only, so it can't test: a test adds links on the hosts.";
  if (model.traffic.isRunning) return 'A test is running already.';
  if (isChangeOpen(change)) return 'No test now: the change in progress tests traffic itself.';
  // A peer that has not answered yet would be left out of the test.
  if (!model.view.peers.some(isBeingChecked)) return null;
  return 'Still checking the peers. Press t again in a moment.';
};

/** The key binding that opens the page of the last traffic test, and starts a new test if that is possible. */
export const trafficKey: KeyBinding = {
  keys: ['t'],
  on: watchScreens,
  help: 'test whether containers can reach other hosts',
  label: ({ context, on }) => {
    const canTest = whyNoTrafficTest(context) === null;
    const hasResult = context.model.view.traffic !== undefined;
    if (on === 'traffic' && canTest) return hasResult ? 'test again' : 'test';
    if (on !== 'dashboard' && on !== 'findings') return NOT_ON_BAR;
    return context.can.testTraffic || hasResult ? 'traffic' : NOT_ON_BAR;
  },
  run: ({ context, update, say, testTraffic }) => {
    const why = whyNoTrafficTest(context());
    update(showScreen({ screen: 'traffic' }));
    if (why === null) testTraffic?.();
    else say(why);
  },
};
