import { it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { bringPeersBack } from './advice.ts';
import { drawSite, formatChoices, parseChoices, parseSeeds } from './draw.ts';
import { makeChange } from './make-change.ts';
import { seedsOfRelease } from './selection.ts';
import { onSite, repeatCommand, Site } from './site.ts';
import {
  expectClusterSurvivesReboot,
  expectCompletePeers,
  expectContainersTalk,
  expectNoFalseFinding,
} from './statements.ts';
import type { Variant } from './trait.ts';

const maintain = async (site: Site, variants: readonly Variant[]): Promise<void> => {
  await site.build(variants);
  const { layout, firstPeer, newHost } = site;
  if (layout.hasPeerDown) await site.crash(site.host(layout.peers));
  await expectContainersTalk(site);
  await expectNoFalseFinding(site);

  await makeChange(site, ['add', layout.listsNames ? newHost.name : newHost.address], { adds: newHost });
  await makeChange(site, ['restart', firstPeer.name], { restarts: [firstPeer] });
  await site.workload.disableUnits(site.host(2));
  await makeChange(site, ['remove', site.host(2).name], { removes: site.host(2) });
  if (site.peersDown.length > 0) await bringPeersBack(site);
  await expectCompletePeers(site);
  for (const { change } of variants) await change?.(site);

  await expectClusterSurvivesReboot(site);
  await expectNoFalseFinding(site);
};

const { SEEDS = seedsOfRelease(manifest.version).join(), TRAITS = '' } = process.env;

for (const seed of parseSeeds(SEEDS)) {
  const { choices, layout, variants } = drawSite(seed, parseChoices(TRAITS));
  it.concurrent(`site ${seed} with weave ${layout.version}`, async () => {
    const site = new Site(`site-${seed}`, layout);
    const traits = formatChoices(choices);
    site.operator.note(traits);
    const about = [
      `Seed: ${seed}`,
      `Traits: ${traits}`,
      repeatCommand(['sites'], { SEEDS: `${seed}`, TRAITS }),
    ];
    await onSite(site, about, () => maintain(site, variants));
  });
}
