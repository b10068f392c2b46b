import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { keepList } from '../../../source/remote/lock/swap.ts';
import { keepingAdditions, keepingUnits, restoreApplications } from '../../../source/remote/restore.ts';
import {
  unitEnableNow,
  unitFirstStart,
  unitRestart,
  unitStart,
  unitStop,
} from '../../../source/remote/unit.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const systemctl = `case "$*" in
show*idle.service) echo ActiveState=inactive ;;
show*broken.service) echo ActiveState=failed ;;
show*) echo ActiveState=active ;;
*) echo "systemctl $*" ;;
esac`;

function openHost(stubs = {}) {
  const host = stubHost({
    systemctl,
    sync: '',
    mv: 'exec /bin/mv "$@"',
    date: 'echo 1',
    tr: 'exec /usr/bin/tr "$@"',
    ...stubs,
  });
  onTestFinished(host.remove);
  const read = (name: string) => readFileSync(`${host.folder}/${name}`, 'utf8');
  return { run: host.run, read, peer: inventoryPeer({ weave: 'weave', stateDir: host.folder }) };
}

const nothing = { exposed: [], names: [], linesToKeep: [] };

it.each([
  ['start', unitStart],
  ['restart', unitRestart],
  ['enable --now', unitEnableNow],
  ['enable --now', unitFirstStart],
])("a confirmed %s first clears the unit's start limit", (verb, command) => {
  const { run, peer } = openHost();
  expect(run(command(peer)).stdout).toBe(
    `systemctl reset-failed -- weave.service\nsystemctl ${verb} -- weave.service\n`,
  );
});

it.each([
  ['counts if it has begun', 'Job for weave.service canceled.', 'deactivating', 0, 1],
  ['is repeated if weave still runs', 'Job for weave.service canceled.', 'active', 1, 5],
  ['fails at once for any other reason', 'Access denied', 'deactivating', 1, 1],
])('a stop that systemd ends %s', (_, error, state, status, tries) => {
  const { run, peer } = openHost({
    systemctl: `case $1 in show) echo ActiveState=${state} ;; *) echo "$*"; echo '${error}' >&2; exit 1 ;; esac`,
  });
  expect(run(unitStop(peer))).toEqual({ status, stdout: 'stop -- weave.service\n'.repeat(tries) });
});

it.each([
  ["doesn't wait for a unit that is starting", 'activating', 0, 1],
  ['waits on while its job is queued, and fails with it', 'inactive', 1, 2],
])('the first start %s', (_, state, status, tries) => {
  const { run, peer } = openHost({
    systemctl: `[ $1 != show ] || echo ActiveState=${state}`,
    timeout: 'echo "$*"; [ ! -e {}/tried ] || exit 1; : >{}/tried; exit 124',
  });
  expect(run(unitFirstStart(peer))).toEqual({
    status,
    stdout: '8 systemctl enable --now -- weave.service\n'.repeat(tries),
  });
});

it('notes only the units that run at the stop, beside the added names', () => {
  const { run, read, peer } = openHost();
  const lines = [
    'change r1',
    'if-active a\\x2db.service config.service',
    'if-active idle.service',
    'stop-first till.service',
  ];
  expect(
    run(keepingAdditions(peer, ['expose 10.32.0.9/12'], keepingUnits(peer, lines, unitStop(peer)))).stdout,
  ).toBe('systemctl stop -- till.service\nsystemctl stop -- weave.service\n');
  expect([read('units'), read('added')]).toEqual([
    'change r1\nstopped a\\x2db.service config.service\nstopped till.service\n',
    'expose 10.32.0.9/12\n',
  ]);
});

it("stops nothing if the units can't be noted", () => {
  const { run, peer } = openHost();
  expect(
    run(keepingUnits({ ...peer, stateDir: '/nowhere' }, ['stop-first till.service'], unitStop(peer))),
  ).toEqual({ status: 78, stdout: '' });
});

it("keeps a host's list only for the holder of the lock", () => {
  const { run, read, peer } = openHost({ tail: 'exec /usr/bin/tail "$@"' });
  writeFileSync(`${peer.stateDir}/lock.json`, '{"id":"ours","step":null}\n');
  const codes = ['ours', 'theirs'].map(
    (id) => run(keepList(peer, `{"id":"${id}",`, `change ${id}\nended job`)).status,
  );
  expect([codes, read('applications')]).toEqual([[0, 1], 'change ours\nended job\n']);
});

it('starts each noted unit once, and nothing that it merely wants', () => {
  const { run, peer } = openHost();
  run(keepingUnits(peer, ['stopped idle.service config.service'], unitStop(peer)));
  const restore = () => run(restoreApplications(peer, { ...nothing, startsUnits: true }, {})).stdout;
  expect([restore(), restore()]).toEqual([
    'systemctl reset-failed -- idle.service\nsystemctl start --no-block --job-mode=ignore-requirements -- config.service idle.service\nstart idle.service\n',
    '',
  ]);
});

it.each([
  [
    'gives a name to the new container, in the same subnet',
    'shop.service',
    77,
    'follow 10.40.0.2 abcdef012345 pay.weave.local\n',
  ],
  ["doesn't wait for the container of a unit that has failed", 'broken.service', 0, ''],
])('a job %s', (_, unit, pid, stdout) => {
  const { run, peer } = openHost({
    curl: '',
    docker: `echo abcdef012345ffff ${pid}`,
    weave: `printf '%s mac 10.2.0.1/24 10.40.0.2/12\\r\\n' "$2"`,
  });
  const followingNames = [{ owner: 'shop', address: '10.32.0.7', name: 'pay.weave.local', unit }];
  expect(run(restoreApplications(peer, { ...nothing, followingNames }, {})).stdout).toBe(stdout);
});

const COMPOSE = 'ExecStart={ argv[]=docker compose up -d ; }\nWorkingDirectory=/srv/shop';

const readContainer = (properties: string, folder: string) =>
  execFileSync('awk', ['-f', 'source/remote/scripts/probe/applications.awk'], {
    input: `@ units\nId=shop.service\n${properties}\n@ containers\nabcdef012345 /sad_bohr running 0 | web always 0 shop/db/ "${folder}"\n`,
    encoding: 'utf8',
  });

it.each([
  [
    'names it',
    'ExecStart={ path=/usr/bin/docker ; argv[]=/usr/bin/docker run -e KEY=hunter2 --name=sad_bohr web ; }',
    'shop.service',
  ],
  [
    'starts it from a shell',
    'ExecStart={ path=/bin/sh ; argv[]=/bin/sh -c sleep 1&&docker start -a "sad_bohr" ; }',
    'shop.service',
  ],
  [
    'runs a script that does',
    'ExecStart={ path=/opt/run }\n@ commands\nshop.service docker run --name sad_bohr web',
    'shop.service',
  ],
  [
    'runs Compose in its folder',
    'ExecStart={ argv[]=/usr/bin/docker compose up -d ; }\nWorkingDirectory=/srv/shop/',
    'shop.service',
  ],
  ['runs its image without a name', 'ExecStart={ argv[]=/usr/bin/docker run --rm web ; }', '~shop.service'],
  ['runs its image under another name', 'ExecStart={ argv[]=/usr/bin/docker run --name other web ; }', '-'],
  ['only runs a command in it', 'ExecStart={ argv[]=/usr/bin/docker exec sad_bohr start ; }', '-'],
  [
    'names it by a specifier',
    '\nId=app@sad_bohr.service\nExecStart={ argv[]=docker run -d --name %i web ; }',
    'app@sad_bohr.service',
  ],
  [
    "runs CentOS's client",
    '@ commands\nshop.service /usr/bin/docker-current run --name sad_bohr web',
    'shop.service',
  ],
  [
    'gives Compose a file in a subfolder',
    'ExecStart={ argv[]=docker-compose -f ./shop/a.yml up ; }\nWorkingDirectory=/srv',
    'shop.service',
  ],
  ...[
    'docker compose --file=/srv/shop/a.yml up',
    'docker compose --project-directory=/srv/shop/ up',
    '/bin/sh -c cd /srv/shop && docker compose up -d',
    '/bin/sh -c "cd /srv; exec docker-compose -f shop/a.yml up"',
  ].map((line) => [`runs ${line}`, `ExecStart={ argv[]=${line} ; }`, 'shop.service']),
  [
    'only runs a command by Compose',
    'ExecStart={ argv[]=docker compose exec db start ; }\nWorkingDirectory=/srv/shop',
    '-',
  ],
  [
    'runs Compose, and a job restarts it by name',
    `${COMPOSE}\n\nId=cert.service\nType=oneshot\nExecStart={ argv[]=docker restart sad_bohr ; }`,
    'shop.service',
  ],
  [
    'runs Compose, and so does a job',
    `${COMPOSE}\n\nId=update.service\nType=oneshot\n${COMPOSE}`,
    'shop.service',
  ],
])('tells the owner of a container if a unit %s', (_, properties, owner) => {
  const output = readContainer(properties, '/srv/shop');
  expect(output).toContain(`= container-state ${owner} abcdef012345 /sad_bohr running 0\n`);
  expect(output).not.toContain('hunter2');
});

it('tells the owner by the project if an old Compose has left no folder', () => {
  expect(readContainer(COMPOSE, '').split('\n')).toEqual([
    '= related-unit Id=shop.service;RunsContainers=yes',
    '= container-state shop.service abcdef012345 /sad_bohr running 0',
    '= container-traits abcdef012345 web always 0 shop/db/',
    '',
  ]);
});

it('takes the times of a health check, and leaves its command on the host', () => {
  const check = encodeURIComponent(
    JSON.stringify({ Test: ['hunter2 "StartPeriod":1'], StartPeriod: 60, StartInterval: 2 }),
  );
  const input = `@ containers\nabcdef012345 /db running 0 | web no 30,${check} / ""\n`;
  expect(
    execFileSync('awk', ['-f', 'source/remote/scripts/probe/applications.awk'], { input, encoding: 'utf8' }),
  ).toContain('= container-traits abcdef012345 web no 30,60,2 /\n');
});

/** Runs shell code with the functions of the probe. */
const inProbe = (code: string) =>
  execFileSync('sh', ['-c', `nl='\n'; . ./probe/applications.sh; ${code}`], {
    cwd: 'source/remote/scripts',
    encoding: 'utf8',
  });

it.each([
  ['a link below the target', 'graphical.target.wants', 'yes'],
  ['a link below an alias of the target', 'default.target.wants', 'yes'],
  ['a link by which an alias requires it', 'runlevel5.target.requires', 'yes'],
  ['a link below another target', 'multi-user.target.wants', 'no'],
])('tells whether weave is enabled by a target, with %s', (_, folder, expected) => {
  const links = `$root/etc/systemd/system/${folder}`;
  const host = `root=$(mktemp -d) unit=weave.service; trap 'rm -r "$root"' EXIT; mkdir -p "${links}"; ln -s ../$unit "${links}"`;
  const systemctl = 'systemctl() { echo Names=graphical.target runlevel5.target default.target; }';
  expect(inProbe(`${host}; ${systemctl}; is_enabled_by graphical.target && printf yes || printf no`)).toBe(
    expected,
  );
});

it("reads every unit, and no secret, from the systemctl of CentOS 7, which gives up at a property that it doesn't know", () => {
  const old = `systemctl() { echo Id=a.service; [ "$2" != -p ] && printf '%s\\n' Environment=KEY=hunter2 '' Id=b.target; }`;
  expect(inProbe(`${old}; UNIT_PROPERTIES=Id,NRestarts; show_units a.service b.target`)).toBe(
    'Id=a.service\n\nId=b.target\n',
  );
});

it.each([
  ['system.slice/docker.redis.service', 'docker.redis.service'],
  ['system.slice/system-docker.slice/docker@web.service', 'docker@web.service'],
  ['apps.slice/shop.service', 'shop.service'],
  ['system.slice/docker.service', ''],
  ['system.slice/system-sshd.slice/sshd@3-22.service', ''],
  ['user.slice/user-0.slice/user@0.service/app.slice/shop.service', ''],
])('takes a process in %s for one of the service "%s"', (cgroup, service) => {
  const sed = `sed() { echo 0::/${cgroup} | command sed "$1" "$2"; }`;
  expect(inProbe(`${sed}; find_service 7; printf %s "$service"`)).toBe(service);
});

it.each(['u_str ESTAB', 'u_strESTAB'])('finds the client of the proxy if ss prints %s', (kind) => {
  const ss = `ss() { printf '${kind} 0 0 %s\\n' '/run/weave/weave.sock 1 * 2 pid=5' '* 2 * 1 pid=7'; }`;
  expect(inProbe(`${ss}; list_socket_clients`)).toBe('7\n');
});
