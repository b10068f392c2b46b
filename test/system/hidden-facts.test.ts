import { expect, it, onTestFinished } from 'vitest';
import { startDemo } from '../../source/demo/cluster.ts';
import { replaceProgram } from '../support/change/change-site.ts';
import { runCli } from '../support/program/cli.ts';
import { readStatus } from '../support/program/status.ts';
import { sampleEvery } from '../support/runner/depth.ts';

/** Returns a function that runs `status` on a healthy demo, in which these programs fail on h2. */
async function withFailing(programs: string, script = 'exit 1') {
  const demo = await startDemo({ scenario: 'healthy', peers: 3, seed: 1 });
  onTestFinished(() => demo.stop());
  for (const name of programs.split(' ')) replaceProgram(demo.testbed.machine('h2'), name, script);
  return (format: string) => runCli(['status', '--once', '--format', format, '--config', demo.configFile]);
}

it.each(
  sampleEvery(3, [
    ['head', 'config'],
    ['awk', 'config'],
    ['systemctl', 'config'],
    ['curl', 'names'],
    ['docker', 'containers'],
    ['ip', 'bridge'],
    ['stat df', 'disk'],
    ['iptables-save', 'firewall'],
    ['date', 'clock'],
    ['sed', 'script'],
    ['sha256sum', 'config'],
    ['timeout', 'containers'],
    ['cat', 'host'],
  ] as const),
)('a failing %s leaves the subject %s not checked, on its host alone', async (programs, subject) => {
  const status = await withFailing(programs);
  const { notChecked = [] } = readStatus((await status('json')).stdout);
  expect(notChecked.map((gap) => gap.subject)).toContain(subject);
  expect(new Set(notChecked.map(({ address }) => address))).toEqual(new Set(['127.77.0.12']));
});

it('a failed reading is in the metrics, with an exit code that lets a script keep them', async () => {
  const status = await withFailing('iptables-save');
  const { code, stdout } = await status('prometheus');
  expect(stdout).toMatch(/^weave_console_healthy\S+ 0$/m);
  expect(stdout).toMatch(/^weave_console_not_checked\S+subject="firewall",cause="failed"\} 1$/m);
  expect([code, (await status('text')).code]).toEqual([0, 8]);
});

it('a probe that is killed halfway counts as no reading', async () => {
  const status = await withFailing('sed', 'kill -9 $PPID');
  const { notChecked } = readStatus((await status('json')).stdout);
  expect(notChecked).toMatchObject([{ address: '127.77.0.12', subject: 'host', cause: 'failed' }]);
});
