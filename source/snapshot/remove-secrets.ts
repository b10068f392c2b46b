import { createNumbering } from '../base/text/numbering.ts';
import { redactLabelledSecrets, redactUnknownWords } from '../base/text/secret.ts';
import type { TestedHost } from '../cluster/traffic/traffic-test.ts';
import { ProbeFields } from '../host/probe-fields.ts';
import { parseLockRecord } from '../lock/parse-record.ts';
import { serializeRecord } from '../lock/record.ts';
import { NAME_ALIAS } from '../weave/harmless-patterns.ts';
import { stripUnusedFields } from '../weave/read-report.ts';
import { rewriteFacts } from './answers.ts';
import type { Snapshot, SnapshotHost } from './format.ts';

// A snapshot is a file with the saved answers of a cluster's hosts, made to be opened elsewhere. This file removes the
// secrets from it. A host's `facts` are the output of the probe: lines `= FIELD TEXT`.

const DIGEST = /\b[0-9a-f]{64}\b/g;
/** Matches the checksum in `HIDDEN_NAME_123`, which a host sends in place of a name that may be secret. */
const NAME_CHECKSUM = new RegExp(`(?<=${NAME_ALIAS})\\d+`, 'g');

/** Matches the checksum of the lock record, in the line `sum CHECKSUM`. */
const LOCK_CHECKSUM = /(?<=^sum ).+/;

const safeText = (text: string): string => redactLabelledSecrets(text).replace(DIGEST, '(removed)');

/**
 * Redacts a lock record. Its notes and identities go: they are only for a resume, and notes may have digests of files.
 * Of an unreadable record, which may hold anything, at most the schema number stays.
 */
const safeRecord = (raw: string | null): string | null => {
  const read = parseLockRecord(raw);
  if (raw === null || read.kind === 'absent') return null;
  if (read.kind === 'broken') return read.isNewer ? JSON.stringify(JSON.parse(raw), ['schema']) : '{}';
  return JSON.stringify(JSON.parse(serializeRecord(read.record)), (key, value) => {
    if (key === 'notes' || key === 'identities') return undefined;
    return typeof value === 'string' ? safeText(value) : value;
  });
};

/** Redacts what a traffic test quotes of a host: its errors, and its firewall rules. */
const safeTestedHost = (host: TestedHost): TestedHost => ({
  ...host,
  notTested: host.notTested && safeText(host.notTested),
  search: host.search && {
    ...host.search,
    failure: host.search.failure && safeText(host.search.failure),
    drops: host.search.drops.map((drop) =>
      typeof drop.rule === 'string' ? { ...drop, rule: safeText(drop.rule) } : drop,
    ),
  },
});

/**
 * Returns a snapshot without secrets. Names and addresses stay: `anonymizeSnapshot` replaces those. Each digest of a
 * secret becomes a serial number, so hosts can still be compared, but no guess of a password can be tested.
 */
export const removeSecrets = (snapshot: Snapshot): Snapshot => {
  const numberOf = createNumbering();
  /** Replaces a digest or an id by a serial number of the same length, such as `00000003`. */
  const serial = (text: string) => String(numberOf(text)).padStart(text.length, '0');
  // Host names that failed to resolve are no secrets, and stay readable in log lines.
  const unresolvedHostNames = snapshot.hosts.flatMap(({ facts }) =>
    'lines' in facts ? new ProbeFields(facts.lines).all('unresolved') : [],
  );
  const safeFact = (field: string, text: string): string => {
    // machine-id(5) calls it confidential.
    if (field === 'machine-id') return text.replace(/^[0-9a-f]{32}$/, serial);
    // Shorten the container id: its 64 hex digits would look like the digest of a secret.
    if (field === 'unlinked-confirmed') return text.slice(0, 12);
    // These fields hold only names. Redaction would mistake a name such as `auth-token` for the label of a secret.
    if (/^(?:attached-container|unlinked-container|foreign-name|firewall[a-z-]*)$/.test(field)) return text;
    if (field === 'container') return text.replace(/"(Error|Output)":"(?:[^"\\]|\\.)*"/g, '"$1":""');
    if (/^(?:last-line(?:-scrubbed)?|last-words)$/.test(field))
      return redactUnknownWords(text, unresolvedHostNames);
    // The probe has redacted these already. A second pass would also remove peers from the list.
    const isRedacted = /^(?:environment|unit-line|(?:running|container)-arguments|\w+-secret)$/.test(field);
    return (isRedacted ? text : redactLabelledSecrets(text))
      .replace(DIGEST, serial)
      .replace(NAME_CHECKSUM, (sum) => String(numberOf(sum)));
  };
  const safeHost = ({ report, facts, lock, ...host }: SnapshotHost): SnapshotHost => ({
    ...host,
    report: 'json' in report ? { ...report, json: stripUnusedFields(report.json) } : report,
    facts:
      'lines' in facts
        ? { ...facts, lines: rewriteFacts(facts.lines, safeFact) }
        : { problem: { ...facts.problem, text: redactLabelledSecrets(facts.problem.text) } },
    lock:
      'lines' in lock
        ? {
            lines: lock.lines.map((line) => line.replace(LOCK_CHECKSUM, serial)),
            record: safeRecord(lock.record),
          }
        : { problem: { ...lock.problem, text: redactLabelledSecrets(lock.problem.text) } },
  });
  const events = snapshot.events.map(({ wall, severity, text }) => ({
    wall,
    severity,
    text: safeText(text),
  }));
  const safe = { ...snapshot, events, hosts: snapshot.hosts.map(safeHost) };
  const { traffic } = snapshot;
  if (traffic) safe.traffic = { ...traffic, hosts: traffic.hosts.map(safeTestedHost) };
  return safe;
};
