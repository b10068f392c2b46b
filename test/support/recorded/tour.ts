import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { Secret } from '../../../source/base/text/secret.ts';
import { historyParts } from '../../../source/host/history.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { setBridgeMtu } from '../../../source/remote/bridge.ts';
import type { Command } from '../../../source/remote/command.ts';
import { connectionCommand } from '../../../source/remote/connection.ts';
import {
  deleteBackups,
  writeEnvironmentFile,
  writeSystemdFile,
  writeUnit,
} from '../../../source/remote/edit-file.ts';
import { readHistoryCommand } from '../../../source/remote/history.ts';
import { fence } from '../../../source/remote/lock/fence.ts';
import { leaseCommand } from '../../../source/remote/lock/lease.ts';
import { readLockCommand } from '../../../source/remote/lock/read.ts';
import { removeRecord, swapRequest } from '../../../source/remote/lock/swap.ts';
import { readHostCommand, readLogCommand } from '../../../source/remote/read-host.ts';
import { reportCommand } from '../../../source/remote/report.ts';
import { unitTakeOver } from '../../../source/remote/take-over.ts';
import {
  addTombstone,
  removeTombstones,
  thenRemoveTombstones,
  weaveRmpeer,
} from '../../../source/remote/tombstones.ts';
import { traceCommand } from '../../../source/remote/trace.ts';
import { trafficEndpointCommand } from '../../../source/remote/traffic.ts';
import * as unit from '../../../source/remote/unit.ts';
import * as upgrade from '../../../source/remote/upgrade.ts';
import * as weave from '../../../source/remote/weave.ts';
import { type Answers, type Hosts, send } from './hosts.ts';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const settings = (peers: string): string => `PEERS="${peers}"\nWEAVE_NO_FASTDP=1\nCHECKPOINT_DISABLE=1\n`;
const report = (peer: HostConfig): Command => reportCommand(peer, { full: false, timeout: 5000 });

/** A call whose own output the console's scripts don't pass on. */
const innerCall = (peer: HostConfig, ...words: string[]): Command => ({
  ...report(peer),
  name: ['weave', ...words].join(' '),
  script: 'exec "$@"',
  args: [peer.weave, ...words],
});

/** Makes a cluster of two clean hosts, breaks it in the usual ways, and sends every command of the console on the way. */
export const tour = async (hosts: Hosts): Promise<Answers> => {
  const [a, b] = hosts.peers;
  const answers: Answers = {};
  const ask = async (situation: string, peer: HostConfig, ...commands: Command[]) => {
    for (const command of commands)
      answers[`${situation}: ${command.name}`] = await send(hosts, peer, command).end();
  };
  const inspect = (peer: HostConfig, others: string[] = []) =>
    readHostCommand(peer, 'salt', { ask: others, ports: true, attached: true, starts: true });
  const innerCalls = (peer: HostConfig) => [
    innerCall(peer, 'ps'),
    innerCall(peer, 'status', 'peers'),
    innerCall(peer, 'rmpeer', 'nobody'),
  ];
  const linkCalls = (peer: HostConfig, other: HostConfig) => [
    weave.weaveForget(peer, [other.address]),
    weave.weaveConnect(peer, other.address),
  ];
  const everyWeaveCall = (peer: HostConfig, other: HostConfig) => [
    ...innerCalls(peer),
    ...linkCalls(peer, other),
  ];
  const [both, typo] = [settings(`${a.address} ${b.address}`), settings('nobody.invalid')];
  const write = (peer: HostConfig, base: string, text: string) =>
    writeEnvironmentFile(peer, base, base.slice(0, 6), new Secret(text));

  await ask(
    'clean host',
    b,
    inspect(b, [a.address]),
    report(b),
    readLogCommand(b, 3),
    ...everyWeaveCall(b, a),
  );
  await ask('clean host', b, weave.weaveReset(b), unit.unitStart(b), unit.unitStop(b), unit.unitEnable(b));
  for (const peer of [a, b]) {
    const text = new Secret(unit.unitText(peer));
    await ask(
      'new peer',
      peer,
      write(peer, 'missing', both),
      writeUnit(peer, 'missing', 'tour', text),
      unit.unitEnableNow(peer),
    );
  }

  await ask(
    'running',
    a,
    weave.weavePrime(a),
    ...everyWeaveCall(a, b),
    readHostCommand(a, 'salt'),
    inspect(a, [b.address, 'nobody.invalid']),
  );
  await ask(
    'running',
    b,
    report(b),
    readLogCommand(b, 1),
    weave.weaveWipe(b),
    unit.unitDisable(b),
    unit.unitEnable(b),
    unitTakeOver(b, { endsDockerRestarts: true, start: null }),
    writeSystemdFile(`${b.environmentFile}.conf`, 'missing', 'tour', new Secret('[Service]\n'), '644'),
  );
  const [, name = ''] = /"Name":"(.*?)"/.exec(answers['running: report']?.stdout ?? '') ?? [];
  const mark = { name, address: b.address, nickname: 'b', run: 'tour', executor: a.address };
  await ask('running', a, addTombstone(a, mark), weaveRmpeer(a, mark));

  const scripts = readHostCommand(a, '', { upgrade: true, packages: true });
  const own = (await send(hosts, a, upgrade.sendScript(a, 'installed')).end()).stdout.replace(/.*\n/, '');
  const [next, absent] = [`${own}#\n`, upgrade.sendImages(a, ['absent/weave:0'])];
  const address = 'https://127.0.0.1:1/weave';
  await ask(
    'no server',
    a,
    upgrade.previewDownload(address),
    upgrade.placeScript(a, sha256(next), { address }),
  );
  await ask('script differs', a, upgrade.placeScript(a, sha256(next), { input: new Secret(own) }));
  await ask('script is missing', a, upgrade.swapScript(a, 'new', sha256(next)));
  await ask('upgrade', a, upgrade.placeScript(a, sha256(next), { input: new Secret(next) }));
  await ask('no registry', a, upgrade.pullImages(a, ['127.0.0.1:1/site/weave:2.9.0']));
  await ask('copy breaks', a, absent, {
    ...upgrade.loadImages(a, { from: b.address, command: absent }, []),
    input: new Secret('cut off'),
  });
  await ask('upgrade', a, upgrade.swapScript(a, 'new', sha256(next)), scripts);
  await ask('rollback', a, upgrade.swapScript(a, 'old', sha256(own)));

  const claim = { token: 'token', prefix: '{' };
  const fenced = fence(unit.unitStart(a), a, claim);
  const lease = send(hosts, a, leaseCommand(a, { ...claim, leaseTimeout: 60_000 }));
  await lease.firstOutput;
  const request = swapRequest(1, { expected: { kind: 'absent' }, record: '{}', note: '' });
  await lease.say(request.reveal(), 'swapped');
  await ask('locked', a, readLockCommand(a), fenced);
  await ask('locked', a, removeRecord(a, { expected: { kind: 'own', ...claim }, note: '' }));
  answers['locked: lock-lease'] = await lease.end();
  await ask('not locked', a, readLockCommand(a), fenced);

  const endpoint = (peer: HostConfig) => trafficEndpointCommand(peer, 0);
  const testTraffic = async (situation: string) => {
    const [from, to] = [send(hosts, a, endpoint(a)), send(hosts, b, endpoint(b))];
    await Promise.all([from.say('', 'done'), to.say('', 'done')]);
    const ends = ['10.32.0.120', '10.32.0.112'];
    await from.say(`join tcp ${ends[0]}/12 172.17.0.120/16\n`, 'done');
    await to.say(`join tcp ${ends[1]}/12\n`, 'done');
    await from.say(`\ntest dns ${ends[1]} 10.32.0.104\n`, 'done');
    await ask('test runs', a, endpoint(a));
    const watched = { ends, tcpPort: 80, asker: '172.17.0.120', dnsPort: 53, peers: [], weavePort: 6783 };
    const trace = send(hosts, b, traceCommand(b, watched));
    await trace.say('', 'done');
    for (const packets of ['ping', 'tcp']) await from.say(`send ${packets} ${ends[1]}\n`, 'done');
    await trace.say('report\n', 'done');
    answers[`${situation}: trace`] = await trace.end();
    answers[`${situation}: traffic`] = await from.end();
    await to.end();
  };
  const change = async (situation: string, ...commands: Command[]) => {
    await ask(situation, b, ...commands);
    await hosts.settle();
    await ask(situation, b, inspect(b));
  };
  await hosts.byHand(b, 'run-containers');
  await change('containers', readHostCommand(b));
  await testTraffic('containers');
  const [, web = ''] =
    /^= attached-container (\w+) web-2 /m.exec(`${answers['containers: probe']?.stdout}`) ?? [];
  await ask('lookup', b, connectionCommand(b, web, ['lookup', 'db-2.weave.local']));
  await ask('no such name', b, connectionCommand(b, web, ['lookup', 'nobody.weave.local']));
  await ask('nobody there', b, connectionCommand(b, web, ['reach', '80', '10.32.0.104']));
  await change('containers, weave stopped', unit.unitStop(b), endpoint(b));
  await change('containers, weave started', unit.unitStart(b));
  await change('containers, weave restarted', unit.unitRestart(b));
  await change('containers, weave restarted', weave.unitAndWeaveRestart(b));
  await change('another MTU', setBridgeMtu(b, 1300));
  await change('default MTU', setBridgeMtu(b, 'default'));
  for (const work of ['remove-name', 'restart-attached', 'drop-rule', 'delete-rule', 'flush'] as const) {
    await hosts.byHand(b, work);
    await ask(work, b, readHostCommand(b));
  }
  await testTraffic('flush');
  await hosts.byHand(b, 'bridge-down');
  await ask('bridge-down', b, readHostCommand(b));
  await change('restart after faults', unit.unitStop(b), unit.unitStart(b));
  await hosts.byHand(b, 'delete-bridge');
  await change('delete-bridge', endpoint(b));
  await change('new bridge', unit.unitStop(b), unit.unitStart(b));
  await change('containers, weave reset', weave.weaveReset(b));
  await change('containers, weave anew', unit.unitStop(b), unit.unitStart(b));
  await hosts.byHand(b, 'remove-containers');

  await ask('running', b, unit.unitStop(b), weave.unitAndWeaveStop(b));
  await ask(
    'weave stopped',
    b,
    inspect(b),
    ...everyWeaveCall(b, a),
    weave.weavePrime(b),
    weave.weaveReset(b),
    weaveRmpeer(b, mark),
  );
  await ask('name does not resolve', b, write(b, sha256(both), typo), unit.unitStart(b), readHostCommand(b));
  await ask(
    'unit failed',
    b,
    write(b, sha256(typo), both),
    unit.unitStop(b),
    readHostCommand(b),
    weave.weaveWipe(b),
  );
  await ask('peer is gone', a, weaveRmpeer(a, mark), removeTombstones(a, [name]));
  await ask('peer is gone', a, readHistoryCommand(a, historyParts, false));
  await ask('unit failed', b, readHistoryCommand(b, historyParts, false));

  await hosts.stopDocker(b);
  await ask(
    'docker stopped',
    b,
    inspect(b),
    ...linkCalls(b, a),
    weave.weavePrime(b),
    weave.weaveReset(b),
    weave.weaveWipe(b),
  );
  await hosts.stopDockerSocket(b);
  await ask('docker stopped', b, ...innerCalls(b), unit.unitStart(b));
  await ask('leaving', b, weave.weaveReset(b), readHostCommand(b));
  await send(hosts, b, thenRemoveTombstones(deleteBackups([b.environmentFile]), b, [name])).end();
  await once(hosts.shell(b, `rm ${b.environmentFile}`), 'close');

  if (hosts.release === '2.8.1') return answers;
  await hosts.installOldWeave(a);
  await ask('2.8.1 installed', a, inspect(a), ...everyWeaveCall(a, b), unit.unitStop(a));
  await hosts.installOldWeave(b);
  await ask(
    '2.8.1 on Docker 28',
    b,
    unit.unitStart(b),
    inspect(b),
    ...everyWeaveCall(b, a),
    weave.weaveReset(b),
  );
  return answers;
};
