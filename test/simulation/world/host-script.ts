import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { imageOwner } from '../../../source/demo/releases.ts';
import { runningWeaver, SLEEVE_MTU } from '../../../source/demo/world/host.ts';
import { isIp } from '../../../source/host/address.ts';
import { HOST_BEGIN, HOST_END } from '../../../source/host/probe-fields.ts';
import { JOB_NAME } from '../../../source/remote/job.ts';
import { CONTAINER_FORMAT } from '../../../source/remote/read-host.ts';
import { parsePeers } from '../../../source/weave/launch-arguments.ts';
import type { LockPeer } from '../../support/lock/lock-peer.ts';
import { applicationFields, clientLines, singleStackLines } from './application-scripts.ts';
import { bridgeFields } from './bridge-script.ts';
import { exampleAnswers } from './example-answers.ts';
import { backupsBeside, modeOf } from './files.ts';
import { debtFields, hookFields, readyFields } from './hook-scripts.ts';
import { call, passwordIn, sha256 } from './programs.ts';
import { upgradeFields } from './upgrade-scripts.ts';

const is = (field: string, text: string): string =>
  `= ${field} ${text.trimEnd().replaceAll('\n', `\n= ${field} `)}\n`;
const flag = (field: string, isSo: boolean): string => is(field, isSo ? 'yes' : 'no');

const unitFileState = (isEnabled: boolean): string => (isEnabled ? 'enabled' : 'disabled');

const unitState = (
  { unit, enabled, files }: Machine,
  isLoaded: boolean,
): string => `LoadState=${isLoaded ? 'loaded' : 'not-found'}
UnitFileState=${isLoaded ? unitFileState(enabled) : ''}
ActiveState=${unit.active}
SubState=${unit.sub}
Result=${unit.result}
ExecMainStatus=${unit.mainStatus}
${
  files
    .read(hostPaths.unit)
    ?.match(/^Restart=.*/gm)
    ?.at(-1) ?? 'Restart=no'
}`;

const reach = ({ world, host }: Machine, address: string): string => {
  const to = world.resolve(address);
  if (to === null || !world.reaches(host.id, to.id)) return 'timeout';
  return runningWeaver(to) ? 'open' : 'refused';
};

/** What a lookup of an entry of PEERS prints. Addresses are not looked up. */
const resolved = ({ world }: Machine, entry: string): string => {
  if (isIp(entry)) return '';
  const found = world.resolve(entry);
  return found ? is('resolved', `${entry} ${found.address}`) : is('unresolved', entry);
};

const resolvedPeers = (machine: Machine, path: string): string => {
  const list = /^PEERS="(.*)"$/m.exec(machine.files.read(path) ?? '')?.[1] ?? '';
  return parsePeers(list)
    .map((entry) => resolved(machine, entry))
    .join('');
};

const loginInterface = (login: string): string =>
  is(
    'address',
    `4: eth1    inet ${login}/24 scope global eth1\\       valid_lft forever preferred_lft forever`,
  ) + is('route', `192.168.0.0/24 dev eth1 proto kernel scope link src ${login}`);

/** The unit is that of the guide: no word of it is hidden. */
const unitFields = (machine: Machine, salt = ''): string => {
  const { files } = machine;
  const [unit, path] = [files.read(hostPaths.unit), files.path(hostPaths.unit)];
  const names = is('unit-name', 'weave.service') + is('root-folder', files.root);
  if (unit === null) return is('unit', unitState(machine, false)) + names;
  const lines = unit.split('\n').map((line, at) => `${at + 1} ${line}`);
  const isShown = (line: string) => /^\d+ (Exec|Environment|Requires|WantedBy)/.test(line);
  const rest = lines.flatMap(
    (line) => /^\d+ (?!Exec|Environment|Requires|WantedBy|Restart|StartLimit)(\w+=.*)/.exec(line)?.[1] ?? [],
  );
  return [
    is('unit', unitState(machine, true)),
    is('unit', `EnvironmentFiles=${files.path(hostPaths.environmentFile)} (ignore_errors=yes)`),
    names + flag('unit-read', true) + is('unit-source', path),
    is('unit-line', lines.filter(isShown).join('\n')),
    is('unit-digest', sha256(`${salt} ${rest.join()}`)),
  ].join('');
};

const withoutPassword = (file: string, salt: string): string => {
  const password = passwordIn(file);
  if (password === null) return is('environment', file);
  return (
    (salt && is('environment-secret', `WEAVE_PASSWORD ${sha256(`${salt} ${password}`)}`)) +
    is('environment', file.replace(/^WEAVE_PASSWORD=.*/m, 'WEAVE_PASSWORD=(removed)'))
  );
};

/** No simulated host shares a file. */
const origin = (path: string): string => is('file-origin', `own 1 1.0 ${path}`);

/** What a change reads of a file. */
const wholeFile = ({ files }: Machine, path: string): string => {
  const file = files.read(path);
  const out = is('file-path', path) + flag('file-writable', true);
  if (file === null) return `${out}! environment missing\n`;
  return (
    out +
    is('file-mode', `${modeOf(files, path)}`) +
    is('file-digest', sha256(file)) +
    is('file-content', `${file}.`) +
    origin(path)
  );
};

const fileFields = (machine: Machine, path: string, salt: string, questions: readonly string[]): string => {
  const file = machine.files.read(path);
  const backup = `${path}.weave-console-${salt}`;
  return [
    is('configured-file', path) + is('file', `environment ${path}`),
    questions.length > 0 ? wholeFile(machine, path) : '',
    file === null ? '! environment missing\n' : withoutPassword(file, salt),
    questions.includes('--backups') ? is('file', `unit ${backup}`) + wholeFile(machine, backup) : '',
    is('file', 'end'),
  ].join('');
};

/** What only a change asks. */
const inspect = (machine: Machine, [deep = '', ...rest]: readonly string[], login?: string): string => {
  const { files, system, scriptVersion, images } = machine;
  const unit = files.read(hostPaths.unit);
  const asked = rest.filter((word, at) => !word.startsWith('--') && !rest[at - 1]?.startsWith('--'));
  let out = flag('unit-reload', false);
  for (const [at, name] of rest.entries()) if (rest[at - 1] === '--needs') out += is('has', `yes ${name}`);
  if (unit !== null)
    out +=
      is('unit-path', files.path(hostPaths.unit)) +
      is('unit-mode', '644') +
      origin(files.path(hostPaths.unit)) +
      is('unit-file-digest', sha256(unit)) +
      is('unit-content', `${unit}.`);
  const startupFiles = [...(unit === null ? [] : [hostPaths.unit]), hostPaths.environmentFile];
  for (const backup of backupsBeside(
    files,
    startupFiles.map((place) => files.path(place)),
  ))
    out += is('backup', backup);
  if (deep.includes('starts')) {
    out += is('systemd', `${system.systemd}`) + is('disk', '9000000 /var/lib/docker');
    const ofOwner = [...images].filter((name) => name.startsWith(`${imageOwner(scriptVersion)}/`));
    const pulled = ofOwner.flatMap((name) => /weave(?:exec)?:.*/.exec(name) ?? []);
    const all = new Set([`weave:${scriptVersion}`, `weaveexec:${scriptVersion}`, ...pulled]);
    out += flag('images-known', true) + is('image', [...all].join('\n'));
  }
  if (deep.includes('trial') && machine.dockerRuns) out += is('trial', 'docker-bridge-ip 0');
  if (/launch|starts/.test(deep)) {
    out += flag('ports-known', true) + is('port-in-use', 'tcp 0016 00000000');
    if (runningWeaver(machine.host)) out += is('port-in-use', 'udp 0035 010011AC');
    out += is('port-in-use', `tcp 0016 ${'0'.repeat(32)}`) + singleStackLines(machine, deep);
  }
  if (deep.includes('ssh')) out += is('ssh-connection', `10.9.0.1 50000 ${login ?? machine.host.address} 22`);
  if (/starts/.test(deep)) out += flag('openvswitch', machine.host.defaultMtu !== SLEEVE_MTU);
  if (/starts|upgrade/.test(deep)) out += is('iptables', 'iptables v1.8.9 (nf_tables)');
  for (let at = 0; at < asked.length; at += 3) {
    const [entry, address = '', port] = asked.slice(at);
    const found = isIp(address) ? null : machine.world.resolve(address);
    out += is('resolves', `${found || isIp(address) ? 'yes' : 'no'} ${entry}`);
    if (found) out += is('resolved', `${entry} ${found.address}`);
    if (found || isIp(address)) out += is('route-source', `${machine.host.address} ${entry}`);
    if (port !== '-') out += is('reaches', `${reach(machine, address)} ${entry}`);
    if (port !== '-' && reach(machine, address) === 'refused') out += is('reaches-udp', `yes ${entry}`);
  }
  return out;
};

/**
 * Prints what `probe.sh` does, for root and a file whose only secret is WEAVE_PASSWORD. `isBusy`: a fenced command runs.
 * `login`: the address of a second interface.
 */
export const hostScript = async (
  machine: Machine,
  args: readonly string[],
  lock: LockPeer,
  login?: string,
): Promise<string> => {
  const [isBusy, changes] = [lock.running !== null, lock.changes()];
  const isAtJob = lock.running === JOB_NAME;
  const { host, files, world, system } = machine;
  const [, path = '', script = '', , , , stateDir, salt = '', ...questions] = args;
  const marks = files.read(`${stateDir}/reclaimed`);
  const job = questions[0]?.includes('job') && files.read(`${stateDir}/job`);
  const isSpared = machine.dockerRuns && questions[0]?.includes('spare');
  const [container, ...config] = isSpared
    ? []
    : (await call(machine, 'docker', 'inspect', '-f', CONTAINER_FORMAT)).stdout.split('\n');
  const words = config.flatMap((line) => (line.startsWith('- ') ? line.slice(2) : []));
  const isDeep = questions.length > 0;
  const password = runningWeaver(host)?.options.password;
  const isWhole = !questions[0]?.includes('files');
  const wantsApplications = questions[0]?.includes('applications');
  const lines = [
    ...(isWhole ? bridgeFields(machine, questions[0]) : []),
    ...debtFields(machine),
    ...(isDeep ? hookFields(machine) : []),
    ...(questions.includes('--ready') ? await readyFields(machine) : []),
    ...(wantsApplications ? await applicationFields(machine, stateDir) : []),
    ...(questions[0]?.includes('upgrade') ? await upgradeFields(machine, script) : []),
  ];
  return [
    `${HOST_BEGIN}\n`,
    is('hostname', host.name) + is('user', 'root') + is('uid', '0'),
    isAtJob ? flag('restarting', true) : '',
    is('machine-id', host.machineId) + is('boot-id', host.bootId),
    unitFields(machine, salt) + is('script-path', script) + fileFields(machine, path, salt, questions),
    machine.dockerRuns ? '' : '! container docker-stopped\n',
    wantsApplications ? clientLines(machine, questions[0] ?? '') : '',
    wantsApplications && !machine.dockerRuns ? '! container-states failed docker\n' : '',
    isSpared ? `${is('docker-state', 'runs')}! container docker-spared\n` : '',
    container ? is('container', container) : '',
    !container && machine.dockerRuns && !isSpared ? flag('container-absent', true) : '',
    runningWeaver(host) && !isSpared ? is('container-arguments', words.join(' ')) : '',
    runningWeaver(host)?.options.variables?.WEAVE_DEBUG ? flag('container-debug', true) : '',
    salt && password ? is('running-password-digest', sha256(`${salt} ${password}`)) : '',
    isSpared ? '' : is('docker', `${system.docker} ${system.oldestDockerApi} ${system.newestDockerApi}`),
    /starts.*upgrade/.test(questions[0] ?? '') && machine.dockerRuns ? is('architecture', 'amd64') : '',
    is('script-version', machine.scriptVersion),
    isWhole && machine.dockerRuns && (isDeep || !runningWeaver(host))
      ? flag('left-container', !!host.weaver) +
        flag('left-volume', !!host.volume) +
        flag('left-bridge', !!host.bridge)
      : '',
    is('address', (await call(machine, 'ip', '-o', '-4', 'addr', 'show')).stdout),
    flag('routes-known', true) + is('route', (await call(machine, 'ip', 'route', 'list')).stdout),
    login ? loginInterface(login) : '',
    resolvedPeers(machine, path),
    ...lines.map((line) => `= ${line}\n`),
    flag('reclaimed-known', true) + (marks ? is('reclaimed', marks) : ''),
    changes ? is('change', changes) : '',
    is('tool', 'flock\ncurl\ndocker\nsystemctl\ntimeout\nsha256sum\nawk\nsudo\njournalctl'),
    isDeep ? flag('running', isBusy) + inspect(machine, questions, login) : '',
    job ? is('job', job) : '',
    job === null ? flag('job-absent', true) : '',
    exampleAnswers(questions[0], runningWeaver(host) !== null),
    container && questions[0]?.includes('launch')
      ? is('container-launch', `${config.join('\n').trimEnd()}.`)
      : '',
    is('clock-ms', `${Math.round(world.epoch + world.now)}`),
    `${HOST_END}\n`,
  ].join('');
};
