import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Command, Option } from 'commander';
import { afterAll, describe, expect, it } from 'vitest';
import { complete, completionScripts } from '../../source/cli/completion.ts';

const program = new Command('weave-console').option('--cluster <NAME>').option('--ascii');
program.command('plan').addArgument(new Argument('<CHANGE>').choices(['add', 'reset']));
program.command('remove-dead').alias('reclaim').option('--reason <TEXT>');
program.command('demo').addOption(new Option('--scenario <NAME>').choices(['drift', 'dead-peer']));
const lock = program.command('lock');
lock.command('show', { hidden: true }).option('--old');

describe('what may follow', () => {
  it.each([
    [['pl'], ['plan']],
    [['plan', 're'], ['reset']],
    [['demo', '--scenario', 'dr'], ['drift']],
    [['demo', '--scenario', 'drift', '--s'], ['--scenario']],
    [['reclaim', '--r'], ['--reason']],
    [['lock', 's'], []],
    // The value of an option is no command.
    [['--cluster', 'plan', 'de'], ['demo']],
    [['remove-dead', '--reason', ''], []],
    [
      ['--cluster', ''],
      ['prod', 'stage'],
    ],
    [['--cluster', 's'], ['stage']],
  ])('%j', (words, offered) => {
    expect(complete(program, words, () => ['prod', 'stage'])).toEqual(offered);
  });
});

describe('the script for bash', () => {
  const folder = mkdtempSync(join(tmpdir(), 'weave-console-completion-'));
  afterAll(() => rmSync(folder, { recursive: true }));

  it('asks the program with the words up to the cursor, and runs nothing that it answers', () => {
    writeFileSync(join(folder, 'completion.bash'), completionScripts.bash);
    const stub = join(folder, 'weave-console');
    writeFileSync(stub, `#!/bin/sh\nprintf '%s\\n' "$*" 'x$(touch ${folder}/ran)'\n`);
    chmodSync(stub, 0o755);
    const words = ['weave-console', 'plan', 're', 'later'];
    const answered = execFileSync(
      'bash',
      [
        '--norc',
        '-c',
        `source "$0/completion.bash"; COMP_WORDS=("$@"); COMP_CWORD=2; _weave_console; printf '%s\\n' "\${COMPREPLY[@]}"`,
        folder,
        ...words,
      ],
      { encoding: 'utf8', env: { PATH: `${folder}:${process.env.PATH}` } },
    );
    expect(answered.split('\n').slice(0, 2)).toEqual(['complete -- plan re', `x$(touch ${folder}/ran)`]);
    expect(() => execFileSync('ls', [join(folder, 'ran')], { stdio: 'ignore' })).toThrow();
  });
});
