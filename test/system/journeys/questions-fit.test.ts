import { describe, expect, it } from 'vitest';
import { RESTART_HOOKS } from '../../simulation/hooks/generate.ts';
import { installHook } from '../../simulation/world/hook-scripts.ts';
import { boxText, followScreens } from '../../support/change/follow-screens.ts';
import { openMemorySite } from '../../support/change/memory-site.ts';
import { openMemoryScreen } from '../../support/screens/memory-screen.tsx';
import { changeByCommand } from '../advice/starts.ts';

const ROLES = [
  'checkoutfrontend',
  'inventorydatabase',
  'paymentsgateway',
  'recommendations',
  'warehousescheduler',
];
const NAMINGS = {
  numbered: [1, 2, 3, 4, 5].map((n) => `production-frontend-worker-0${n}.eu-central-1.compute.internal`),
  unlike: ROLES.map((role) => `${role}.production.fra.example.com`),
};
const addressOf = (n: number) => `10.128.200.10${n}`;

/** Opens a change at 80x24, on five hosts that have all hooks, and applications that stop with weave. */
async function openChange(hostnames: readonly string[], command: string) {
  const names = Object.fromEntries(hostnames.map((hostname, at) => [`h${at + 1}`, { hostname }]));
  const site = await openMemorySite({ scenario: 'applications', spares: 0, addressOf, names });
  for (const { machine } of site.hosts) for (const name of RESTART_HOOKS) installHook(machine, name);
  const anna = site.connect('anna', { interval: 2_000, hasLabels: true });
  await site.complete(anna.service.prepare(null));
  const request = changeByCommand(anna, command.replace('HOST', addressOf(2)));
  return openMemoryScreen(site, anna, { screen: 'change', request }, { cols: 80, rows: 24 });
}

describe.each(Object.entries(NAMINGS))('with hooks on hosts whose long names are %s', (_, hostnames) => {
  it.for([
    ['restart HOST', 0],
    ['restart --all', 0],
    ['restart HOST --maintenance', 1],
    ['restart --all --maintenance', 5],
    ['password', 0],
  ] as const)('no question of %s needs Space', async ([command, works], { onTestFinished }) => {
    const screen = await openChange(hostnames, command);
    onTestFinished(screen.close);
    const work = { isDue: (box: string) => / d my work is done/.test(box), happens: () => screen.type('d') };
    const answered = await followScreens(screen, {
      isOver: (text) => /┏━ (?:done|finished)/.test(text),
      twists: Array(works).fill(work),
    });

    expect(answered.filter((text) => text.includes('read to the end'))).toEqual([]);
    expect(answered.map(boxText).find((box) => /^your decision (?:Stop|Restart) weave/.test(box))).toMatch(
      /^[^?]+\? ▲ .*the weave network.* hook before-stop .*\$ systemctl .*after-start runs/,
    );
  });
});

it('x has the line that runs a hook, which its question only names', async ({ onTestFinished }) => {
  const screen = await openChange(NAMINGS.numbered, 'restart HOST');
  onTestFinished(screen.close);
  await followScreens(screen, { isOver: (text) => text.includes('your decision') });
  expect(screen.text()).not.toContain('WEAVE_CONSOLE_');
  screen.type('x');
  await screen.until(/\$ env WEAVE_CONSOLE_HOOK=before-stop .*\$ env WEAVE_CONSOLE_HOOK=after-start /s);
});
