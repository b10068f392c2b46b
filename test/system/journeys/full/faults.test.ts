import { expect, it } from 'vitest';
import { choose, keys, row } from '../../../support/program/journey.ts';
import { openScreen } from '../../../support/program/pty.ts';

it('the grid follows what is broken and repaired by the menu of the demo', async () => {
  const screen = openScreen(['demo', '--speed', '20', '--interval', '0.5'], { columns: 140, rows: 50 });
  const healthy = (text: string) =>
    /5 of 5 linked/.test(text) && text.match(/✔ ready .* 4 of 4 /g)?.length === 5;
  try {
    await screen.until(healthy);
    for (const [item, shown] of [
      [
        'Kill weave on h5',
        (text) =>
          /h5 +✖ stopped /.test(row(text, '127.77.0.15')) && / 3 of 4 /.test(row(text, '127.77.0.11')),
      ],
      ['Start weave on h5', healthy],
      ['Cut the network: h1-h3 | h4-h5', (text) => /SPLIT: [\s\S]*quorum ok: 3 of 5/.test(text)],
      ['Heal the network', healthy],
    ] as const satisfies readonly (readonly [string, (text: string) => boolean])[]) {
      screen.type('!');
      await screen.until(/BREAK OR REPAIR THE DEMO/);
      await choose(screen, item);
      await screen.until(shown);
    }
  } finally {
    // Not by a signal: so the console waits until its demo has put everything away.
    screen.type(keys.ctrlC);
    expect(await screen.ended).toBe(0);
  }
});
