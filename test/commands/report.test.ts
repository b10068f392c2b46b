import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { commandLine } from '../../source/commands/command.ts';
import { PROJECTION, projectionPath, reportCommand } from '../../source/commands/report.ts';
import { inventoryPeer } from '../support/inventory-peer.ts';
import { temporaryFolder } from '../support/keys.ts';

it('asks for the projection that a real weave 2.8.1 answered', () => {
  const recorded = readFileSync('test/fixtures/traces/16-http/report-projection.template.txt', 'utf8');
  expect(PROJECTION).toBe(recorded.trimEnd());
  expect(projectionPath).toMatch(/^\/report\?format=[!-~]+$/);
  expect(new URL(projectionPath, 'http://weave').searchParams.get('format')).toBe(PROJECTION);
});

describe('the command on the host', () => {
  let folder: ReturnType<typeof temporaryFolder>;
  beforeEach(() => {
    folder = temporaryFolder();
    for (const name of ['sh', 'env'])
      symlinkSync(
        execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim(),
        join(folder.path, name),
      );
  });
  afterEach(() => folder.remove());

  const run = (programs: Readonly<Record<string, string>>, given = {}) => {
    for (const [name, script] of Object.entries(programs))
      writeFileSync(join(folder.path, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const peer = inventoryPeer({ weave: join(folder.path, 'weave'), ...given });
    const line = commandLine(reportCommand(peer, { full: true, timeout: 5000 }), { sudo: false });
    const env = { PATH: folder.path };
    const { status, stdout } = spawnSync(join(folder.path, 'sh'), ['-c', line], { encoding: 'utf8', env });
    return [status, stdout];
  };

  it('asks by curl at the status port, then at the control port, without proxy or ~/.curlrc', () => {
    const curl = `for last; do :; done
case $last in *6782*) printf '\\n000 A\\n'; exit 7 ;; *) printf '%s|' "$@"; printf '\\n200 B\\n' ;; esac`;
    expect(run({ curl, weave: 'echo no' })).toEqual([
      0,
      `\n\n000 A\n-q|-sS|-g|--noproxy|*|--max-time|5|-H|Accept: application/json|-w|\\n%{http_code} 127.0.0.1:6784\\n|http://127.0.0.1:6784/report|\n200 B\n`,
    ]);
  });

  it('stops if something listens but doesn’t answer', () => {
    expect(run({ curl: 'echo once; exit 28', weave: 'echo no' })).toEqual([28, '\nonce\n']);
  });

  it('runs `weave report` only without curl, as root if possible', () => {
    const weave = `echo "$WEAVE_HTTP_ADDR $*"; exit 7`;
    expect(run({ weave })).toEqual([7, '\n127.0.0.1:6784 report\n\n200 weave report\n']);
    const sudo = `echo "sudo $1"; shift; exec "$@"`;
    expect(run({ weave, sudo }, { user: 'ops', sudo: 'passwordless' })).toEqual([
      7,
      '\nsudo -n\n127.0.0.1:6784 report\n\n200 weave report\n',
    ]);
  });
});
