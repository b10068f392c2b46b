import { spawnSync } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { hookPath } from '../../../source/host/hooks.ts';
import { needs } from '../../support/runner/requirements.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

it("a hook can interrupt its child, even where env can't reset signals", needs('Linux'), () => {
  const { folder, write, remove } = stubHost({
    env: '[ "$1" != --default-signal ] || exit 125; exec /usr/bin/env "$@"',
    timeout: 'exec /usr/bin/timeout "$@"',
  });
  onTestFinished(remove);
  write(hookPath('ready'), `#!/bin/sh\nsh -c 'kill -INT $$; exit 3'\n`, 0o755);
  const script = `. ./lib/hook-run.sh; root=$0 occasion='restart-peer r1 10.0.0.2'; exec_hook ready 20 & wait $!`;
  const { status } = spawnSync('sh', ['-c', script, folder], {
    cwd: 'source/remote/scripts',
    env: { PATH: `${folder}/bin:${process.env.PATH}` },
  });
  expect(status).toBe(130);
});
