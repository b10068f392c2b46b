import {
  about,
  type FindingContext,
  fixBy,
  inOrder,
  likelyCause,
  linkErrorText,
} from '../finding-context.ts';
import type { Found, Severity } from '../findings.ts';
import type { ConnectionFault } from '../peer-report.ts';
import { upgradeProgress } from '../release.ts';
import { lists, targets } from '../rules/lists.ts';
import { names, problems, type Rule, sentences } from '../rules/rule.ts';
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
} from '../rules/same.ts';

/** The finding for a rule that fails. */
type Alarm = {
  readonly rule: Rule;
  readonly id: string;
  readonly severity: Severity | ((context: FindingContext) => Severity);
  /** Weave refuses links with this fault. Then the finding is critical. */
  readonly refused?: ConnectionFault;
  readonly fix?: 'align' | 'restart-peer';
};

/** An old list in a running peer matters only if the next start doesn't fix it. */
const targetSeverity = ({ results, view }: FindingContext): Severity => {
  const files = results.get(lists) ?? [];
  const isKnown = files.some(({ state }) => state !== 'unknown');
  const isSame = isKnown && problems(files).length === 0;
  return isSame || (!isKnown && view.quorum.ipam.phase === 'ready') ? 'info' : 'warning';
};

/** Weave links peers with different default subnets, but not with different ranges. */
const rangeSeverity = ({ peers }: FindingContext): Severity =>
  new Set(peers.flatMap(({ report }) => report?.ipam?.range || [])).size > 1 ? 'critical' : 'warning';

const clockSeverity = (context: FindingContext): Severity =>
  clockSpread(context, context.directory.ids) >= CLOCK_LIMIT / 3 ? 'warning' : 'info';

const alarms: readonly Alarm[] = [
  { rule: versions, id: 'version-skew', severity: 'warning', refused: 'version' },
  { rule: ranges, id: 'range-mismatch', severity: rangeSeverity, refused: 'range-mismatch' },
  {
    rule: encryption,
    id: 'password-mismatch',
    severity: 'critical',
    refused: 'password',
    fix: 'restart-peer',
  },
  { rule: password, id: 'password-mismatch', severity: 'warning', fix: 'align' },
  { rule: passwordInUse, id: 'password-mismatch', severity: 'warning' },
  { rule: clocks, id: 'clock-skew', severity: clockSeverity, refused: 'clock' },
  { rule: lists, id: 'list-drift', severity: 'warning', fix: 'align' },
  { rule: targets, id: 'list-drift', severity: targetSeverity, fix: 'restart-peer' },
  { rule: variables, id: 'list-drift', severity: 'warning', fix: 'align' },
  { rule: units, id: 'list-drift', severity: 'info', fix: 'align' },
  { rule: atBoot, id: 'unit-not-enabled', severity: 'warning', fix: 'align' },
];

const findingOf = (
  context: FindingContext,
  { rule, id, severity, refused, fix }: Alarm,
): readonly Found[] => {
  const results = context.results.get(rule) ?? [];
  const differing = problems(results).map(({ host }) => host);
  const refusals = context.brokenLinks.filter(({ fault }) => fault === refused);
  const [example] = refusals;
  const causes = refusals.map((link) => likelyCause(context, link));
  const peers = differing.length > 0 ? differing : inOrder(context, causes);
  const level = example ? 'critical' : typeof severity === 'string' ? severity : severity(context);
  const because = [...sentences(rule, results), ...(example ? [`${linkErrorText(example)}.`] : [])];
  const upgrade = rule === versions && !example ? upgradeProgress(context.view.peers) : null;
  if (upgrade !== null)
    return about(peers, {
      id,
      severity: 'info',
      title: `Upgrade: ${upgrade}`,
      because: because.join(' '),
      remedy: 'Go on with weave-console upgrade, or roll back with upgrade --back.',
    });
  return about(peers, {
    id,
    severity: level,
    title: `${rule.headline ?? `${rule.subject} differs`} on ${names(peers)}`,
    because: because.join(' '),
    remedy: rule.action,
    ...(fix === 'align' && fixBy('align', null)),
    // With an old list in use, a restart only helps if the file is right and the cluster is whole.
    ...(fix === 'restart-peer' &&
      (rule !== targets || level === 'info') &&
      fixBy('restart-peer', differing[0])),
  });
};

/** What should be the same on all peers, but isn't. Of several findings about the password, the worst is enough. */
export const differences = (context: FindingContext): readonly Found[] => {
  const found = alarms.flatMap((alarm) => findingOf(context, alarm));
  const [worst] = found.filter(({ id }) => id === 'password-mismatch');
  return found.filter((one) => one.id !== 'password-mismatch' || one === worst);
};

/** Peers that the config of this console doesn't have. */
export const configOutdated = ({ missingInConfig, view }: FindingContext): readonly Found[] => {
  const hosts = missingInConfig.hosts.filter((id) => !view.elsewhere.has(id));
  if (hosts.length === 0) return [];
  const { standing, connected, configured, majority } = view.quorum.mesh;
  const isShort = standing !== 'held' && missingInConfig.count > 0;
  const [it, is] = hosts.length === 1 ? ['it', 'is'] : ['them', 'are'];
  const where = missingInConfig.by === 'files' ? 'PEERS' : 'The peer list of the running peers';
  return [
    {
      id: 'list-drift',
      severity: isShort ? 'warning' : 'info',
      peers: [],
      title: `${names(hosts)} ${is} not in the config here`,
      because: `${where} names ${it}.${isShort ? ` ${connected} of ${configured} peers are linked, ${majority} needed.` : ''}`,
      remedy: `Add ${it} to the config here. After a removal: remove ${it} from PEERS, too.`,
    },
  ];
};
