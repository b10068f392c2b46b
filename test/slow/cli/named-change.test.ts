import { describe, expect, it } from 'vitest';
import { canRollBack } from '../../../source/change/engine/rollback.ts';
import { buildExitSummary, trackLastChange } from '../../../source/cli/console/exit-summary.ts';
import { followNamedChange } from '../../../source/cli/console/named-change.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import type { Opening } from '../../../source/ui/ui-state.ts';
import { withGoal } from '../../support/change/change-console.ts';
import { addresses, begin, resume } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive, confirm, asked } = memoryTest();
const [h1 = '', h2 = '', h3 = ''] = addresses(3);

const restart = (target: string): ChangeRequest => ({ kind: 'restart-peer', target, reason: '' });
const restartAll: ChangeRequest = { kind: 'restart-all', target: null, reason: '' };
const set = (setting: string): ChangeRequest => ({
  kind: 'set',
  target: null,
  reason: '',
  args: { settings: [setting] },
});
const sync: ChangeRequest = { kind: 'align', target: h1, reason: '' };
const names = (request: ChangeRequest): Opening => ({ screen: 'change', request });
const resumes: Opening = { screen: 'lock', resumes: true };
const choosesSync: Opening = { screen: 'config', chooses: { ...sync, target: null } };

/** Opens a console as the command line does, and returns what a person can do there. */
async function open(opening: Opening) {
  const site = await openSite({ peers: 3 });
  const plain = openConsole();
  const changes = trackLastChange(plain.service);
  const { service, summarize, onOpeningTried } = followNamedChange(changes.service, opening);
  const anna = { ...plain, service };
  await service.prepare(null);
  const finish = async (change: Awaited<ReturnType<typeof begin>>) => {
    await drive(change, { expects: ['*'] });
    await change.ended;
  };
  /** Leaves `restart --all` unfinished. */
  const pause = async (console = anna) => {
    const change = await begin(console, restartAll);
    await confirm(change, `stop:${h1}`, { group: true });
    await asked(change, `stop:${h2}`);
    change.send({ kind: 'pause' });
    await change.ended;
  };
  return {
    anna,
    finish,
    pause,
    onOpeningTried,
    files: site.demo.testbed.machine('h3').files,
    fault: site.demo.faults.run,
    run: async (request: ChangeRequest) => finish(await begin(anna, request)),
    /** Looks at a plan until it is checked, and cancels it. */
    cancel: async (request: ChangeRequest) => {
      const planned = service.plan(await withGoal(service, request));
      if (!planned.ok) return;
      const { maintenance: plan } = planned;
      await waitUntil(
        plan,
        () => ['ready', 'blocked'].includes(plan.snapshot().run.phases[0]?.phase ?? '') || null,
      );
      plan.send({ kind: 'pause' });
    },
    quit: () => summarize(buildExitSummary(changes.left(), ''), plain.session.snapshot().view),
  };
}

type Row = {
  readonly name: string;
  readonly opening: Opening;
  readonly does: (person: Awaited<ReturnType<typeof open>>) => Promise<unknown>;
  readonly code: number;
};

describe('the exit code of a command that names a change', () => {
  it.each<Row>([
    { name: 'done', opening: names(restart(h2)), does: ({ run }) => run(restart(h2)), code: 0 },
    { name: 'a plan with nothing to do', opening: names(sync), does: ({ cancel }) => cancel(sync), code: 0 },
    { name: 'cancelled', opening: names(restart(h2)), does: ({ cancel }) => cancel(restart(h2)), code: 7 },
    { name: 'left before the plan', opening: names(restart(h2)), does: async () => {}, code: 7 },
    {
      name: 'blocked',
      opening: names({ kind: 'remove-peer', target: h3, reason: '' }),
      does: async ({ cancel, fault }) => {
        await fault('off h3');
        await cancel({ kind: 'remove-peer', target: h3, reason: '' });
      },
      code: 3,
    },
    {
      name: 'impossible',
      opening: names(restart('h9')),
      does: async ({ onOpeningTried }) => onOpeningTried(restart('h9'), true),
      code: 2,
    },
    {
      name: 'refused for the lock of a colleague',
      opening: names(restart(h1)),
      does: async ({ anna }) => {
        await begin(openConsole('ben'), restart(h2));
        await anna.service.begin(restart(h1));
      },
      code: 6,
    },
    {
      name: 'rolled back',
      opening: names(set('WEAVE_DEBUG=1')),
      does: async ({ anna, finish }) => {
        const change = await begin(anna, set('WEAVE_DEBUG=1'));
        await drive(change, {
          expects: ['*'],
          onReady: () => void (canRollBack(change.snapshot().run) && change.send({ kind: 'roll-back' })),
        });
        await finish(change);
        expect(change.snapshot().run.ended).toMatchObject({ how: 'finished' });
      },
      code: 7,
    },
    {
      name: 'done on another host only',
      opening: names(restart(h2)),
      does: ({ run }) => run(restart(h1)),
      code: 7,
    },
    {
      name: 'done with other values only',
      opening: names(set('WEAVE_DEBUG=1')),
      does: ({ run }) => run(set('CHECKPOINT_DISABLE=2')),
      code: 7,
    },
    {
      name: 'done after its plan was modified',
      opening: names({ ...restart(h2), args: { maintenance: true } }),
      does: ({ run }) => run(restart(h2)),
      code: 0,
    },
    {
      name: 'done for a host that was named before its login',
      opening: names(restart('ops@h2')),
      does: ({ run, onOpeningTried }) => {
        onOpeningTried(restart(`ops@${h2}`), false);
        return run(restart(h2));
      },
      code: 0,
    },
    {
      name: 'done, and then another plan is cancelled',
      opening: names(restart(h2)),
      does: ({ run, cancel }) => run(restart(h2)).then(() => cancel(restart(h2))),
      code: 0,
    },
    {
      name: 'paused, resumed and done',
      opening: names(restartAll),
      does: async ({ anna, pause, finish }) => {
        await pause();
        await finish(await resume(anna));
      },
      code: 0,
    },
    {
      name: 'resume with nothing to resume',
      opening: resumes,
      does: ({ anna }) => anna.service.lock(),
      code: 0,
    },
    {
      name: 'resume while a colleague is at work',
      opening: resumes,
      does: ({ anna }) => begin(openConsole('ben'), restart(h2)).then(anna.service.lock),
      code: 6,
    },
    {
      name: 'resume to the end',
      opening: resumes,
      does: async ({ anna, pause, finish }) => {
        await pause(openConsole('ben'));
        await finish(await resume(anna));
      },
      code: 0,
    },
    {
      name: 'sync without a host, with nothing to sync',
      opening: choosesSync,
      does: ({ anna }) => anna.session.readAgain([h1, h2, h3]),
      code: 0,
    },
    {
      name: 'sync without a host, while the files differ',
      opening: choosesSync,
      does: ({ anna, files }) => {
        files.write(hostPaths.environmentFile, `${files.read(hostPaths.environmentFile)}WEAVE_MTU=1300\n`);
        return anna.session.readAgain([h1, h2, h3]);
      },
      code: 7,
    },
  ])('is $code if it is: $name', async ({ opening, does, code }) => {
    const person = await open(opening);
    await does(person);
    const summary = person.quit();
    expect(summary.code, JSON.stringify(summary.lines)).toBe(code);
    if (code !== 0) expect(summary.lines).not.toEqual([]);
  });
});

it.each([
  ['the lock of another change closed its plan', false],
  ['you cancelled it', true],
])('says after the resume of another change: %s', async (why, isCancelledFirst) => {
  const { anna, pause, cancel, finish, quit } = await open(names(restart(h3)));
  if (isCancelledFirst) await cancel(restart(h3));
  await pause(openConsole('ben'));
  await anna.service.lock();
  // The screens close a plan in the same way as a person does.
  if (!isCancelledFirst) await cancel(restart(h3));
  await finish(await resume(anna));
  await anna.service.lock();
  const { lines, code } = quit();
  expect([lines[0], code]).toEqual([`restart was not started: ${why}.`, 7]);
});
