import { EventEmitter, once } from 'node:events';
import { Box, Text, useInput } from 'ink';
import { cleanup, render } from 'ink-testing-library';
import { Profiler, useEffect, useState } from 'react';
import { afterEach, describe, expect, it } from 'vitest';
import { Dashboard } from '../../../source/ui/components/dashboard.tsx';
import { KeyBar } from '../../../source/ui/components/key-bar.tsx';
import { Menu } from '../../../source/ui/components/menu.tsx';
import { Pane } from '../../../source/ui/components/pane.tsx';
import { PeerTable } from '../../../source/ui/components/peer-table.tsx';
import { ThemeProvider } from '../../../source/ui/components/theme.tsx';
import { SingleKey } from '../../../source/ui/keys/key-names.ts';
import { thinPane } from '../../../source/ui/pane-content.ts';
import { line, withRight } from '../../../source/ui/text/spans.ts';
import { plain } from '../../support/screens/scenes.ts';

afterEach(cleanup);

const linesOf = (tree: React.ReactElement) => plain(render(tree).lastFrame() ?? '').split('\n');

describe('a pane', () => {
  const content = {
    ...thinPane('links', 20, [line('a line that is too long'), withRight(line('left'), '3s')]),
    footer: withRight(line(' end '), '1-2'),
  };

  it.each([
    [
      'thin',
      false,
      ['╭─ links ──────────╮', '│ a line that is … │', '│ left          3s │', '╰─ end ────── 1-2 ─╯'],
    ],
    [
      'heavy',
      false,
      ['┏━ links ━━━━━━━━━━┓', '┃ a line that is … ┃', '┃ left          3s ┃', '┗━ end ━━━━━━ 1-2 ━┛'],
    ],
    [
      'thin',
      true,
      ['+- links ----------+', '| a line that is ~ |', '| left          3s |', '+- end ------ 1-2 -+'],
    ],
    [
      'heavy',
      true,
      ['== links ===========', '| a line that is ~ |', '| left          3s |', '== end ====== 1-2 =='],
    ],
    ['none', false, ['a line that is …', 'left          3s']],
  ] as const)('has a frame that is %s, in ASCII: %s', (frame, ascii, lines) => {
    expect(
      linesOf(
        <ThemeProvider color={false} ascii={ascii}>
          <Pane {...content} frame={frame} />
        </ThemeProvider>,
      ),
    ).toEqual(lines);
  });

  it.each([
    ['a decision', 'plain', 36],
    ['a warning', 'warning', 33],
    ['a failure', 'critical', 31],
    ['an unknown result', 'unknown', 35],
    ['a success', 'good', 32],
  ] as const)('is coloured for %s, and only if colour is wanted', (_, tone, code) => {
    const painted = (color: boolean) =>
      render(
        <ThemeProvider color={color} ascii={false}>
          <Pane {...content} frame="heavy" tone={tone} />
        </ThemeProvider>,
      ).lastFrame();
    expect(painted(true)).toContain(`\u001B[${code}m┏━`);
    expect(painted(false)).not.toMatch(/\u001B\[[349]\dm/);
  });

  it('paints the sign of a warning yellow, but not its words', () => {
    const { lastFrame } = render(
      <ThemeProvider color ascii={false}>
        <Pane {...content} lines={[line('▲ differs', 'warning')]} />
      </ThemeProvider>,
    );
    expect(lastFrame()).toContain('\u001B[33m▲\u001B[39m differs');
  });
});

const peers = {
  pane: thinPane('peers', 24, [line('a note')]),
  header: line('PEER'),
  rows: ['h1', 'h2'].map((id) => ({ id, line: line(id) })),
};

it('the table of peers has its header, its rows and then its notes', () => {
  const inside = linesOf(<PeerTable {...peers} />).slice(1, -1);
  expect(inside.map((text) => text.slice(2, -1).trim())).toEqual(['PEER', 'h1', 'h2', 'a note']);
});

it('the dashboard fills its height with the bottom row and the last pane at the side', () => {
  const pane = (title: string, width: number, ...texts: string[]) =>
    thinPane(
      title,
      width,
      texts.map((text) => line(text)),
    );
  expect(
    linesOf(
      <Box height={15} flexDirection="column">
        <Dashboard
          kind="dashboard"
          width={36}
          banner={line('locked')}
          top={[pane('a', 12, '1', '2'), pane('b', 12, '3')]}
          peers={peers}
          bottom={[pane('c', 24, '4')]}
          side={[pane('d', 12, '5'), pane('e', 12, '6')]}
        />
      </Box>,
    ),
  ).toEqual([
    'locked',
    '╭─ a ──────╮╭─ b ──────╮╭─ d ──────╮',
    '│ 1        ││ 3        ││ 5        │',
    '│ 2        ││          │╰──────────╯',
    '╰──────────╯╰──────────╯╭─ e ──────╮',
    '╭─ peers ──────────────╮│ 6        │',
    '│ PEER                 ││          │',
    '│ h1                   ││          │',
    '│ h2                   ││          │',
    '│ a note               ││          │',
    '╰──────────────────────╯│          │',
    '╭─ c ──────────────────╮│          │',
    '│ 4                    ││          │',
    '│                      ││          │',
    '╰──────────────────────╯╰──────────╯',
  ]);
});

it('the key bar shows each key with its label, behind its children', () => {
  const keys = [
    { key: 'Enter', label: 'keep' },
    { key: 'Esc', label: 'undo' },
  ];
  expect(
    linesOf(
      <KeyBar keys={keys} width={40}>
        <Text>Filter: db</Text>
      </KeyBar>,
    ),
  ).toEqual([' Filter: db  Enter keep  Esc undo']);
});

describe('a menu', () => {
  const [down, up, home, end, pageDown] = ['B', 'A', 'H', 'F', '6~'].map((code) => `\u001B[${code}`);
  const turn = () => new Promise((resolve) => setImmediate(resolve));

  /** Opens a menu as the console does: not in the handler of a key, but after it. */
  const openMenu = () => {
    const chosen: unknown[] = [];
    const singleKey = new SingleKey();
    const commits = new EventEmitter();
    const Owner = () => {
      const [isOpen, setOpen] = useState(false);
      useInput(() => singleKey.count());
      useEffect(() => queueMicrotask(() => setOpen(true)), []);
      return (
        <Profiler id="menu" onRender={() => commits.emit('commit')}>
          {isOpen && (
            <Menu
              labels={[...'abcdefgh']}
              room={3}
              width={10}
              singleKey={singleKey}
              onSelect={(index) => chosen.push(index)}
              onRefused={() => chosen.push('refused')}
            />
          )}
        </Profiler>
      );
    };
    const { stdin, lastFrame } = render(<Owner />);
    /** Resolves in the very turn of the event loop in which `text` is drawn. */
    const shown = async (text: string) => {
      while (!plain(lastFrame() ?? '').includes(text)) await once(commits, 'commit');
    };
    return { chosen, stdin, lastFrame, shown };
  };

  it.each([
    ['chooses the first item', ['\r'], [0]],
    ['moves by arrows, j and k', [down, 'j', down, 'k', '\r'], [2]],
    ['goes from the first item to the last', [up, '\r'], [7]],
    ['scrolls', [down, down, down, down, '\r'], [4]],
    ['goes to the end, and on from there', [end, up, '\r'], [6]],
    ['goes home', [end, home, '\r'], [0]],
    ['turns a page', [down, pageDown, '\r'], [4]],
    ['follows each move of a burst', [`${down}${down}`, 'jj', '\r'], [4]],
    ['chooses nothing by a digit', ['2'], []],
    ['refuses Enter in a burst', [`${down}\r`], ['refused']],
  ])('%s', async (_, keys, wanted) => {
    const { chosen, stdin, lastFrame, shown } = openMenu();
    await shown('▸ a');
    for (const key of keys) {
      await turn();
      await turn();
      stdin.write(key ?? '');
    }
    await turn();
    expect(chosen).toEqual(wanted);
    if (typeof wanted[0] === 'number')
      expect(plain(lastFrame() ?? '')).toContain(`▸ ${'abcdefgh'[wanted[0]]}`);
  });

  it('takes a key that arrives together with its first frame', async () => {
    const { chosen, stdin, shown } = openMenu();
    await shown('▸ a');
    stdin.write('\r');
    await turn();
    expect(chosen).toEqual([0]);
  });
});
