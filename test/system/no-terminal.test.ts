import { describe, expect, it } from 'vitest';
import { runCli } from '../support/program/cli.ts';

const bare = '--peers 127.0.0.1,127.0.0.2';

describe('without a terminal', () => {
  it.each([
    [`restart 127.0.0.1 ${bare}`, `weave-console plan restart 127.0.0.1 ${bare}`],
    [`restart --all ${bare}`, `weave-console plan restart --all ${bare}`],
    [`sync ${bare}`, `weave-console plan sync ${bare}`],
    [`${bare} --port 2222 add 127.0.0.3`, `weave-console plan add 127.0.0.3 ${bare} --port 2222`],
    [`resume ${bare}`, `weave-console lock ${bare}`],
  ])('%s changes nothing and names another command: %s', async (line, instead) => {
    const { code, stdout, stderr } = await runCli(line.split(' '));
    expect([code, stdout]).toEqual([2, '']);
    expect(stderr).toContain('needs a terminal. ');
    expect(stderr.endsWith(`: ${instead}\n`)).toBe(true);
  });
});
