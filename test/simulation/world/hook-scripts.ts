import { memoize } from '../../../source/base/memoize.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { type Result, result } from '../../../source/demo/programs/command.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { HOOK_NAMES, HOOKS_FOLDER, type HookName, hookPath } from '../../../source/host/hooks.ts';
import { INTERRUPT_LINE, NEEDS_NO_LINK, PATCH_NAME } from '../../../source/remote/hooks.ts';
import { modeOf } from './files.ts';
import { linesOf, type Script, sha256 } from './programs.ts';
import { activeStateOf } from './units.ts';

// Models the scripts in `hooks/`. Of a hook it understands the lines `sleep N`, `await`, `echo TEXT` and `exit N`.

export const OWED = `${hostPaths.stateDir}/after-start-owed`;
export const PATCHED = `${hostPaths.stateDir}/patched`;
export const DRAINED = `${hostPaths.stateDir}/drained`;

type HookCall = { readonly name: HookName; readonly weaveRuns: boolean; code?: number };

/** The hooks that have begun on a machine, and the token of the lease there. */
export const hookState = memoize((_: Machine) => ({
  calls: [] as HookCall[],
  lease: (): string | undefined => undefined,
  /** Whether the machine's application answers. */
  serves: (): boolean => true,
  /** Whether the machine comes back from a reboot. */
  mayBoot: (): boolean => true,
  /** Begins work under the flock of the fence. Returns false if a command has that. */
  runAlone: (work: () => Promise<unknown>): boolean => Boolean(work()),
  /** Ends when the hook patch has. It keeps the flock of the fence until then. */
  patching: undefined as Promise<void> | undefined,
  /** What follows on the input of the drain that runs. */
  laterInput: undefined as Promise<string> | undefined,
}));

export const installHook = ({ files }: Machine, name: string, ...lines: readonly string[]): void =>
  files.write(hookPath(name), ['#!/bin/sh', ...lines, ''].join('\n'), 0o755);

const reason = (text: string): string => `weave-console-reason ${text}\n`;
const changeIn = (args: readonly string[]): string => args[2]?.split(' ')[1] ?? '';

const digestOf = ({ files }: Machine, name: HookName): string =>
  sha256(`${files.read(hostPaths.machineId)}${files.read(hookPath(name))}`).slice(0, 16);

/** Resolves with whether the console has interrupted the hook. */
const sleepInHook = (machine: Machine, name: HookName, time: number): Promise<boolean> =>
  new Promise((resolve) => {
    void machine.sleep(time).then(() => resolve(false));
    if (name === 'before-stop')
      void hookState(machine).laterInput?.then((text) => text === INTERRUPT_LINE && resolve(true));
  });

async function runHook(machine: Machine, name: HookName): Promise<Result> {
  const { files, host } = machine;
  const begins = reason(`hook-begins ${name}`);
  if (!files.has(hookPath(name)) || modeOf(files, hookPath(name)) !== '755')
    return result(1, begins + reason('hook-unfit'));
  const argumentOf = (word: string) =>
    new RegExp(`^${word} (.*)`, 'm').exec(files.read(hookPath(name)) ?? '')?.[1];
  const [seconds, text, code = '0'] = ['sleep', 'echo', 'exit'].map(argumentOf);
  const call: HookCall = { name, weaveRuns: runningWeaver(host) !== null };
  const { bootId } = host;
  hookState(machine).calls.push(call);
  while (argumentOf('await') && !hookState(machine).serves()) await machine.sleep(1_000);
  const isInterrupted = seconds !== undefined && (await sleepInHook(machine, name, Number(seconds) * 1000));
  if (!host.up || host.bootId !== bootId) return result(137);
  if (isInterrupted) return result(0, begins + reason('hook-interrupted'));
  call.code = Number(code);
  const ending = reason(code === '0' ? 'hook-passed' : `hook-failed ${code}`);
  return result(
    Math.sign(call.code),
    `${reason(`hook-output /${hostPaths.stateDir}/${name}.log`)}${begins}${text ? `| ${text}\n` : ''}${ending}`,
  );
}

function settle({ files }: Machine, args: readonly string[], ended: Result): Result {
  files.remove(DRAINED);
  if (ended.code === 0) files.remove(OWED);
  else files.write(OWED, `${args[2]}\n${ended.stdout}`, 0o600);
  return ended;
}

/** Returns the reason that names what keeps after-start from running, or null. */
type Look = (machine: Machine, args: readonly string[]) => string | null;

const UNLINKED = 'hook-unlinked';

const whyUnlinked: Look = ({ host }, args) => {
  const weaver = runningWeaver(host);
  const hasLink = weaver && !weaver.hung && [...weaver.ends].some(({ link }) => link.established);
  return args.slice(0, 10).includes(NEEDS_NO_LINK) || hasLink ? null : UNLINKED;
};

const mayStillCome = (why: string | null) => why === UNLINKED || why?.startsWith('hook-late');

/** Models `settle_or_wait`. */
async function settleOrWait(machine: Machine, args: readonly string[], look: Look): Promise<Result> {
  const { files, world, host } = machine;
  const { bootId } = host;
  const runIfBack = async (why: string | null) =>
    settle(
      machine,
      args,
      why
        ? result(why === UNLINKED ? 75 : 1, reason('hook-begins after-start') + reason(why))
        : await runHook(machine, 'after-start'),
    );
  const first = look(machine, args);
  const ended = await runIfBack(first);
  const debt = files.read(OWED);
  const watch = () => {
    if (!host.up || host.bootId !== bootId || files.read(OWED) !== debt) return;
    const why = look(machine, args);
    if (mayStillCome(why) || !hookState(machine).runAlone(() => runIfBack(why))) world.after(2_000, watch);
  };
  if (mayStillCome(first)) world.after(2_000, watch);
  return ended;
}

async function putBack(machine: Machine, args: readonly string[]): Promise<Result> {
  machine.files.remove(DRAINED);
  return machine.files.has(OWED) ? settleOrWait(machine, args, whyUnlinked) : result(0);
}

function owe({ files }: Machine, args: readonly string[]): void {
  if (args[5] !== '-') files.write(OWED, `${args[2]}\n`, 0o600);
}

async function drain(machine: Machine, args: readonly string[]): Promise<Result> {
  if (args[4] !== digestOf(machine, 'before-stop')) return result(78, reason('hook-changed before-stop'));
  owe(machine, args);
  const ended = await runHook(machine, 'before-stop');
  return ended.code === 1 ? result(78, ended.stdout + (await putBack(machine, args)).stdout) : ended;
}

const waitingMark = ({ host }: Machine, args: readonly string[]) =>
  `${changeIn(args)} waiting ${host.bootId} `;

/** Models `around.sh`, with `inner` for the script that it runs. */
export async function runAround(
  machine: Machine,
  args: readonly string[],
  inner: () => Promise<Result> | Result,
) {
  const { files, world } = machine;
  const wasDrained = files.read(DRAINED)?.startsWith(waitingMark(machine, args));
  if (wasDrained)
    files.write(DRAINED, `${changeIn(args)} stopped ${Math.floor(world.wallAt(world.now) / 1000)}\n`, 0o600);
  else if (args[4] === '-') owe(machine, args);
  else return result(78, reason('hook-undrained'));
  const ended = await inner();
  if (ended.code === 0 && args[9] === 'leaves') for (const path of [OWED, DRAINED]) files.remove(path);
  if (wasDrained && [75, 78].includes(ended.code)) await putBack(machine, args);
  return ended;
}

/** Models `look` of `after-start.sh`: the reason that names what is not back, or null. */
function whyNotBack(machine: Machine, args: readonly string[]): string | null {
  const { files, services, host, unit } = machine;
  if (runningWeaver(host) === null) return `hook-${unit.active === 'failed' ? 'early' : 'late'} weave`;
  const started = args[8] === 'with-units' ? linesOf(files.read(`${args[0]}/units`)) : [];
  for (const one of services.filter(({ unit }) =>
    started.some((line) => line.startsWith(`started ${unit}`)),
  )) {
    if (activeStateOf(one) === 'activating') return `hook-late ${one.unit}`;
    if (one.state === 'failed') return `hook-early ${one.unit}`;
  }
  return whyUnlinked(machine, args);
}

async function runAfterStart(machine: Machine, args: readonly string[]): Promise<Result> {
  const { world, host } = machine;
  const { bootId } = host;
  const deadline = world.now + Number(args[4]) * 1000;
  for (let linkTries = 20; world.now < deadline; ) {
    const why = whyNotBack(machine, args);
    if (!mayStillCome(why) || (why === UNLINKED && linkTries-- === 0)) break;
    await machine.sleep(1_000);
    if (!host.up || host.bootId !== bootId) return result(137);
  }
  return settleOrWait(machine, args, whyNotBack);
}

export const hookScripts: Readonly<Record<string, Script>> = {
  'hook-put-back': (machine, args) => {
    const isNoted = (state: string) => machine.files.read(DRAINED)?.startsWith(`${changeIn(args)} ${state} `);
    const isOwed = linesOf(machine.files.read(OWED))[0] === args[2];
    return isNoted('waiting') || (isOwed && !isNoted('stopped')) ? putBack(machine, args) : result(0);
  },
  'hook-drain': async (machine, args) => {
    const { files, world, host } = machine;
    const { lease, runAlone } = hookState(machine);
    const [token, mark] = [lease(), `${waitingMark(machine, args)}${world.now}\n`];
    const ended = await drain(machine, args);
    if (ended.code !== 0) return ended;
    files.write(DRAINED, mark, 0o600);
    const watch = () => {
      if (files.read(DRAINED) !== mark || !host.up || !mark.includes(host.bootId)) return;
      const holdsLease = token !== undefined && lease() === token;
      if (holdsLease || !runAlone(() => putBack(machine, args))) world.after(1_000, watch);
    };
    world.after(1_000, watch);
    return ended;
  },
  'hook-after-start': runAfterStart,
  [PATCH_NAME]: (machine, args) => {
    const { files } = machine;
    if (args[4] !== digestOf(machine, 'patch')) return result(78, reason('hook-changed patch'));
    if (machine.isStartQueued || machine.unit.active.startsWith('activ'))
      return result(78, reason('hook-beside-weave'));
    files.write(PATCHED, `${changeIn(args)} running\n`, 0o600);
    hookState(machine).patching = runHook(machine, 'patch').then(({ code, stdout }) => {
      const ending = files.has(hostPaths.rebootRequired) ? 'needs-reboot' : 'ended';
      if (code !== 137) files.write(PATCHED, `${changeIn(args)} ${ending}\n${stdout}`, 0o600);
    });
    return result(0);
  },
};

/** Returns the lines that `probe/hooks.sh` prints, without their `= `. */
export function hookFields(machine: Machine): readonly string[] {
  const { files } = machine;
  const names = HOOK_NAMES.filter((name) => files.has(hookPath(name)));
  return [
    ...linesOf(files.read(hostPaths.kernel)).map((line) => `kernel ${line}`),
    ...linesOf(files.read(PATCHED)).map((line) => `hook-patched ${line}`),
    ...files.list(HOOKS_FOLDER).map((file) => `hook-folder-entry ${file}`),
    ...names.map((name) => `hook ${name} ${digestOf(machine, name)}`),
    ...names
      .filter((name) => modeOf(files, hookPath(name)) !== '755')
      .map((name) => `hook-flaw ${name} not-executable`),
    ...linesOf(files.read(DRAINED))
      .filter((line) => !line.includes(' waiting ') || line.includes(machine.host.bootId))
      .map((line) => `hook-drained ${line}`),
  ];
}

/** The same for its `emit_debt`. */
export function debtFields({ files }: Machine): readonly string[] {
  if (!files.has(OWED)) return [];
  const file = hookPath('after-start');
  const flaw = files.has(file) ? modeOf(files, file) !== '755' && 'not-executable' : 'no-file';
  return [
    'debt yes',
    ...linesOf(files.read(OWED)).map((line) => `hook-owed ${line}`),
    ...(flaw ? [`debt-flaw ${flaw}`] : []),
  ];
}

/** The same for `probe/ready.sh`. */
export const readyFields = async (machine: Machine): Promise<readonly string[]> =>
  runningWeaver(machine.host) && !machine.files.read(DRAINED)?.includes(`waiting ${machine.host.bootId}`)
    ? linesOf((await runHook(machine, 'ready')).stdout).map((line) => `ready ${line}`)
    : [];
