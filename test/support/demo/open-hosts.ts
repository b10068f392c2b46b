import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Result } from '../../../source/demo/programs/command.ts';
import { standIns } from '../../../source/demo/sandbox/sandbox.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { setUpScenario } from '../../../source/demo/scenarios.ts';
import { Testbed } from '../../../source/demo/testbed.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';

/** The hosts of a demo without SSH servers. */
export type TestHosts = {
  readonly testbed: Testbed;
  /** Calls a stand-in program directly, and lets simulated time pass until it ends. */
  run(host: string, line: string): Promise<Result>;
  close(): void;
};

export const openHosts = async (scenario: ScenarioName, peers = 5): Promise<TestHosts> => {
  const folder = mkdtempSync(join(tmpdir(), 'weave-demo-test-'));
  writeFileSync(join(folder, 'requests'), '');
  mkdirSync(join(folder, 'bin'));
  const testbed = new Testbed(seededRandom(7), Date.UTC(2026, 10, 22), folder);
  testbed.populate(peers, 2, '2.8.1');
  await setUpScenario(scenario, testbed);
  return {
    testbed,
    run: (host, line) => {
      const [name = '', ...args] =
        line.match(/'[^']*'|\S+/g)?.map((word) => word.replace(/^'(.*)'$/, '$1')) ?? [];
      const standIn = standIns[name];
      if (standIn === undefined) throw new Error(`no stand-in for ${name}`);
      return testbed.complete(Promise.resolve(standIn(testbed.machine(host), args)));
    },
    close: () => rmSync(folder, { recursive: true, force: true }),
  };
};
