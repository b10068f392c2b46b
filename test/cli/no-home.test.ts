import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

// Only root can become an account without a name. That account may not read the checkout, hence standard input.
it.runIf(process.getuid?.() === 0)('asks an account without a home folder for HOME', () => {
  const args = ['--import', 'data:text/javascript,process.setuid(54321)', '--input-type=module'];
  const ran = spawnSync(process.execPath, args, {
    input: readFileSync('cli.tsx'),
    env: {},
    encoding: 'utf8',
  });
  expect([ran.status, ran.stderr]).toEqual([2, expect.stringMatching(/^weave-console: .*Set HOME.*\n$/)]);
});
