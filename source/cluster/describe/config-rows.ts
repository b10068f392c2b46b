import { groupsBy, mostCommon } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { formatNameRange, plural } from '../../base/text/formatting.ts';
import { REDACTED } from '../../base/text/secret.ts';
import { knownValue } from '../../host/facts/known.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { Host } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import type { ClusterView } from '../cluster-view.ts';
import * as rules from '../rules/consistency-rules.ts';
import { encryptionRule, passwordInUseRule, passwordRule } from '../rules/password-rules.ts';
import { activePeerListRule, peerListRule } from '../rules/peer-list-rules.ts';
import {
  createRuleContext,
  failedResults,
  hostsInState,
  okResult,
  problemResult,
  type Rule,
  type RuleResult,
  selectHosts,
  unknownResult,
} from '../rules/rule.ts';
import { bridgeMtu } from '../traffic/path-faults.ts';
import { renderForView } from './names.ts';
import { hostDisplayName } from './peer-status.ts';

/** One setting on the config screen: the value that most peers have, and the peers that have another. */
export type ConfigRow = {
  readonly label: string;
  /** The most common value among the peers that pass the comparison; null if there is none. */
  readonly value: string | null;
  /** Whether a difference does no harm, as with the version of Docker. */
  readonly mayDiffer: boolean;
  readonly differences: readonly { readonly peers: readonly HostAddress[]; readonly text: string }[];
  /** The peers whose value is not known. */
  readonly unknown: readonly HostAddress[];
};

/** Returns the value of a setting on a host, for people; null if it is not known. */
type ValueOf = (host: Host, view: ClusterView) => string | null | undefined;

/**
 * The definition of a row. Without a `rule`, the values of the hosts are compared directly.
 * `value` either reads the value of a host, or is a fixed text that is shown where the rule holds.
 */
type Setting = {
  readonly label: string;
  readonly mayDiffer?: true;
  /** Whether a peer that differs is shown with its own value, in place of the rule's sentence. */
  readonly showsPeerValue?: true;
} & (
  | { readonly rule: Rule; readonly value: ValueOf | string }
  | { readonly rule?: undefined; readonly value: ValueOf }
);

/** The most entries of PEERS that are listed. */
const MAX_ENTRIES = 12;

/** Describes a host's list of peers. A long list is counted, and its names are shown only if they form a range. */
const peerListOf: ValueOf = ({ facts }, view) => {
  const entries = facts && analyzeStartup(facts).peers;
  if (!entries) return null;
  if (entries.length === 0) return 'not set';
  if (entries.length <= MAX_ENTRIES) return entries.join(' ');
  const names = entries.map((entry) => hostDisplayName(view, entry));
  const range = formatNameRange(names);
  const count = plural(entries.length, 'entry', 'entries');
  const isFolded = range !== names.join(' ');
  return isFolded ? `${count}: ${range}` : count;
};

/**
 * Lists the variables of the environment files and the launch options, without the password
 * and those variables that the launch command expands, such as PEERS.
 */
const settingsOf = memoize((facts: HostFacts): string => {
  const { variables, holders: launchVariables, options } = analyzeStartup(facts);
  const assignments: string[] = [];
  for (const [name, { value, file }] of variables) {
    if (!file || value === '') continue;
    if (name === 'WEAVE_PASSWORD' || launchVariables.includes(name)) continue;
    assignments.push(`${name}=${value}`);
  }
  const flags = options
    .filter(({ option }) => option !== null && option !== 'password')
    .map(({ option, value }) => (value === '' ? `--${option}` : `--${option}=${value}`));
  return [...assignments, ...flags].join(' ').replaceAll(REDACTED, '(hidden)') || 'none';
});

const rangeOf: ValueOf = ({ report }) => {
  const { range, defaultSubnet } = report?.ipam ?? {};
  if (!range || !defaultSubnet || defaultSubnet === range) return range;
  return `${range}, default subnet ${defaultSubnet}`;
};

const mtuOf: ValueOf = ({ facts }) => facts && bridgeMtu(facts)?.toString();

const dockerOf: ValueOf = ({ facts }) => {
  const docker = knownValue(facts?.docker);
  return typeof docker === 'string' ? docker : docker?.version;
};

const filesOf: ValueOf = ({ facts }) => {
  if (!facts) return null;
  const existing = analyzeStartup(facts).files.filter(({ state }) => state !== 'missing');
  return existing.map(({ name }) => displayPath(name)).join(' ') || 'none';
};

const unitOf: ValueOf = ({ facts, unit }) => {
  if (unit?.load === 'not-found') return 'no unit';
  const dropIns = facts?.setup?.dropIns.length ?? 0;
  const name = facts?.setup?.unit ?? 'weave.service';
  return dropIns === 0 ? name : `${name}, with ${plural(dropIns, 'drop-in')}`;
};

const passwordOf: ValueOf = ({ facts }) =>
  facts && (analyzeStartup(facts).password?.value ? 'set' : 'not set');

/** The settings of the config screen, in its order. */
const settings: readonly Setting[] = [
  {
    label: 'Weave version',
    rule: rules.versionRule,
    value: ({ report }) => report?.version,
    showsPeerValue: true,
  },
  { label: 'IP range', rule: rules.rangeRule, value: rangeOf, showsPeerValue: true },
  { label: 'MTU', value: mtuOf },
  {
    label: 'Encryption',
    rule: encryptionRule,
    value: ({ report }) => (report?.encryption ? 'on' : 'off'),
    showsPeerValue: true,
  },
  { label: 'Password', rule: passwordRule, value: passwordOf },
  { label: 'Password in use', rule: passwordInUseRule, value: 'as in the file' },
  { label: 'PEERS', rule: peerListRule, value: peerListOf },
  { label: 'PEERS in use', rule: activePeerListRule, value: 'as in the file' },
  { label: 'Settings', rule: rules.settingsRule, value: ({ facts }) => facts && settingsOf(facts) },
  { label: 'Settings file', value: filesOf, mayDiffer: true },
  { label: 'Unit file', rule: rules.unitRule, value: unitOf },
  { label: 'Start at boot', rule: rules.startAtBootRule, value: 'enabled' },
  { label: 'Docker version', value: dockerOf, mayDiffer: true },
  { label: 'Clock', rule: rules.clockRule, value: 'within 1 min of the others' },
];

/** Judges a setting that has no rule: a host passes if it has the most common value. */
function compareValues(hosts: readonly Host[], values: readonly (string | null)[]): readonly RuleResult[] {
  const usual = mostCommon(values);
  return hosts.map(({ id }, index) => {
    const hostValue = values[index] ?? null;
    if (hostValue === null) return unknownResult(id);
    return hostValue === usual ? okResult(id) : problemResult(id, hostValue);
  });
}

/** Compares the peers, and returns a row for each setting. */
export const configRows = memoize((view: ClusterView): readonly ConfigRow[] => {
  const cluster = createRuleContext(
    view.peers.map(({ host }) => host),
    view.identities.hostOf,
  );
  const ids = view.peers.map(({ id }) => id);
  const hosts = selectHosts(cluster, ids);
  return settings.map(({ label, rule, value, mayDiffer = false, showsPeerValue }) => {
    // `values` and `results` have one entry for each peer, in the order of `ids`.
    const values = hosts.map((host) => (typeof value === 'string' ? value : value(host, view)) || null);
    const results = rule?.check(cluster, ids) ?? compareValues(hosts, values);
    const textOf = ({ host, reason }: RuleResult) => {
      const peerValue = showsPeerValue ? values[ids.indexOf(host)] : null;
      return peerValue ?? renderForView(view, reason);
    };
    return {
      label,
      value: mostCommon(values.filter((_, index) => results[index]?.state === 'ok')),
      mayDiffer,
      differences: groupsBy(failedResults(results), textOf).map((same) => ({
        peers: same.map(({ host }) => host),
        text: textOf(same[0]),
      })),
      unknown: hostsInState(results, 'unknown'),
    };
  });
});
