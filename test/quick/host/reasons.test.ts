import { expect, it } from 'vitest';
import { isDockerDown } from '../../../source/host/docker-outage.ts';
import { HOST_BEGIN, HOST_END, ProbeFields } from '../../../source/host/probe-fields.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { describeOutputLine } from '../../../source/host/reasons.ts';
import { migrateProbeLines } from '../../../source/snapshot/migrate.ts';

it.each([
  ['a reason', 'weave-console-reason no-folder /etc/sysconfig', /^The folder \/etc\/sysconfig does not/],
  ['a reason behind its host', '10.0.0.1: weave-console-reason weave-runs', /^10\.0\.0\.1: Weave is running/],
  ['a refusal of the fence', 'weave-console-fence lease', /^The lock on this host had ended/],
  ['a secret in the data', 'weave-console-reason no-folder otter9x', /^The folder \(removed\) does not/],
  ['a secret before it', 'otter9x weave-console-reason weave-runs', /^\(removed\) Weave is running/],
  ['an unknown word', 'weave-console-reason constructor', /^weave-console-reason \(removed\)$/],
])('describes a line of output with %s', (_, line, text) => expect(describeOutputLine(line)).toMatch(text));

it.each([
  ['docker-down', true],
  ['docker does not answer on this host', true],
  ['docker-slow', false],
])('knows whether Docker is down if a probe or an old snapshot says %s', (reason, isDown) => {
  const read = readHostFacts(
    [HOST_BEGIN, ...migrateProbeLines([`! container ${reason}`]), HOST_END].join('\n'),
  );
  expect(read.kind === 'facts' && isDockerDown(read.facts)).toBe(isDown);
});

it('keeps the clause of an old snapshot', () => {
  const because = 'this host has no systemctl';
  expect(new ProbeFields([`! unit ${because}`]).unknown('unit')).toEqual({ known: false, because });
});
