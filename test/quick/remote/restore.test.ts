import { existsSync, readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { keepingAdditions, restoreApplications } from '../../../source/remote/restore.ts';
import { unitStop } from '../../../source/remote/unit.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const id = 'abcdef012345';
const names = [
  { owner: id, address: '10.32.0.7', name: 'orders.weave.local' },
  { owner: 'weave:extern', address: '192.0.2.1', name: 'mail.weave.local' },
];
const docker = `case $1 in inspect) echo ${id}ffff 77 ;; *) echo "docker $*" ;; esac`;

const restore = (stubs: Record<string, string>) => {
  const host = stubHost({ weave: 'cat; echo "weave $*"', ...stubs });
  onTestFinished(host.remove);
  return host.run(
    restoreApplications(
      inventoryPeer({ weave: 'weave' }),
      { exposed: ['10.32.0.9/12'], names, linesToKeep: [] },
      {},
    ),
  );
};

it.each([
  ["the host's curl", { docker, curl: 'echo "curl $*"' }, 'curl'],
  ["the curl in weave's container", { docker }, 'docker exec weave curl'],
])('adds names under the whole id of their container, by %s', (_, stubs, curl) => {
  const put = `${curl} -q -gsS --noproxy * -f -m 10 -X PUT -d check-alive`;
  expect(restore(stubs).stdout.trimEnd().split('\n')).toEqual([
    'weave expose 10.32.0.9/12',
    'expose 10.32.0.9/12',
    `${put}=true --data-urlencode fqdn=orders.weave.local http://127.0.0.1:6784/name/${id}ffff/10.32.0.7`,
    `name 10.32.0.7 ${id} orders.weave.local`,
    `${put}=false --data-urlencode fqdn=mail.weave.local http://127.0.0.1:6784/name/weave:extern/192.0.2.1`,
    'name 192.0.2.1 weave:extern mail.weave.local',
  ]);
});

it('removes a name again, and the two rules that masquerade', () => {
  const host = stubHost({ weave: '', docker, curl: 'echo "curl $*"' });
  onTestFinished(host.remove);
  const removed = names.slice(0, 1).map((name) => ({ ...name, isRemoved: true as const }));
  const cidr = '10.32.0.9/12';
  const { stdout } = host.run(
    restoreApplications(
      inventoryPeer({ weave: 'weave' }),
      { exposed: [], unmasqueraded: [cidr], names: removed, linesToKeep: [] },
      {},
    ),
  );
  expect(stdout.split('\n').filter((line) => / -D | DELETE /.test(line))).toEqual([
    `docker exec weave iptables -w -t nat -D WEAVE -s ${cidr} ! -d ${cidr} -j MASQUERADE`,
    `docker exec weave iptables -w -t nat -D WEAVE -d ${cidr} ! -s ${cidr} -j MASQUERADE`,
    `curl -q -gsS --noproxy * -f -m 10 -X DELETE -G --data-urlencode fqdn=orders.weave.local http://127.0.0.1:6784/name/${id}ffff/10.32.0.7`,
  ]);
});

it('goes on after a failure, and reports it', () => {
  expect(restore({ weave: 'exit 1', docker: 'exit 1', curl: '' })).toEqual({
    status: 1,
    stdout: 'name 192.0.2.1 weave:extern mail.weave.local\n',
  });
});

const keepingHost = () => {
  const host = stubHost({
    systemctl: 'echo "systemctl $*"',
    weave: '',
    curl: '',
    docker,
    sync: '',
    mv: 'exec /bin/mv "$@"',
  });
  onTestFinished(host.remove);
  return {
    ...host,
    file: `${host.folder}/added`,
    peer: inventoryPeer({ weave: 'weave', stateDir: host.folder }),
  };
};
const lines = ['expose 10.32.0.9/12', "name - weave:extern 192.0.2.1 $(it's).weave.local"];

it('saves the names on the host before weave stops', () => {
  const { run, file, peer } = keepingHost();
  expect(run(keepingAdditions(peer, lines, unitStop(peer)))).toEqual({
    status: 0,
    stdout: 'systemctl stop -- weave.service\n',
  });
  expect(readFileSync(file, 'utf8')).toBe(`${lines.join('\n')}\n`);
});

it("leaves weave running if they can't be saved", () => {
  const { run, peer } = keepingHost();
  expect(run(keepingAdditions({ ...peer, stateDir: '/nowhere' }, lines, unitStop(peer)))).toEqual({
    status: 78,
    stdout: '',
  });
});

it('keeps only the names that still wait after a restore, and then no file', () => {
  const { run, file, peer } = keepingHost();
  run(restoreApplications(peer, { exposed: [], names, linesToKeep: lines }, {}));
  expect(readFileSync(file, 'utf8')).toBe(`${lines.join('\n')}\n`);
  run(restoreApplications(peer, { exposed: [], names, linesToKeep: [] }, {}));
  expect(existsSync(file)).toBe(false);
});

it.each([
  ['gives a name to a container that still has its address', `${id} mac 10.32.0.7/12`, 0],
  ['gives none to one that has another address by now', `${id} mac 10.32.0.77/12`, 1],
])('a job %s, and exposes nothing twice', (_, listed, status) => {
  const weave = `[ "$1" = ps ] && printf '%s\\r\\n' 'weave:expose mac 10.32.0.9/12' '${listed}'`;
  const host = stubHost({ weave, docker, curl: '' });
  onTestFinished(host.remove);
  const work = { exposed: ['10.32.0.9/12'], names: [], ownNames: names.slice(0, 1), linesToKeep: [] };
  expect(
    host.run(restoreApplications(inventoryPeer({ weave: 'weave', stateDir: host.folder }), work, {})),
  ).toEqual({
    status,
    stdout: `${status === 0 ? `own 10.32.0.7 ${id} orders.weave.local\n` : ''}expose 10.32.0.9/12\n`,
  });
});
