import { describe, expect, it, onTestFinished } from 'vitest';
import { render } from '../../source/base/text/render.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import { openPlan, runPlan } from './advice/changes.ts';
import { veil } from './advice/defects.ts';
import { openSite, type Site } from './advice/site.ts';
import { restart } from './advice/situations.ts';

type Given = {
  /** The MTU of the network of h1, h2 and so on. The last one stands for all further hosts. */
  readonly mtus?: readonly number[];
  /** The field of a module that no host can load. */
  readonly lacks?: 'module-esp' | 'module-xfrm-user';
  /** Lines for the environment file of each peer. */
  readonly settings?: string;
  readonly args?: ChangeRequest['args'];
};

async function open(scenario: ScenarioName, { mtus = [1500], lacks, settings }: Given): Promise<Site> {
  const site = await openSite(scenario, 3);
  onTestFinished(() => site.close());
  const { peers, spares } = site.testbed;
  for (const [at, machine] of [...peers, ...spares].entries())
    veil(machine, (output) =>
      output
        .replace('= link-mtu eth0 1500', `= link-mtu eth0 ${mtus[at] ?? mtus.at(-1)}`)
        .replace(`= ${lacks} yes`, `= ${lacks} no`),
    );
  for (const { files } of settings ? peers : [])
    files.write(hostPaths.environmentFile, `${files.read(hostPaths.environmentFile) ?? ''}${settings}\n`);
  if (settings && scenario === 'healthy') await site.complete(Promise.all(peers.map(restart)));
  await site.pass(60_000);
  await site.findings();
  return site;
}

/** Returns the plan, and its warnings and blocks. */
async function plan(site: Site, kind: ChangeRequest['kind'], { args }: Given) {
  const target = kind === 'add-peer' ? site.testbed.machine('h4').host.address : null;
  const opened = await site.complete(openPlan(site, { kind, target, args, reason: '' }));
  if (typeof opened === 'string') throw new Error(opened);
  const [phase] = opened.change.snapshot().run.phases;
  const remarks = (phase && 'checks' in phase ? phase.checks : [])
    .filter(({ level }) => level !== 'pass')
    .map(({ level, because }) => `${level}: ${render(because)}`);
  return { opened, remarks: remarks.join('\n') };
}

const TRUSTED = 'PEERS="--trusted-subnets=0.0.0.0/0"';
const PASSWORD = 'WEAVE_PASSWORD=a-long-password';

describe('create writes', () => {
  it.each<[string, Given, string | undefined]>([
    ['no MTU on a network of 1460, which just fits', { mtus: [1460] }, undefined],
    ['1364 on one of 1450', { mtus: [1450] }, '1364'],
    ['the MTU for the narrowest host', { mtus: [9000, 1420, 1459] }, '1336'],
    ['none for 1450 without a password', { mtus: [1450], args: { noEncrypt: true } }, undefined],
    ['1348 for 1400 without a password', { mtus: [1400], args: { noEncrypt: true } }, '1348'],
    ['none for 1450 within trusted subnets', { mtus: [1450], settings: TRUSTED }, undefined],
    ['none for sleeve', { mtus: [1400], settings: 'WEAVE_NO_FASTDP=1' }, undefined],
    ["the site's own", { mtus: [1450], settings: 'WEAVE_MTU=1300' }, '1300'],
  ])('%s', async (_, given, mtu) => {
    const site = await open('fresh-hosts', given);
    await site.complete(runPlan(site, (await plan(site, 'bootstrap', given)).opened));
    const written = site.testbed.peers.map(
      ({ files }) => /WEAVE_MTU="?(\d+)/.exec(files.read(hostPaths.environmentFile) ?? '')?.[1],
    );
    expect(written).toEqual([mtu, mtu, mtu]);
  });
});

it.each<[ChangeRequest['kind'], string, Given, RegExp]>([
  [
    'bootstrap',
    'with too large an MTU of the site',
    { mtus: [1450], settings: 'WEAVE_MTU=1400' },
    /^warn: .*needs 1484.*WEAVE_MTU=1364/,
  ],
  ['bootstrap', 'without esp4', { lacks: 'module-esp' }, /^warn: .*esp4.*sleeve/],
  ['bootstrap', 'without esp4 or a password', { lacks: 'module-esp', args: { noEncrypt: true } }, /^$/],
  [
    'bootstrap',
    'without esp4 or fast datapath',
    { lacks: 'module-esp', settings: 'WEAVE_NO_FASTDP=1' },
    /^$/,
  ],
  ['bootstrap', 'without xfrm_user', { lacks: 'module-xfrm-user' }, /^block: .*xfrm_user/],
  [
    'bootstrap',
    'with trusted subnets',
    { settings: TRUSTED },
    /^warn: Links within 0.0.0.0\/0 stay unencrypted/,
  ],
  ['password', 'on a network of 1500', {}, /^$/],
  ['password', 'on a network of 1450', { mtus: [1450] }, /^warn: .*needs 1460.*set WEAVE_MTU=1364/],
  ['password', 'without esp4', { lacks: 'module-esp' }, /^warn: .*esp4/],
  ['password', 'without xfrm_user', { lacks: 'module-xfrm-user' }, /^block: .*xfrm_user/],
  ['add-peer', 'of a host with 1450 to an open cluster', { mtus: [1500, 1500, 1500, 1450] }, /^$/],
  [
    'add-peer',
    'of that host to an encrypted one',
    { mtus: [1500, 1500, 1500, 1450], settings: PASSWORD },
    /^warn: .*set WEAVE_MTU=1364/,
  ],
  [
    'add-peer',
    'without esp4',
    { lacks: 'module-esp', settings: PASSWORD },
    /^warn: The kernel of \S+ can't load the module esp4/,
  ],
])('the plan of %s %s', async (kind, _, given, expected) => {
  const site = await open(kind === 'bootstrap' ? 'fresh-hosts' : 'healthy', given);
  expect((await plan(site, kind, given)).remarks).toMatch(expected);
});
