import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openJourney, walk } from '../../../support/change/change-journey.ts';
import { startCli } from '../../../support/program/cli.ts';
import { openScreen } from '../../../support/program/pty.ts';

it('a killed change that another machine finishes is one change on both', async ({ onTestFinished }) => {
  const { demo, screen, end } = await openJourney({ scenario: 'healthy', peers: 3 }, ['password']);
  onTestFinished(end);
  const config = ['--config', demo.configFile];
  const [anna, ben] = ['..', '../ben'].map((path) => ({ XDG_STATE_HOME: join(demo.configFile, path) }));
  const printed = async (env: typeof anna, ...args: string[]) =>
    (await startCli([...args, ...config], env).ended).stdout;
  await walk(screen, { warning: /./, upTo: /^Restart/ });
  screen.kill();
  await screen.ended;

  await expect.poll(() => printed(anna, 'status')).toContain('Resume it first: weave-console resume');
  expect(await printed(anna, 'status', '--json')).not.toContain('--together');
  expect(await printed(anna, 'history', '--demo')).toContain('To resume it: weave-console resume');

  const other = openScreen(['resume', ...config], { columns: 140, rows: 44 }, ben);
  onTestFinished(() => other.kill());
  // The result of the last write is unknown until its host has been read.
  await other.until(/┏━ (?:your decision|(?:1 )?warning)/);
  await walk(other, { warning: /./ });
  await other.until(/lock free/);
  const undos = [];
  for (const machine of [anna, ben]) {
    // The list also has the earlier changes that the demo's hosts have on record.
    const listed = (await printed(machine, 'history', '--demo')).match(/Set a new password.*/g);
    expect(listed).toEqual(['Set a new password on all peers: done']);
    undos.push((await printed(machine, 'history', 'show', 'last', '--demo')).split('\nUndo\n')[1]);
  }
  expect(undos).toEqual([expect.stringMatching(/^ {2}weave-console password [^\n]*\n$/), undos[0]]);
});
