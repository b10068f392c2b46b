import { describe, expect, it } from 'vitest';
import { formatLine, render } from '../../../../source/base/text/render.ts';
import { describeChange } from '../../../../source/change/describe/describe.ts';
import { describeGivingUp, describeGoingOn } from '../../../../source/change/describe/ways-out.ts';
import { hostsInTheWay } from '../../../../source/change/engine/absence.ts';
import { openPlan } from '../../../../source/change/engine/open-run.ts';
import { stateToRecord } from '../../../../source/change/engine/run-steps.ts';
import { buildHandover } from '../../../../source/change/history/handover.ts';
import { buildChangeRecord } from '../../../../source/change/history/record.ts';
import { changeState } from '../../../../source/change/saved-state.ts';
import { partialRetryTitle } from '../../../../source/change/steps/step.ts';
import { stepsTitle } from '../../../../source/change/tasks/tasks.ts';
import { header } from '../../../../source/ui/header.ts';
import { plainText } from '../../../../source/ui/text/spans.ts';
import { host, notInspected, stepOf } from '../../../support/cluster/world.ts';
import {
  lockRecord,
  type PlayedChange,
  playChange,
  procedureFor,
} from '../../../support/plans/played-change.ts';
import { changeOf, five, worldAt } from '../../../support/plans/steps.ts';
import { models } from '../../../support/screens/samples.ts';
import { screenContextFor } from '../../../support/screens/scenes.ts';

const removal = () => playChange(procedureFor('remove-peer', host('h3')));
const addition = () => playChange(procedureFor('add-peer', host('h6')));

/** Makes a host fail for good, whatever the recorded commands do to it afterwards. */
function lose(change: PlayedChange, name: string): PlayedChange {
  const { fixture, pass } = change;
  change.pass = (seconds) => {
    fixture.readings.set(host(name), notInspected(name));
    if (host(name) in fixture.reports) fixture.reports = { ...fixture.reports, [host(name)]: 'timeout' };
    else fixture.outside = { [host(name)]: null };
    pass(seconds);
  };
  change.pass();
  return change;
}

const panelOf = (change: PlayedChange) => {
  const { run, steps, now, log } = change.snapshot();
  return describeChange(run, steps, now, { log });
};
const textOfPanel = (change: PlayedChange) =>
  panelOf(change)
    .lines.map(({ text }) => text)
    .join('\n');
const actionsOf = (change: PlayedChange) => panelOf(change).actions.map(({ action }) => action);
const goOnWithout = (change: PlayedChange, name: string) =>
  change.send({ kind: 'go-on-without', hosts: [host(name)] });
const recordOf = (change: PlayedChange) => buildChangeRecord(change.snapshot().log);
const nextOf = (change: PlayedChange) => recordOf(change)?.next.map(formatLine).join(' ');

describe('a host that dies during a change', () => {
  it.each([
    ['whose result is awaited', () => lose(removal().until('reset', 'verifying'), 'h2')],
    [
      'that is blocked',
      () => lose(removal().until(`list:${host('h1')}`, 'ready'), 'h2').until(`list:${host('h2')}`, 'blocked'),
    ],
    [
      'whose result is unknown',
      () => lose(removal().until('reset', 'verifying'), 'h2').until('reset', 'uncertain'),
    ],
  ])('is named by a step %s, which offers to go on without it', (_, play) => {
    const change = play();
    expect(hostsInTheWay(change.snapshot().run)).toEqual([host('h2')]);
    expect(panelOf(change).lines.map(({ text }) => text)).toContainEqual(
      expect.stringMatching(/h2.* This step waits for it\./),
    );
    expect(actionsOf(change)).toEqual(expect.arrayContaining(['without', 'give-up']));
    expect(actionsOf(change)).not.toContain('override');
  });

  it('gets no further step, and the record says what it still needs', () => {
    const change = lose(removal().until('reset', 'verifying'), 'h2');
    goOnWithout(change, 'h2');
    change.until('end', 'done');
    expect(change.ran.filter((step) => step.includes(host('h2')))).toEqual([]);
    expect(recordOf(change)).toMatchObject({
      result: 'done',
      accepted: ['h2 does not answer. A person decided to go on without it.'],
      remaining: [expect.stringMatching(/^When h2 is back, remove h3 from PEERS there/)],
    });
    expect(nextOf(change)).toBe("h2 doesn't answer. If h2 is dead for good: weave-console remove-dead h2");
  });

  it('may hold the addresses of the peer that was reset, and the question says so', () => {
    const says = (change: PlayedChange) =>
      describeGoingOn(change.snapshot().run, [host('h2')])
        .map((text) => render(text))
        .join(' ');
    expect(says(lose(removal().until('reset', 'verifying'), 'h2'))).toContain(
      'may have got the addresses of',
    );
    expect(says(lose(removal().until('disable', 'ready'), 'h2'))).not.toContain('may have got');
  });

  it('ends the change if that needs it, before PEERS loses a peer that still owns addresses', () => {
    const change = lose(removal().until('disable', 'ready'), 'h3');
    goOnWithout(change, 'h3');
    expect(change.ran).toEqual([]);
    expect(recordOf(change)).toMatchObject({ end: 'untouched' });
    expect(nextOf(change)).toMatch(/^If h3 is dead for good: weave-console remove-dead h3 /);
    expect(actionsOf(change)).toContain('remove-dead');
  });

  it('keeps a change about itself from ending as plain done', () => {
    const change = lose(addition().until(`connect:${host('h1')}`, 'ready'), 'h6').until('summary', 'blocked');
    goOnWithout(change, 'h6');
    change.until('end', 'done');
    expect(recordOf(change)).toMatchObject({ result: 'finished, but its host is lost', isProved: undefined });
    const screen = screenContextFor({ model: models.healthy(), change, at: { screen: 'change' } }, 80, 24);
    expect(plainText(header(screen))).toContain('▲ the change left problems');
  });

  it('can not be a host that answers', () => {
    const change = lose(removal().until('reset', 'verifying'), 'h2');
    const before = change.snapshot().run;
    goOnWithout(change, 'h4');
    expect(change.snapshot().run).toBe(before);
  });
});

describe('giving a change up', () => {
  it('says what is half done and the way back, and is on record', () => {
    const change = addition().until(`list:${host('h1')}`, 'ready');
    expect(
      describeGivingUp(change.snapshot().run)
        .slice(1)
        .map((text) => render(text)),
    ).toEqual([
      'Done: Configure h6, Start weave on h6.',
      'Not done: Update PEERS on 5 peers, Connect 5 peers to h6, Final check.',
      `To do what is left: weave-console add ${host('h6')}.`,
      `To go back instead: weave-console remove ${host('h6')}.`,
    ]);
    change.send({ kind: 'give-up' });
    expect(change.snapshot().log.at(-1)).toMatchObject({ kind: 'closed', released: true, givenUp: true });
    expect(actionsOf(change)).toEqual(['back', 'copy', 'close']);
  });

  it('is refused while a command runs', () => {
    const change = removal().until('reset', 'running');
    change.send({ kind: 'give-up' });
    expect([change.snapshot().run.ended, actionsOf(change)]).toEqual([null, ['pause']]);
  });
});

/** Continues a change on another machine. `sent` says whether the command of its step may have run. */
function resumed(change: PlayedChange, sent: 'earlier' | 'this'): PlayedChange {
  const { run, steps, log } = change.snapshot();
  const id = steps[run.at]?.id ?? '';
  const step = {
    index: run.at,
    of: steps.length,
    place: { index: run.at, of: steps.length },
    id,
    sent,
    notes: stateToRecord(run),
    handover: buildHandover(run, log),
  };
  return playChange(run.procedure, {
    fixture: change.fixture,
    resumes: { lock: { ...lockRecord, step }, log: [] },
  });
}

describe('the titles of steps', () => {
  const additionWithout = (name: string) => {
    const change = lose(addition().until(`list:${host(name)}`, 'ready'), name);
    goOnWithout(change.until(`list:${host(name)}`, 'blocked'), name);
    return change;
  };
  const titlesOf = (change: PlayedChange) =>
    recordOf(change.until('end', 'done'))
      ?.steps.map(({ title }) => title)
      .filter((title) => /^(Update|Connect)/.test(title));

  it.each([
    ['first', 'h1'],
    ['third', 'h3'],
    ['last', 'h5'],
  ])('do not count the %s host if it dies', (_, name) => {
    expect(titlesOf(additionWithout(name))).toEqual(['Update PEERS on 4 peers', 'Connect 4 peers to h6']);
  });

  it('do not count it after a resume', () => {
    const change = resumed(additionWithout('h5').until(`connect:${host('h1')}`, 'ready'), 'earlier');
    expect(titlesOf(lose(change, 'h5'))).toEqual(['Connect 4 peers to h6']);
  });

  it('do not count it in a restart of all, which is no retry', () => {
    const procedure = changeOf('restart-together', five);
    const saved = changeState.write({ leftOutHosts: [host('h5')] });
    const step = stepOf(procedure, 'restart');
    expect(partialRetryTitle(step, { ...worldAt('18-golden-add/0-before')(), saved })).toBeNull();
    expect(stepsTitle({ ...openPlan(procedure, 0)[0], saved }, [step])).toBe(
      'Restart weave on 4 peers together',
    );
  });

  it('are listed as changed if a console that died has sent the command', () => {
    const change = resumed(removal().until('reset', 'verifying'), 'this').until('end', 'done');
    expect(textOfPanel(change)).toMatch(/reset weave on h3, Update PEERS/);
  });
});

it('says once that a host does not answer, however many checks miss it', () => {
  const { run } = lose(removal().until('reset', 'verifying'), 'h2').until('reset', 'uncertain').snapshot();
  const phase = run.phases[run.at];
  expect(phase?.phase === 'uncertain' && render(phase.why).match(/answer now/g)).toHaveLength(1);
});

it('warns before it tells the peers of a new host that has died', () => {
  const change = addition().until(`connect:${host('h1')}`, 'ready');
  expect(textOfPanel(change)).not.toContain("doesn't answer");
  expect(textOfPanel(lose(change, 'h6'))).toContain("h6 doesn't answer now. If you go on");
});
