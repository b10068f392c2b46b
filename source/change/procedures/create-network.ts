import { listHosts, listNames } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg, pathRef } from '../../base/text/message.ts';
import { Secret } from '../../base/text/secret.ts';
import { rangesOverlap } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import { withLaunchOption, withVariable } from '../../host/files/environment-edit.ts';
import { listValue } from '../../host/files/environment-file.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { BY_SCRIPT } from '../../host/startup/container-launch.ts';
import { configuredMtu } from '../../host/startup/next-launch.ts';
import { passwordFile } from '../../host/startup/secret-files.ts';
import {
  assignPassword,
  assignVariables,
  factsAfterEdit,
  nextPassword,
} from '../../host/startup/settings-edit.ts';
import { analyzeStartup, launchOption } from '../../host/startup/startup.ts';
import { DEFAULT_FASTDP_MTU } from '../../weave/fastdp-mtu.ts';
import { type Check, type CheckContext, check, mandatoryCheck, withReads } from '../checks/check.ts';
import { hostWithMostSettings } from '../checks/config/new-cluster-files.ts';
import { usesOnlySleeve } from '../checks/config/new-cluster-transport.ts';
import { linksEncrypted } from '../checks/config/password.ts';
import {
  type CheckedHost,
  checkFactsOfEach,
  hostsWhere,
  lookUpHost,
  readableHosts,
  UNKNOWN_HOST,
} from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { fastdpWorks, narrowNetwork, trustedSubnets } from '../checks/network/fastdp.ts';
import type { PeerEntries } from '../checks/network/network.ts';
import { reportsCheck } from '../checks/reports.ts';
import { warn } from '../checks/result.ts';
import { noOldNetwork } from '../checks/service/start.ts';
import { defineState, numberField, type SavedState, textField } from '../saved-state.ts';
import { editSettingsSteps } from '../steps/edit-settings.ts';
import type { NetworkChoice } from './params/create.ts';
import type { NewPassword } from './params/password.ts';
import { warnOfShortPassword, warnOfSubstitute } from './params/password-warnings.ts';

// The part of `create` that applies the IP range, the password and the MTU. All hosts get a copy of one host's
// environment file. The range goes into its PEERS as the option `--ipalloc-range`, and the password into WEAVE_PASSWORD.
//
// Only the console that began the change has the password (`secret`). A console that resumes it takes the password
// from the source host's files (`nextPassword`). If it was not written yet, a generated `substitute` is used.

/** Returns the host whose files all others get. */
const sourceHost = (context: CheckContext, ids: readonly HostAddress[]) =>
  lookUpHost(context, hostWithMostSettings(context, ids) ?? ids[0] ?? UNKNOWN_HOST);

const sourceFacts = (context: CheckContext, ids: readonly HostAddress[]) => sourceHost(context, ids).facts;

type SourceFacts = ReturnType<typeof sourceFacts>;

/** `encrypts`: the pre-check's verdict on a default password. Later, the files can't tell whose password they have. */
const defaultState = defineState({ encrypts: textField('encrypts') });

const networkState = defineState({
  /** The value for WEAVE_MTU, if weave's default is too large for the hosts' network. */
  mtu: numberField('fitting-mtu'),
  trustedSubnets: textField('trusted-subnets'),
});

/** Whether weave on a host would exit at a password, or not get it from the files. */
function cannotEncrypt(facts: HostFacts): boolean {
  if (launchOption(facts, 'awsvpc') !== null) return true;
  if (facts.file.state !== 'there' || knownValue(facts.unit)?.load !== 'loaded') return false;
  return nextPassword(factsAfterEdit(facts, assignPassword(new Secret('any')))) === '';
}

/** Returns the choice without a default password that must yield to what the hosts have. */
function choiceInEffect(
  context: CheckContext,
  ids: readonly HostAddress[],
  choice: NetworkChoice,
): NetworkChoice {
  if (!choice.isPasswordDefault) return choice;
  const isDecidedByHosts = () =>
    hostsWhere(context, ids, (facts) => nextPassword(facts) || cannotEncrypt(facts)).length > 0;
  const { encrypts = isDecidedByHosts() ? 'no' : 'yes' } = defaultState.read(context.saved);
  return encrypts === 'yes' ? choice : { ...choice, password: undefined };
}

const savedChoice = (saved: SavedState, choice: NetworkChoice): NetworkChoice =>
  defaultState.read(saved).encrypts === 'no' ? { ...choice, password: undefined } : choice;

/** Returns fast datapath as the new cluster will have it; null if it won't. `mtu` is null unless the site sets one. */
function plannedFastdp(
  context: CheckContext,
  ids: readonly HostAddress[],
  choice: NetworkChoice,
  entries: PeerEntries,
) {
  if (usesOnlySleeve(context, ids)) return null;
  const facts = sourceFacts(context, ids);
  const hosts = readableHosts(context, ids);
  return {
    hosts,
    peers: hosts,
    entries,
    hasPassword: Boolean(choiceInEffect(context, ids, choice).password || nextPassword(facts)),
    trustedSubnets: trustedSubnets(facts),
    mtu: facts && configuredMtu(facts),
    isNewCluster: true as const,
  };
}

/** Returns the network for which this change must write a WEAVE_MTU; null if it need not. */
function tooNarrowForDefault(...given: Parameters<typeof plannedFastdp>) {
  const plan = plannedFastdp(...given);
  return plan?.mtu === null ? narrowNetwork(given[0], plan, DEFAULT_FASTDP_MTU) : null;
}

/** Returns the subnets within which the password of the new cluster encrypts nothing; empty if there are none. */
function unencryptedSubnets(
  context: CheckContext,
  ids: readonly HostAddress[],
  choice: NetworkChoice,
): string {
  const facts = sourceFacts(context, ids);
  const hasPassword = choiceInEffect(context, ids, choice).password || nextPassword(facts);
  return hasPassword ? trustedSubnets(facts).join(', ') : '';
}

const warnOfTrustedSubnets = (ids: readonly HostAddress[], choice: NetworkChoice): Check => ({
  ...check('password-effective', 'The password covers all links', (context) => {
    const subnets = unencryptedSubnets(context, ids, choice);
    if (subnets === '') return null;
    return warn(
      msg`Links within ${subnets} stay unencrypted, because the files on ${hostRef(sourceHost(context, ids).id)} have --trusted-subnets.`,
    );
  }),
  isQuiet: true,
});

const rangeIsFree = (ids: readonly HostAddress[], chosen: string): Check =>
  check('range-free', 'No route overlaps the IP range', (context) =>
    checkFactsOfEach(context, readableHosts(context, ids), ({ routes }, id) => {
      const taken = routes.known ? routes.value.filter((route) => rangesOverlap(route, chosen)) : [];
      if (taken.length === 0) return null;
      return msg`The route to ${listNames(taken)} on ${hostRef(id)} overlaps ${chosen}. Choose another --range.`;
    }),
  );

/** Checks that the hosts' files set no IP range or password that conflicts with the chosen ones. */
const noConflict = (
  ids: readonly HostAddress[],
  { range, password, isPasswordDefault }: NetworkChoice,
): Check =>
  mandatoryCheck('not-set-already', 'The hosts set no other range or password', (context) => {
    const withOtherRange = range
      ? hostsWhere(context, ids, (facts) => (launchOption(facts, 'ipalloc-range') ?? range) !== range)
      : [];
    // After a resume, a password in the files is no conflict: this change has written it.
    const withPassword = password?.secret && !isPasswordDefault ? hostsWhere(context, ids, nextPassword) : [];
    return mergeIssues([
      withOtherRange.length === 0
        ? null
        : msg`The files on ${listHosts(withOtherRange)} set another IP range. Take it out there, or leave out --range.`,
      withPassword.length === 0
        ? null
        : msg`The files on ${listHosts(withPassword)} set a password already. Take it out there, or create the cluster without a new one.`,
    ]);
  });

function describeEncryption({ password, isPasswordDefault }: NetworkChoice, facts: SourceFacts): Message {
  const on = trustedSubnets(facts).length > 0 ? 'on outside of --trusted-subnets' : 'on';
  if (password?.isChosen) return `${on}, with your password`;
  if (password)
    return `${on}, with a generated password${isPasswordDefault ? ' (--no-encrypt declines)' : ''}`;
  if (nextPassword(facts)) return `${on}, with the password in the hosts' files`;
  const why = isPasswordDefault ? ", because the hosts' own files allow no password" : '';
  return `off${why}. Anybody who reaches weave's port can join`;
}

/** Returns the lines of the plan that state range and encryption. */
function describeNetwork(
  choice: NetworkChoice,
  { id, facts }: CheckedHost,
  usesSleeve: boolean,
): readonly Message[] {
  // `BY_SCRIPT` has the defaults of the weave script.
  const range = choice.range ?? launchOption(facts, 'ipalloc-range') ?? BY_SCRIPT['ipalloc-range'];
  const lines = [
    `IP range: ${range}. It can't be changed later.`,
    msg`Encryption: ${describeEncryption(choice, facts)}. To change it later, all peers must restart together.`,
  ];
  if (!choice.password) return lines;
  const place = facts ? pathRef(id, passwordFile(facts).path) : 'the environment file';
  const firewall = usesSleeve
    ? 'It needs no further port.'
    : 'Firewalls must let ESP (IP protocol 50) pass between the hosts, or their links fall back to the slower sleeve.';
  return [...lines, msg`The password is in ${place} on each host. ${firewall}`];
}

/** Returns what the record of the change says of the choices. */
function noteForRecord({ range, password }: NetworkChoice, saved: SavedState): readonly string[] {
  const { trustedSubnets: trusted } = networkState.read(saved);
  const sentences: string[] = [];
  if (range) sentences.push(`The IP range is ${range}.`);
  if (password)
    sentences.push(
      `Traffic is encrypted${trusted ? `, except within ${trusted}` : ''}. The password is in the environment file of each peer.`,
    );
  return sentences;
}

/** Returns the `usual` checks of the pre-check, adapted to the chosen range and password. */
function adaptChecks(
  usual: readonly Check[],
  ids: readonly HostAddress[],
  choice: NetworkChoice,
): readonly Check[] {
  const { range, password } = choice;
  // The chosen range is in no file yet, so the checks that depend on it must be told of it.
  const told = range ? [rangeIsFree(ids, range), noOldNetwork(range)(ids)] : [];
  const checks = usual.map((original) => {
    const run = told.find(({ id }) => id === original.id)?.run;
    return run ? { ...original, run } : original;
  });
  const isAskedFor = password !== undefined && !choice.isPasswordDefault;
  if (range || isAskedFor) checks.push(withReads(ids, noConflict(ids, choice)));
  if (isAskedFor) {
    const sourceLacksPassword = (context: CheckContext) => !nextPassword(sourceFacts(context, ids));
    checks.push(warnOfShortPassword(password), warnOfSubstitute(password, sourceLacksPassword));
  }
  return checks;
}

/** Whether weave gets an IP range from elsewhere than the variable PEERS, where this change would write it. */
function setsRangeOutsidePeers(facts: SourceFacts): boolean {
  const options = facts ? analyzeStartup(facts).options : [];
  return options.some(({ option, holder: variable }) => option === 'ipalloc-range' && variable !== 'PEERS');
}

/** Returns the text of an environment file with the chosen range and password; null if they can't be written. */
function withChoices(text: string, { range, password }: NetworkChoice, facts: SourceFacts): string | null {
  const isRangeSetElsewhere = setsRangeOutsidePeers(facts);
  const withRange =
    range && !isRangeSetElsewhere ? withLaunchOption(text, 'PEERS', 'ipalloc-range', range) : text;
  if (withRange === null) return null;
  if (!password || hasPasswordFile(facts) || listValue(withRange, 'WEAVE_PASSWORD') !== '') return withRange;
  const secret = secretToWrite(password, facts);
  return secret ? withVariable(withRange, 'WEAVE_PASSWORD', secret) : null;
}

const secretToWrite = ({ secret, substitute }: NewPassword, facts: SourceFacts) =>
  secret?.reveal() ?? (nextPassword(facts) || substitute?.reveal());

/** Whether the password belongs into another file than PEERS. */
const hasPasswordFile = (facts: SourceFacts): boolean => facts !== null && passwordFile(facts) !== facts.file;

/** Returns the steps that write the password on a host whose PEERS is in a file that others read, too. */
function passwordFileSteps(
  run: string,
  host: HostConfig,
  ids: readonly HostAddress[],
  choice: NetworkChoice,
) {
  const secretIn = (context: CheckContext) => {
    const { password } = choiceInEffect(context, ids, choice);
    const facts = sourceFacts(context, ids);
    return password && hasPasswordFile(facts) ? secretToWrite(password, facts) : undefined;
  };
  const [_ofPeers, ...ofOtherFiles] = editSettingsSteps(run, host, {
    name: 'password',
    title: msg`Write the password on ${hostRef(host.address)}`,
    group: { id: 'password', title: (hosts) => `Write the password on ${hosts} hosts` },
    edit: (context) => {
      const secret = secretIn(context);
      return secret ? assignPassword(new Secret(secret)) : assignVariables(new Map());
    },
    isPrivate: (text, context) => listValue(text, 'WEAVE_PASSWORD') === secretIn(context),
  });
  return choice.password ? ofOtherFiles : [];
}

/**
 * Returns the checks that the started peers run with what was chosen. They come before `weave prime`, which divides the
 * range among the peers, after which it can't be changed.
 */
function choicesInUse(ids: readonly HostAddress[], { range, password }: NetworkChoice): readonly Check[] {
  const checks: Check[] = [];
  if (range) checks.push(runsWithRange(ids, range));
  if (password) checks.push(linksEncrypted(ids, /* isOn */ true));
  return checks;
}

/** Returns the parts of `create` that deal with the IP range and the encryption of the new cluster. */
export const networkParts = (ids: readonly HostAddress[], choice: NetworkChoice, entries: PeerEntries) => ({
  describe: (context: CheckContext) => {
    const narrow = tooNarrowForDefault(context, ids, choice, entries);
    return [
      ...describeNetwork(
        choiceInEffect(context, ids, choice),
        sourceHost(context, ids),
        usesOnlySleeve(context, ids),
      ),
      ...(narrow ? [msg`${narrow.because} So all hosts get WEAVE_MTU=${narrow.fitting}.`] : []),
    ];
  },
  afterwards: (saved: SavedState) => noteForRecord(savedChoice(saved, choice), saved),
  preconditions: (usual: readonly Check[]) => [
    ...adaptChecks(usual, ids, choice),
    fastdpWorks(ids, (context) => plannedFastdp(context, ids, choice, entries)),
    warnOfTrustedSubnets(ids, choice),
  ],
  saveState: (context: CheckContext): SavedState => ({
    ...(choice.isPasswordDefault &&
      defaultState.write({ encrypts: choiceInEffect(context, ids, choice).password ? 'yes' : 'no' })),
    ...networkState.write({
      mtu: tooNarrowForDefault(context, ids, choice, entries)?.fitting,
      trustedSubnets: unencryptedSubnets(context, ids, choice) || undefined,
    }),
  }),
  edit: (text: string, context: CheckContext) => {
    const { mtu } = networkState.read(context.saved);
    const withMtu = mtu ? withVariable(text, 'WEAVE_MTU', `${mtu}`) : text;
    return withChoices(withMtu, choiceInEffect(context, ids, choice), sourceFacts(context, ids));
  },
  passwordSteps: (run: string, host: HostConfig) => passwordFileSteps(run, host, ids, choice),
  results: (saved: SavedState) => choicesInUse(ids, savedChoice(saved, choice)),
});

/** Checks that the peers that answer run with this IP range. */
const runsWithRange = (ids: readonly HostAddress[], range: string): Check =>
  reportsCheck(ids, 'chosen-range', `The IP range is ${range}`, (reports) => {
    const differing = reports.filter(({ report }) => report.ipam?.range !== range);
    if (differing.length === 0) return null;
    return msg`Weave on ${listHosts(differing)} runs with another IP range than ${range}.`;
  });
