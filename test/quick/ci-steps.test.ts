import { spawnSync } from 'node:child_process';
import { describe, expect, it, onTestFinished } from 'vitest';
import { needs } from '../support/runner/requirements.ts';
import { temporaryFolder } from '../support/ssh/keys.ts';

const bash = (...args: readonly string[]) => {
  const { status, stdout, stderr } = spawnSync('bash', args, { encoding: 'utf8' });
  return { status, stdout, stderr };
};

const STAND_INS = `
. .ci/steps.sh
fails_halfway() { echo ran first half; sh -c 'exit 7'; echo ran second half; }
interrupts() { kill -INT $$; }
setup tools -- echo ran tools
setup broken-tools -- false
step one tools -- echo 'ran one  word'
step halfway -- fails_halfway
step needy tools broken-tools -- echo ran needy
step two tools -- echo ran two
run_steps "$@"`;

const COMMIT =
  'git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -q --allow-empty -m test';

/** Runs the steps of a script, and returns what ran and what the report says has not passed. */
const run = (names: readonly string[], script = STAND_INS) => {
  const { status, stdout } = bash('-c', script, 'ci', ...names);
  const [, problems] = stdout.trimEnd().split('== not passed\n');
  return { status, ran: stdout.match(/(?<=^ran ).*/gm), problems: problems?.split('\n') };
};

describe('the steps of CI', needs('Linux'), () => {
  it('run as named, in their own order, and after one setup', () => {
    expect(run(['two', 'one', 'two'])).toEqual({
      status: 0,
      ran: ['tools', 'one  word', 'two'],
      problems: undefined,
    });
  });

  it('all run without a name, stop at their first failed command, and report every failure at the end', () => {
    expect(run([])).toEqual({
      status: 1,
      ran: ['tools', 'one  word', 'first half', 'two'],
      problems: [
        'halfway failed with exit code 7.',
        'broken-tools failed with exit code 1.',
        'needy did not run, because it needs broken-tools.',
        'To repeat these steps:',
        '  ci halfway needy',
      ],
    });
  });

  it('end at Ctrl-C, and name those that are left', () => {
    expect(run([], STAND_INS.replace('-- fails_halfway', '-- interrupts'))).toEqual({
      status: 130,
      ran: ['tools', 'one  word'],
      problems: ['To repeat these steps:', '  ci halfway needy two'],
    });
  });

  it('name the tests that have failed below their own step', () => {
    const script = STAND_INS.replace('echo ran first half', 'echo a.test.ts >>"$FAILED_TESTS"');
    expect(run([], script).problems?.slice(0, 4)).toEqual([
      'halfway failed with exit code 7.',
      '  a.test.ts',
      'broken-tools failed with exit code 1.',
      'needy did not run, because it needs broken-tools.',
    ]);
  });

  it('can be named by their group', () => {
    const script = STAND_INS.replace('step one', 'step real/one').replace('step two', 'step real/two');
    expect(run(['real'], script).ran).toEqual(['tools', 'one  word', 'two']);
  });

  it.each<[string, string, string[], string[]]>([
    ['go on with those that have not passed, and their setup', ':', [], ['first half', 'tools']],
    ['run again if they are named', ':', ['two'], ['tools', 'two']],
    ['begin anew for another commit', COMMIT, [], ['tools', 'one  word', 'first half', 'two']],
    ['begin anew beside an uncommitted file', 'touch new', [], ['tools', 'one  word', 'first half', 'two']],
  ])('%s', needs('git'), (_, meanwhile, names, ran) => {
    const { path, remove } = temporaryFolder();
    onTestFinished(remove);
    const after = (command: string) =>
      STAND_INS.replace('run_steps', `cd ${path}; ${command}; remember_passes; run_steps`);
    run([], after(`git init -q; ${COMMIT}`));
    expect(run(names, after(meanwhile)).ran).toEqual(ran);
  });

  it.each(['tools', 'on', 'one halfway', '*', ''])('do not begin if one is called %j', (name) => {
    expect(bash('-c', STAND_INS, 'ci', 'one', name)).toEqual({
      status: 2,
      stdout: '',
      stderr: `There is no step "${name}", so nothing was run. The steps are:\n  one halfway needy two\n`,
    });
  });
});
