import { changedHosts } from '../../../source/cluster/cluster-view.ts';
import type { ChangingShell } from '../../../source/ports.ts';
import type { ActiveChange, ChangeRequest, ChangeService } from '../../../source/session/change/model.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import { openConsole, withGoal } from './change-console.ts';
import { type Driven, drive } from './change-driver.ts';

/**
 * Where a console is killed: `ready` before a step is confirmed, `intent` when it is written down and not sent, `sent` when
 * the host has the command, `running` when the fence has let it go, `outcome` when its end is written down and not yet
 * verified, `release` when all is done but for the lock.
 */
export type Moment = 'ready' | 'intent' | 'sent' | 'running' | 'outcome' | 'release';

/** What a console in a process of its own is told. */
export type ChildTask = {
  readonly config: string;
  readonly journal: string;
  readonly who: string;
  readonly speed: number;
  readonly change: ChangeRequest;
  readonly mode: 'begin' | 'resume';
  /** Where it dies; behind that step it dies, too, in case the step was not run. */
  readonly die: { readonly step: string; readonly when: Moment; readonly by?: 'SIGSTOP' } | null;
  readonly expects: readonly string[];
  readonly confirmsGroups?: boolean;
  /** Hosts that its config lacks. */
  readonly unknown?: readonly string[];
};

/** What it tells its parent. */
export type ChildNews =
  | { readonly kind: 'began' }
  | { readonly kind: 'sending'; readonly step: string }
  | { readonly kind: 'verifying'; readonly step: string }
  | { readonly kind: 'dying'; readonly step: string; readonly when: Moment | 'behind' }
  | ({ readonly kind: 'ended' } & Omit<Driven, 'last'>)
  | { readonly kind: 'failed'; readonly why: string };

const tell = (news: ChildNews): Promise<void> =>
  new Promise((resolve) => {
    process.send?.(news, undefined, {}, () => resolve());
  });

/** As kill -9: nothing is written, closed or said any more, but for what the parent is told first. Or as a laptop's lid. */
const end = (step: string, when: Moment | 'behind', by: 'SIGKILL' | 'SIGSTOP' = 'SIGKILL'): void => {
  process.send?.({ kind: 'dying', step, when } satisfies ChildNews);
  process.kill(process.pid, by);
};

const beginAnew = async (service: ChangeService, change: ChangeRequest) => {
  for (const host of changedHosts(change)) await service.prepare(host);
  return service.begin(await withGoal(service, change));
};

/** Takes up what the last console left. One that died before it sent anything left nothing, so the change begins anew. */
const resume = async (service: ChangeService, change: ChangeRequest): Promise<ActiveChange> => {
  const until = performance.now() + 120_000;
  for (;;) {
    const shown = await service.lock();
    const record = shown.kind === 'left-behind' ? shown.record : null;
    let got = record === null ? null : await service.resume(record);
    if (shown.kind === 'free') got = await beginAnew(service, change);
    if (got?.ok) return got.maintenance;
    if (performance.now() > until)
      throw new Error(`It could not be resumed: ${got?.why ?? ''} ${JSON.stringify(got?.lock ?? shown)}`);
    await new Promise((resolve) => setTimeout(resolve, 400));
  }
};

const run = async (task: ChildTask): Promise<void> => {
  const die = (step: string, when: Moment | 'behind') => end(step, when, task.die?.by);
  const dies = (step: string, when: Moment): boolean => task.die?.step === step && task.die.when === when;
  const behind = (step: string): boolean => {
    const ids = maintenance.snapshot().steps.map(({ id }) => id);
    return task.die !== null && ids.indexOf(step) > ids.indexOf(task.die.step);
  };
  const stepRunningOn = (host: string): string => {
    const { run, steps } = maintenance.snapshot();
    const running = steps.filter((_, index) => run.phases[index]?.phase === 'running');
    return (running.find(({ on }) => on === host) ?? running[0])?.id ?? '';
  };
  const watched = (on: string, shell: ChangingShell): ChangingShell => ({
    open: (command, onLine) => shell.open(command, onLine),
    change: async (command, options) => {
      if (command.name === 'lock-release' && task.die?.when === 'release') die(task.die.step, 'release');
      if (!command.name.startsWith('fenced-')) return shell.change(command, options);
      const at = stepRunningOn(on);
      if (dies(at, 'intent')) die(at, 'intent');
      if (dies(at, 'sent') || dies(at, 'running')) await tell({ kind: 'sending', step: at });
      const outcome = await shell.change(command, options);
      // A busy parent can miss a short command. The console still dies before it learns the outcome.
      if (dies(at, 'running')) die(at, 'running');
      return outcome;
    },
  });
  const { session, service, close } = openConsole({ ...task, onChange: watched });
  // The fast clock shortens the service's own wait to less than the logins take on a busy machine.
  await waitUntil(session, () => session.snapshot().view.peers.every(({ host }) => host.poll) || null);
  let maintenance: ActiveChange;
  if (task.mode === 'resume') maintenance = await resume(service, task.change);
  else {
    const begun = await beginAnew(service, task.change);
    if (!begun.ok) throw new Error(`${begun.why} ${JSON.stringify(begun.lock)}`);
    maintenance = begun.maintenance;
  }
  await tell({ kind: 'began' });
  const { last: _, ...driven } = await drive(maintenance, {
    expects: task.expects,
    confirmsGroups: task.confirmsGroups,
    onReady: (step) => {
      if (behind(step)) die(step, 'behind');
      if (dies(step, 'ready')) die(step, 'ready');
    },
    onVerifying: (step) => {
      void tell({ kind: 'verifying', step });
      if (dies(step, 'outcome')) die(step, 'outcome');
    },
  });
  await tell({ kind: 'ended', ...driven });
  await close();
  process.disconnect?.();
};

process.once('message', (task: ChildTask) => {
  run(task).catch(async (problem: unknown) => {
    await tell({
      kind: 'failed',
      why: problem instanceof Error ? (problem.stack ?? problem.message) : String(problem),
    });
    process.exit(1);
  });
});
