import { describe, expect, it } from 'vitest';
import { host } from '../../support/cluster/world.ts';
import { NOW } from '../../support/screens/models.ts';
import { models } from '../../support/screens/samples.ts';
import { type Opened, type OpenOptions, openScreen } from '../../support/screens/screen.ts';

const esc = '\u001B';
const healthy = models.healthy();

/** A read-only console of 80x24 on a healthy cluster, unless said otherwise. */
const withScreen = async (
  options: Partial<OpenOptions>,
  body: (screen: Opened & { sees(words: string): Promise<void> }) => Promise<void>,
): Promise<void> => {
  const screen = openScreen({ model: healthy, columns: 80, rows: 24, ...options });
  const sees = (words: string) => screen.until((text) => text.includes(words), words);
  try {
    await sees('q quit');
    await body({ ...screen, sees });
  } finally {
    screen.leave();
    await screen.ended;
  }
};

describe('the terminal', () => {
  it('is restored by q, from any screen', () =>
    withScreen({}, async (screen) => {
      expect([screen.alternate(), screen.input.raw, screen.lines()[23]]).toEqual([true, true, '']);
      await screen.press('m');
      await screen.sees('─ LINKS ');
      await screen.press('q');
      await screen.ended;
      expect([screen.alternate(), screen.input.raw]).toEqual([false, false]);
      expect(screen.written().endsWith('\u001B[?25h')).toBe(true);
    }));

  it('is restored when a screen fails', async () => {
    const screen = openScreen({ model: healthy, columns: 80, rows: 24 });
    const failed = expect(screen.ended).rejects.toThrow('the model is broken');
    await screen.until((text) => text.includes('10.77.0.15'), 'the dashboard');
    screen.session.set({
      ...healthy,
      get inventory(): never {
        throw new Error('the model is broken');
      },
    });
    await failed;
    expect([screen.alternate(), screen.input.raw]).toEqual([false, false]);
  });

  it.each([
    ['a broadcast', '\r\nNotice for all users\r\n\r\n\r\n', '\f'],
    ['another character set and a scrolling region', `${esc}(0${esc}[5;9r${esc}[?6h${esc}[2J`, '\f'],
    ['a reset, with Ctrl-L in line mode', `${esc}c`, '\f\n'],
  ])('is repaired by Ctrl-L after %s', (_, noise, key) =>
    withScreen({}, async (screen) => {
      const before = screen.text();
      screen.disturb(noise);
      screen.input.raw = false;
      await screen.until((text) => text !== before, 'the damage');
      await screen.press(key);
      await screen.until((text) => text === before, 'the dashboard');
      expect([screen.alternate(), screen.input.raw]).toEqual([true, true]);
    }),
  );

  it('is repaired when the program continues after a stop from outside', () =>
    withScreen({}, async (screen) => {
      screen.disturb(`${esc}[2J[1]+ Stopped`);
      screen.input.raw = false;
      await screen.sees('Stopped');
      process.emit('SIGCONT');
      await screen.until((text) => text.startsWith(' prod ') && !text.includes('Stopped'), 'the dashboard');
      expect(screen.input.raw).toBe(true);
    }));

  it('takes keys again after a paste that never ended', () =>
    withScreen({}, async (screen) => {
      for (const keys of [`${esc}[200~half`, '\f', 'm']) await screen.press(keys);
      await screen.sees('─ LINKS ');
    }));

  it.each([
    ['outside a field', '', 'h3', 'no field is open'],
    ['of several lines', '/', 'h3\nh4', 'it has several lines'],
    ['that is too long', '/', 'h'.repeat(81), 'at most 80 characters'],
  ])('refuses a paste %s aloud', (_, key, text, why) =>
    withScreen({}, async (screen) => {
      if (key !== '') await screen.press(key);
      await screen.press(`${esc}[200~${text}${esc}[201~`);
      await screen.sees(why);
    }),
  );

  it.each([
    ['Ctrl-Z', '\u001A', 1],
    ['a shell', 's', 0],
  ])('is drawn whole again after %s', (_, key, suspensions) =>
    withScreen({}, async (screen) => {
      screen.forget();
      await screen.press(key);
      await screen.until(() => screen.written().includes('\u001B[?1049h'), 'the alternate screen again');
      await screen.until((text) => text.startsWith(' prod ') && text.includes('q quit'), 'the dashboard');
      expect(screen.suspended).toHaveLength(suspensions);
    }),
  );

  it('shows the first line whole, although keys were echoed before the console read them', () =>
    withScreen({ echoed: 'xxx^[[B' }, (screen) =>
      screen.until((text) => text.startsWith(' prod '), 'the cluster'),
    ));

  it('shows why a change of the command line is impossible', () => {
    const request = { kind: 'add-peer', target: '10.77.0.12', reason: '' } as const;
    return withScreen({ opening: { screen: 'change', request } }, (screen) =>
      screen.sees('This console is read-only.'),
    );
  });

  it('is filled at every size', () =>
    withScreen({ model: models.partition() }, async (screen) => {
      for (const [columns, rows] of [
        [140, 40],
        [40, 15],
        [20, 6],
        [80, 24],
      ] as const) {
        screen.resize(columns, rows);
        const isFull = (text: string) => text.startsWith(' pr') && screen.lines().length === rows;
        await screen.until(isFull, `${columns}x${rows}`);
        expect(screen.lines()[rows - 1]).toBe('');
      }
    }));

  it('gets few bytes for a key, and none for news that change nothing on the screen', () =>
    withScreen({}, async (screen) => {
      screen.forget();
      for (let round = 0; round < 20; round += 1)
        screen.session.set({ ...healthy, view: { ...healthy.view } });
      await screen.press('j');
      await screen.sees('Enter h2 details');
      expect(screen.written().length).toBeLessThan(900);
      expect(screen.written().match(/\u001B\[\?2026h/g)).toHaveLength(1);
    }));

  it('gets lines of text for a screen reader, in the normal screen', () =>
    withScreen({ screenReader: true, rows: 30 }, async (screen) => {
      expect(screen.alternate()).toBe(false);
      expect(screen.text()).not.toMatch(/[┏┃╭│■]/);
    }));
});

describe('keys', () => {
  it('that come at once are followed only where all of them move, or all are Esc', () =>
    withScreen({}, async (screen) => {
      await screen.press('jq');
      await screen.press('mmmmmmmmmmmmqqqqqqqqqq');
      await screen.press(`jj${esc}[B`);
      await screen.sees('Enter h4 details');
      await screen.press('\r');
      await screen.sees('h4 (10.77.0.14)');
      await screen.press('m');
      await screen.sees('─ LINKS ');
      await screen.press(esc + esc);
      await screen.sees('q quit');
    }));

  it('keep the cursor where it was when the first of them came', () =>
    withScreen({}, async (screen) => {
      await screen.press('m');
      await screen.sees('─ LINKS ');
      await screen.press(esc);
      screen.session.set(models.dead());
      await screen.until(
        (text) => /▸ h1 +✔ ready/.test(text) && /h4 +✖ down/.test(text),
        'h1 and its cursor',
      );
    }));

  it.each(['D', 'd', 'R', 'a', 'U'])('that change something say why not in a snapshot: %s', (key) => {
    const copy = {
      kind: 'snapshot',
      takenAt: '2026-11-23 03:02 UTC',
      takenOn: '2026-11-23',
      events: [],
    } as const;
    return withScreen(
      { model: { ...healthy, inventory: { ...healthy.inventory, copy } } },
      async (screen) => {
        await screen.press(key);
        await screen.sees('A snapshot is read-only. To try a change on it: weave-console rehearse FILE');
      },
    );
  });

  it('that do nothing say so, and in the list of actions they find their item', () =>
    withScreen({}, async (screen) => {
      await screen.press('z');
      await screen.sees('z does nothing here.');
      await screen.press(':');
      await screen.sees('ACTIONS');
      await screen.press('m');
      await screen.sees('▸ m     links between all peers');
      await screen.press('\r');
      await screen.sees('─ LINKS ');
    }));

  it('filter the list of actions, where digits choose nothing', () =>
    withScreen({}, async (screen) => {
      await screen.press(':');
      await screen.sees('Type to filter');
      await screen.press('1');
      await screen.sees('Nothing matches.');
      await screen.press('\u007F');
      for (const key of 'lock') await screen.press(key);
      await screen.sees('Filter: lock_');
      expect(screen.lines().filter((line) => line.includes('┃'))).toEqual([
        expect.stringContaining('▸ l     the lock'),
      ]);
    }));

  it('of the screen before it are those in the help', () =>
    withScreen({}, async (screen) => {
      await screen.press('l');
      await screen.sees('r check now');
      await screen.press('?');
      await screen.sees('HELP: the lock screen');
      expect(screen.lines().slice(2, 5).join()).toMatch(/LOOK.*check the lock again/);
      await screen.press('?');
      await screen.sees('r check now');
    }));

  it('filter the peers while they are typed, and Esc brings the former filter back', () =>
    withScreen({}, async (screen) => {
      await screen.press('/');
      await screen.sees('Filter: _');
      await screen.press(`${esc}[200~h3${esc}[31m\r\n${esc}[201~`);
      await screen.sees('No peer matches "h3[31m"');
      for (let key = 0; key < 4; key += 1) await screen.press('\u007F');
      await screen.until((text) => text.includes('10.77.0.13') && !text.includes('10.77.0.12'), 'one row');
      await screen.press('\r');
      await screen.sees('Enter h3 details');
      await screen.press(esc);
      await screen.sees('10.77.0.12');
    }));

  it('copy, read the log and check a peer; the message disappears after 5 s', () =>
    withScreen({}, async (screen) => {
      await screen.press('c');
      await screen.sees('h1: copied');
      await screen.press('\r');
      await screen.sees('h1 (10.77.0.11)');
      await screen.press('o');
      await screen.press('r');
      await screen.sees('Checking now.');
      expect(screen.session.asked).toEqual([`log ${host('h1')}`, `retry ${host('h1')}`]);
      expect(screen.copied).toEqual([expect.stringMatching(/^h1 +✔ ready /)]);
      screen.session.set({ ...healthy, now: NOW + 5_000 });
      await screen.until((text) => !text.includes('Checking now.'), 'no message');
    }));

  it('change nothing in a read-only console', () =>
    withScreen({}, async (screen) => {
      for (const key of ['a', 'd', 'D', 'R', 'B', 'y', 'u']) await screen.press(key);
      await screen.press('?');
      await screen.sees('HELP');
      expect(screen.text()).not.toMatch(/remove|restart|unlock/);
    }));
});
