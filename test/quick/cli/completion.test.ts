import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { completionScripts } from '../../../source/cli/completion/command.ts';
import { complete, type LocalNames } from '../../../source/cli/completion/complete.ts';
import { createProgram } from '../../../source/cli/program.ts';
import { needs } from '../../support/runner/requirements.ts';

const ignore = () => {};
const program = createProgram('0', ignore, ignore);
const entry = (name: string, ...addresses: string[]) => ({
  name,
  config: { hosts: addresses.map((address) => ({ address })) },
});
const log = (run: string, cluster: string, isDemo = false) => ({
  run,
  cluster,
  isDemo,
  began: '',
  lock: run,
  firstLine: '',
});
const local: LocalNames = {
  clusters: (config) =>
    config === 'one.json'
      ? [entry('only', 'o1')]
      : [
          entry('prod', 'p1', 'p2'),
          entry('stage', 's1'),
          entry('$(x) y', 'x1'),
          { name: 'lab', problem: 'wrong' },
        ],
  logs: () => [log('aa1', 'prod'), log('bb2', 'stage'), log('dd3', 'demo-healthy', true)],
};

describe('what may follow', () => {
  it.each([
    ['a command', 'pl', 'plan'],
    ['a cluster in place of a command', 'pro', 'prod'],
    ['a change', 'plan rese', 'reset'],
    ['a choice', 'demo --scenario dr', 'drift'],
    ['an option, after a value', 'demo --scenario drift --sc', '--scenario'],
    ['no hidden command', 'lock sh', ''],
    ['a command after a value that is like one', '--cluster plan de', 'demo'],
    ['nothing for free text', 'remove-dead --reason ', ''],
    ['nothing where the shell offers files', 'open ', ''],
    ['the clusters whose names need no quotes', '--cluster ', 'prod stage lab'],
    ['a cluster as an argument', 'status s', 'stage'],
    ['no second cluster', 'status prod ', ''],
    ['no cluster with --all', 'status --all ', ''],
    ['a cluster to remove', 'config remove ', 'prod stage lab'],
    ['the cluster before a peer', 'remove ', 'prod stage lab'],
    ['the peers of that cluster', 'remove prod ', 'p1 p2'],
    ['the peers of --cluster', '--cluster stage remove ', 's1'],
    ['the peers of --cluster=, as bash splits it', 'remove --cluster = stage ', 's1'],
    ['the peers of --cluster=, as one word', 'remove --cluster=stage ', 's1'],
    ['the peers of the only cluster of --config', 'restart --config one.json ', 'o1'],
    ['the peers of --peers', 'restart --peers a,b ', 'a b'],
    ['the peers in a plan', 'plan restart prod ', 'p1 p2'],
    ['no second peer', 'remove prod p1 ', ''],
    ['another host where two are needed', 'replace prod p1 ', 'p2'],
    ['no peer for a change of all', 'restart --all prod ', ''],
    ['no peers of a wrong entry', 'remove lab ', ''],
    ['real changes, newest first', 'history show ', 'last bb2 aa1'],
    ['the changes of a cluster', 'history show prod ', 'last aa1'],
    ['the changes in the demo', 'history show --demo ', 'last dd3'],
  ])('%s', (_, line, offered) => {
    expect(complete(program, line.split(' '), local).join(' ')).toBe(offered);
  });

  it('the peers of the cluster that the environment names', () => {
    expect(complete(program, ['remove', ''], local, 'stage')).toEqual(['s1']);
  });
});

describe.each([
  [
    'zsh',
    ['-f', '-c'],
    'compdef() { :; }; compadd() { print -l -- $offered; }; SCRIPT; words=(weave-console remove ""); CURRENT=3; _weave_console',
  ],
  ['fish', ['--no-config', '-c'], 'SCRIPT; complete -C "weave-console remove "'],
] as const)('the script for %s', (shell, flags, line) => {
  it('passes the empty word at the cursor, too', needs(shell), ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), 'weave-console-completion-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'weave-console'), '#!/bin/sh\necho "$#-$3"\n', { mode: 0o755 });
    const env = { PATH: `${folder}:${process.env.PATH}`, HOME: folder };
    const script = line.replace('SCRIPT', () => completionScripts[shell]);
    expect(execFileSync(shell, [...flags, script], { encoding: 'utf8', env })).toBe('4-remove\n');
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
