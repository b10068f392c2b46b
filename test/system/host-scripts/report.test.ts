import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { commandLine } from '../../../source/remote/command.ts';
import { PROJECTION, projectionPath, reportCommand } from '../../../source/remote/report.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { withoutSystemPath } from '../../support/shell/stub-host.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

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
    for (const name of ['sh', 'env', 'sed', 'tr', 'cat', 'head'])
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
    const line = withoutSystemPath(
      commandLine(reportCommand(peer, { full: true, timeout: 5000 }), { sudo: false }),
    );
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

  const dockerWith = (names: string, plugins = '') =>
    `case $1 in ps) echo '${names}' ;; plugin) echo '${plugins}' ;; *) echo "$*" ;; esac`;
  const inside = (container: string) =>
    `exec ${container} curl -q -sS -g --noproxy * --max-time 5 -H Accept: application/json -w \n%{http_code} 127.0.0.1:6782\n http://127.0.0.1:6782/report\n`;
  const printing = (docker: string) => docker.replace('echo "$*"', () => `printf '%b\\n' "$*"`);

  it.each([
    ['a running weave', dockerWith('web\nweave'), 0, `\n${inside('weave')}`],
    ['a spare', dockerWith('web\nweavedb'), 7, '\n\n000 127.0.0.1:6784\n'],
    ['a Docker that doesn’t answer', 'exit 1', 1, '\n'],
    ['weave in Kubernetes', dockerWith('k8s_weave_weave-net-1'), 1, '\n'],
    ['weave as a plugin', dockerWith('', 'weaveworks/net-plugin:latest true'), 1, '\n'],
  ])('pulls and runs no image on a host without curl: %s', (_, docker, code, output) => {
    expect(run({ docker: printing(docker), weave: 'echo no' })).toEqual([code, output]);
  });

  it('asks the container that the unit names, as root if possible', () => {
    const environmentFile = join(folder.path, 'settings');
    writeFileSync(environmentFile, 'WEAVE_CONTAINER_NAME=net\n');
    const programs = { docker: printing(dockerWith('net')), sudo: `echo "sudo $1"; shift; exec "$@"` };
    expect(run(programs, { user: 'ops', sudo: 'passwordless', environmentFile })).toEqual([
      0,
      `\nsudo -n\n${inside('net')}`,
    ]);
  });
});
