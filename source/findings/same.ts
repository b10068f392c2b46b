import { memoize } from '../base/memoize.ts';
import { names } from '../base/text/words.ts';
import type { Severity } from '../cluster/describe/describe.ts';
import { newcomersIn } from '../cluster/members/newcomers.ts';
import { lists, targets } from '../cluster/rules/lists.ts';
import { problems, type Rule, sentences } from '../cluster/rules/rule.ts';
import {
  atBoot,
  CLOCK_LIMIT,
  clockSpread,
  clocks,
  encryption,
  password,
  passwordInUse,
  ranges,
  units,
  variables,
  versions,
} from '../cluster/rules/same.ts';
import type { HostAddress } from '../host/inventory.ts';
import { upgradeProgress } from '../host/release.ts';
import { adoptionObstacle } from '../host/startup/startup-obstacles.ts';
import type { ConnectionFault } from '../weave/peer-report.ts';
import {
  about,
  causesOf,
  cureBy,
  type FindingContext,
  type Found,
  inOrder,
  linkErrorText,
} from './finding.ts';
import { differInPassword } from './links.ts';
import { movesOf } from './moved.ts';
import { lacksFullList } from './startup.ts';

/** Describes the finding that is made if a rule fails. */
type Alarm = {
  readonly rule: Rule;
  readonly id: string;
  readonly severity: Severity | ((context: FindingContext) => Severity);
  /** The error with which weave refuses links because of this difference. If a link has it, the finding is critical. */
  readonly refused?: ConnectionFault;
  readonly cure?: 'align' | 'restart-peer';
};

/** Returns the severity of an old list in a running peer. It matters only if the next start doesn't fix it. */
const targetSeverity = ({ results, quorum }: FindingContext): Severity => {
  const files = results.get(lists.id) ?? [];
  const isKnown = files.some(({ state }) => state !== 'unknown');
  const isSame = isKnown && problems(files).length === 0;
  return isSame || (!isKnown && quorum.ipam.phase === 'ready') ? 'info' : 'warning';
};

/**
 * Returns the severity of different ranges. Weave links peers with different default subnets, but not with different
 * ranges.
 */
const rangeSeverity = ({ peers }: FindingContext): Severity =>
  new Set(peers.flatMap(({ report }) => report?.ipam?.range || [])).size > 1 ? 'critical' : 'warning';

const clockSeverity = (context: FindingContext): Severity =>
  clockSpread(context.peers) >= CLOCK_LIMIT / 3 ? 'warning' : 'info';

const alarms: readonly Alarm[] = [
  { rule: versions, id: 'version-skew', severity: 'warning', refused: 'version' },
  { rule: ranges, id: 'range-mismatch', severity: rangeSeverity, refused: 'range-mismatch' },
  {
    rule: encryption,
    id: 'password-mismatch',
    severity: 'critical',
    refused: 'password',
    cure: 'restart-peer',
  },
  { rule: password, id: 'password-mismatch', severity: 'warning', cure: 'align' },
  { rule: passwordInUse, id: 'password-mismatch', severity: 'warning' },
  { rule: clocks, id: 'clock-skew', severity: clockSeverity, refused: 'clock' },
  { rule: lists, id: 'list-drift', severity: 'warning', cure: 'align' },
  { rule: targets, id: 'list-drift', severity: targetSeverity, cure: 'restart-peer' },
  { rule: variables, id: 'list-drift', severity: 'warning', cure: 'align' },
  { rule: units, id: 'list-drift', severity: 'info', cure: 'align' },
  { rule: atBoot, id: 'unit-not-enabled', severity: 'warning', cure: 'align' },
];

/** The peers at fault for links whose ends run with different passwords. */
const lockedOut = (context: FindingContext): readonly HostAddress[] =>
  inOrder(
    context,
    context.missingLinks.flatMap(({ ends, atFault }) => (differInPassword(context, ...ends) ? atFault : [])),
  );

const reportFailedRule = (context: FindingContext, alarm: Alarm): readonly Found[] => {
  const { rule, id, severity, refused, cure } = alarm;
  const results = context.results.get(rule.id) ?? [];
  const differing = problems(results).map(({ host }) => host);
  const usual = results.flatMap(({ host, state }) => (state === 'ok' ? host : []));
  // A sync goes by the majority, so it doesn't help where that has not joined the cluster yet.
  const newcomers = rule === atBoot || rule === passwordInUse ? [] : newcomersIn(context.reports);
  const isOutvoted =
    differing.length > usual.length && usual.length > 0 && differing.every((id) => newcomers.includes(id));
  if (isOutvoted && rule === targets) return [];
  // `reportUneditableLists` covers these: a sync has no list to copy.
  const isAboutLists = differing.length > 0 && (rule === lists || rule === targets);
  if (
    isAboutLists &&
    (lacksFullList(context) ||
      (context.peers.every(({ facts }) => !facts || adoptionObstacle(facts)) && rule === lists))
  )
    return [];
  const refusals = context.brokenLinks.filter(({ fault }) => fault === refused);
  const [example] = refusals;
  const shutOut = refused === 'password' ? lockedOut(context) : [];
  const peers = [differing, shutOut].find(({ length }) => length > 0) ?? causesOf(context, refusals);
  const isCut = example !== undefined || shutOut.length > 0;
  const level = isCut ? 'critical' : typeof severity === 'string' ? severity : severity(context);
  const isByPassword = isCut && refused === 'password' && differing.length === 0;
  const because = [
    ...sentences(rule, results),
    ...(example ? [`${linkErrorText(example)}.`] : []),
    ...(isByPassword && !example ? ['Weave runs there with another password than on the other peers.'] : []),
  ];
  const upgrade = rule === versions && !example ? upgradeProgress(context.peers) : null;
  if (upgrade !== null)
    return about(peers, {
      id,
      severity: 'info',
      title: `Upgrade: ${upgrade}`,
      because: because.join(' '),
      remedy: 'Go on with weave-console upgrade, or roll back with weave-console upgrade --back.',
    });
  // Events show only the title.
  const [reason, other] = new Set(rule === targets ? problems(results).map((one) => one.reason) : []);
  return about(peers, {
    id,
    severity: level,
    subject: rule.headline === undefined ? rule.subject : undefined,
    title: `${rule.headline ?? `${rule.subject} differs`} on ${names(peers)}${reason && !other ? `: ${reason}` : ''}`,
    because: because.join(' '),
    remedy: isOutvoted
      ? `Correct it on ${names(peers)} to match ${names(usual)}, then restart weave there.`
      : rule.action,
    // With an old list in use, a restart only helps if the file is right.
    cure:
      cure && !isOutvoted && (rule !== targets || level === 'info')
        ? cureBy(cure, cure === 'align' ? null : differing[0])
        : undefined,
  });
};

/** Reports what should be the same on all peers, but isn't. Of several findings about the password, only the worst is kept. */
export const differences = memoize((context: FindingContext): readonly Found[] => {
  const found = alarms.flatMap((alarm) => reportFailedRule(context, alarm));
  const [worst] = found.filter(({ id }) => id === 'password-mismatch');
  return found.filter((one) => one.id !== 'password-mismatch' || one === worst);
});

/** Reports peers that PEERS names, but that the config of this console doesn't have. */
export const configOutdated = (context: FindingContext): Found | [] => {
  const { missingInConfig, elsewhere, quorum } = context;
  const hosts = missingInConfig.hosts.filter(
    (id) => !elsewhere.has(id) && !movesOf(context).some(({ from }) => from === id),
  );
  if (hosts.length === 0) return [];
  const { standing, connected, configured, majority } = quorum.mesh;
  const isShort = standing !== 'held' && missingInConfig.count > 0;
  const [it, is] = hosts.length === 1 ? ['it', 'is'] : ['them', 'are'];
  const where = missingInConfig.by === 'files' ? 'PEERS' : 'The peer list of the running peers';
  return {
    id: 'list-drift',
    severity: isShort ? 'warning' : 'info',
    peers: [],
    title: `${names(hosts)} ${is} not in the config here`,
    because: `${where} names ${it}.${isShort ? ` ${connected} of ${configured} peers are linked, ${majority} needed.` : ''}`,
    remedy: `Add ${it} to the config here. After a removal: remove ${it} from PEERS, too.`,
  };
};
