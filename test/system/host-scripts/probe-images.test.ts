import { describe, expect, it, onTestFinished } from 'vitest';
import { knownValue } from '../../../source/host/facts/known.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { type ProbeOptions, readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const LAUNCH = 'ExecStartPre={}/weave launch $PEERS';
const WEAVE_SCRIPT =
  '#!/bin/sh\nSCRIPT_VERSION="2.8.1"\nDOCKERHUB_USER=$\x7bDOCKERHUB_USER:-weaveworks}\ndocker pull $img\n';

type Files = Readonly<Record<string, string>>;

/** Reads a host whose unit has these lines. `{}` is its folder, and `launched` the image of weave's last launch. */
function read(lines: string, files: Files = {}, extras: ProbeOptions = { starts: true, upgrade: true }) {
  const host = stubHost({
    systemctl: `case "$*" in
      'show weave.service'*) printf '%s\\n' LoadState=loaded FragmentPath={}/unit DropInPaths={}/drop-in 'EnvironmentFiles={}/env (ignore_errors=no)' ;;
      show-environment) cat {}/manager ;;
      'cat -- install.service') echo '# /etc/install.service'; cat {}/install ;;
      'cat -- missing.service') exit 1 ;;
      'cat -- slow.service') exit 124 ;;
    esac`,
    docker: `case $1 in
      images) printf '%s\\n' 'busybox:latest 1' 'docker.io/corp/weavedb:latest 2' 'corp/weave:7 3' ;;
      inspect) echo '{"Status":"running","Running":true} {"Name":"no"}'; echo EXEC_IMAGE=$(cat {}/launched) ;;
    esac`,
  });
  onTestFinished(host.remove);
  const all = {
    unit: `[Service]\n${lines}\n`,
    'drop-in': '',
    env: 'PEERS=10.0.0.1\n',
    weave: WEAVE_SCRIPT,
    launched: 'weaveworks/weaveexec:2.8.1',
    ...files,
  };
  for (const [name, text] of Object.entries(all)) host.write(name, text.replaceAll('{}', host.folder));
  const peer = inventoryPeer({ environmentFile: `${host.folder}/env`, weave: `${host.folder}/weave` });
  const { stdout } = host.run(readHostCommand(peer, 's', extras));
  const answer = readHostFacts(stdout);
  if (answer.kind !== 'facts') throw new Error(answer.why);
  const fetches = knownValue(answer.facts.fetches)?.map(
    ({ runsAt, path, line, command }) => `${runsAt} ${path.split('/').at(-1)}:${line} ${command}`,
  );
  const suspected = knownValue(answer.facts.fetches)?.map(({ isSuspected }) => isSuspected === true);
  return { ...answer.facts, fetches, suspected, stdout };
}

const script = (...lines: string[]) => ({ 'run.sh': ['#!/bin/sh', ...lines, ''].join('\n') });

describe('what a start fetches', () => {
  it.each([
    ['{}/weave setup', 'weave setup'],
    ['/usr/bin/docker pull weaveworks/weave:2.8.1', 'docker pull'],
    ['/usr/bin/timeout 60 /usr/bin/docker --config /etc/d image pull \\\n  a', 'docker pull'],
    ['/bin/sh -c "docker login -p a b && true"', 'docker login'],
    ['/usr/bin/docker run --rm --pull=always busybox true', 'docker run --pull always'],
    ['/usr/bin/docker run --rm alpine true', 'docker run'],
    ['/usr/bin/curl -L git.io/weave -o /usr/local/bin/weave', 'curl'],
    ['-/usr/bin/wget -O /opt/bin/weave https://example.com/weave', 'wget'],
    [`/bin/bash -ec 'x=$(curl -s https://example.com)'`, 'curl'],
    ['/usr/bin/curl -o /opt/bin/weave localhost:8080/weave', 'curl'],
    ['/usr/bin/apt-get -y install ethtool', 'apt-get'],
  ])('names %s', (command, name) =>
    expect(read(`ExecStartPre=${command}\n${LAUNCH}`).fetches).toEqual([`start unit:2 ${name}`]),
  );

  it.each([
    ['a plain launch', 'ExecStart=/usr/bin/docker attach weave'],
    ['a pull that may fail', 'ExecStartPre=-{}/weave setup'],
    ['the same in a shell', "ExecStartPre=/bin/sh -c 'docker pull a || true'"],
    ['a notice that may fail', 'ExecStartPost=-/usr/bin/curl -o /dev/null https://example.com/weave'],
    ["a wait for weave's API", "ExecStartPost=/bin/sh -c 'until curl -s 127.0.0.1:6784/status; do :; done'"],
    ['an image that is there', 'ExecStartPre=/usr/bin/docker run --rm busybox true'],
    ['a command of the stop', 'ExecStopPost=/usr/bin/curl https://example.com'],
    ['a comment', '#ExecStartPre={}/weave setup'],
    ['a message', 'ExecStartPre=/bin/echo run weave setup first'],
  ])('is silent about %s', (_, line) => expect(read(`${LAUNCH}\n${line}`).fetches).toEqual([]));

  it.each<[string, string, Files, string[]]>([
    [
      'a drop-in',
      LAUNCH,
      { 'drop-in': '[Service]\nExecStartPre=weave setup\n' },
      ['start drop-in:2 weave setup'],
    ],
    [
      'a line that a drop-in has reset',
      'ExecStartPre=weave setup',
      { 'drop-in': `[Service]\nExecStartPre=\n${LAUNCH}\n` },
      [],
    ],
    [
      'a wrapper',
      'ExecStart={}/run.sh',
      script('# docker pull a', 'command -v curl', '"$WEAVE" setup', 'exec weave launch'),
      ['start run.sh:4 weave setup'],
    ],
    [
      'a script that another script sources',
      `ExecStartPre=/bin/sh {}/run.sh\n${LAUNCH}`,
      { ...script('. {}/lib'), lib: 'wget -q example.com/weave\n' },
      ['start lib:1 wget'],
    ],
    [
      'a script that changes to a folder beside itself',
      'ExecStart={}/run.sh',
      script('cd "$(dirname "$0")/.."', 'cd `dirname $0`/..', '. {}', 'docker pull a'),
      ['start run.sh:5 docker pull'],
    ],
    ['a script that may fail', `ExecStartPre=-{}/run.sh\n${LAUNCH}`, script('docker pull a'), []],
    ['a script that calls itself', `ExecStartPre={}/run.sh\n${LAUNCH}`, script('{}/run.sh'), []],
    [
      'a required service',
      `${LAUNCH}\n[Unit]\nRequires=docker.service install.service`,
      { install: '[Service]\nExecStart=weave setup\n' },
      ['start install.service:2 weave setup'],
    ],
    [
      'a required service that stays active',
      `${LAUNCH}\n[Unit]\nRequires=install.service`,
      { install: '[Service]\nExecStart=weave setup\nRemainAfterExit=yes\n' },
      ['boot install.service:2 weave setup'],
    ],
    ['no service that is missing', `${LAUNCH}\n[Unit]\nRequires=missing.service`, {}, []],
  ])('follows %s', (_, lines, files, expected) => expect(read(lines, files).fetches).toEqual(expected));

  const PULL = 'docker pull a';
  it.each<[string, string[], boolean]>([
    ['under set -e', ['set -eu', PULL, 'true'], false],
    ['under set -o errexit', ['set -o errexit', PULL, 'true'], false],
    ['as the last command', [PULL, '', '# end'], false],
    ['before || exit', [`${PULL} || exit 1`, 'true'], false],
    ['after a branch', ['set -e', 'if true; then', 'echo', 'fi', PULL, 'true'], false],
    ['without set -e', [PULL, 'true'], true],
    ['after set +e', ['set -e', 'set +e', PULL, 'true'], true],
    ['as a condition', ['set -e', `if ! ${PULL}; then`, 'echo', 'fi'], true],
    ['in a branch', ['set -e', 'if [ -e /a ]; then', PULL, 'fi'], true],
    ['in a function', ['set -e', 'refresh() {', PULL, '}', 'true'], true],
    ['before &&', ['set -e', `${PULL} && echo new`, 'true'], true],
    ['in a pipe', ['set -e', `${PULL} | logger`], true],
    ['as a wait', ['set -e', 'until curl http://$(hostname):6782/status; do sleep 1; done'], true],
  ])('a command %s is only suspected: %j %s', (_, lines, expected) =>
    expect(read(`ExecStartPre={}/run.sh\n${LAUNCH}`, script(...lines)).suspected).toEqual([expected]),
  );

  it("is unknown if a required service can't be read", () =>
    expect(read(`${LAUNCH}\n[Unit]\nRequires=slow.service`).fetches).toBeUndefined());

  it('is also read on a peer that only supplies a new host', () =>
    expect(read(`ExecStartPre=weave setup\n${LAUNCH}`, {}, { upgrade: true }).fetches).toEqual([
      'start unit:2 weave setup',
    ]));

  it('prints no argument of a command', () => {
    const { stdout, fetches } = read(
      `ExecStartPre={}/run.sh\n${LAUNCH}`,
      script('curl -u me:hunter2 https://example.com/hunter2', 'export DOCKERHUB_USER="a hunter2"'),
    );
    expect(fetches).toEqual(['start run.sh:2 curl']);
    expect(stdout).not.toContain('hunter2');
  });
});

describe('the images of the next launch', () => {
  const WRAPPER = 'ExecStart={}/run.sh';
  const launched = 'corp/weaveexec:7';
  it.each<[string, string, Files, string, string | null]>([
    ["the script's default", LAUNCH, {}, 'weaveworks', null],
    ['the default, once a setting is gone', LAUNCH, { launched }, 'weaveworks', null],
    ['the environment file', LAUNCH, { env: 'DOCKERHUB_USER=r:5000/a\nWEAVE_VERSION=7\n' }, 'r:5000/a', '7'],
    [
      'the launch line',
      'ExecStart=/usr/bin/env DOCKERHUB_USER=docker.io/corp weave launch',
      {},
      'corp',
      null,
    ],
    [
      'another command',
      `ExecStartPre=/bin/sh -c 'export WEAVE_VERSION=7'\n${LAUNCH}`,
      {},
      'weaveworks',
      null,
    ],
    [
      'a wrapper',
      WRAPPER,
      script('DOCKERHUB_USER="corp"', 'export DOCKERHUB_USER', 'weave launch'),
      'corp',
      null,
    ],
    [
      'a variable that is not exported',
      WRAPPER,
      script('WEAVE_VERSION=7', 'weave launch'),
      'weaveworks',
      null,
    ],
    [
      'a file that a wrapper sources',
      WRAPPER,
      { ...script('set -a', '. {}/site', 'weave launch'), site: 'WEAVE_VERSION=7\n' },
      'weaveworks',
      '7',
    ],
    [
      'the last launch, for computed values',
      WRAPPER,
      { ...script('export DOCKERHUB_USER=$REGISTRY/a WEAVE_VERSION=$(cat /v)', 'weave launch'), launched },
      'corp',
      '7',
    ],
    ["systemd's own variables", LAUNCH, { launched, manager: 'DOCKERHUB_USER=corp\n' }, 'corp', null],
    [
      'the last launch, for an edited script',
      LAUNCH,
      { launched, weave: 'SCRIPT_VERSION=7\n' },
      'corp',
      null,
    ],
  ])('follow from %s', (_, lines, files, owner, pinnedTag) => {
    const { images, launchImages } = read(lines, files);
    const isThere = owner === 'corp';
    expect(knownValue(launchImages)).toEqual({ owner, pinnedTag, hasDataImage: isThere });
    expect(knownValue(images)).toEqual(isThere ? ['weave:7'] : []);
  });

  it("have a wrapper's owner in an upgrade, too", () => {
    const { upgrade } = read(WRAPPER, script('export DOCKERHUB_USER=corp', 'weave launch'));
    expect(knownValue(upgrade)?.owner).toBe('corp');
  });
});
