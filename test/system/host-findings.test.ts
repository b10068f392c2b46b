import { describe, expect, it } from 'vitest';
import { startDemo } from '../../source/demo/cluster.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import type { Testbed } from '../../source/demo/testbed.ts';
import { runCli } from '../support/program/cli.ts';
import { fixes, found, readStatus } from '../support/program/status.ts';

/** `status --once` on a demo whose hosts were changed behind weave's back. */
const look = async (scenario: ScenarioName, change: (testbed: Testbed) => void, format = '--json') => {
  const demo = await startDemo({ scenario, seed: 1 });
  try {
    change(demo.testbed);
    return await runCli(['status', '--once', format, '--config', demo.configFile]);
  } finally {
    await demo.stop();
  }
};

const append = (testbed: Testbed, index: number, lines: string): void => {
  const files = testbed.peers[index]?.files;
  files?.write(hostPaths.environmentFile, `${files.read(hostPaths.environmentFile)}${lines}`);
};

describe('what only the hosts can tell', () => {
  it('another password and a name that does not resolve, before anything is restarted', async () => {
    const { code, stdout } = await look('healthy', (testbed) => {
      for (const index of [0, 1, 2, 3, 4])
        append(testbed, index, `WEAVE_PASSWORD="${index === 2 ? 'hunter3' : 'hunter2'}"\n`);
      const [, second] = testbed.peers;
      if (second !== undefined) testbed.writeList(second, [...testbed.addresses.slice(0, 4), 'nosuchhost']);
      append(testbed, 1, "WEAVE_PASSWORD='hunter2'\n");
    });
    expect(stdout).not.toContain('hunter');
    const document = readStatus(stdout);
    expect(found(document)).toEqual([
      'warning password-mismatch: 13',
      'warning list-drift: 12',
      'warning list-unresolvable: 12',
      'info password-readable: 11 12 13 14 15',
    ]);
    expect(fixes(document)).toEqual(['align', 'align', 'align']);
    expect(stdout).not.toMatch(/[0-9a-f]{64}/);
    expect(code).toBe(3);
  });

  it('what an earlier weave left on hosts of a cluster to be made', async () => {
    const { stdout, code } = await look(
      'fresh-hosts',
      ({ peers: [first] }) => {
        if (first !== undefined) first.host.bridge = '8a:5c:00:11:22:33';
      },
      '--plain',
    );
    expect(stdout).toContain('\nno cluster yet: weave runs on no host\n');
    expect(stdout).toContain('  blocked now: h1 still has a weave bridge.');
    expect(stdout).toMatch(/^h1 +127\.77\.0\.11 +not installed /m);
    expect(stdout).toMatch(/^warning: h1 has old weave data$/m);
    expect(stdout).toContain('It still has a weave bridge, and with it the old name and addresses.');
    expect(code).toBe(4);
  });
});
