import { expect, it } from 'vitest';
import { describeChange } from '../../../../source/change/describe/describe.ts';
import type { DockerState } from '../../../../source/host/facts/docker-state.ts';
import { knownFact, unknownFact } from '../../../../source/host/facts/known.ts';
import { host } from '../../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../../support/plans/played-change.ts';

/** Returns the panel of a change of h2, whose Docker gets into this state while the first question is open. */
function panelWhenDocker(
  kind: DockerState['kind'],
  procedure: 'restart-peer' | 'remove-peer' = 'restart-peer',
) {
  const change = playChange(procedureFor(procedure, host('h2')));
  change.toQuestion();
  const reading = change.fixture.readings.get(host('h2'));
  if (reading?.kind !== 'facts') throw new Error('h2 was not read');
  const dockerState = knownFact({ kind, unit: 'docker', needs: [] });
  const facts = { ...reading.facts, container: unknownFact('no answer'), dockerState };
  change.fixture.readings.set(host('h2'), { ...reading, facts });
  change.pass(300);
  const { run, steps, now } = change.snapshot();
  const { lines, actions } = describeChange(run, steps, now);
  return { text: lines.map(({ text }) => text).join('\n'), actions: actions.map(({ action }) => action) };
}

it('a step waits calmly for a Docker that is starting', () => {
  const { text, actions } = panelWhenDocker('starting');
  expect(text).toContain('Waiting for Docker to start on h2');
  expect(actions).not.toContain('override');
});

it('a step is blocked by a Docker that has failed', () =>
  expect(panelWhenDocker('failed').text).toContain('Docker has failed on h2'));

it('a reset is blocked by a Docker that hangs', () =>
  expect(panelWhenDocker('hangs', 'remove-peer').text).toContain("Docker doesn't answer on h2"));
