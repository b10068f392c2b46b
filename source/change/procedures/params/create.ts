import { UsageProblem } from '../../../base/text/usage-problem.ts';
import { allHosts, type ClusterView } from '../../../cluster/cluster-view.ts';
import { withDetectedSetup } from '../../../cluster/host-layout.ts';
import {
  formatIpv4,
  ipv4Range,
  isIpv4Range,
  parseDestination,
  rangesOverlap,
} from '../../../host/address.ts';
import type { HostConfig } from '../../../host/inventory.ts';
import { NEWEST_VERSION } from '../../../host/release.ts';
import { BY_SCRIPT } from '../../../host/startup/container-launch.ts';
import type { Arguments, Lookups, ParamsSpec, Prompt, StoredParams } from '../../params.ts';
import { defineState, flagField, textField } from '../../saved-state.ts';
import type { UpgradeTarget } from '../../steps/upgrade-supply.ts';
import { networkOption, parseNetwork, restoreAddressChoice, storeAddressChoice } from './cluster-address.ts';
import { type NewPassword, passwordParams } from './password.ts';
import { namedSource, sourceArguments, storeUpgradeTarget, upgradeParams } from './upgrade.ts';

// The options of `create`, which sets up a new cluster. `resolve` turns the typed arguments into a stored form, which
// lets another console resume the change, and `restore` reads a `CreateChoice` from that form.

/** What a person sets for a new cluster. What is missing comes from the files on the hosts, or is weave's default. */
export type NetworkChoice = {
  readonly range?: string;
  readonly password?: NewPassword;
  /** Set if nobody has asked for the password. It then yields to hosts that have one, or that can't encrypt. */
  readonly isPasswordDefault?: true;
  /** The network of the hosts over which the peers connect. */
  readonly hostNetwork?: string;
};

/** The parameters of `create`. `weave` is the release to install, if a person has named one. */
export type CreateChoice = NetworkChoice &
  Pick<StoredParams, 'sourceHost'> & { readonly weave?: UpgradeTarget };

/** The IP range that the weave script uses if none is given. */
const DEFAULT_RANGE = BY_SCRIPT['ipalloc-range'];

const createState = defineState({
  range: textField('range'),
  isPasswordDefault: flagField('password-default'),
});

/** Addresses that no container can have: this network, loopback, link-local, multicast and reserved. */
const SPECIAL_RANGES = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'];

const isNumericRange = (range: string): boolean => /^[\d./]+$/.test(range) && isIpv4Range(range);

/** Returns the IP range if weave accepts it. Otherwise throws UsageProblem. */
const requireRange = (range: string): string => {
  const refuse = (why: string) => new UsageProblem(`The IP range ${why}. Nothing was changed.`);
  const bounds = isNumericRange(range) ? ipv4Range(range) : null;
  const notANetwork = 'must be an IPv4 network such as 10.32.0.0/12';
  if (bounds === null) throw refuse(notANetwork);
  const [first, last] = bounds;
  const isOnlyZeroAddress = last === 0;
  if (isOnlyZeroAddress) throw refuse(notANetwork);
  const addressCount = last - first + 1;
  if (addressCount < 4) throw refuse(`${range} is too small: weave needs at least a /30`);
  const start = formatIpv4(first);
  if (!range.startsWith(`${start}/`))
    throw refuse(`must begin with the first address of its network, as in ${start}/${range.split('/')[1]}`);
  if (SPECIAL_RANGES.some((special) => rangesOverlap(special, range)))
    throw refuse(`${range} has addresses that no container can use`);
  return range;
};

const rangeOf = ({ range }: Arguments) => (typeof range === 'string' ? requireRange(range) : undefined);
/** Whether the arguments insist on a new password. `typed` is a password that was entered at the prompt. */
const wantsPassword = (args: Arguments): boolean =>
  Boolean(args.encrypt || args.askPassword || args.typed) || args.passwordFile !== undefined;

const ENCRYPTION_ANSWERS: Readonly<Record<string, Arguments>> = {
  no: { noEncrypt: true },
  yes: {},
  own: { askPassword: true },
};

/** Returns the arguments that the questions about the network pass on unchanged. */
const unaskedArguments = ({ network, from, download }: Arguments): Arguments => ({ network, from, download });

const rangeQuestion = (args: Arguments): Prompt => ({
  about: () => [
    'Which addresses do containers get? No host may have a route into this range.',
    `Leave it empty to use the range in the hosts' files, or else ${DEFAULT_RANGE}.`,
  ],
  label: 'IP range',
  toArguments: (range) => ({ ...unaskedArguments(args), ask: 'encryption', range: range || undefined }),
});

const encryptionQuestion = (args: Arguments): Prompt => ({
  about: () => [
    'Encrypt the traffic between the hosts?',
    'yes: with a generated password. own: with a password that you type. no: off. A password in the files on the hosts stays.',
  ],
  label: 'Encrypt (yes, own, no)',
  toArguments: (answer) => {
    for (const [word, chosen] of Object.entries(ENCRYPTION_ANSWERS)) {
      if (answer !== '' && word.startsWith(answer))
        return { ...unaskedArguments(args), range: args.range, ...chosen };
    }
    throw new UsageProblem('Type yes, own or no.');
  },
});

/**
 * Returns the next question about the network, if any. When the user chooses to set up the network, the plan of
 * `create` is opened again with `ask: 'range'`. Each answer then sets the arguments that lead to the next question.
 */
const networkQuestion = (args: Arguments): Prompt | undefined => {
  if (args.ask === 'range') return rangeQuestion(args);
  if (args.ask === 'encryption') return encryptionQuestion(args);
  return passwordParams.openQuestion(args);
};

/**
 * Returns the host to copy the weave script from, if `--from` names one outside the new cluster. Returns undefined if
 * it names a local file or a host of the cluster.
 */
const findOutsideHost = async ({ from }: Arguments, lookups: Lookups): Promise<HostConfig | undefined> => {
  const { scripts, reachHost, readHost, view } = lookups;
  if (typeof from !== 'string') return undefined;
  const isLocalFile = Boolean(scripts.readFile(from));
  if (isLocalFile) return undefined;
  // A caller that can't connect to hosts outside the cluster passes no `reachHost`.
  if (!reachHost) return undefined;
  const { host: name } = parseDestination(from);
  const isInCluster = view.identities.byWord(name).kind !== 'unknown';
  if (isInCluster) return undefined;
  const host = await reachHost(from);
  const reading = await readHost(host, {});
  if (reading.kind === 'none')
    throw new UsageProblem(`There is no file "${from}", and no such host can be read: ${reading.why.text}`);
  return withDetectedSetup(host, reading.facts);
};

/** Adds the release that `--from` or `--download` names to the parameters. */
const withRelease = async (
  params: StoredParams,
  args: Arguments,
  lookups: Lookups,
): Promise<StoredParams> => {
  const sourceHost = await findOutsideHost(args, lookups);
  const findHost = sourceHost ? () => sourceHost : lookups.findHost;
  const source = await namedSource(args, { ...lookups, findHost }, allHosts(lookups.view));
  // Reuse the stored form of `upgrade`. Its list of peers that are `down` doesn't apply here.
  const release = source && storeUpgradeTarget({ ...source, down: [] });
  // `upgrade` keeps the weave script in the field `secret`. Here that field holds the password, so `script` is used.
  const script = release?.secret;
  return { ...params, saved: { ...params.saved, ...release?.saved }, script, sourceHost };
};

/** Whether weave runs nowhere, and a host has no script or another version than the rest. */
const lacksCommonVersion = (view: ClusterView): boolean => {
  const hosts = allHosts(view);
  const scripts = hosts.flatMap(({ lastReading }) => lastReading?.facts.scriptVersion ?? []);
  const versions = new Set(scripts.map((version) => (version.known ? version.value : null)));
  return hosts.every(({ lastReport }) => !lastReport) && (versions.has(null) || versions.size > 1);
};

const releaseQuestion: Prompt = {
  isNeeded: lacksCommonVersion,
  about: () => [
    'Install which weave? It is missing on some hosts, or their versions differ.',
    `Enter alone downloads ${NEWEST_VERSION}. Or type a version, a file on this machine, or a host that has the script.`,
  ],
  label: 'Version, file or host',
  toArguments: (word) => sourceArguments(word || NEWEST_VERSION),
};

/** The parameters of `create`. All are optional. */
export const createParams: ParamsSpec<CreateChoice> = {
  args: {
    range: {
      syntax: '--range <CIDR>',
      description: `the addresses for containers (default: ${DEFAULT_RANGE})`,
    },
    encrypt: {
      syntax: '--encrypt',
      description: 'insist on a new password, where the default would yield to the files on the hosts',
    },
    noEncrypt: {
      syntax: '--no-encrypt',
      description: 'generate no password; anybody who reaches weave can then join',
      conflicts: ['encrypt', 'passwordFile', 'askPassword'],
    },
    ...passwordParams.args,
    network: networkOption,
    from: {
      syntax: '--from <FILE|HOST>',
      description: 'install the weave script in this file, or that of this host',
      conflicts: ['download'],
    },
    download: { syntax: '--download <VERSION>', description: 'download and install this release of weave' },
  },
  example: { noEncrypt: true },
  validate: (args, scripts, passwords) => {
    // These calls throw if an argument is wrong.
    rangeOf(args);
    parseNetwork(args);
    passwordParams.validate(args, scripts, passwords);
    upgradeParams.validate?.(args, scripts);
  },
  resolve: (args, lookups) => {
    const password = args.noEncrypt ? undefined : passwordParams.resolve(args, lookups);
    const isPasswordDefault = password && !wantsPassword(args) ? true : undefined;
    const saved = {
      ...password?.saved,
      ...createState.write({ range: rangeOf(args), isPasswordDefault }),
      ...storeAddressChoice(args),
    };
    if (args.from === undefined && args.download === undefined) return { ...password, saved };
    return withRelease({ ...password, saved }, args, lookups);
  },
  restore: (stored) => {
    const { range, isPasswordDefault } = createState.read(stored.saved);
    // Undefined means that no range was chosen. Null is a stored field without a value, which is invalid.
    const isValid = range === undefined || (range !== null && isNumericRange(range));
    const choice = restoreAddressChoice(stored.saved);
    if (!isValid || choice === undefined) return undefined;
    return {
      range: range ?? undefined,
      password: passwordParams.restore(stored),
      isPasswordDefault,
      hostNetwork: choice.network,
      // `upgrade` expects the script in `secret`: see `withRelease`.
      weave: upgradeParams.restore({ saved: stored.saved, secret: stored.script }),
      sourceHost: stored.sourceHost,
    };
  },
  toArguments: (saved) => ({
    range: createState.read(saved).range ?? undefined,
    network: restoreAddressChoice(saved)?.network,
    encrypt: passwordParams.restore({ saved }) !== undefined && !createState.read(saved).isPasswordDefault,
    noEncrypt: passwordParams.restore({ saved }) === undefined,
    ...passwordParams.toArguments(saved),
    ...upgradeParams.toArguments(saved),
  }),
  prompt: releaseQuestion,
  openQuestion: networkQuestion,
  // If the script is copied from a host, a resumed change finds that host again by these arguments.
  sourceHostFrom: (saved) => {
    const weave = upgradeParams.restore({ saved });
    return weave?.source === 'host' ? { from: weave.from } : undefined;
  },
  // The password is never saved. A resumed change generates a substitute with these arguments, in case no host has
  // received the original.
  substituteFrom: { encrypt: true },
};
