import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fits, keys } from '../../support/program/journey.ts';
import { openScreen } from '../../support/program/pty.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

it('t finds the host that is cut off, / finds a container, and the demo keeps no test', async () => {
  const state = temporaryFolder();
  onTestFinished(state.remove);
  const screen = openScreen(
    ['demo', '--scenario', 'cut-off', '--speed', '20'],
    {
      columns: 80,
      rows: 24,
    },
    { XDG_STATE_HOME: state.path },
  );
  try {
    await screen.until((text) => text.match(/ \d of 4 .* 4 +\d+% /g)?.length === 5);
    screen.type('t');
    await screen.until(/✖ traffic fails[\s\S]*none[\s\S]*t test again/);
    expect(screen.text()).toMatch(/Containers on h\d can't reach other hosts/);
    expect(fits(screen)).toBe('fits');
    screen.type(keys.esc);
    await screen.until(/q quit/);
    screen.type('/');
    await screen.until(/Filter:/);
    screen.type('weave.local');
    await screen.until(/containers match in part/);
    const [, host, address = ''] = /^ │ (h\d) +\S+ +(10\.\S+)\/12 /m.exec(screen.text()) ?? [];
    screen.type('\u0015');
    await screen.until(/Filter: _/);
    screen.type(address);
    await screen.until(/1 container matches/);
    screen.type(keys.enter);
    await screen.until(new RegExp(`Enter ${host} details`));
    expect(existsSync(join(state.path, 'weave-console', 'traffic'))).toBe(false);
  } finally {
    screen.type(keys.ctrlC);
    expect(await screen.ended).toBe(0);
  }
});
