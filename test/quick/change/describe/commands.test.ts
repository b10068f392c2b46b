import { expect, it } from 'vitest';
import { Secret } from '../../../../source/base/text/secret.ts';
import { argumentNames, commandSections } from '../../../../source/change/describe/commands.ts';
import { commandLine, sudoModeFor } from '../../../../source/remote/command.ts';
import { writeEnvironmentFile, writeUnit } from '../../../../source/remote/edit-file.ts';
import { fence } from '../../../../source/remote/lock/fence.ts';
import { quote } from '../../../../source/remote/quote.ts';
import { removeTombstones, thenRemoveTombstones, weaveRmpeer } from '../../../../source/remote/tombstones.ts';
import { weaveWipe } from '../../../../source/remote/weave.ts';
import { host, peer } from '../../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../../support/plans/played-change.ts';
import { unprimed } from '../../../support/screens/samples.ts';

it.each([
  ['add-peer', 'h6', ['write-file', 'launch', `list:${host('h1')}`, `connect:${host('h1')}`]],
  ['remove-peer', 'h3', ['disable', 'reset', `forget:${host('h1')}`, 'retire-file']],
  ['prime', 'h1', ['prime']],
] as const)('what x shows of %s is what is sent, byte for byte', (kind, target, ids) => {
  const change = playChange(
    procedureFor(kind, host(target)),
    kind === 'prime' ? { fixture: unprimed() } : {},
  );
  for (const id of ids) {
    const { run, steps } = change.until(id, 'ready').snapshot();
    const phase = run.phases[run.at];
    const on = run.procedure.hosts.find(({ address }) => address === steps[run.at]?.on);
    if (phase?.phase !== 'ready' || phase.command === null || on === undefined)
      throw new Error(`${id} sends nothing`);
    const section = (name: string) =>
      commandSections(run)
        .find(({ title }) => title.startsWith(name))
        ?.lines.map(({ text }) => text) ?? [];
    const shown = section('COMMAND LINE')[0]?.replace(/LOCK_CHECK|SCRIPT/g, (name) =>
      quote(section(name).join('\n')),
    );
    expect(shown).toBe(
      commandLine(fence(phase.command, on, { token: 't', prefix: 'p' }), { sudo: sudoModeFor(on) }),
    );
  }
});

const [h1, name] = [peer('h1'), 'aa:bb:cc:dd:ee:ff'];
it.each([
  ['file id mode', writeEnvironmentFile(h1, 'missing', 'r', new Secret(''))],
  ['unit id mode', writeUnit(h1, 'missing', 'r', new Secret(''))],
  [
    'file id mode state -',
    thenRemoveTombstones(writeEnvironmentFile(h1, 'missing', 'r', new Secret('')), h1, [name]),
  ],
  ['weave control settings_file unit - -', weaveWipe(h1)],
  ['weave control settings_file unit state name run on', weaveRmpeer(h1, { name, run: 'r' })],
  ['state - -', removeTombstones(h1, [name, name])],
])('names the arguments as their script does: %s', (names, command) => {
  expect(
    argumentNames(command)
      .map((one) => one ?? '-')
      .join(' '),
  ).toBe(names);
});
