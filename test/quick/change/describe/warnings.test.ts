import { describe, expect, it } from 'vitest';
import { hostRef, type Message, msg } from '../../../../source/base/text/message.ts';
import { warnOfHiddenContent } from '../../../../source/change/checks/config/copied-files.ts';
import { mergeIssues } from '../../../../source/change/checks/merge-results.ts';
import type { CheckRecord } from '../../../../source/change/checks/result.ts';
import { acceptedText, warn, warnUnless } from '../../../../source/change/checks/result.ts';
import { describeChange } from '../../../../source/change/describe/describe.ts';
import { groupWarnings } from '../../../../source/change/describe/warnings.ts';
import { currentUnresolvedChecks } from '../../../../source/change/engine/preconditions.ts';
import { loggedAcceptances } from '../../../../source/change/history/acceptances.ts';
import { fileDiff } from '../../../../source/host/files/file-diff.ts';
import { redactEnvironmentFile } from '../../../../source/host/files/redaction.ts';
import { fileOf, host, peersLine } from '../../../support/cluster/world.ts';
import { type PlayedChange, playChange, procedureFor } from '../../../support/plans/played-change.ts';
import { addFixture, type Fixture, five, member } from '../../../support/plans/recorded-changes.ts';
import { worldAt } from '../../../support/plans/steps.ts';

const sync = procedureFor('align', host('h1'));

/** h1 has these settings, and the others have none. */
const giveSource = (fixture: Fixture, ...settings: string[]): Fixture => {
  for (const name of five)
    fixture.readings.set(host(name), member(name, [peersLine(...five), ...(name === 'h1' ? settings : [])]));
  return fixture;
};

const panelOf = (change: PlayedChange) => {
  const { run, steps, now } = change.snapshot();
  return describeChange(run, steps, now);
};

const accept = (change: PlayedChange) => {
  for (const { check } of panelOf(change).accepts ?? []) change.send({ kind: 'acknowledged', check });
};

const HIDDEN = `The copy of h1's files has WEAVE_PASSWORD="(hidden)". What may be a secret is never shown, so read it on h1, and check that it suits every host.`;

const planWithPassword = () => {
  const plan = playChange(sync, { fixture: giveSource(addFixture(), 'WEAVE_PASSWORD=one'), plan: true });
  plan.toQuestion();
  return plan;
};

const startedFrom = (plan: PlayedChange) => {
  while (panelOf(plan).kind === 'warning') accept(plan);
  const change = playChange(sync, { fixture: plan.fixture, decided: plan.snapshot().run });
  change.toQuestion();
  return change;
};

const openChecks = (change: PlayedChange) =>
  currentUnresolvedChecks(change.snapshot().run).map(({ check }) => check);

describe('the plan of a sync that copies a password', () => {
  it('asks for each warning by itself, also for those of later steps', () => {
    const plan = planWithPassword();
    const asked: string[][] = [];
    while (panelOf(plan).kind === 'warning') {
      const { title, lines } = panelOf(plan);
      asked.push([title, ...lines.map(({ text }) => text).filter((text) => text.startsWith('▲'))]);
      accept(plan);
    }
    expect(asked).toEqual([
      ['warning 1 of 2', expect.stringContaining('The running peers do not encrypt')],
      ['warning 2 of 2', `▲ ${HIDDEN}`],
    ]);
    expect(panelOf(plan).kind).toBe('plan');
  });

  it('leaves no warning to the steps, so that one answer covers all hosts, and all is on record', () => {
    const change = startedFrom(planWithPassword());
    expect(panelOf(change).lines[0]?.text).toBe('Copy the config file to 4 hosts?');
    expect(loggedAcceptances(change.snapshot().log)).toContain(HIDDEN);
  });

  it('warns again in the step if the hidden bytes have changed since', () => {
    const change = startedFrom(planWithPassword());
    giveSource(change.fixture, 'WEAVE_PASSWORD=another');
    change.pass();
    expect(openChecks(change)).toEqual(['hidden']);
  });
});

describe('results are one warning', () => {
  const [h1, h2, h3, h4] = five.map(host).map(hostRef);
  const warning = (because: Message): CheckRecord => ({
    check: 'c',
    title: '',
    mandatory: false,
    level: 'warn',
    because,
  });
  it.each<[string, Message[], string[][]]>([
    ['if they say the same', [msg`${h1} is away.`, msg`${h1} is away.`], [[]]],
    [
      'if they differ in one host',
      [msg`${h2} is away.`, msg`${h3} is away.`, msg`${h4} is away.`],
      [['10.77.0.13', '10.77.0.14']],
    ],
    [
      'and a host that all name is not among the others',
      [msg`${h2} gets it from ${h1}.`, msg`${h3} gets it from ${h1}.`],
      [['10.77.0.13']],
    ],
    ['not if they differ in two hosts', [msg`${h1} can't see ${h2}.`, msg`${h3} can't see ${h4}.`], [[], []]],
    [
      'not if they differ in an address that is meant as one',
      ['It names 10.77.0.11.', 'It names 10.77.0.12.'],
      [[], []],
    ],
    ['not if they differ in anything else', [msg`${h1} runs 2.8.0.`, msg`${h2} runs 2.8.1.`], [[], []]],
  ])('%s', (_, sentences, others) => {
    const groups = groupWarnings(sentences.map(warning));
    expect(groups.map(({ alsoOf }) => alsoOf)).toEqual(others);
    expect(groups.flatMap(({ results }) => results)).toHaveLength(sentences.length);
  });
});

it('logs the condition on which a warning was accepted, also beside another warning', () => {
  const warning = mergeIssues([warnUnless('it is off', 'h6 refuses SSH.'), warn('h5 is slow.')]);
  expect(warning?.because).toBe('h6 refuses SSH. Accept only if it is off. h5 is slow.');
  expect(warning && acceptedText(warning)).toBe(
    'h6 refuses SSH. Accepted on the condition that it is off. h5 is slow.',
  );
});

it.each([
  ['a password that all peers share', ['WEAVE_PASSWORD=one'], 'WEAVE_PASSWORD=one', 'pass'],
  ['a password that one peer lacks', ['WEAVE_PASSWORD=one'], 'WEAVE_PASSWORD=two', 'warn'],
  ['another secret beside it', ['WEAVE_PASSWORD=one', 'API_TOKEN=x7'], 'WEAVE_PASSWORD=one', 'warn'],
])('the copy of %s', (_, lines, onH5, level) => {
  const hosts = Object.fromEntries(
    five.map((name) => [name, { file: fileOf([peersLine(...five), ...(name === 'h5' ? [onH5] : lines)]) }]),
  );
  const check = warnOfHiddenContent(host('h1'), () => fileDiff([], redactEnvironmentFile(lines.join('\n'))));
  expect(check.run(worldAt('18-golden-add/0-before')({ hosts })).level).toBe(level);
});
