import { afterAll, beforeAll, describe, it } from 'vitest';
import { type DemoCluster, startDemo } from '../../../../source/demo/cluster.ts';
import { fits } from '../../../support/program/journey.ts';
import { openShell, programLine } from '../../../support/program/pty.ts';
import { needs } from '../../../support/runner/requirements.ts';

describe('Ctrl-Z in a shell', needs('bash'), () => {
  let demo: DemoCluster;
  beforeAll(async () => {
    demo = await startDemo({ scenario: 'healthy', seed: 1, peers: 3, interval: 500 });
  });
  afterAll(() => demo.stop());

  it.each([
    ['narrower', 60, 20],
    ['wider', 130, 30],
    ['as large as before', 100, 24],
  ] as const)('a terminal that comes back %s is drawn whole, at its size', async (_, columns, rows) => {
    const screen = openShell({ columns: 100, rows: 24 });
    try {
      screen.type(`${programLine()} --config '${demo.configFile}'\r`);
      await screen.until(/3 of 3 linked[\s\S]*q quit/);
      screen.type('\u001a');
      await screen.until(/Stopped/);
      // The shell in front gets the signal for this, not the stopped program.
      screen.resize(columns, rows);
      screen.type('echo "at $(tput cols)"\r');
      await screen.until(new RegExp(`^at ${columns}`, 'm'));
      screen.type('fg\r');
      const headers = () => screen.lines().filter((line) => line.startsWith(' demo-healthy'));
      await screen.until(
        () =>
          fits(screen) === 'fits' &&
          screen.lines().findIndex((line) => /q quit/.test(line)) === rows - 2 &&
          headers().join('\n').length === columns - 1,
      );
      screen.type('q');
      await screen.until(/\$$/);
    } finally {
      screen.kill();
    }
  });
});
