import { appendFileSync } from 'node:fs';
import { Secret } from '../../../source/base/text/secret.ts';
import { type ChangeKind, changeKinds } from '../../../source/change/procedures/index.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { setUpScenario } from '../../../source/demo/scenarios.ts';
import { movedAddress, type Testbed } from '../../../source/demo/testbed.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import { PASSWORD } from '../setups/generate.ts';
import { type Change, h1, h2, h3, h4, scriptedSite } from '../setups/site.ts';
import { type Drawn, drawSite, furnishSpare, installPeer, runShop, writePeer } from './draw.ts';
import { judgeChange, judgeUndo } from './judge.ts';
import type { SiteRecord } from './record.ts';
import { recordMachine } from './record-demo.ts';

type Opened = Awaited<ReturnType<typeof scriptedSite>>;

/** How a kind of change is tried on a site of three peers and the spare h4. */
type Trial = Omit<Change, 'kind'> & {
  readonly scenario?: ScenarioName;
  /** The parts of a site that the change needs, of which one set is drawn. */
  readonly needs?: readonly Partial<Drawn>[];
  readonly prepare?: (opened: Opened, site: Drawn) => unknown;
  readonly leaving?: string;
  /** The change that the manual gives as its undo. A rollback is found in the procedure. */
  readonly undo?: Change;
};

const NEW_PASSWORD = 'another-password';
const upgrade: Change = { kind: 'upgrade', target: null, args: { download: '2.9.0' } };
const inFile = (['file', 'own-variable', 'second-file', 'in-list'] as const).map((password) => ({
  password,
}));
/** Sites on which the lists of the hosts can differ. */
const ownLists = (['own', 'link', 'shared-password'] as const).map((storage) => ({
  storage,
  form: 'all' as const,
}));

function reinstall({ machine, site }: Opened): void {
  const { files, host } = machine(h3);
  files.remove('etc');
  site.world.wipe(host.id);
  site.world.boot(host.id);
  machine(h3).writeIds();
}

function addLine({ machine }: Opened, { file }: Drawn): void {
  const { files } = machine(h3);
  appendFileSync(files.path(file), 'WEAVE_MTU=1300\n');
}

/** By its type, a new kind of change doesn't compile without a trial. */
const trials: Readonly<Record<ChangeKind, Trial>> = {
  bootstrap: {
    target: null,
    scenario: 'fresh-hosts',
    // It refuses hosts whose files differ.
    needs: (['none', 'same'] as const).map((lines) => ({
      file: '/etc/sysconfig/weave',
      variable: 'PEERS',
      unit: 'weave',
      subnet: 'none',
      lines,
    })),
    args: { range: '10.40.0.0/16' },
  },
  prime: { target: h1, scenario: 'idle' },
  'add-peer': { target: h4, undo: { kind: 'remove-peer', target: h4 } },
  'remove-peer': { target: h3, leaving: h3, undo: { kind: 'add-peer', target: h3 } },
  'reclaim-peer': { target: h3, scenario: 'dead-peer', leaving: h3 },
  'replace-peer': { target: h3, newHosts: [h4], leaving: h3 },
  'replace-dead-peer': { target: h3, newHosts: [h4], scenario: 'dead-peer', leaving: h3 },
  'replace-reinstalled-peer': {
    target: h3,
    newHosts: [h3],
    scenario: 'dead-peer',
    prepare: reinstall,
    needs: [{ subnet: 'none' }],
  },
  'restart-peer': { target: h3 },
  'restart-all': { target: null },
  'restart-together': { target: null },
  set: { target: null, args: { settings: ['WEAVE_DEBUG=1'] } },
  password: {
    target: null,
    args: { typed: new Secret(NEW_PASSWORD) },
    needs: [{ password: 'none' }, ...inFile],
  },
  'password-off': { target: null, needs: inFile.filter(({ password }) => password !== 'own-variable') },
  // The unit's own text is what a sync is there to make the same.
  align: {
    target: h1,
    prepare: addLine,
    needs: ownLists.map((parts) => ({ ...parts, directive: 'same' })),
  },
  adopt: {
    target: null,
    needs: [
      { type: 'logs', list: 'launch-line', subnet: 'none' },
      { type: 'oneshot', list: 'Environment', subnet: 'none' },
      { type: 'attach', form: 'first', storage: 'link' },
    ],
  },
  'wipe-peer': { target: h3, scenario: 'returned-peer', leaving: h3 },
  'heal-split': { target: null, scenario: 'seeded-apart', needs: ownLists },
  'move-peer': {
    target: null,
    scenario: 'moved-host',
    prepare: ({ site }) => site.configured.splice(2, 1, movedAddress('h3')),
    args: { host: h3, address: movedAddress('h3') },
  },
  upgrade: { ...upgrade, undo: { kind: 'upgrade-back', target: null } },
  'upgrade-back': { target: null, prepare: ({ attempt }) => attempt(upgrade) },
};

/** Plays a scenario of the demo with the files of a drawn site. */
async function setUp(testbed: Testbed, site: Drawn, scenario: ScenarioName): Promise<void> {
  const all = [...testbed.peers, ...testbed.spares];
  for (const { files } of all) files.link('opt/bin', files.path('bin'));
  for (const machine of scenario === 'fresh-hosts' ? all : testbed.spares) furnishSpare(site, machine);
  testbed.install = (machine) => installPeer(site, machine, testbed.addresses);
  testbed.writeList = (machine, list = testbed.addresses) => writePeer(site, machine, list);
  await setUpScenario(scenario, testbed);
  if (scenario !== 'idle') for (const machine of all) if (runningWeaver(machine.host)) runShop(site, machine);
  await testbed.pass(120_000);
}

/** Returns the kind of change and the site of a seed. Consecutive seeds go through all procedures. */
export function drawTrial(seed: number): { readonly kind: ChangeKind; readonly site: Drawn } {
  const random = seededRandom(seed);
  const kind = changeKinds[seed % changeKinds.length] as ChangeKind;
  const { needs = [] } = trials[kind];
  return { kind, site: drawSite(random, needs[random.below(needs.length)]) };
}

/** Runs a change with the real scripts, and its undo or rollback. Returns the judge's violations, and the refused plans. */
export async function runTrial(kind: ChangeKind, site: Drawn) {
  const { scenario = 'healthy', prepare, leaving, undo, needs: _, ...request } = trials[kind];
  const opened = await scriptedSite((testbed) => setUp(testbed, site, scenario), { peers: 3, spares: 1 });
  await prepare?.(opened, site);
  const addressOf = (address: string) =>
    kind === 'move-peer' && address === h3 ? movedAddress('h3') : address;
  const record = (): SiteRecord =>
    Object.fromEntries(
      [h1, h2, h3, h4]
        .filter((host) => opened.machine(host).host.up)
        .map((host) => [addressOf(host), recordMachine(opened.machine(host))]),
    );
  const words = { entries: [h1, h2, h3, h4, movedAddress('h3')], passwords: [PASSWORD, NEW_PASSWORD] };
  const [violations, refusals]: [string[], string[]] = [[], []];
  const first = record();
  const judgeWayBack = (outside: readonly string[] = []) =>
    violations.push(...judgeUndo({ ...words, before: first, after: record(), outside, readded: leaving }));

  const run = async (change: Change, leaves?: string | null): Promise<boolean> => {
    const before = record();
    const { isRefused, text, content } = await opened.attempt(change);
    if (isRefused || !content) refusals.push(text);
    else
      violations.push(
        ...judgeChange({ ...words, plan: content, before, after: record(), leaving: leaves ? [leaves] : [] }),
      );
    return !isRefused;
  };

  const change = { ...request, kind };
  if (await opened.rollBack(change)) judgeWayBack();
  if (!(await run(change, leaving))) judgeWayBack();
  else if (undo && (await run(undo, undo.kind === 'remove-peer' ? undo.target : null))) judgeWayBack([h4]);
  else if (undo) violations.push(`not undone: ${undo.kind} is refused`);
  return { violations, refusals };
}
