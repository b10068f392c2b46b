import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { startDemo } from '../../source/demo/cluster.ts';
import { loginEnvironment } from '../../source/demo/sandbox/sandbox.ts';
import { APPLICATION_FIELDS } from '../../source/host/facts/applications.ts';
import { EXTRAS } from '../../source/host/facts/extras.ts';
import { type Fact, isPolled, readFact } from '../../source/host/facts/fact.ts';
import { allFacts } from '../../source/host/facts/table.ts';
import type { HostConfig } from '../../source/host/inventory.ts';
import { ProbeFields } from '../../source/host/probe-fields.ts';
import { CHANGE_DETAIL_FIELDS } from '../../source/host/read-details.ts';
import { commandLine, revealInput } from '../../source/remote/command.ts';
import { type ProbeOptions, readHostCommand } from '../../source/remote/read-host.ts';
import { inventoryAt } from '../support/change/change-console.ts';
import { rootOf } from '../support/demo/demo-root.ts';

it("the probe reads each fact on the demo's hosts, when its declaration says so", async () => {
  const demo = await startDemo({ scenario: 'healthy', peers: 3, seed: 1 });
  onTestFinished(demo.stop);
  const [peer, , stopped] = inventoryAt(demo.configFile).hosts as [HostConfig, HostConfig, HostConfig];
  await demo.testbed.machine('h3').stop();

  const probe = async (host: HostConfig, options?: ProbeOptions): Promise<ProbeFields> => {
    const command = readHostCommand(host, 'salt', options);
    const env = loginEnvironment(rootOf(demo, host.address), 'root', process.env.PATH ?? '');
    const shell = spawn('/bin/sh', ['-c', commandLine(command, { sudo: false })], { env });
    shell.stdin.end(revealInput(command));
    return new ProbeFields((await text(shell.stdout)).split('\n'));
  };
  const [polled, polledStopped, forChange] = await Promise.all([
    probe(peer),
    probe(stopped),
    probe(peer, {
      ...Object.fromEntries(EXTRAS.map((extra) => [extra, true])),
      modules: true,
      occasion: { kind: 'restart-all', id: 'r1', turn: [] },
    }),
  ]);

  const readingsFor = (fact: Fact<unknown>): readonly ProbeFields[] => {
    if (fact.readWhen === 'always') return [polled, polledStopped];
    if (fact.readWhen === 'weave-stopped') return [polledStopped];
    return [isPolled(fact) ? polled : forChange];
  };
  const mistakes = allFacts.flatMap(([name, fact]) => {
    const unknown = readingsFor(fact)
      .map((fields) => readFact(fact, fields))
      .find((one) => !one.known);
    if (unknown?.reason === 'unreported')
      return `The probe doesn't answer ${name}. Call its function in \`${isPolled(fact) ? 'main` of probe.sh' : 'inspect` of probe/inspect.sh'}, and give its program a stand-in in source/demo/sandbox/sandbox.ts.`;
    if (unknown)
      return `The demo can't answer ${name}, because ${unknown.because}. Add a stand-in to \`standIns\` in source/demo/sandbox/sandbox.ts.`;
    const isPrinted = Object.keys(fact.fields).some((field) => polled.first(field));
    return isPrinted && !isPolled(fact)
      ? `Polling reads ${name}, so findings can rest on it. Set its \`readWhen\` to 'always'.`
      : [];
  });
  const undeclared = Object.keys({ ...CHANGE_DETAIL_FIELDS, ...APPLICATION_FIELDS });
  for (const field of undeclared.filter((one) => polled.first(one) ?? polledStopped.first(one)))
    mistakes.push(`Polling reads ${field}, so findings can rest on it. Move it to the \`fields\` of a fact.`);
  expect(mistakes, mistakes.join('\n')).toEqual([]);
});
