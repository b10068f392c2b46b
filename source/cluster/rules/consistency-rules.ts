import { mostCommon } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { clean } from '../../base/text/clean.ts';
import { changeRef, msg } from '../../base/text/message.ts';
import { REDACTED } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import { type HostSpecificTest, sharedOptions } from '../../host/files/host-specific-settings.ts';
import { describeHiddenNames } from '../../host/files/redaction.ts';
import { usedVariables } from '../../host/files/weave-variables.ts';
import { type HostFacts, startsAtBoot } from '../../host/host-facts.ts';
import type { Host } from '../../host/host-state.ts';
import { apiSettingKey } from '../../host/startup/docker-api.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import {
  areAllDistinct,
  inferHostSpecificTest,
  isOfOtherProgram,
  unitSettings,
} from '../../host/startup/startup-settings.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../../weave/settings.ts';
import { encryptionRule, PASSWORD, passwordInUseRule, passwordRule } from './password-rules.ts';
import { activePeerListRule, peerListRule } from './peer-list-rules.ts';
import {
  bothValues,
  majorityRule,
  okResult,
  problemResult,
  type Rule,
  selectHosts,
  unknownResult,
  unlessFileMissing,
} from './rule.ts';

// The rules that check that all peers are set up alike. A systemd unit launches weave, with variables from environment
// files. Values that may be secret are hidden when a host is read, so they are compared by their digests.

/** The difference from the median clock that is still normal. */
const CLOCK_TOLERANCE: Millis = 60_000;
/** The difference between two clocks beyond which weave refuses a link. */
export const CLOCK_LIMIT: Millis = 900_000;

const MAX_SHOWN_LENGTH = 300;

/** Returns the test for settings that are meant to differ between these hosts, and so are not compared. */
const hostSpecificTestFor = (hosts: readonly Host[]) =>
  inferHostSpecificTest(hosts.flatMap(({ facts }) => facts ?? []));

/** A variable of an environment file, prepared for comparing hosts. */
type FileVariable = {
  /** The text to compare, which includes the digest of a hidden value. */
  readonly compared: string;
  /** The text for messages. */
  readonly shown: string;
  /** Whether it is host-specific. */
  readonly mayDiffer: boolean;
  /** Whether weave or its unit is known to use it. A sync neither changes nor deletes any other variable. */
  readonly isUsed: boolean;
};

/** Returns what messages call a variable. Of PEERS, only the launch options in it are compared here, not the peers. */
const variableLabel = (name: string, isPeerList: boolean, holdsLaunchArguments: boolean): string => {
  if (isPeerList) return 'launch options';
  return holdsLaunchArguments ? `launch options in ${name}` : name;
};

const describeValue = (value: string): string =>
  value.includes(REDACTED) ? 'another value (hidden)' : clean(value, MAX_SHOWN_LENGTH);

/** Returns the variables in a host's environment files, by their label in messages; null if a file can't be read. */
const fileVariables = ({ facts }: Host, isHostSpecific: HostSpecificTest) => {
  if (facts === null || facts.file.state !== 'there') return null;
  const { files, directives, variables: all, holders: argumentVariables } = analyzeStartup(facts);
  const isUsed = usedVariables(directives);
  if (files.some(({ state }) => state === 'unreadable')) return null;
  const entries = new Map<string, FileVariable>();
  for (const [name, { value, digest, file }] of all) {
    const isPeerList = name === facts.file.variable;
    const holdsLaunchArguments = isPeerList || argumentVariables.includes(name);
    // Of the arguments of `weave launch`, this keeps the options, without peers and host-specific ones.
    const shared = holdsLaunchArguments ? sharedOptions(value, isHostSpecific) : value;
    const isSetInUnit = !file;
    if (isSetInUnit || shared === '' || name === PASSWORD) continue;
    entries.set(variableLabel(name, isPeerList, holdsLaunchArguments), {
      compared: `${digest ?? ''} ${shared}`,
      shown: describeValue(shared),
      mayDiffer: !holdsLaunchArguments && isHostSpecific({ name, value }),
      isUsed: isUsed(name),
    });
  }
  return entries;
};

/** A host with its variables (null if they can't be read), and the differences that were found so far. */
type ComparedHost = {
  readonly id: Host['id'];
  readonly variables: ReadonlyMap<string, FileVariable> | null;
  readonly apiKey: string | null;
  readonly differences: string[];
};

/** Adds a difference to each host on which a variable doesn't have its most common value. */
const noteDifferences = (hosts: readonly ComparedHost[], name: string): void => {
  const NOT_SET = '';
  const comparedValue = ({ variables }: ComparedHost) =>
    variables && (variables.get(name)?.compared ?? NOT_SET);
  const shownValue = (host: ComparedHost | undefined) => host?.variables?.get(name)?.shown ?? 'not set';
  const usualValue = mostCommon(hosts.map(comparedValue));
  const usualHost = hosts.find((host) => comparedValue(host) === usualValue);
  for (const host of hosts) {
    if (host.variables === null || comparedValue(host) === usualValue) continue;
    if (host.variables.get(name)?.isUsed === false) continue;
    host.differences.push(
      `${describeHiddenNames(name)} ${bothValues(shownValue(host), shownValue(usualHost))}`,
    );
  }
};

/**
 * The rule that all environment files set the same variables and launch options.
 * The password, the peers, Docker's API version and host-specific settings are left out, and an empty variable counts as not set.
 */
export const settingsRule: Rule = unlessFileMissing({
  id: 'variables',
  subject: 'Settings',
  headline: 'Settings differ',
  title: 'All environment files set the same',
  from: 'host',
  action: msg`${SYNC_ADVICE}.`,
  check: (cluster, ids) => {
    const hosts = selectHosts(cluster, ids);
    const isHostSpecific = hostSpecificTestFor(hosts);
    const compared = hosts.map(
      (host): ComparedHost => ({
        id: host.id,
        variables: fileVariables(host, isHostSpecific),
        apiKey: host.facts && apiSettingKey(host.facts),
        differences: [],
      }),
    );
    const names = new Set(compared.flatMap(({ variables }) => [...(variables?.keys() ?? [])]));
    for (const name of names) {
      if (name === API_VARIABLE || compared.some(({ variables }) => variables?.get(name)?.mayDiffer))
        continue;
      // Only a digest of this value is known, and that includes the API version.
      const groupOf = ({ apiKey }: ComparedHost) => (name === DOCKER_ARGS_VARIABLE ? apiKey : null);
      for (const group of Map.groupBy(compared, groupOf).values()) noteDifferences(group, name);
    }
    return compared.map(({ id, variables, differences }) => {
      if (variables === null) return unknownResult(id);
      return differences.length > 0 ? problemResult(id, differences.join('; ')) : okResult(id);
    });
  },
});

const settingsOfUnit = memoize((facts: HostFacts) =>
  facts.setup ? unitSettings(analyzeStartup(facts).directives) : [],
);

/**
 * Returns a function that gives a host's unit as a text for comparison, without the peers and host-specific settings.
 */
const unitReader = memoize((all: readonly Host[]) => {
  const isHostSpecific = hostSpecificTestFor(all);
  const digests = all.flatMap(({ facts, unit }) => (facts?.setup ? [unit?.digest] : []));
  // A unit is compared in two parts: the settings that were read, and `unit.digest` for everything else in it.
  // If that digest differs on every host, the difference is taken to be intended.
  const differsOnEveryHost = areAllDistinct(digests);
  return ({ facts, unit }: Host): string | null => {
    if (unit?.load === 'not-found') return 'no unit';
    if (!facts || !unit?.digest) return null;
    const { holders: argumentVariables } = analyzeStartup(facts);
    const settings = settingsOfUnit(facts)
      .map(({ name, value }) => ({
        name,
        value: argumentVariables.includes(name) ? sharedOptions(value, isHostSpecific) : value,
      }))
      .filter((setting) => !isHostSpecific(setting) && !isOfOtherProgram(setting.name, facts))
      .map(({ name, value }) => {
        const digestOfHiddenValue = facts.setup?.hidden[name] ?? '';
        return `${name} ${digestOfHiddenValue} ${value}`;
      });
    return [differsOnEveryHost ? '' : unit.digest, ...settings].join('\n');
  };
});

/** The rule that all hosts have the same unit and drop-ins. */
export const unitRule: Rule = majorityRule({
  id: 'unit',
  subject: 'Unit file',
  title: 'The unit file is the same on all hosts',
  from: 'host',
  action: msg`${SYNC_ADVICE}, unless the difference is intended.`,
  read: (host, all) => unitReader(all)(host),
  reason: () => 'differs from the others',
});

/** The rule that weave's unit is enabled on every host. */
export const startAtBootRule: Rule = {
  id: 'boot',
  subject: 'Start at boot',
  headline: "Weave doesn't start at boot",
  title: 'Weave starts at boot on all hosts',
  from: 'host',
  action: msg`Enable the unit (${changeRef('sync config')}), unless the peer is about to be removed.`,
  check: (cluster, ids) =>
    selectHosts(cluster, ids).map(({ id, unit }) => {
      if (unit === null || unit.load === 'not-found') return unknownResult(id);
      const starts = startsAtBoot(unit.enabled);
      if (starts === null) return unknownResult(id);
      return starts ? okResult(id) : problemResult(id, unit.enabled);
    }),
};

export const versionRule: Rule = majorityRule({
  id: 'version',
  subject: 'Weave version',
  title: 'All peers run the same version of weave',
  from: 'weave',
  action: 'Finish the upgrade, one peer at a time.',
  read: ({ report }) => report?.version || null,
  reason: bothValues,
});

/** Whether each host gives its containers addresses from a subnet of its own. */
const hasSubnetPerHost = memoize((all: readonly Host[]): boolean => {
  const reports = all.flatMap(({ report }) => report?.ipam ?? []);
  const subnets = reports.map(({ range, defaultSubnet }) => (defaultSubnet === range ? null : defaultSubnet));
  const minHosts = 2;
  return areAllDistinct(subnets, minHosts);
});

/** The rule that all peers have the same address range, and the same default subnet unless each has its own. */
export const rangeRule: Rule = majorityRule({
  id: 'range',
  subject: 'IP range',
  title: 'All peers have the same IP range',
  from: 'weave',
  action: 'Start every peer with the same --ipalloc-range and --ipalloc-default-subnet.',
  read: ({ report }, all) => {
    if (!report?.ipam?.range) return null;
    return hasSubnetPerHost(all)
      ? report.ipam.range
      : `${report.ipam.range} (default subnet ${report.ipam.defaultSubnet})`;
  },
  reason: bothValues,
});

/** The rule that the clock of every host is close to the median of all clocks. */
export const clockRule: Rule = {
  id: 'clock',
  subject: 'Clock',
  headline: 'Wrong time',
  title: 'All clocks agree',
  from: 'host',
  action: 'Fix time synchronization.',
  check: (cluster, ids) => {
    const hosts = selectHosts(cluster, ids);
    // A skew is the clock of a host minus the console's.
    const sortedSkews = hosts.flatMap(({ skew }) => skew ?? []).sort((a, b) => a - b);
    const median = sortedSkews[Math.floor((sortedSkews.length - 1) / 2)] ?? 0;
    const hasTooFewClocks = sortedSkews.length < 2 && ids.length > 1;
    return hosts.map(({ id, skew }) => {
      if (skew === null || hasTooFewClocks) return unknownResult(id);
      if (Math.abs(skew - median) <= CLOCK_TOLERANCE) return okResult(id);
      const offsetSeconds = Math.round((skew - median) / 1000);
      const direction = offsetSeconds < 0 ? 'behind' : 'ahead';
      return problemResult(id, `${Math.abs(offsetSeconds)} s ${direction}`);
    });
  },
};

/** Returns the largest difference between the clocks of two hosts. */
export const clockSpread = (hosts: readonly Host[]): Millis => {
  const skews = hosts.flatMap(({ skew }) => skew ?? []);
  return skews.length === 0 ? 0 : Math.max(...skews) - Math.min(...skews);
};

export const consistencyRules: readonly Rule[] = [
  peerListRule,
  passwordRule,
  settingsRule,
  unitRule,
  startAtBootRule,
  versionRule,
  rangeRule,
  encryptionRule,
  passwordInUseRule,
  clockRule,
  activePeerListRule,
];

/**
 * The rules by which a peer counts as different from the others: `kind` for `status --json`, `word` for the CONFIG
 * column.
 */
export const driftRules = [
  { rule: peerListRule, kind: 'peers', word: 'PEERS' },
  { rule: settingsRule, kind: 'settings', word: 'settings' },
  { rule: unitRule, kind: 'unit', word: 'unit' },
  { rule: startAtBootRule, kind: 'boot', word: 'start at boot' },
  { rule: versionRule, kind: 'version', word: 'version' },
  { rule: rangeRule, kind: 'range', word: 'IP range' },
  { rule: encryptionRule, kind: 'encryption', word: 'password' },
  { rule: passwordRule, kind: 'encryption', word: 'password' },
  { rule: activePeerListRule, kind: 'targets', word: 'peer list in use' },
  { rule: clockRule, kind: 'clock', word: 'clock' },
] as const;
/** A kind of setting in which a peer differs from the others. */
export type DriftKind = (typeof driftRules)[number]['kind'];
