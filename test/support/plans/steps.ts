import { expect } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { buildProcedure } from '../../../source/change/build-procedure.ts';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import type { CheckRecord } from '../../../source/change/checks/result.ts';
import { runChecks } from '../../../source/change/checks/run-checks.ts';
import { runPreconditions } from '../../../source/change/engine/preconditions.ts';
import type { Lookups, PasswordSource, StoredParams } from '../../../source/change/params.ts';
import type { Procedure } from '../../../source/change/procedure.ts';
import { type ChangeKind, procedures } from '../../../source/change/procedures/index.ts';
import { storeSides } from '../../../source/change/procedures/params/heal.ts';
import { storeMove } from '../../../source/change/procedures/params/move.ts';
import { storeUpgradeTarget } from '../../../source/change/procedures/params/upgrade.ts';
import type { SavedState } from '../../../source/change/saved-state.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import type { PeerReport, RingEntry } from '../../../source/weave/peer-report.ts';
import { trafficTestOf } from '../cluster/containers.ts';
import { hasTrace } from '../cluster/traces.ts';
import {
  type Given,
  host,
  type Inspection,
  inspectionOf,
  type Look,
  memberFileOf,
  peer,
  stepOf,
  traced,
  tracedAll,
  worldOf,
} from '../cluster/world.ts';

export const five = ['h1', 'h2', 'h3', 'h4', 'h5'];
export const six = [...five, 'h6'];

type Changes = Omit<NonNullable<Parameters<typeof worldOf>[0]>, 'looks' | 'readings' | 'outside'> & {
  /** What weave says: a changed report, or why there is none. */
  readonly reports?: Readonly<Record<string, Look | ((report: PeerReport) => PeerReport)>>;
  /** What a host says. */
  readonly hosts?: Readonly<Record<string, Given | Inspection>>;
  readonly unlocked?: CheckContext['unlocked'];
};

/**
 * The peers of a recorded cluster, and their hosts as usual; what is given of some differs. Other hosts are no members.
 * The trace needs no report of a member whose look is given.
 */
export const worldAt =
  (folder: string, members: readonly string[] = five) =>
  ({ reports = {}, hosts = {}, unlocked, ...given }: Changes = {}): CheckContext => {
    const recorded = tracedAll(folder, ...members.filter((name) => hasTrace(folder, name)));
    const look = (name: string): Look => {
      const [report, change] = [recorded[host(name)], reports[name]];
      if (change === undefined) return members.includes(name) ? (report ?? traced(folder, name)) : null;
      return typeof change === 'function' ? change(report as PeerReport) : change;
    };
    const looksOf = (names: readonly string[]) =>
      Object.fromEntries(names.map((name) => [host(name), look(name)]));
    const others = [...new Set([...Object.keys(reports), ...Object.keys(hosts)])].filter(
      (name) => !members.includes(name),
    );
    const file = memberFileOf(members);
    const context = worldOf({
      last: recorded,
      ...given,
      looks: looksOf(members),
      outside: looksOf(others),
      readings: [...members, ...others].map((name) => {
        const it = hosts[name] ?? {};
        return 'kind' in it ? it : inspectionOf(name, it.facts ? it : { file, ...it });
      }),
    });
    return unlocked === undefined ? context : { ...context, unlocked };
  };

/** `LEVEL CHECK` of all that block or warn; with ` !` if nobody can override it. */
const listed = (checks: readonly CheckRecord[]): string =>
  checks
    .flatMap(({ level, check, mandatory }) =>
      level === 'pass' || level === 'unchecked' ? [] : [`${level} ${check}${mandatory ? ' !' : ''}`],
    )
    .join(', ')
    .replaceAll(/10\.77\.0\.1(\d)/g, 'h$1');

/** What keeps a step from starting, if traffic works. `sent`: once more. */
export const issues = (
  procedure: Procedure,
  id: string,
  context: CheckContext,
  saved: SavedState = context.saved,
  sent = false,
): string =>
  listed(
    runPreconditions(
      stepOf(procedure, id, saved),
      { traffic: { step: id, at: 0, test: trafficTestOf([host('h1')]) }, ...context, saved },
      sent,
    ),
  );

/** What its result lacks. */
export const missing = (
  procedure: Procedure,
  id: string,
  context: CheckContext,
  saved: SavedState = context.saved,
): string => listed(runChecks(stepOf(procedure, id, saved).postconditions, { ...context, saved }));

type Ipam = NonNullable<PeerReport['ipam']>;
export const withIpam =
  (change: Partial<Ipam>) =>
  (report: PeerReport): PeerReport => ({ ...report, ipam: report.ipam && { ...report.ipam, ...change } });

export const withEntries =
  (change: (entry: RingEntry) => Partial<RingEntry>) =>
  (report: PeerReport): PeerReport =>
    withIpam({ entries: (report.ipam?.entries ?? []).map((entry) => ({ ...entry, ...change(entry) })) })(
      report,
    );

/** Every connection has this fault. */
export const withFault =
  (fault: PeerReport['connections'][number]['fault']) =>
  (report: PeerReport): PeerReport => ({
    ...report,
    connections: report.connections.map((row) => ({ ...row, fault })),
  });

/** It sees none of these any more. */
export const blindTo =
  (...nicknames: readonly string[]) =>
  (report: PeerReport): PeerReport => ({
    ...withEntries(({ nickname, known }) => ({ known: known && !nicknames.includes(nickname) }))(report),
    peers: report.peers.filter(({ nickname }) => !nicknames.includes(nickname)),
    connections: report.connections.filter(({ peer }) => !nicknames.includes(peer?.nickname ?? '')),
  });

/** Generates one known password, and takes the path of a file for its content. */
export const passwords: PasswordSource = {
  generate: () => new Secret('generated-secret'),
  readFile: (path) => new Secret(path),
};

const anUpgrade = storeUpgradeTarget({
  release: { version: '2.9.0', digest: 'b'.repeat(64), owner: 'rajchaudhuri' },
  source: 'download',
  from: '',
  down: [],
});

/** Parameters for a procedure. Only an upgrade needs to look something up; the others get their declared example. */
export const exampleParams = (kind: ChangeKind) => {
  const { params, command } = procedures[kind];
  if (kind === 'move-peer')
    return { params: storeMove({ from: '10.77.0.9', to: host('h5'), host: host('h5'), name: null }) };
  if (kind === 'heal-split')
    return { params: storeSides({ keep: host('h1'), reset: ['h4', 'h5'].map(host) }) };
  return {
    params:
      command === 'upgrade'
        ? anUpgrade
        : (params?.resolve(params.example, { passwords, view: buildView('c', [], { now: 0 }) } as Lookups) as
            | StoredParams
            | undefined),
  };
};

/** The arguments of the command that reads a host for this step. */
export const readArguments = (procedure: Procedure, address: string, id?: string): readonly string[] =>
  procedure.readHost(address, {
    at: id === undefined ? 0 : procedure.steps({}).findIndex((step) => step.id === id),
  }).args;

/** The hosts that a command of this kind names after its target. */
export const exampleNewHosts = (kind: ChangeKind, target: string | null): readonly string[] => {
  if (kind === 'replace-reinstalled-peer') return [target ?? ''];
  return procedures[kind].command === 'replace' ? ['h6'] : [];
};

/** A change of these members; `target` may be one of them or not. */
export const changeOf = (
  kind: ChangeKind,
  members: readonly string[],
  target: string | null = null,
  newHosts = exampleNewHosts(kind, target),
): Procedure =>
  buildProcedure(procedures[kind], members.map(peer), target === null ? null : peer(target), 'r1', {
    ...exampleParams(kind),
    newHosts: newHosts.map(peer),
  });

/** A restart of one of these members, or of all, that waits for work on each host. */
export const maintenanceOf = (members: readonly string[], target: string | null = null): Procedure =>
  buildProcedure(
    procedures[target ? 'restart-peer' : 'restart-all'],
    members.map(peer),
    target ? peer(target) : null,
    'r1',
    {
      params: { saved: { 'arg:maintenance': ['true'] } },
    },
  );

/** These issues, and perhaps more; none if there are none here. */
export const including = (expected: string): unknown =>
  expected === '' ? '' : expect.stringContaining(expected);
