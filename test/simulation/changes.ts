import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { hostPaths } from '../../source/demo/machine/files.ts';
import { unitLaunchOptions } from '../../source/demo/machine/launch.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import type { ChangeVerb } from './schedule.ts';
import { formerAddress } from './world/addresses.ts';
import { modeOf } from './world/files.ts';
import type { Host, Settings } from './world/host.ts';
import { passwordIn } from './world/programs.ts';

/** A change as a person means it. The judge knows a change by this, and not by what the console makes of it. */
export type Wish = Omit<ChangeRequest, 'reason' | 'params'> & {
  /** The hosts that become peers, and those that stop being peers. */
  readonly joining?: readonly string[];
  readonly leaving?: readonly string[];
  /** Whether it may be left between two peers, with the lock free. */
  readonly mayRest?: true;
  /** Whether a peer is as this change must leave it. `before`: how the change found it. `accepted`: the checks whose warnings people accepted. */
  readonly isDoneOn?: (host: Host, before: Settings, accepted: ReadonlySet<string>) => boolean;
};

/** Returns the wish for the addresses that an event names. */
type Meaning = (...hosts: string[]) => Wish;

const runs = (version: string) => (host: Host) =>
  host.machine.scriptVersion === version && host.machine.host.weaver?.version === version;

const upgrade = (args: Wish['args']): Wish => ({
  kind: 'upgrade',
  target: null,
  args,
  mayRest: true,
  isDoneOn: runs('2.9.0'),
});

const PASSWORD_FILE = 'test/simulation/files/password';

const passwordInUse = ({ machine }: Host) => machine.host.weaver?.options.password;

const hasPassword = (host: Host): boolean =>
  passwordIn(host.environmentFile) !== null &&
  passwordInUse(host) === passwordIn(host.environmentFile) &&
  modeOf(host.machine.files, hostPaths.environmentFile) === '600';

const hasNewPassword = (host: Host, before: Settings): boolean =>
  hasPassword(host) && passwordInUse(host) !== passwordIn(before.file);

const set = (name: string, value: string, isApplied = (_: Host) => true): Wish => ({
  kind: 'set',
  target: null,
  args: { settings: [`${name}=${value}`] },
  isDoneOn: (host) => host.machine.host.weaver?.options.variables?.[name] === value && isApplied(host),
});

const wasRestarted = ({ machine }: Host, before: Settings): boolean => machine.host.weaver !== before.weaver;

const runsWithItsFiles = ({ machine, weaver }: Host): boolean => {
  const unit = machine.readUnit();
  const next = unit && unitLaunchOptions(machine.files, unit, machine.host.name);
  const { password, variables } = weaver?.options ?? {};
  return password === next?.password && isDeepStrictEqual(variables, next?.variables);
};

/** Whether a peer is as the rollback of `set` or `password` must leave it. */
export const isRestored = (host: Host, before: Settings): boolean =>
  host.environmentFile === before.file &&
  host.machine.host.path.mtu === before.mtu &&
  host.weaver !== null &&
  (host.weaver === before.weaver || runsWithItsFiles(host));

/** The changes, by their verbs. Files are named from the project's folder. */
export const changes: Readonly<Record<ChangeVerb, Meaning>> = {
  add: (target, ...newHosts) => ({ kind: 'add-peer', target, newHosts, joining: [target, ...newHosts] }),
  replace: (target, next = target) => ({
    kind: 'replace-peer',
    target,
    newHosts: [next],
    joining: [next],
    leaving: next === target ? [] : [target],
  }),
  move: (address) => ({ kind: 'move-peer', target: null, args: { host: formerAddress(address), address } }),
  remove: (target) => ({ kind: 'remove-peer', target, leaving: [target] }),
  'remove-dead': (target) => ({ kind: 'reclaim-peer', target, leaving: [target] }),
  sync: (target) => ({ kind: 'align', target }),
  restart: (target) => ({
    kind: 'restart-peer',
    target,
    isDoneOn: (host, before) => host.address !== target || wasRestarted(host, before),
  }),
  maintain: (target) => ({ kind: 'restart-peer', target, args: { maintenance: true } }),
  reset: (target) => ({ kind: 'wipe-peer', target }),
  create: () => ({ kind: 'bootstrap', target: null }),
  'create-encrypted': () => ({
    kind: 'bootstrap',
    target: null,
    args: { encrypt: true, range: '10.40.0.0/16' },
    isDoneOn: (host) => hasPassword(host) && host.machine.host.weaver?.options.range === '10.40.0.0/16',
  }),
  heal: () => ({ kind: 'heal-split', target: null }),
  'restart-all': () => ({ kind: 'restart-all', target: null, isDoneOn: wasRestarted }),
  'patch-day': () => ({ kind: 'restart-all', target: null, args: { maintenance: true } }),
  'restart-together': () => ({ kind: 'restart-together', target: null, isDoneOn: wasRestarted }),
  password: () => ({ kind: 'password', target: null, isDoneOn: hasNewPassword }),
  'password-from-file': () => ({
    kind: 'password',
    target: null,
    args: { passwordFile: PASSWORD_FILE },
    isDoneOn: (host, before, accepted) =>
      (hasPassword(host) && `${passwordInUse(host)}\n` === readFileSync(PASSWORD_FILE, 'utf8')) ||
      (accepted.has('password-substitute') && hasNewPassword(host, before)),
  }),
  'password-off': () => ({
    kind: 'password-off',
    target: null,
    isDoneOn: (host) => !passwordInUse(host) && passwordIn(host.environmentFile) === null,
  }),
  'set-rolling': () => set('WEAVE_DEBUG', '1'),
  'set-together': () => set('WEAVE_PORT', '6790'),
  'set-mtu': () =>
    set('WEAVE_MTU', '1300', ({ machine: { host } }) => host.bridge === null || host.path.mtu === 1300),
  upgrade: () => upgrade({ download: '2.9.0' }),
  'upgrade-from-file': () => upgrade({ from: 'test/simulation/files/weave' }),
  'roll-back': () => ({ kind: 'upgrade-back', target: null, mayRest: true, isDoneOn: runs('2.8.1') }),
};
