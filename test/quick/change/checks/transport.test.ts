import { expect, it } from 'vitest';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { resultTexts } from '../../../../source/change/checks/result.ts';
import { runChecks } from '../../../../source/change/checks/run-checks.ts';
import type { Step } from '../../../../source/change/steps/step.ts';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { renderForView } from '../../../../source/cluster/describe/names.ts';
import type { HostFacts } from '../../../../source/host/host-facts.ts';
import { fastdpHosts } from '../../../support/cluster/fastdp.ts';
import { factsOf, host, spareOf, stepOf, traced } from '../../../support/cluster/world.ts';
import { changeOf, five, maintenanceOf, worldAt } from '../../../support/plans/steps.ts';

/** The level and the text of one check of a step. */
const judge = ({ preconditions }: Step, check: string, context: CheckContext): string =>
  runChecks(
    preconditions.filter(({ id }) => id === check),
    context,
  )
    .flatMap((result) => [`${result.level}:`, ...resultTexts(result)])
    .map((text) => renderForView(context.view, text))
    .join(' ');

const recorded = (recording: string, saved = {}): CheckContext => ({
  now: 1000,
  view: buildView('c', fastdpHosts(recording), { now: 1000 }),
  readings: new Map(),
  saved,
});

const FELL_BACK = /^warn: The links of h3 to h1 h2 fell back to sleeve.* Open UDP port 6784 between/;

it.each([
  ['passes if the links come back as fastdp', 'healthy', 'healthy', /^pass/],
  ['warns if they come back as sleeve', 'healthy', 'udp6784-both-ways', FELL_BACK],
  ['warns if only one end does', 'healthy', 'udp6784-one-way', FELL_BACK],
  ['passes if they had fallen back before', 'udp6784-both-ways', 'udp6784-both-ways', /^pass/],
])('a restart %s', (_, before, after, expected) => {
  const restart = maintenanceOf(five, 'h3');
  const baseline = stepOf(restart, 'traffic').saveState?.(recorded(before));
  for (const id of [`traffic:${host('h3')}`, 'summary'])
    expect(judge(stepOf(restart, id), 'transport', recorded(after, baseline)), id).toMatch(expected);
});

const answer = (isRefused: boolean): Partial<HostFacts> => ({
  udpReaches: new Map(isRefused ? [[host('h6'), true]] : []),
});

it.each<[string, boolean, Partial<HostFacts>, RegExp]>([
  ['passes if the new host refuses the packet', true, answer(true), /^pass/],
  [
    'names the peer whose packet got no answer',
    true,
    answer(false),
    /^warn: UDP port 6784 of h6 gave no sign of being open to h2\. /,
  ],
  [
    'leaves a host that is not reached at all to the check of TCP',
    true,
    { ...answer(false), reaches: new Map([[host('h6'), 'timeout']]) },
    /^pass/,
  ],
  ['passes in a cluster that uses sleeve', false, answer(false), /^pass: The peers do not use fast datapath/],
])('the UDP check of add %s', (_, hasFastdp, onH2, expected) => {
  const trace = '18-golden-add/0-before';
  const factsOn = (name: string) =>
    factsOf(name, { reaches: new Map([[host('h6'), 'refused']]), ...(name === 'h2' ? onH2 : answer(true)) });
  const context = worldAt(trace)({
    reports: Object.fromEntries(five.map((name) => [name, { ...traced(trace, name), hasFastdp }])),
    hosts: { h6: spareOf('h6'), ...Object.fromEntries(five.map((name) => [name, { facts: factsOn(name) }])) },
  });
  expect(judge(stepOf(changeOf('add-peer', five, 'h6'), 'preflight'), 'vxlan-port', context)).toMatch(
    expected,
  );
});
