import type { Millis } from '../base/time.ts';
import { type HookName, hookPath, type Occasion } from '../host/hooks.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { leasePaths } from './lock/files.ts';
import { quote } from './quote.ts';
import { scripts } from './scripts.ts';
import { typedPath } from './typed-line.ts';
import { weaveSetupArguments } from './weave.ts';

/** The time limit of before-stop and of after-start. Load balancers commonly take 5 minutes for a drain. */
export const HOOK_TIME: Millis = 600_000;
/** The time limit of `patch`. */
export const PATCH_TIME: Millis = 3_600_000;
/** The time limit of `ready`, which is repeated. It runs within a reading, and that must stay fresh. */
export const READY_TIME: Millis = 20_000;
/** How long a host waits for weave and its units before after-start. */
export const RETURN_TIME: Millis = 180_000;
/** The time for a hook, and for the script around it. */
const RUN_TIME = HOOK_TIME + 30_000;

/** The exit code if the host is not drained, and weave was left alone. */
export const EXIT_NOT_DRAINED = 78;

/** The exit code if `patch` has not begun. */
export const EXIT_PATCH_NOT_BEGUN = 78;

/** The name of the command that begins `patch`. The lock's fence leaves its flock to a command of this name. */
export const PATCH_NAME = 'hook-patch';

/** The exit code if after-start has not run, and the host waits for a link. */
export const EXIT_UNLINKED = 75;

export type { Occasion };

/** Whether after-start waits for a link to another peer. */
type LinkNeed = { readonly needsLink: boolean };

/** The checksums of the hooks that a person has confirmed. A hook without one doesn't run. */
export type ConfirmedHooks = { readonly beforeStop?: string; readonly afterStart?: string };

export const formatOccasion = ({ address }: HostConfig, { kind, id, turn }: Occasion): string =>
  [kind, id, address, ...turn].join(' ');

/** Returns the line by which root runs a hook as a change does. Without its variables, a hook may silently do nothing. */
export function hookLine(
  { address }: Pick<HostConfig, 'address'>,
  name: HookName,
  { kind, id, turn }: Occasion,
): string {
  const values = { HOOK: name, KIND: kind, CHANGE: id, HOST: address, TURN: turn.join(' ') };
  const variables = Object.entries(values).map(([key, value]) => `WEAVE_CONSOLE_${key}=${quote(value)}`);
  return ['env', ...variables, hookPath(name)].join(' ');
}

/** Returns the file that a host has while it owes after-start. */
export const debtFile = ({ stateDir }: HostConfig): string => `${stateDir}/after-start-owed`;

export const clearDebtLine = (host: HostConfig): string => `rm -f ${typedPath(host, debtFile(host))}`;

/** Returns the line that runs after-start, and ends the debt if it passes. */
export const payDebtLine = (host: HostConfig, occasion: Occasion): string =>
  `${hookLine(host, 'after-start', occasion)} && ${clearDebtLine(host)}`;

const setupArguments = (host: HostConfig, occasion: Occasion, limit = HOOK_TIME): readonly string[] => [
  host.stateDir,
  host.layout?.root ?? '',
  formatOccasion(host, occasion),
  String(limit / 1000),
];

/** Returns weave's control address, and the name of its container. */
function routerArguments(host: HostConfig): readonly string[] {
  const [, control = ''] = weaveSetupArguments(host);
  const { WEAVE_HTTP_ADDR = control, WEAVE_CONTAINER_NAME = 'weave' } = host.layout?.callVariables ?? {};
  // As in `lib/weave-setup.sh`, an address that the config sets wins over that of the unit.
  return [control === '127.0.0.1:6784' ? WEAVE_HTTP_ADDR : control, WEAVE_CONTAINER_NAME];
}

/** The last argument of a command whose after-start needs no link. */
export const NEEDS_NO_LINK = 'alone';

const linkWord = (needsLink: boolean): string => (needsLink ? 'linked' : NEEDS_NO_LINK);

const linkArguments = (host: HostConfig, { needsLink }: LinkNeed): readonly string[] => [
  ...routerArguments(host),
  linkWord(needsLink),
];

const drainArguments = (
  host: HostConfig,
  occasion: Occasion,
  hooks: ConfirmedHooks & LinkNeed,
): readonly string[] => [
  ...setupArguments(host, occasion),
  hooks.beforeStop ?? '-',
  hooks.afterStart ?? '-',
  ...linkArguments(host, hooks),
];

/** Wraps a command that stops, resets or starts weave, so that after-start is owed. With `beforeStop` it needs a drain. */
export const withHooksAround = (
  host: HostConfig,
  occasion: Occasion,
  hooks: ConfirmedHooks & LinkNeed,
  fate: 'stays' | 'leaves',
  inner: Command<'changes'>,
): Command<'changes'> => ({
  ...inner,
  script: scripts.hooksAround,
  args: [...drainArguments(host, occasion, hooks), fate, inner.name, inner.script, ...inner.args],
  timeout: inner.timeout + (hooks.beforeStop === undefined ? 0 : RUN_TIME),
});

/** The input that ends a running before-stop. The host then counts as drained. */
export const INTERRUPT_LINE = 'interrupt\n';

/** Builds the command that runs before-stop. If no stop follows, the host runs after-start by itself. */
export const drainCommand = (
  host: HostConfig,
  occasion: Occasion,
  hooks: ConfirmedHooks & LinkNeed,
): Command<'changes'> =>
  changes(
    'hook-drain',
    scripts.hooksDrain,
    [...drainArguments(host, occasion, hooks), leasePaths(host.runtimeDir).folder],
    2 * RUN_TIME,
    { says: hookLine(host, 'before-stop', occasion) },
  );

/** Builds the command that takes `drainCommand` back. */
export const putBackCommand = (
  host: HostConfig,
  occasion: Occasion,
  hooks: ConfirmedHooks & LinkNeed,
): Command<'changes'> =>
  changes(
    'hook-put-back',
    scripts.hooksPutBack,
    [...setupArguments(host, occasion), ...linkArguments(host, hooks)],
    RUN_TIME,
    {
      says: hooks.afterStart && hookLine(host, 'after-start', occasion),
    },
  );

/** Builds the command that begins the hook `patch`, if that still has this checksum. The hook outlives the command. */
export function patchCommand(host: HostConfig, occasion: Occasion, digest: string): Command<'changes'> {
  const [, , , unit = ''] = weaveSetupArguments(host);
  const args = [...setupArguments(host, occasion, PATCH_TIME), digest, unit];
  return changes(PATCH_NAME, scripts.hooksPatch, args, 60_000, { says: hookLine(host, 'patch', occasion) });
}

export const rebootCommand = (): Command<'changes'> =>
  changes('reboot', scripts.reboot, [], 30_000, { says: 'systemctl reboot' });

/** Builds the command that runs after-start once weave is back, and with `awaitsUnits` its units, too. */
export function afterStartCommand(
  host: HostConfig,
  occasion: Occasion,
  { awaitsUnits, needsLink }: LinkNeed & { readonly awaitsUnits: boolean },
): Command<'changes'> {
  const [, , , unit = ''] = weaveSetupArguments(host);
  const args = [
    ...setupArguments(host, occasion),
    String(RETURN_TIME / 1000),
    unit,
    ...routerArguments(host),
    awaitsUnits ? 'with-units' : 'anyway',
    linkWord(needsLink),
  ];
  return changes('hook-after-start', scripts.hooksAfterStart, args, RETURN_TIME + RUN_TIME, {
    says: hookLine(host, 'after-start', occasion),
  });
}
