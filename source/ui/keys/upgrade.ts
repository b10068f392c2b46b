import { isVersion, upgradeProgress } from '../../host/release.ts';
import type { KeyBinding, Ui } from './key-binding.ts';
import { ofCluster, startChange } from './start.ts';

const askSource = (ui: Ui) => {
  const progress = upgradeProgress(ui.session.snapshot().view.peers);
  ui.ask({
    about: [
      'Upgrade to which weave? Type a version to download, such as 2.9.0, a file on this machine, or a host that has the script.',
      `Enter alone goes on with a paused upgrade${progress === null ? '' : `: ${progress}`}.`,
    ],
    wants: 'Version, file or host',
    onAnswer: (word) => {
      const isDownload = isVersion(word.replace(/^v/, '')) && !/^\d+(?:\.\d+){3}$/.test(word);
      const wish = isDownload ? { download: word } : { from: word || undefined };
      void startChange(ui, 'upgrade', null, '', wish);
    },
  });
};

export const upgradeCommands: readonly KeyBinding[] = [
  {
    keys: ['U'],
    on: ['grid', 'findings'],
    help: 'upgrade weave, one peer after the other',
    label: (context) =>
      ofCluster(upgradeProgress(context.scene.model.view.peers) === null ? '' : 'upgrade')(context),
    starts: 'upgrade',
    run: askSource,
  },
  {
    keys: [],
    on: ['grid'],
    help: 'roll an upgrade back',
    label: ofCluster(''),
    starts: 'upgrade-back',
    decides: true,
    run: (ui) => void startChange(ui, 'upgrade-back', null, '', { back: true }),
  },
];
