import { describe, expect, it } from 'vitest';
import { listHosts } from '../../../source/base/text/formatting.ts';
import { commandLines, consoleCommand, hostRef, msg } from '../../../source/base/text/message.ts';
import { foldNames, shortNames } from '../../../source/base/text/short-names.ts';
import { wrapMessage } from '../../../source/base/text/wrap-message.ts';
import { hostLabels } from '../../../source/cluster/describe/labels.ts';
import { lastingName, renderForView, viewNames } from '../../../source/cluster/describe/names.ts';
import { hosts } from '../../support/cluster/mesh.ts';
import { withNames } from '../../support/screens/host-names.ts';
import { modelOf } from '../../support/screens/models.ts';

const viewOf = (...names: readonly string[]) =>
  withNames({ model: modelOf(hosts(names.length)) }, names).model.view;
const worker = (number: number) => `prod-frankfurt-docker-worker-0${number}`;

it.each([
  ['are short', 'web1 db.example', 'web1 db.example'],
  ['differ at the end', `${worker(1)} ${worker(2)}`, 'worker-01 worker-02'],
  ['differ at the start', 'alpha-docker-host-production beta-docker-host-production', 'alpha beta'],
  ['differ in the middle', 'prod-node-1-frankfurt-docker prod-node-2-frankfurt-docker', 'node-1 node-2'],
  ['share a domain', 'ip-10-0-0-1.ec2.internal ip-10-0-0-2.ec2.internal', 'ip-10-0-0-1 ip-10-0-0-2'],
  [
    'differ in host and domain',
    'web1.fra.example.com web1.ams.example.com web2.fra.example.com web2.ams.example.com',
    'web1-fra web1-ams web2-fra web2-ams',
  ],
  [
    'have one among them that is unlike the rest',
    `${worker(1)} ${worker(2)} bastion`,
    'worker-01 worker-02 bastion',
  ],
  ['end alike in two patterns', `${worker(1)} staging-docker-worker-01`, 'prod-worker-01 staging-worker-01'],
  ['are one long word', 'frankfurtdockerworker01 frankfurtdockerworker02', 'ckerworker01 ckerworker02'],
])('the short forms of names that %s', (_, names, expected) => {
  expect([...shortNames(names.split(' ')).values()].join(' ')).toBe(expected);
});

it.each([
  ['w-01 w-02 w-03 w-04 w-06', 'w-[01-04,06]'],
  ['w9 w10 db1 w11', 'w[9-10] db1 w11'],
  ['w3 w1 w2', 'w[3,1-2]'],
  ['w1 w02', 'w[1,02]'],
  ['alpha beta', 'alpha beta'],
])('%s is folded to %s', (names, expected) => {
  expect(foldNames(names.split(' ')).join(' ')).toBe(expected);
});

describe('a label', () => {
  const texts = (labels: ReturnType<typeof hostLabels>) => [...labels.values()].map(({ label }) => label);

  it('is never the name of another host', () => {
    expect(texts(hostLabels(viewOf(worker(1), worker(2), 'worker-01')))).toEqual([
      '10.0.0.1',
      'worker-02',
      'worker-01',
    ]);
  });

  it('gives way to the full name in a printed command', () => {
    const view = viewOf(worker(1), worker(2));
    expect(['worker-02', '10.0.0.1'].map((word) => lastingName(view, word))).toEqual([worker(2), '10.0.0.1']);
  });

  it('stays while a question is open, and follows the new hosts afterwards', () => {
    const later = viewOf(worker(1), worker(2), 'test-frankfurt-docker-worker-01');
    const frozen = hostLabels(later, viewOf(worker(1), worker(2)).labels, true);
    expect(texts(frozen)).toEqual(['worker-01', 'worker-02', 'test-worker-01']);
    expect(texts(hostLabels(later, frozen))).toEqual(['prod-worker-01', 'prod-worker-02', 'test-worker-01']);
  });
});

describe('a message', () => {
  const view = viewOf(...[1, 2, 3].map(worker));
  const advice = msg`Weave is stopped on ${listHosts(view.peers)}. Start it: ${consoleCommand('restart', hostRef('10.0.0.1'))}`;

  it('counts all peers if their names do not fold', () => {
    const named = viewOf('andromeda', 'cassiopeia', 'centaurus', 'pegasus');
    expect(renderForView(named, msg`on ${listHosts(named.peers)}`)).toBe('on all 4 peers');
  });

  it('has folded labels in its sentence, and the full name in its command', () => {
    expect(wrapMessage(advice, viewNames(view), undefined)).toEqual([
      `Weave is stopped on worker-[01-03]. Start it: weave-console restart ${worker(1)}`,
    ]);
  });

  it('is wrapped for a terminal, but never inside a command', () => {
    const command = 'iptables -I INPUT -p tcp --dport 6783 -j ACCEPT';
    expect(wrapMessage(msg`${advice}${commandLines([command])}`, viewNames(view), 30)).toEqual([
      'Weave is stopped on',
      '  worker-[01-03]. Start it:',
      `  weave-console restart ${worker(1)}`,
      `  ${command}`,
    ]);
  });
});
