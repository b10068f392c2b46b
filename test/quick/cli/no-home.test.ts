import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { needs } from '../../support/runner/requirements.ts';

// Only root can become an account without a name. That account may not read the checkout, hence standard input.
it('asks an account without a home folder for HOME', needs('root'), () => {
  const args = ['--import', 'data:text/javascript,process.setuid(54321)', '--input-type=module'];
  const ran = spawnSync(process.execPath, args, {
    input: readFileSync('cli.tsx'),
    env: {},
    encoding: 'utf8',
  });
  expect([ran.status, ran.stderr]).toEqual([2, expect.stringMatching(/^weave-console: .*Set HOME.*\n$/)]);
});
