import { REDACTED } from '../base/text/secret.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { Alias, Pseudonyms } from '../host/facts/disguise.ts';
import { analyzeStartup } from '../host/startup/startup.ts';
import { parseLockRecord } from '../lock/parse-record.ts';
import { serializeRecord } from '../lock/record.ts';
import { createFactAnonymizer } from './anonymize-facts.ts';
import { anonymizeTraffic } from './anonymize-traffic.ts';
import { restorePoll, restoreReading, rewriteFacts } from './answers.ts';
import { configuredRanges, keepScriptDefaults, withoutFalseDifferences } from './comparable-launch.ts';
import type { Snapshot, SnapshotHost } from './format.ts';
import { createAlias, createContainerAlias, PEER_NAME } from './pseudonyms.ts';

// A snapshot stores what each host answered: weave's JSON report, the facts from a script, and the lock. It also has
// the events of the console's timeline. `alias` gives a word the same pseudonym in all of them, so they still agree.

/**
 * The words that are kept in events.
 * All others are dropped, since events may name hosts that are gone, and quote people.
 */
const EVENT_WORDS = new Set(
  `a add addresses again all and answer are back by as check config configure confirm conflict connect dead
  degraded differs disable disconnect mark removed that done down failed final finished forget from is its
  link linked links lock lost more needed no not of ok on passed paused peer peers pre-check prime quorum
  ready reclaim remove reset responding restart result resumed skipped solved split ssh start started stop
  stopped sync the to unknown update upgrade was weave with address containers dns name names their
  traffic after booted code could crash cut ended exit failures force-unlocked in killed known power
  reachable recorded restarted running signal unreachable`.split(/\s+/),
);
/** Matches what identifies a host in the Info of a connection. */
const NAMED_IN_INFO = new RegExp(
  [
    PEER_NAME,
    // The nickname behind a peer name.
    /(?<=:[0-9a-f]{2}\()[^)]*/,
    // An IPv4 address that starts no range.
    /\b\d+(?:\.\d+){3}\b(?!\/)/,
    // An IPv6 address before its port.
    /\[[^\]\s]+\](?=:\d)/,
    // A name that was looked up.
    /(?<=lookup )[^\s:]+/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

/** The text fields of weave's report that identify nobody. */
const KEPT_REPORT_FIELDS = ['Version', 'State', 'Range', 'DefaultSubnet', 'Token'];

/** Anonymises the JSON of weave's report. A text gets a pseudonym unless its field is known to be harmless. */
const anonymizeReport = (alias: Alias, json: string): string =>
  JSON.stringify(JSON.parse(json), (key, value) => {
    if (key === 'OverlayDiagnostics') return undefined;
    if (typeof value !== 'string') return value;
    if (key === 'Interface') return value.replace(/^\S*/, 'weave');
    if (key === 'Info') return value.replace(NAMED_IN_INFO, alias);
    return KEPT_REPORT_FIELDS.includes(key) ? value : alias(value);
  });

const anonymizeLockRecord = (alias: Alias, raw: string | null): string | null => {
  const read = parseLockRecord(raw);
  if (read.kind !== 'record') return raw;
  const { who, user, target, newHosts, peers, survivors, step } = read.record;
  return serializeRecord({
    ...read.record,
    cluster: 'anonymous',
    who: alias(who),
    user: alias(user),
    target: target && alias(target),
    newHosts: newHosts?.map(alias),
    reason: REDACTED,
    peers: peers.map(alias),
    identities: undefined,
    addresses: undefined,
    survivors: survivors?.map(alias) ?? null,
    step: step && { index: step.index, of: step.of, place: step.place, sent: step.sent, id: alias(step.id) },
  });
};

/** Anonymises the stored answers of a host, whose address is a pseudonym already. */
const anonymizeHost = (host: SnapshotHost, { alias, containerId, ranges }: Pseudonyms): SnapshotHost => {
  const { address, report, facts, lock } = host;
  const anonymousProblem = ({ help: _, ...why }: ConnectionProblem) => ({
    problem: { ...why, text: `${address}: no answer from ${why.layer} (${why.kind}).` },
  });

  const anonymousReport = (): SnapshotHost['report'] => {
    if ('problem' in report) return anonymousProblem(report.problem);
    if ('json' in report) return { ...report, json: anonymizeReport(alias, report.json) };
    return { ...report, garbled: 'the answer is not a report' };
  };

  const anonymousFacts = (): SnapshotHost['facts'] => {
    if ('problem' in facts) return anonymousProblem(facts.problem);
    // The values of these variables are arguments of `weave launch`, and are anonymised word by word.
    const argumentVariables = ['PEERS'];
    const keptRanges = [...ranges];
    const reading = restoreReading(host);
    if (reading.kind === 'facts') {
      argumentVariables.push(...analyzeStartup(reading.facts).holders);
      keptRanges.push(...configuredRanges(reading.facts));
    }
    const anonymizeFact = createFactAnonymizer(
      // The default values of the weave script name no site, so they get no pseudonym.
      { alias: keepScriptDefaults(alias), containerId, ranges: keptRanges },
      argumentVariables,
    );
    return {
      ...facts,
      // `%H` in a unit and the host name in the running container get different pseudonyms. If that would look like
      // a changed setting, the container's arguments are dropped.
      lines: withoutFalseDifferences(facts.lines, rewriteFacts(facts.lines, anonymizeFact)),
    };
  };

  const anonymousLock = (): SnapshotHost['lock'] => {
    if ('problem' in lock) return anonymousProblem(lock.problem);
    // The line `file PATH` has the path of the lock file.
    const lines = lock.lines.filter((line) => !line.startsWith('file '));
    return { lines, record: anonymizeLockRecord(alias, lock.record) };
  };

  return { address, settings: {}, report: anonymousReport(), facts: anonymousFacts(), lock: anonymousLock() };
};

/** Matches a word of an event, without the punctuation around it. */
const WORD_IN_EVENT = /[^\s(),]*[^\s(),.:;]/g;

/** Anonymises an event. Words that have a pseudonym get it, harmless ones stay, and each run of others becomes `…`. */
const anonymizeEventText = (text: string, alias: Alias, aliasedWords: ReadonlySet<string>): string => {
  const anonymizeWord = (word: string) => {
    if (aliasedWords.has(word)) return alias(word);
    const isSmallNumberOrBar = /^(?:\d{1,3}|\|)$/.test(word);
    return EVENT_WORDS.has(word.toLowerCase()) || isSmallNumberOrBar ? word : '…';
  };
  return text.replace(WORD_IN_EVENT, anonymizeWord).replace(/…(?: …)+/g, '…');
};

/**
 * Replaces the names and addresses in a snapshot with stable pseudonyms, and drops free text. Weave's own address range
 * stays, because each peer's share of the addresses is computed from it.
 */
export const anonymizeSnapshot = (snapshot: Snapshot): Snapshot => {
  const aliasedWords = new Set<string>();
  const alias = createAlias(aliasedWords);
  const polls = snapshot.hosts.map(restorePoll);
  const ranges = polls.flatMap((poll) => (poll.kind === 'report' && poll.report.ipam?.range) || []);
  const pseudonyms = { alias, containerId: createContainerAlias(), ranges };
  // Pseudonyms are numbered by first use. The addresses get theirs first, so that the hosts keep their order.
  const renamed = snapshot.hosts.map((host) => ({ ...host, address: alias(host.address) }));
  const hosts = renamed.map((host) => anonymizeHost(host, pseudonyms));
  const records = snapshot.records?.map((record) => ({
    ...record,
    name: alias(record.name),
    nickname: alias(record.nickname),
    addresses: record.addresses.map((address) => alias(address)),
  }));
  // Events come after the hosts, whose answers have filled `aliasedWords`.
  const events = snapshot.events.map((event) => ({
    ...event,
    text: anonymizeEventText(event.text, alias, aliasedWords),
  }));
  const anonymous = { ...snapshot, cluster: 'anonymous', events, hosts, records };
  if (snapshot.traffic) anonymous.traffic = anonymizeTraffic(alias, snapshot.traffic);
  return anonymous;
};
