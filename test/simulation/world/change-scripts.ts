import { hostPaths } from '../../../source/demo/machine/files.ts';
import { INACTIVE, type Machine } from '../../../source/demo/machine/machine.ts';
import { type Result, result } from '../../../source/demo/programs/command.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import type { REASONS } from '../../../source/host/reasons.ts';
import { isBackupOf } from '../../../source/host/startup/stored-files.ts';
import { EXIT_WEAVE_MAY_RUN } from '../../../source/remote/weave.ts';
import { restoreUnits } from './application-scripts.ts';
import { findDockerContainer } from './docker.ts';
import { backupsBeside, modeOf, rewrite } from './files.ts';
import { hookScripts, hookState } from './hook-scripts.ts';
import { call, linesOf, type Script, sha256 } from './programs.ts';
import { upgradeScripts } from './upgrade-scripts.ts';

/** Models `refuse` of `lib/reason.sh`. */
const refuse = (code: number, word: keyof typeof REASONS.command, data = ''): Result =>
  result(code, '', `weave-console-reason ${word} ${data}\n`);

/** The first edit of the change `id` keeps the old one. */
const swapFile = (
  { files }: Machine,
  [path = '', id, mode]: readonly (string | undefined)[],
  input: string,
): Result => {
  const [base, _size, ...lines] = input.split('\n');
  const [old, content, backup] = [files.read(path), lines.join('\n'), `${path}.weave-console-${id}`];
  if (base !== (old === null ? 'missing' : sha256(old))) return refuse(65, 'file-changed', path);
  const exact = mode === 'private' ? '600' : /^=(.+)/.exec(mode ?? '')?.[1];
  if (content === old && (!exact || modeOf(files, path) === exact)) return result(0);
  if (old !== null && !files.has(backup)) files.write(backup, old, 0o600);
  if (exact) files.write(path, content, Number.parseInt(exact, 8));
  else rewrite(files, path, content, mode);
  return result(0);
};

const deleteBackups: Script = ({ files }, paths) => {
  for (const backup of backupsBeside(files, paths))
    if (paths.some((path) => isBackupOf(backup, path))) files.remove(backup);
  return result(0);
};

const MARKS = `${hostPaths.stateDir}/reclaimed`;
/** The columns of a mark. */
const [NAME, RUN, EXECUTOR, STATE] = [0, 4, 5, 6];

const marksOn = ({ files }: Machine) => linesOf(files.read(MARKS)).map((line) => line.split(' '));

const putMarks = ({ files }: Machine, marks: readonly (readonly unknown[])[]): Result => {
  files.write(MARKS, marks.map((mark) => `${mark.join(' ')}\n`).join(''));
  return result(0);
};

const findMark = (machine: Machine, name = '', run = '', on = '') => {
  const all = marksOn(machine);
  const named = all.filter((mark) => mark[NAME] === name);
  const conflicts = named.some((mark) =>
    mark[RUN] === run ? mark[EXECUTOR] !== on : mark[STATE] !== 'marked',
  );
  return { all, conflicts, own: named.find((mark) => mark[RUN] === run) };
};

const unmark = (machine: Machine, [_state, ...names]: readonly string[]) =>
  putMarks(
    machine,
    marksOn(machine).filter((mark) => !names.includes(mark[NAME] ?? '')),
  );

const systemctl: Script = (machine, args) => call(machine, 'systemctl', ...args);

const changeTargets: Script = async (machine, args) => {
  const [verb = '', ...addresses] = args.slice(4);
  const form = addresses.map((address) => `peer=${address}`).join('&');
  const sent = await call(machine, 'curl', '-m', '25', '-d', form, `http://${args[1]}/${verb}`);
  return sent.code === 7 ? call(machine, 'weave', verb, ...addresses) : sent;
};

const reset = async (machine: Machine, args: readonly string[]) => {
  const ended = await call(machine, 'weave', ...args.slice(4));
  if (ended.code === 0) machine.resetFailed();
  return ended;
};

/** What the scripts of `source/remote` do to a host, by the name of their command. */
export const changeScripts: Readonly<Record<string, Script>> = {
  ...upgradeScripts,
  ...hookScripts,
  'write-environment': (machine, [path, id, mode, ...marks], input) => {
    const ended = swapFile(machine, [path, id, mode], input);
    return ended.code === 0 && marks.length > 0 ? unmark(machine, marks) : ended;
  },
  reboot: (machine) => {
    const { world, host } = machine;
    world.after(1_000, () => world.powerOff(host.id));
    world.after(20_000, () => hookState(machine).mayBoot() && world.boot(host.id));
    return result(0);
  },
  'delete-backups': deleteBackups,
  'write-unit': (machine, _, input) => swapFile(machine, [hostPaths.unit, 'unit'], input),
  'unit-enable': systemctl,
  'unit-enable-now': systemctl,
  'unit-disable': systemctl,
  'unit-start': systemctl,
  'unit-stop': systemctl,
  'unit-take-over': async (machine, [, , , unit = '', start, restarts]) => {
    const enabled = await call(machine, 'systemctl', 'enable', '--', unit);
    if (enabled.code !== 0) return enabled;
    if (restarts === 'no') await call(machine, 'docker', 'update', '--restart=no', 'weave');
    if (start !== '-')
      machine.unit = { ...INACTIVE, active: 'active', sub: start === 'attached' ? 'running' : 'exited' };
    return result(0);
  },
  'weave-stop': async (machine, [, , , unit = '']) => {
    const stopped = await call(machine, 'systemctl', 'stop', '--', unit);
    return stopped.code === 0 ? call(machine, 'weave', 'stop') : stopped;
  },
  'unit-restart': systemctl,
  'weave-restart': async (machine, [, , , unit = '']) => {
    await call(machine, 'systemctl', 'stop', '--', unit);
    await call(machine, 'weave', 'stop');
    machine.resetFailed();
    return call(machine, 'systemctl', 'start', '--', unit);
  },
  'bridge-mtu': ({ host }, [, , , , mtu]) => {
    const defaultMtu = host.path.hasFastdp ? 1376 : 65_535;
    if (host.bridge !== null) host.path.mtu = mtu === 'default' ? defaultMtu : Number(mtu);
    return result(0);
  },
  'weave-restore': restoreUnits,
  'weave-revive': async (machine, args) => {
    let code = 0;
    for (let at = 4; at < args.length; at += 3) {
      const [verb = '', name = ''] = args.slice(at);
      const program = verb === 'attach' ? 'weave' : 'docker';
      const id = machine.host.containers.find((one) => one.name === name)?.id ?? '';
      const modelled = verb.endsWith('start') && findDockerContainer(machine, id);
      if (modelled) modelled.start();
      else if ((await call(machine, program, verb, name)).code !== 0) code = 1;
    }
    return result(code);
  },
  'weave-connect': changeTargets,
  'weave-forget': changeTargets,
  'weave-prime': (machine) =>
    Promise.race([call(machine, 'weave', 'prime'), machine.sleep(5_000).then(() => result(0))]),
  'weave-reset': reset,
  'weave-wipe': (machine, args) =>
    runningWeaver(machine.host) ? refuse(EXIT_WEAVE_MAY_RUN, 'weave-runs') : reset(machine, args),
  'unmark-reclaimed': unmark,
  'mark-reclaimed': (machine, [_state, name, address, nickname, run, on]) => {
    const { all, conflicts, own } = findMark(machine, name, run, on);
    if (conflicts) return refuse(78, 'mark-conflict', name);
    const seconds = Math.floor((machine.world.epoch + machine.world.now) / 1000);
    return putMarks(machine, own ? all : [...all, [name, address, nickname, seconds, run, on, 'marked']]);
  },
  'weave-rmpeer': async (machine, args) => {
    const [name = '', run, on] = args.slice(5);
    const seen = await call(machine, 'weave', 'status', 'peers');
    if (seen.code !== 0 || `\n${seen.stdout}`.includes(`\n${name}(`))
      return refuse(78, seen.code === 0 ? 'peer-alive' : 'peers-unknown', name);
    const { all, conflicts, own } = findMark(machine, name, run, on);
    if (conflicts || !own) return refuse(78, conflicts ? 'mark-conflict' : 'mark-missing', name);
    own[STATE] = 'begun';
    putMarks(machine, all);
    return call(machine, 'weave', 'rmpeer', name);
  },
};
