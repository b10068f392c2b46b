import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { reviveContainers } from '../../../source/remote/revive.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const peer = { ...inventoryPeer(), weave: 'weave' };

it('runs exactly the commands that it shows, also after one has failed', () => {
  const host = stubHost({
    systemctl: ':',
    docker: 'echo docker "$@" >>{}/calls; [ "$2" != bad ]',
    weave: 'echo weave "$@" >>{}/calls',
  });
  onTestFinished(host.remove);
  const command = reviveContainers(peer, [
    { verb: 'start', name: 'bad' },
    { verb: 'attach', name: 'db', addresses: ['10.2.0.1/24', '10.3.0.1/24'] },
    { verb: 'attach', name: 'app' },
    { verb: 'connect', name: 'cache' },
    { verb: 'restart', name: 'web' },
  ]);
  const lines = [
    'docker start bad',
    'weave attach 10.2.0.1/24 10.3.0.1/24 db',
    'weave attach app',
    'docker network connect weave cache',
    'docker restart web',
  ];
  expect(command.says).toBe(lines.join('; '));
  expect(host.run(command).status).toBe(1);
  expect(readFileSync(`${host.folder}/calls`, 'utf8')).toBe(`${[...lines, lines[0]].join('\n')}\n`);
});

it('starts a container again once the target of its --link runs, and attaches it only then', () => {
  const host = stubHost({
    systemctl: ':',
    docker:
      'case $2 in app) [ -e "$0.web" ] ;; web) [ -e "$0.db" ] ;; esac && : >"$0.$2" && echo "$@" >>{}/calls',
    weave: 'echo "$@" >>{}/calls',
  });
  onTestFinished(host.remove);
  const command = reviveContainers(peer, [
    { verb: 'start', name: 'app' },
    { verb: 'attach', name: 'app' },
    { verb: 'start', name: 'web' },
    { verb: 'start', name: 'db' },
  ]);
  expect(host.run(command).status).toBe(0);
  expect(readFileSync(`${host.folder}/calls`, 'utf8')).toBe('start db\nstart web\nstart app\nattach app\n');
});

it.each([
  ['a name', { name: '--all' }],
  ['an address', { name: 'db', addresses: ['--rewrite-hosts'] }],
])('refuses %s that is an option', (_, action) => {
  expect(() => reviveContainers(peer, [{ verb: 'attach', ...action }])).toThrow(RangeError);
});
