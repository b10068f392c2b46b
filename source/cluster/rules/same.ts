import type { Millis } from '../connection-problem.ts';
import { type FileState, startsAtBoot } from '../host-facts.ts';
import type { Host } from '../host-state.ts';
import { mostCommon } from '../majority.ts';
import { isOwnSetting, sharedOptions } from '../own-settings.ts';
import { BLANK } from '../redaction.ts';
import { lists, targets } from './lists.ts';
import { hostsOf, ok, problem, type Rule, unknown } from './rule.ts';

/** Smaller differences are normal. */
const CLOCK_TOLERANCE: Millis = 60_000;
/** Beyond this, weave refuses links. */
export const CLOCK_LIMIT: Millis = 900_000;

const PASSWORD = 'WEAVE_PASSWORD';

const fileOf = ({ facts }: Host): FileState | null => (facts?.file.state === 'there' ? facts.file : null);

type SameValue = Omit<Rule, 'check'> & {
  /** Null is an unknown value. */
  readonly read: (host: Host, all: readonly Host[]) => string | null;
  readonly reason: (own: string, usual: string) => string;
  readonly word?: (own: string) => string;
};

/** A rule by which all hosts should have the same value, and most are right. */
const sameOnMost = ({ read, reason, word, ...given }: SameValue): Rule => ({
  ...given,
  check: (cluster, ids) => {
    const hosts = hostsOf(cluster, ids);
    const values = hosts.map((host) => read(host, hosts));
    const usual = mostCommon(values);
    return ids.map((id, index) => {
      const own = values[index] ?? null;
      if (own === null || usual === null) return unknown(id);
      return own === usual ? ok(id, word?.(own)) : problem(id, reason(own, usual), word?.(own));
    });
  },
});

const bothValues = (own: string, usual: string): string => `${own}, the others ${usual}`;

/** For rules about the content of the file. That it is missing is a problem of its PEERS already. */
const ifThere = (rule: Rule): Rule => ({
  ...rule,
  check: (cluster, ids) =>
    rule
      .check(cluster, ids)
      .map((result) =>
        cluster.hosts.get(result.host)?.facts?.file.state === 'missing' ? ok(result.host, 'no file') : result,
      ),
});

const setsPassword = (host: Host): boolean => fileOf(host)?.settings[PASSWORD] !== undefined;

/** Compares salted digests. If a host has none, it only compares whether a password is set. */
export const password: Rule = ifThere(
  sameOnMost({
    id: 'password',
    subject: PASSWORD,
    title: `${PASSWORD} is the same on all hosts`,
    from: 'host',
    action: 'Sync the config.',
    read: (host, all) => {
      const file = fileOf(host);
      if (file === null) return null;
      if (!setsPassword(host)) return '';
      const hasDigests = all.every((other) => !setsPassword(other) || fileOf(other)?.passwordDigest);
      return (hasDigests && file.passwordDigest) || 'set';
    },
    word: (own) => (own === '' ? 'none' : 'set'),
    reason: (own, usual) => {
      if (own === '') return 'not set';
      return usual === '' ? 'set, the others have none' : 'another one than the others have';
    },
  }),
);

/** A peer that is restarted alone gets the password of its file, and no link to peers that still run with the old one. */
export const passwordInUse: Rule = {
  id: 'password-in-use',
  subject: PASSWORD,
  headline: 'Old password in use',
  column: 'in use',
  title: 'Weave runs with the password of its file',
  from: 'host',
  action: 'Restart no peer alone: stop weave on all hosts, then start all.',
  check: (cluster, ids) =>
    hostsOf(cluster, ids).map((host) => {
      const file = fileOf(host);
      if (file === null || host.report === null) return unknown(host.id);
      const { passwordDigest, runningPasswordDigest: running } = file;
      if (passwordDigest !== null && running !== null && passwordDigest !== running)
        return problem(host.id, 'changed in the file since weave started', 'old');
      return setsPassword(host) && host.report.encryption === false
        ? problem(host.id, 'set in the file, but weave runs without it', 'not used')
        : ok(host.id);
    }),
};

/** All variables but the password, and the options of `weave launch` in PEERS. */
export const variables: Rule = ifThere({
  id: 'variables',
  subject: 'Settings',
  headline: 'Settings differ',
  title: 'All environment files set the same',
  from: 'host',
  action: 'Sync the config.',
  check: (cluster, ids) => {
    const files = hostsOf(cluster, ids).map(fileOf);
    const names = new Set(files.flatMap((file) => Object.keys(file?.settings ?? {})));
    names.delete(PASSWORD);
    const reasons = files.map((): string[] => []);
    for (const name of names) {
      if (files.some((file) => isOwnSetting({ name, value: file?.settings[name] ?? '' }))) continue;
      const shown = ({ settings }: FileState): string => {
        const value = name === 'PEERS' ? sharedOptions(settings.PEERS ?? '') : settings[name];
        if (value === undefined || (value === '' && name === 'PEERS')) return 'not set';
        return value.includes(BLANK) ? 'another value (hidden)' : value || '""';
      };
      const values = files.map((file) => file && (file.hidden[name.toUpperCase()] ?? shown(file)));
      const usual = mostCommon(values);
      const usualFile = files[values.indexOf(usual)];
      files.forEach((file, index) => {
        if (!file || !usualFile || values[index] === usual) return;
        const variable = name === 'PEERS' ? 'launch options' : name;
        reasons[index]?.push(`${variable} ${bothValues(shown(file), shown(usualFile))}`);
      });
    }
    return ids.map((id, index) => {
      if (!files[index]) return unknown(id);
      return reasons[index]?.length ? problem(id, reasons[index].join('; ')) : ok(id);
    });
  },
});

/** Compares units and their drop-ins by salted digests. */
export const units: Rule = sameOnMost({
  id: 'unit',
  subject: 'Unit file',
  title: 'The unit file is the same on all hosts',
  from: 'host',
  action: 'Sync the config, unless the difference is intended.',
  read: ({ unit }) => (unit?.load === 'not-found' ? 'no unit' : (unit?.digest ?? null)),
  reason: () => 'differs from the others',
});

export const atBoot: Rule = {
  id: 'boot',
  subject: 'Start at boot',
  headline: "Weave doesn't start at boot",
  title: 'Weave starts at boot on all hosts',
  from: 'host',
  action: 'Enable the unit (sync config), unless the peer is about to be removed.',
  check: (cluster, ids) =>
    hostsOf(cluster, ids).map(({ id, unit }) => {
      const starts = unit === null || unit.load === 'not-found' ? null : startsAtBoot(unit.enabled);
      if (unit === null || starts === null) return unknown(id);
      return starts ? ok(id, unit.enabled) : problem(id, unit.enabled, unit.enabled);
    }),
};

export const versions: Rule = sameOnMost({
  id: 'version',
  subject: 'Weave version',
  title: 'All peers run the same version of weave',
  from: 'weave',
  action: 'Finish the upgrade, one peer at a time.',
  read: ({ report }) => report?.version || null,
  word: String,
  reason: bothValues,
});

export const ranges: Rule = sameOnMost({
  id: 'range',
  subject: 'IP range',
  title: 'All peers have the same IP range',
  from: 'weave',
  action: 'Start every peer with the same --ipalloc-range and --ipalloc-default-subnet.',
  read: ({ report }) =>
    report?.ipam?.range ? `${report.ipam.range} (default subnet ${report.ipam.defaultSubnet})` : null,
  reason: bothValues,
});

export const encryption: Rule = sameOnMost({
  id: 'encryption',
  subject: 'Encryption',
  title: 'All peers encrypt, or none does',
  from: 'weave',
  action: `Set the same ${PASSWORD} everywhere (sync config), then restart the peers that differ.`,
  read: ({ report }) => (report?.encryption == null ? null : report.encryption ? 'on' : 'off'),
  word: String,
  reason: bothValues,
});

/** Compares each clock with the median. */
export const clocks: Rule = {
  id: 'clock',
  subject: 'Clock',
  headline: 'Wrong time',
  title: 'All clocks agree',
  from: 'host',
  action: 'Fix time synchronization.',
  check: (cluster, ids) => {
    const hosts = hostsOf(cluster, ids);
    const known = hosts.flatMap(({ skew }) => skew ?? []).sort((a, b) => a - b);
    const middle = known[Math.floor((known.length - 1) / 2)] ?? 0;
    return hosts.map(({ id, skew }) => {
      if (skew === null || (known.length < 2 && ids.length > 1)) return unknown(id);
      const off = Math.round((skew - middle) / 1000);
      return Math.abs(skew - middle) <= CLOCK_TOLERANCE
        ? ok(id)
        : problem(id, `${Math.abs(off)} s ${off < 0 ? 'behind' : 'ahead'}`, `${off > 0 ? '+' : ''}${off} s`);
    });
  },
};

/** The largest difference between two clocks. */
export const clockSpread = (hosts: readonly Host[]): Millis => {
  const skews = hosts.flatMap(({ skew }) => skew ?? []);
  return skews.length === 0 ? 0 : Math.max(...skews) - Math.min(...skews);
};

/** The columns of the config screen. */
export const sameRules: readonly Rule[] = [
  lists,
  password,
  variables,
  units,
  atBoot,
  versions,
  ranges,
  encryption,
  passwordInUse,
  clocks,
  targets,
];

/** What makes a peer differ: `kind` in `status --json`, `word` in the CONFIG column. */
export const drifts = [
  { rule: lists, kind: 'peers', word: 'PEERS' },
  { rule: variables, kind: 'settings', word: 'settings' },
  { rule: units, kind: 'unit', word: 'unit' },
  { rule: atBoot, kind: 'boot', word: 'start at boot' },
  { rule: versions, kind: 'version', word: 'version' },
  { rule: ranges, kind: 'range', word: 'IP range' },
  { rule: encryption, kind: 'encryption', word: 'password' },
  { rule: password, kind: 'encryption', word: 'password' },
  { rule: targets, kind: 'targets', word: 'peer list in use' },
  { rule: clocks, kind: 'clock', word: 'clock' },
] as const;
export type DriftKind = (typeof drifts)[number]['kind'];
