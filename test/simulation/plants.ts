import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Plugin } from 'esbuild';

type Edit = { readonly file: string; readonly right: string; readonly wrong: string };
/** `unguard`: switches off what would refuse the fault in the plan. */
export type Plant = Edit & { readonly unguard?: Edit };

/**
 * Faults that the search must find, which shows that the invariants can fail. Each replaces one piece of the product's source
 * in the bundle. Some are found only by a fixed schedule, in `simulate.test.ts`.
 */
export const plants = {
  'half-lock': {
    file: 'source/lock/votes.ts',
    right: "import { majorityOf } from '../base/majority.ts';",
    wrong: 'const majorityOf = (count: number) => Math.ceil(count / 2);',
  },
  // A console writes its record again on each peer where it has gone.
  'lock-comes-back': {
    file: 'source/lock/advance.ts',
    right: "const hasOurRecord = expected.kind === 'own';",
    wrong: "const hasOurRecord = expected.kind !== 'exact';",
  },
  // The result of the hook patch is forgotten as soon as it has one.
  'second-patch': {
    file: 'source/change/hooks/patch.ts',
    right: 'return run?.change === change ? run : null;',
    wrong: 'return run?.change === change && run.result === null ? run : null;',
  },
  'no-fence': {
    file: 'source/session/change/send-commands.ts',
    right: 'fence.wrap(command)',
    wrong: 'command',
  },
  'repeated-step': {
    file: 'source/session/change/send-step.ts',
    right: 'await announceAndSend(effect, parts);\n  const stepCommandCount',
    wrong: `await announceAndSend(effect, parts).then((first) =>
      first[0].outcome.kind === 'lost' ? new Promise((go) => parts.clock.after(1000, go)).then(() => announceAndSend(effect, parts)) : first);
      const stepCommandCount`,
  },
  // The marks of an earlier removal are overlooked, so the next one may choose another host.
  'rmpeer-twice': {
    file: 'source/change/checks/membership/tombstones.ts',
    right: 'mark.run !== run &&',
    wrong: "mark.run === '' &&",
  },
  'short-list': {
    file: 'source/change/steps/join.ts',
    right: 'nextPeerList(context, memberIds, added, leaving)',
    wrong:
      'nextPeerList(context, memberIds, added, leaving).filter((one) => lookUpHost(context, one).report !== null)',
    unguard: {
      file: 'source/change/steps/look-ahead.ts',
      right: 'if (refusals.length === 0) return null;',
      wrong: 'return null;',
    },
  },
  // A removal takes the list from a member, in place of the host that leaves.
  'member-retired': {
    file: 'source/change/procedures/remove.ts',
    right: 'retireFilesSteps(plan, saved)),\n      leave.finalStep',
    wrong: 'retireFilesSteps({ ...plan, target: plan.others[0] }, saved)), leave.finalStep',
  },
  // The header overlooks the symptom of a missing link, and waits for its cause.
  'green-header': {
    file: 'source/findings/index.ts',
    right: "const problems = collectFindings(view).filter(({ severity }) => severity !== 'info');",
    wrong:
      "const problems = collectFindings(view).filter(({ severity, id }) => severity !== 'info' && id !== 'link-missing');",
  },
  // The end of a change keeps quiet about a fault that was there before it.
  'quiet-end': {
    file: 'source/change/turn/final-test.ts',
    right: 'describeTrafficFaults(test, context)',
    wrong: '[]',
  },
  // A warning passes although nobody has accepted its cause.
  'any-cause-accepted': {
    file: 'source/change/engine/preconditions.ts',
    right: 'hasNoNewCause(warning, ...run.acknowledged.values())',
    wrong: 'true',
  },
  // A path that failed before the change blocks it, although a person has accepted that.
  'old-fault-blocks': {
    file: 'source/change/checks/network/traffic.ts',
    right: 'isFailure(pair.result) && wasAsBad(pair)',
    wrong: 'false',
  },
  // after-start is no part of the job, and so needs a console.
  'stays-drained': {
    file: 'source/change/turn/job.ts',
    right: 'needsConsole ? undefined : afterStart',
    wrong: '',
  },
  'pause-ignored': {
    file: 'source/change/engine/detour.ts',
    right: "(before.pausing && leave(before, { kind: 'pause' }, now)) ||",
    wrong: '((before = { ...before, pausing: false }), false) ||',
  },
  // The end of a change keeps quiet about an application that has failed.
  'quiet-loss': {
    file: 'source/change/applications/problems.ts',
    right: "state !== 'deleted' &&",
    wrong: "state !== 'deleted' && state !== 'failed' &&",
  },
  'return-asks': {
    file: 'source/change/turn/confirmation.ts',
    right: '&& isConfirmedHook(context, id)',
    wrong: '&& false',
  },
  'quiet-debt': { file: 'source/change/history/next-steps.ts', right: '...describeDebts(run),', wrong: '' },
  'password-on-record': {
    file: 'source/change/procedures/params/password.ts',
    right: "saved: passwordState.write({ source: chosen || args.askPassword ? 'chosen' : 'generated' }),",
    wrong: "saved: { ...passwordState.write({ source: 'chosen' }), hint: [chosen?.reveal() ?? ''] },",
  },
  // A dead peer whose removal was begun by a peer that has died too can never be removed. Found with --bad-days.
  'dead-end': {
    file: 'source/change/checks/membership/tombstones.ts',
    right: '!others.includes(executor) &&',
    wrong: 'false &&',
  },
  // A peer that is half removed is advised to join again. Found with --bad-days.
  'removed-comes-back': {
    file: 'source/findings/membership/unfinished-changes.ts',
    right: 'const finish = removal(peer);',
    wrong: 'const finish = addition(peer.id);',
  },
  // Nothing reports a removed peer that runs again. Found with --bad-days.
  'quiet-return': {
    file: 'source/cluster/build-view.ts',
    right: 'findReturnedPeers(removed, reports, steadyHosts, removedHostAt)',
    wrong: '[]',
    unguard: {
      file: 'source/findings/membership/removed-hosts.ts',
      right: 'export const reportStalePeers = (context: FindingContext) => {',
      wrong: 'export const reportStalePeers = (context: FindingContext) => { if (context) return [];',
    },
  },
  // Every peer that runs under a marked name is called stale. Found with --colleague.
  'always-stale': {
    file: 'source/cluster/members/returned-peers.ts',
    right: 'ringsClash(own, report)',
    wrong: 'true',
  },
  // A host that was removed by hand and has rebooted is put back by a sync. Found with --colleague.
  'sync-brings-back': {
    file: 'source/cluster/members/signs.ts',
    right: 'findMinorityListed(view).includes(id)',
    wrong: 'false',
  },
  // Without a majority, the advised removal of a dead peer is refused. Found with --bad-days.
  'no-way-on': {
    file: 'source/change/procedures/remove-dead.ts',
    right: 'runsWithoutMajority: true,',
    wrong: '',
  },
  // The stop and the start of a restart are sent one after the other.
  'two-commands': {
    file: 'source/change/engine/send.ts',
    right: '!beginsJob(first)) return { commands };',
    wrong: 'true) return { commands };',
  },
  // The host's job starts weave, and leaves its units to the console.
  'units-stay-down': {
    file: 'source/change/applications/restore.ts',
    right: 'unitState.read(saved, id).isKept === true',
    wrong: 'false',
  },
  // A replica counts as back as soon as its container runs.
  'no-health-wait': {
    file: 'source/change/applications/compare.ts',
    right: 'hasHealthCheck(container) && (before.hasCheck || container.id !== before.id)',
    wrong: 'false',
  },
  // A replica that has just begun to start is asked about.
  'no-time-to-start': {
    file: 'source/change/applications/out-elsewhere.ts',
    right: 'workload.now - since < START_TIME',
    wrong: 'false',
  },
  // What has failed passes for something that a person has left out.
  'failed-unit-ignored': {
    file: 'source/change/applications/missing.ts',
    right: 'if (isAccepted(',
    wrong: "if (state === 'failed' || isAccepted(",
  },
  'short-downtime': {
    file: 'source/change/applications/downtimes.ts',
    right: 'Math.ceil((end.since - since) / 1000)',
    wrong: 'Math.ceil((end.since - since) / 4000)',
  },
  // A downtime counts from the first attempt of a drain.
  'downtime-from-first-attempt': {
    file: 'source/change/applications/downtimes.ts',
    right: 'Math.max(baseline.stoppedAt, retriedAt)',
    wrong: 'baseline.stoppedAt',
  },
  // Every wait says that no action is needed.
  'always-calm': {
    file: 'source/change/describe/wait.ts',
    right: '!needsPerson && elapsed < usualTime',
    wrong: 'true',
  },
  // A wait doesn't ask the findings.
  'blind-wait': {
    file: 'source/findings/obstacles.ts',
    right: '[...logins, ...others]',
    wrong: '[]',
  },
  // A host that still boots counts as one that refuses the login.
  'hasty-alarm': { file: 'source/findings/obstacles.ts', right: '!mayPass ||', wrong: 'true ||' },
  // "The rest without asking" goes on after a step was blocked.
  'rest-after-fault': {
    file: 'source/change/engine/consent.ts',
    right: 'needsOnlyTime(currentUnresolvedChecks(run))',
    wrong: 'true',
  },
  // An answer holds although the question has gained a risk.
  'new-risk-unasked': {
    file: 'source/change/engine/consent.ts',
    right: 'question.risks.every(',
    wrong: '[].every(',
  },
  // A step that an earlier question has announced is sent again after it has failed.
  'consent-outlives-failure': {
    file: 'source/change/engine/consent.ts',
    right: '!consent.used?.includes(step.id) &&',
    wrong: '',
  },
  // The test from the beginning of a watch proves a restart.
  'old-proof': {
    file: 'source/change/turn/proof.ts',
    right: 'reuseFor: stop ? undefined : MAX_TEST_AGE',
    wrong: 'reuseFor: MAX_TEST_AGE',
    unguard: {
      file: 'source/change/turn/guard.ts',
      right: "at === 'stop' ? lastTurnGuard(turn, scope) : undefined,",
      wrong: '',
    },
  },
  // A reset trusts weave's own report of its links.
  'reset-by-report': {
    file: 'source/change/steps/leave.ts',
    right: 'packetsReachPeers(id, others),',
    wrong: '',
  },
  // A test serves a step although it lacks one of its hosts.
  'test-misses-peer': {
    file: 'source/change/checks/evidence.ts',
    right: 'wanted.hosts.every((id) => given.hosts.includes(id))',
    wrong: 'true',
  },
} satisfies Record<string, Plant>;

const editing = ({ file, right, wrong }: Edit): Plugin => {
  const path = resolve(import.meta.dirname, '../..', file);
  const parts = readFileSync(path, 'utf8').split(right);
  if (parts.length !== 2)
    throw new Error(
      `${file} has "${right}" ${parts.length - 1} times, not once. Update test/simulation/plants.ts.`,
    );
  return {
    name: 'plant',
    setup: (build) =>
      build.onLoad({ filter: /\.ts$/ }, (loaded) =>
        loaded.path === path ? { contents: parts.join(wrong), loader: 'ts' } : null,
      ),
  };
};

export const planting = (plant: Plant): Plugin[] => [plant, plant.unguard ?? []].flat().map(editing);
