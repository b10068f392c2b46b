import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../source/disk/clock.ts';
import { knownValue } from '../../../source/host/facts/known.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { RemoteShell } from '../../../source/ports.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { readHost } from '../../../source/session/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { needs } from '../../support/runner/requirements.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const listed = (id: string) => `${id} web "/w/w serve" Up 5 minutes on=bridge`;

/** What the programs of the host answer, by the file that they print. */
const ANSWERS = {
  daemon: 'ActiveState=active\nExecMainStartTimestampMonotonic=7',
  version: '28.5.2 1.24 1.51',
  architecture: 'amd64',
  images: 'site/weave:2.9.0 aaaaaaaaaaaa\nsite/weaveexec:2.9.0 bbbbbbbbbbbb',
  'trial-code': '0',
  image: 'amd64 site/weave:2.9.0',
  listing: listed('111111111111'),
  servers: '111111111111 172.17.0.1,',
  policy: '  Installed: 28.5.2\n  Candidate: 29.0.1',
  'boot-id': 'b1',
  'var/lib/dpkg/status': 'docker-ce',
  'var/lib/apt/lists/docker_Packages': 'docker-ce',
};
type Answers = Partial<
  Record<keyof typeof ANSWERS | 'var/run/docker.sock' | 'etc/apt/preferences.d/pin', string>
>;

/** Opens a host with one container on weave. Each reading notes the costly questions that it has asked. */
function openHost() {
  const host = stubHost({
    systemctl: `case "$*" in
      'show docker.service'*) cat {}/daemon ;;
      'show -p UnitPath') echo UnitPath={}/etc/systemd/system ;;
      'show weave.service'*) echo LoadState=not-found ;;
    esac`,
    docker: `answer() { echo $1 >>{}/asked; grep . {}/$1; }
    case "$*" in
      version*Arch*) answer architecture ;;
      version*) answer version ;;
      'image inspect'*) echo image >>{}/tried; cat {}/image ;;
      *HostConfig.Dns*) answer servers ;;
      images*) cat {}/images ;;
      ps*) cat {}/listing ;;
      'network ls'*) echo weave ;;
      'network inspect'*) echo "$(head -c 12 {}/listing) eeeeeeeee 10.32.0.1/12" ;;
      inspect*) echo '{"Status":"running","Running":true} {"Name":"no"}' ;;
    esac`,
    ip: `[ "$*" != '-o link show' ] || echo '9: vethwleeeeeee@if8: <UP> mtu 1376 master weave state UP'`,
    id: 'echo 0',
    curl: ':',
    modprobe: 'echo module >>{}/tried',
    'apt-cache': 'echo policy >>{}/asked; grep . {}/policy',
  });
  onTestFinished(host.remove);
  const change = (answers: Answers) => {
    for (const [file, text] of Object.entries(answers)) host.write(file, `${text}\n`);
  };
  change(ANSWERS);
  host.write('proc/1/cgroup', '0::/init.scope\n');
  host.write(
    'weave',
    `#!/bin/sh\nSCRIPT_VERSION="2.9.0"\nDOCKERHUB_USER=\${DOCKERHUB_USER:-site}\necho trial >>${host.folder}/tried\nexit $(cat ${host.folder}/trial-code)\n`,
    0o755,
  );
  const peer = inventoryPeer({
    weave: join(host.folder, 'weave'),
    stateDir: join(host.folder, 'state'),
    bootIdFile: join(host.folder, 'boot-id'),
  });
  const shell: RemoteShell = {
    read: async (command) => ({ kind: 'exited', code: 0, stderr: '', took: 1, ...host.run(command) }),
  };
  const read = async (salt: string, starts = true) => {
    const log = host.write('asked', '');
    const command = readHostCommand(peer, salt, { upgrade: true, packages: true, starts });
    const reading = await readHost(shell, peer, command, systemClock);
    if (reading.kind !== 'facts') throw new Error(reading.why.text);
    const asked = [...new Set(readFileSync(log, 'utf8').match(/\w+/g))].toSorted();
    return { asked, seen: reusable(reading.facts) };
  };
  /** Reads with a trial, and returns what was tried anew. With `planSince`, it reads as a pre-check does. */
  const readTried = async (planSince?: number) => {
    const log = host.write('tried', '');
    const command = readHostCommand(peer, 's', { upgrade: true, starts: true, trial: true });
    const reading = await readHost(shell, peer, command, systemClock, { planSince });
    if (reading.kind !== 'facts') throw new Error(reading.why.text);
    const { trial, openvswitch } = reading.facts;
    const tried = [...new Set(readFileSync(log, 'utf8').match(/\w+/g))].toSorted();
    return { tried, seen: [knownValue(trial)?.kind, knownValue(openvswitch), reusable(reading.facts).image] };
  };
  return { change, read, readTried };
}

const reusable = ({ docker, upgrade, containers, dockerUpdate }: HostFacts) => ({
  docker: docker.known && docker.value !== 'podman' ? docker.value.version : null,
  architecture: knownValue(upgrade)?.architecture,
  image: knownValue(upgrade)?.images?.get('site/weave:2.9.0'),
  servers: knownValue(containers)?.attached[0]?.nameServers,
  dockerUpdate,
});

const FIRST = {
  docker: '28.5.2',
  architecture: 'amd64',
  image: 'amd64',
  servers: ['172.17.0.1'],
  dockerUpdate: '29.0.1',
};
const ABOUT_DAEMON = ['architecture', 'version'] as const;
const NEW_DOCKER = { version: '29.0.1 1.44 1.52' };
const NEW_CANDIDATE = { policy: '  Installed: 28.5.2\n  Candidate: 29.3.0' };

describe('the reading under the lock', needs('Linux'), () => {
  it("has the plan's facts without asking again, if nothing has changed", async () => {
    const { read } = openHost();
    expect(await read('plan')).toEqual({
      asked: ['architecture', 'policy', 'servers', 'version'],
      seen: FIRST,
    });
    expect(await read('change')).toEqual({ asked: [], seen: FIRST });
  });

  it('asks for the architecture only where weave is to start', async () => {
    const { read } = openHost();
    const seen = { ...FIRST, architecture: null };
    expect(await read('plan', false)).toEqual({ asked: ['policy', 'servers', 'version'], seen });
    expect(await read('change')).toEqual({ asked: ['architecture'], seen: FIRST });
  });

  it("notices another architecture under the same id, which containerd's image store allows", async () => {
    const { change, read } = openHost();
    await read('plan');
    change({ image: 'arm64 site/weave:2.9.0' });
    expect((await read('change')).seen.image).toBe('arm64');
  });

  it.each<[string, Answers, readonly string[], object]>([
    [
      'a new daemon of Docker',
      { ...NEW_DOCKER, daemon: 'ActiveState=active\nExecMainStartTimestampMonotonic=8' },
      ABOUT_DAEMON,
      { docker: '29.0.1' },
    ],
    ['a reboot', { ...NEW_DOCKER, 'boot-id': 'b2' }, ABOUT_DAEMON, { docker: '29.0.1' }],
    [
      'another daemon at the socket',
      { ...NEW_DOCKER, 'var/run/docker.sock': '' },
      ABOUT_DAEMON,
      { docker: '29.0.1' },
    ],
    [
      'a container that was created anew',
      { listing: listed('222222222222'), servers: '222222222222 10.0.0.53,' },
      ['servers'],
      { servers: ['10.0.0.53'] },
    ],
    [
      'new package lists',
      { ...NEW_CANDIDATE, 'var/lib/apt/lists/docker_Packages': 'docker-ce 29.3' },
      ['policy'],
      { dockerUpdate: '29.3.0' },
    ],
    [
      'a new pin',
      { ...NEW_CANDIDATE, 'etc/apt/preferences.d/pin': '' },
      ['policy'],
      { dockerUpdate: '29.3.0' },
    ],
  ])('notices %s', async (_, answers, asked, news) => {
    const { read, change } = openHost();
    await read('plan');
    change(answers);
    expect(await read('change')).toEqual({ asked, seen: { ...FIRST, ...news } });
  });

  it("asks a Docker again that systemd doesn't run", async () => {
    const { read, change } = openHost();
    change({ daemon: 'LoadState=not-found' });
    await read('plan');
    expect((await read('change')).asked).toEqual(ABOUT_DAEMON);
  });

  it.each([...ABOUT_DAEMON, 'servers', 'policy'] as const)(
    'asks again after `%s` has failed',
    async (question) => {
      const { read, change } = openHost();
      change({ [question]: '' });
      await read('plan');
      change({ [question]: ANSWERS[question] });
      expect(await read('change')).toEqual({ asked: [question], seen: FIRST });
    },
  );
});

describe('the pre-check', needs('Linux'), () => {
  const ALL = ['image', 'module', 'trial'];
  const seen = ['passed', true, 'amd64'];

  it.each<[string, Answers, readonly string[]]>([
    ['nothing has changed', {}, []],
    ['Docker has restarted', { daemon: 'ActiveState=active\nExecMainStartTimestampMonotonic=8' }, ALL],
    ['the host has rebooted', { 'boot-id': 'b2' }, ALL],
    ['an image was replaced', { images: ANSWERS.images.replace('bbbb', 'cccc') }, ['image', 'trial']],
  ])("tries again only what the plan's result can't stand for, if %s", async (_, answers, tried) => {
    const { change, readTried } = openHost();
    expect(await readTried()).toEqual({ tried: ALL, seen });
    change(answers);
    expect(await readTried(0)).toEqual({ tried, seen });
  });

  it('repeats a trial that has failed, even after one that has passed', async () => {
    const { change, readTried } = openHost();
    await readTried();
    change({ 'trial-code': '1' });
    await readTried();
    change({ 'trial-code': '0' });
    expect(await readTried(0)).toEqual({ tried: ['trial'], seen });
  });

  it('takes nothing from an old plan, and lends nothing to a later step', async () => {
    const { readTried } = openHost();
    await readTried();
    expect([(await readTried(systemClock.now())).tried, (await readTried()).tried]).toEqual([ALL, ALL]);
  });
});
