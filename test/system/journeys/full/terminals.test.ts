import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type DemoCluster, startDemo } from '../../../../source/demo/cluster.ts';
import { fits, gaveBack, keys } from '../../../support/program/journey.ts';
import { openScreen, type Screen } from '../../../support/program/pty.ts';

/** Whether a colour is set in what was written: SGR 30 to 49, or 90 to 107. */
const isColored = (raw: string): boolean =>
  [...raw.matchAll(/\u001b\[([\d;:]*)m/g)]
    .flatMap(([, list = '']) => list.split(/[;:]/).map(Number))
    .some((style) => (style >= 30 && style <= 49) || (style >= 90 && style <= 107));

describe('the console', () => {
  let demo: DemoCluster;
  beforeAll(async () => {
    demo = await startDemo({ scenario: 'partition', seed: 1, interval: 500 });
  });
  afterAll(() => demo.stop());

  /** Opens it, shows the links, and leaves by `q`; all that it wrote. */
  const visit = async (
    args: readonly string[],
    env: Record<string, string>,
    links: RegExp,
    also: (screen: Screen) => Promise<unknown> = async () => {},
  ): Promise<string> => {
    const screen = openScreen(['--config', demo.configFile, ...args], { columns: 100, rows: 24 }, env);
    try {
      await screen.until(/findings?\b|SPLIT/);
      screen.type('m');
      await screen.until(links);
      await also(screen);
      screen.type('q');
      expect(await screen.ended).toBe(0);
      expect(gaveBack(screen.raw())).toBe(true);
      return screen.raw();
    } finally {
      screen.kill();
    }
  };

  const signs = /LINKS[\s\S]*h1 +· +● +● +✖ +✖/;
  const ascii = /LINKS[\s\S]*h1 +\. +# +# +x +x/;
  it.each([
    ['a usual terminal', [], {}, signs, true],
    ['NO_COLOR', [], { NO_COLOR: '1', FORCE_COLOR: '3', COLORTERM: 'truecolor' }, signs, false],
    ['--ascii --no-color', ['--ascii', '--no-color'], {}, ascii, false],
    ['a C locale', [], { LANG: 'C' }, ascii, true],
  ] as const)('heeds %s', async (_, args, env, links, colored) => {
    const raw = await visit(args, env, links);
    expect(isColored(raw)).toBe(colored);
    if (links === ascii) expect(raw).toMatch(/^[\u0000-\u007f]*$/);
  });

  it('is interactive although CI is set, at any size', () =>
    visit([], { CI: 'true', CONTINUOUS_INTEGRATION: '1' }, signs, async (screen) => {
      for (const [columns, rows] of [
        [30, 6],
        [1, 1],
        [100, 24],
      ] as const)
        screen.resize(columns, rows);
      await screen.until((text) => /─ LINKS/.test(text) && fits(screen) === 'fits');
      screen.type(keys.esc);
      await screen.until(/q quit/);
    }));

  it.each([['the console'], ['the demo']] as const)('TERM=dumb: %s refuses in one line', async (what) => {
    const args = what === 'the demo' ? ['demo'] : ['--config', demo.configFile];
    const screen = openScreen(args, { columns: 200, rows: 24 }, { TERM: 'dumb' });
    expect(await screen.ended).toBe(2);
    expect(screen.raw()).toMatch(/^weave-console: [^\u001b\r\n]* needs a terminal[^\u001b\r\n]*\r\n$/);
  });
});
