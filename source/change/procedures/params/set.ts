import { consoleCommand, type Message, msg } from '../../../base/text/message.ts';
import { redactLabelledSecrets } from '../../../base/text/secret.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { isHostSpecific } from '../../../host/files/host-specific-settings.ts';
import { USUAL_VARIABLES } from '../../../host/files/redaction.ts';
import { isHarmlessValue } from '../../../host/files/typed-values.ts';
import type { Assignments } from '../../../host/startup/settings-edit.ts';
import { passedVariables } from '../../../host/startup/startup.ts';
import { SECRET_NAME } from '../../../weave/harmless-patterns.ts';
import { type Rollout, refusedSettings, weaveSettings } from '../../../weave/settings.ts';
import { type Arguments, defineParams, type ParamsSpec, type StoredParams } from '../../params.ts';

// Parses the arguments of `set`, as in `set WEAVE_MTU=1376 --unset WEAVE_NO_FASTDP`, from the command line or from a
// line typed in the console. It refuses what `set` must not change, and chooses how the peers restart (the "rollout").

/** The variables that `set` changes (null removes one), and the kind of restart that applies them all. */
export type SettingsChange = { readonly values: Assignments; readonly rollout: Rollout };

const refuse = (why: Message) => new UsageProblem(msg`${why} Nothing was changed.`);

const MAX_VARIABLES = 16;

const mayBeSecret = (name: string, value: string): boolean =>
  new RegExp(SECRET_NAME, 'i').test(name) || redactLabelledSecrets(value) !== value;

/** Returns why a value is not of the type that weave takes for this variable; undefined if it is. */
function whyWrongType(name: string, value: string): string | undefined {
  const takes = weaveSettings.get(name)?.takes;
  if (!takes) return undefined;
  if (takes === 'switch') {
    if (/\s/.test(value)) return `Weave takes ${name} as a switch, as in ${name}=1.`;
    const meansOff = /^(?:0|false|no|off|)$/i.test(value);
    return meansOff ? `Weave takes ${name} as a switch. To turn it off, use --unset ${name}.` : undefined;
  }
  const [min, max] = takes;
  const isInRange = /^[1-9]\d*$/.test(value) && Number(value) >= min && Number(value) <= max;
  return isInRange ? undefined : `${name} must be a whole number from ${min} to ${max}.`;
}

/** Returns why a variable can't have this value, or can't be removed if that is null; undefined if it can. */
const whyRefused = (name: string, value: string | null): Message | undefined => {
  if (mayBeSecret(name, value ?? '')) {
    const flag = value === null ? ' --off' : '';
    const advice = msg`For the password of weave, use ${consoleCommand('password')}${flag}. For any other secret, edit one host and use ${consoleCommand('sync')}.`;
    return msg`${name} may hold a secret, and set writes its values into the log and the lock. ${advice}`;
  }
  for (const [pattern, reason] of refusedSettings) {
    if (pattern.test(name.toUpperCase())) return msg`set doesn't change ${name}. ${reason}`;
  }
  if (value === null) return undefined;
  if (isHostSpecific({ name, value }))
    return `${name}=${value} fits one host only, and set gives all hosts the same value.`;
  return whyWrongType(name, value);
};

/**
 * Parses `NAME=VALUE`, or with `mayBeBare` also `NAME` for a variable to remove. The error repeats no word:
 * it may be a secret.
 */
const parseAssignment = (
  word: string,
  { mayBeBare = false } = {},
): readonly [name: string, value: string | null] => {
  const [, name, value = null] = /^([A-Za-z_]\w*)(?:=(.*))?$/.exec(word) ?? [];
  if (name === undefined || (value === null && !mayBeBare))
    throw refuse(
      'A setting has the form NAME=VALUE, as in WEAVE_MTU=1376. Put a value with blanks in quotes.',
    );
  const why = whyRefused(name, value);
  if (why) throw refuse(why);
  return [name, value];
};

/**
 * Returns the kind of restart that applies all these variables. `restart` and `reboot` take one host at a time.
 * `together` restarts all peers at once, and `mtu` also gives their bridges a new MTU. A variable that weave doesn't
 * read gets a `restart`, since the unit may use it.
 */
const chooseRollout = (names: readonly string[]): Rollout => {
  const variableNeeding = (rollout: Rollout) =>
    names.find((name) => weaveSettings.get(name)?.rollout === rollout);
  const reboot = variableNeeding('reboot');
  const together = variableNeeding('mtu') ?? variableNeeding('together');
  if (reboot && together)
    throw refuse(
      `${reboot} needs one host at a time, and ${together} all peers together. Set them one after the other.`,
    );
  if (reboot) return 'reboot';
  if (variableNeeding('mtu')) return 'mtu';
  return together ? 'together' : 'restart';
};

const commandLineParams = defineParams({
  args: {
    settings: {
      syntax: '[NAME=VALUE...]',
      description: 'a variable and its new value, such as WEAVE_MTU=1376',
    },
    unset: { syntax: '--unset <NAME...>', description: 'remove these variables' },
  },
  example: { settings: ['CHECKPOINT_DISABLE=1'] },
  parse: ({ settings, unset }): SettingsChange => {
    // --unset takes all words after it, and so also the assignments among them.
    const all = [
      ...settings.map((word) => parseAssignment(word)),
      ...unset.map((word) => parseAssignment(word, { mayBeBare: true })),
    ];
    const names = all.map(([name]) => name);
    const twice = names.find((name, index) => names.indexOf(name) !== index);
    if (all.length === 0)
      throw refuse(msg`Name a setting, as in: ${consoleCommand('set', 'WEAVE_MTU=1376')}.`);
    if (all.length > MAX_VARIABLES) throw refuse(`set changes at most ${MAX_VARIABLES} variables at a time.`);
    if (twice) throw refuse(`${twice} is named twice.`);
    return { values: new Map(all), rollout: chooseRollout(names) };
  },
});

/** Matches one `NAME=VALUE` of a typed line. The value is wholly in quotes, or has no blank. */
const TYPED_SETTING = /\s*([A-Za-z_]\w*)=(?:"([^"]*)"|'([^']*)'|(\S*))(?=\s|$)/gy;

/**
 * Splits a typed line into settings, and drops the quotes around a whole value:
 *
 *     A=1 B="x y"    two settings
 *     A=x y          one setting, because `y` is not NAME=VALUE
 *     A=-e B=1       one setting, because `B=1` may belong to the option `-e`
 *
 * Throws UsageProblem for what is likely a typo: an open quote, a comma between settings, or a value that would
 * swallow `--unset` or another setting of weave.
 */
const splitTypedSettings = (line: string): readonly string[] => {
  const unclear = (advice: string) => refuse(`It is not clear where a value ends. ${advice}`);
  const found = [...line.matchAll(TYPED_SETTING)].map(
    ([text, name, doubleQuoted, singleQuoted, unquoted = '']) => ({
      text,
      name,
      unquoted,
      value: doubleQuoted ?? singleQuoted ?? unquoted,
    }),
  );
  const unquotedValues = found.map(({ unquoted }) => unquoted);
  if (unquotedValues.some((value) => /^["']/.test(value)))
    throw unclear('A value that begins with a quote must end with the same quote.');
  const allButLast = unquotedValues.slice(0, -1);
  const coversLine = found.map(({ text }) => text).join('') === line;
  const hasWordAfterOption = allButLast.some((value) => value.startsWith('-'));
  if (coversLine && !hasWordAfterOption) {
    if (allButLast.some((value) => /[,;]$/.test(value)))
      throw unclear('Put only a blank between two settings.');
    return found.map(({ name, value }) => `${name}=${value}`);
  }

  // The whole line is one setting, whose value has blanks.
  const [, ...laterNames] = line.split(/\s+/).map((word) => word.replace(/=.*/, ''));
  if (laterNames.some((word) => word === '--unset' || weaveSettings.has(word)))
    throw unclear('Put a value with blanks in quotes, and give --unset a change of its own.');
  return [line];
};

const effectiveSettingNames = (): readonly string[] =>
  [...weaveSettings].filter(([, { isIgnored }]) => !isIgnored).map(([name]) => name);

/**
 * Refuses a value that is not known to be harmless. `parse` can't: it also reads lock records, and a change that has
 * such a value must still be resumed. A host's unit tells which further variables are harmless.
 */
function resolveHarmless(args: Arguments, view: ClusterView): StoredParams {
  const stored = commandLineParams.resolveFromView?.(args, view) ?? { saved: {} };
  const units = view.peers.flatMap(({ host }) => host.lastReading?.facts ?? []).map(passedVariables);
  for (const [name, value] of commandLineParams.restore(stored)?.values ?? []) {
    if ([USUAL_VARIABLES, ...units].some((passed) => isHarmlessValue(name, value ?? '', passed))) continue;
    throw refuse(
      msg`The value of ${name} is not known to be harmless, and set writes its values into the plan, the log and the lock. Edit the file of one host, copy it with ${consoleCommand('sync', 'HOST')}, and restart the peers.`,
    );
  }
  return stored;
}

/** The parameters of `set`. */
export const setParams: ParamsSpec<SettingsChange> = {
  ...commandLineParams,
  resolve: (args, { view }) => resolveHarmless(args, view),
  prompt: {
    about: () => [
      'Change settings of weave on all peers. Type NAME=VALUE for each, or --unset NAME.',
      `Weave reads ${effectiveSettingNames().join(', ')}.`,
    ],
    label: 'Setting',
    toArguments: (answer) => {
      if (answer.startsWith('--unset ')) return { unset: answer.split(/\s+/).slice(1) };
      return { settings: splitTypedSettings(answer.trim()) };
    },
  },
};
