import { describe, expect, it } from 'vitest';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { buildProcedure } from '../../../source/change/build-procedure.ts';
import { openRun } from '../../../source/change/engine/open-run.ts';
import type { Arguments, Lookups, StoredParams } from '../../../source/change/params.ts';
import { assignWords, defineParams, formatArguments } from '../../../source/change/params.ts';
import { defineProcedure } from '../../../source/change/procedure.ts';
import { rollbackParams } from '../../../source/change/procedures/params/upgrade.ts';
import { rollingRestart } from '../../../source/change/procedures/rolling-restart.ts';
import { finalCheck, preCheck } from '../../../source/change/steps/builders.ts';
import { editSettingsSteps } from '../../../source/change/steps/edit-settings.ts';
import { hostsToRead } from '../../../source/change/steps/reads.ts';
import { assignVariables } from '../../../source/host/startup/settings-edit.ts';
import { boundedNotes } from '../../../source/lock/record.ts';
import { peer } from '../../support/cluster/world.ts';
import { five } from '../../support/plans/steps.ts';

const params = defineParams({
  args: {
    level: { syntax: '<LEVEL>', description: 'how much to log' },
    parts: { syntax: '[PART...]', description: 'only these parts' },
    until: { syntax: '--until <TIME>', description: 'when to end' },
    quiet: { syntax: '--quiet', description: 'tell nobody' },
  },
  example: { level: 'debug' },
  parse: (args) => {
    if (!['debug', 'info'].includes(args.level)) throw new UsageProblem(`"${args.level}" is no level.`);
    return args;
  },
});
const store = (args: Arguments) => params.resolve(args, {} as Lookups) as StoredParams;
const all = { level: 'debug', parts: ['dns', 'ipam'], until: 'noon today', quiet: true };

describe('declared arguments', () => {
  it.each([
    [
      'only the required one',
      { level: 'info' },
      { level: 'info', parts: [], until: undefined, quiet: false },
      ['info'],
    ],
    ['one of each kind', all, all, ['debug', 'dns', 'ipam', '--until', 'noon today', '--quiet']],
  ])('survive a lock record, and are typed again the same way: %s', (_, given, parsed, words) => {
    const saved = boundedNotes(store(given).saved);
    expect(params.restore({ saved })).toEqual(parsed);
    expect(formatArguments(params.args, params.toArguments(saved))).toEqual(words);
  });

  it.each([
    ['a missing argument', {}, 'The argument LEVEL is missing.'],
    ['what the procedure rejects', { level: 'loud' }, '"loud" is no level.'],
    [
      'a value that a lock record would cut',
      { level: 'info', until: 'x'.repeat(256) },
      'more than 255 characters',
    ],
    ['a control character', { level: 'info', until: 'a\u001bb' }, 'another control character'],
  ])('reject %s', (_, given, message) => expect(() => store(given)).toThrow(message));

  it.each([
    ['has none', {}],
    ['has dropped an option', { 'arg:level': ['info'], 'arg:parts': [], 'arg:quiet': [] }],
    ['has a value that the procedure rejects', { ...store(all).saved, 'arg:level': ['; reboot'] }],
  ])('are not restored from a lock record that %s', (_, saved) =>
    expect(params.restore({ saved })).toBeUndefined(),
  );

  it('take the words of a command line in their order, and leave the surplus', () => {
    expect(assignWords(params.args, ['info', 'dns', 'ipam'])).toEqual({
      args: { level: 'info', parts: ['dns', 'ipam'] },
      rest: [],
    });
    expect(assignWords(rollbackParams.args, ['h1', 'h2'])).toEqual({ args: { peer: 'h1' }, rest: ['h2'] });
  });
});

it('a procedure made of the shared blocks records its arguments before its first step, and reads what its checks name', () => {
  const spec = defineProcedure({
    kind: 'log-level',
    command: 'log-level',
    description: 'set the log level',
    scope: 'cluster',
    params,
    build: ({ id, members, params: { level } }) => {
      const { preconditions, saveState, turns, finalChecks } = rollingRestart(members, {
        pauseForReboot: false,
      });
      const edit = {
        name: 'set',
        title: `Set ${level}`,
        edit: () => assignVariables(new Map([['LEVEL', level]])),
      };
      return {
        title: `Set ${level}`,
        steps: (saved) => [
          preCheck({ why: '', preconditions, saveState }),
          ...members.flatMap((member) => editSettingsSteps(id, member, edit)),
          ...turns(saved),
          finalCheck({ preconditions: finalChecks }),
        ],
      };
    },
  });
  const procedure = buildProcedure(spec, five.slice(0, 2).map(peer), null, 'r1', { params: store(all) });
  const [, [first]] = openRun('r1', procedure, 0);
  expect(first).toEqual({ kind: 'record', step: 'preflight', saved: store(all).saved });
  expect(
    procedure
      .steps({ 'application-hosts': [] })
      .map((step) => `${step.id}: ${hostsToRead(step).toSorted().join(' ')}`.replaceAll('10.77.0.1', 'h')),
  ).toEqual([
    'preflight: h1 h2',
    'traffic: ',
    'set:h1: h1',
    'set:h2: h2',
    'stop:h1: h1 h2',
    'start:h1: h1',
    'traffic:h1: ',
    'stop:h2: h1 h2',
    'start:h2: h2',
    'traffic:h2: ',
    'summary: h1 h2',
  ]);
});
