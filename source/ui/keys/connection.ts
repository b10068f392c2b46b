import { listNames } from '../../base/text/formatting.ts';
import {
  type ConnectionRequest,
  findSource,
  parseTarget,
  planConnection,
} from '../../cluster/connection/request.ts';
import { currentContainers, listContainers } from '../../cluster/containers/listing.ts';
import { type ContainerMatch, findContainers } from '../../cluster/containers/search.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { refuseIfThrows } from '../dialogs.ts';
import type { ScreenContext } from '../screen-context.ts';
import { type Screen, showScreen } from '../ui-state.ts';
import { type KeyBinding, NOT_ON_BAR, type Ui } from './key-binding.ts';

/** Shows that the test runs, and then its answer, also if another screen has been opened on top meanwhile. */
const runTest = async (ui: Ui, given: ConnectionRequest) => {
  // The copy identifies this test, so that a late answer can't land on the screen of a repeated one.
  const request = { ...given };
  const running: Screen = { screen: 'connection', request };
  // `showScreen` does nothing if a connection screen is open already, so the current screen, `at`, is set as well.
  ui.update((state, viewport) => ({ ...showScreen(running)(state, viewport), at: running }));
  const report = await ui.testConnection?.(request);
  const withReport = (at: Screen): Screen =>
    at.screen === 'connection' && at.request === request ? { ...at, report } : at;
  ui.update((state) => ({ ...state, at: withReport(state.at), back: state.back.map(withReport) }));
};

const askForTarget = (ui: Ui, from: ContainerMatch) => {
  const { view } = ui.context().model;
  const about = [
    `What should ${from.container.name} on ${displayName(view, from.host)} reach?`,
    'Name a container, DNS name or address, as in db:5432. Without a port it is pinged.',
  ];
  const plan = (text: string) => planConnection(view, from, parseTarget(text));
  ui.ask({
    about,
    prompt: 'TO[:PORT]',
    refuse: refuseIfThrows(plan),
    onAnswer: (text) => void runTest(ui, plan(text)),
  });
};

/** Returns the containers that the screen lists: those of its peer, or those that the filter finds. */
const shownContainers = ({ model: { view }, state }: ScreenContext): readonly ContainerMatch[] => {
  const { at, filter } = state;
  const peer = at.screen === 'peer' ? view.peers.find(({ id }) => id === at.id) : undefined;
  if (peer === undefined) return findContainers(view, filter).matches;
  const containers = currentContainers(peer.host);
  if (!containers.known) return [];
  return listContainers(containers.value).map((container) => ({ host: peer.id, container }));
};

/** Asks for both ends. The source needs no question if the screen shows only one container. */
const askForSourceAndTarget = (ui: Ui) => {
  const { view } = ui.context().model;
  const { at } = ui.state();
  const shown = shownContainers(ui.context());
  if (shown[0] && shown.length === 1) return askForTarget(ui, shown[0]);
  const examples = shown.length > 0 ? `: ${listNames(shown.map(({ container }) => container.name))}` : '';
  const about = ['Test a connection from which container?', `Type its name, address or id${examples}.`];
  const find = (text: string) => findSource(view, text, at.screen === 'peer' ? at.id : undefined);
  ui.ask({
    about,
    prompt: 'FROM',
    refuse: refuseIfThrows(find),
    onAnswer: (text) => askForTarget(ui, find(text)),
  });
};

/** The key binding that tests whether one container can reach a target. It works where containers are listed. */
export const connectionKey: KeyBinding = {
  keys: ['p'],
  on: ['dashboard', 'peer', 'connection'],
  help: 'test whether one container can reach another, or a port',
  // A text is shown on the key bar. `{ no }` refuses the key with that message.
  label: ({ context }) => {
    const { can, state } = context;
    if (!can.testTraffic) return { no: "This console can't test: it is read-only, or shows a snapshot." };
    if (state.at.screen === 'connection')
      return state.at.report ? 'test again' : { no: 'The test is still running.' };
    return shownContainers(context).length > 0 ? 'test connection' : NOT_ON_BAR;
  },
  run: (ui) => {
    const { at } = ui.state();
    if (at.screen === 'connection') void runTest(ui, at.request);
    else askForSourceAndTarget(ui);
  },
};
