import { describe, expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { buildExitSummary } from '../../../source/cli/console/exit-summary.ts';
import { JOB_NAME } from '../../../source/remote/job.ts';
import type { ActiveChange, ChangeRequest } from '../../../source/session/change/model.ts';
import { unwrap } from '../../simulation/world/host.ts';
import { begin, resume } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { anyWarning, request, restarts } from '../../support/change/settings.ts';

const { openSite, openConsole, asked, confirm, drive, eventually } = memoryTest();

/** Returns the panel with its title, and with all times of day alike. */
function screen(change: ActiveChange): string {
  const { run, steps, now, log } = change.snapshot();
  const { title, lines } = describeChange(run, steps, now, { log });
  return [title, ...lines.map(({ text }) => text)].join('\n').replaceAll(/[\d:]{8} UTC/g, 'TIME');
}

const outageSeconds = (change: ActiveChange, host: string): readonly number[] =>
  [
    ...(buildChangeRecord(change.snapshot().log)?.outages ?? [])
      .join()
      .matchAll(new RegExp(`${host} (\\d+) s`, 'g')),
  ].map(([, seconds]) => Number(seconds));

/**
 * Takes a change of three peers to the question before their restart. The link to h3 breaks for `cutLasts` ms when h1
 * gets its command, which is after the proof of the lock. With `isNoticed`, the console knows that h3 got nothing.
 */
async function beforeRestart(kind: ChangeRequest['kind'], cutLasts: number, isNoticed = true) {
  const site = await openSite({ peers: 3 });
  const routes = site.newRoutes();
  const [toH1, , toH3] = routes;
  const cutH3 = () => {
    toH3?.cut(cutLasts);
    if (isNoticed) toH3?.connection?.close();
  };
  const console = openConsole('anna', {
    routes,
    tapOf: (host) => (command) => {
      if (host === toH1?.host && unwrap(command).name === JOB_NAME) cutH3();
      return { started: () => {}, ran: () => {}, answered: () => {} };
    },
  });
  const change = await begin(console, request(kind));
  if (kind === 'password') await confirm(change, `password:${site.configured[0]}`, { group: true });
  await asked(change, 'restart');
  const pass = (time: number) => new Promise<void>((resolve) => site.world.after(time, resolve));
  return { site, console, change, cutH3, pass };
}

describe('a host that misses the restart of a new password', () => {
  it('is said to be cut off, once, with the command that helps, and no check claims to cover it', async () => {
    const { change, pass } = await beforeRestart('password', 600_000);
    await confirm(change, 'restart');
    await pass(30_000);
    expect(screen(change)).toMatchInlineSnapshot(`
      "result unknown: it ran on only some hosts
      ▲ h3 missed the restart at TIME, and its containers are cut off. Run there:
        systemctl restart weave.service

      ? Restart weave on 3 peers together: It did not run on h3: ssh: unreachable.

      ✔ All peers see each other (checked without h3)
      ✔ All peers agree on who owns which addresses (checked without h3)
      ✔ All peers have the same IP range (checked without h3)
      ✔ All peers encrypt, or none does (checked without h3)

      ▲ SSH doesn't reach h3, but weave may still run there. This step waits for it. Bring it back, or go on without it."
    `);
    const { lines } = buildExitSummary({ model: change.snapshot(), isLocking: false }, '');
    expect(JSON.stringify(lines)).toMatch(
      /h3 missed the restart .* cut off. Run there:.*systemctl restart weave/,
    );
  });

  it('may have missed it if its result is lost, which the same command mends', async () => {
    const { change, pass } = await beforeRestart('password', 600_000, false);
    await confirm(change, 'restart');
    await pass(30_000);
    expect(screen(change)).toMatch(
      /Weave on h3 was not seen back from the restart at TIME.*If its containers stay cut off, run there:\n +systemctl restart weave/,
    );
  });

  it.each([
    ['the console that knows it', true, false],
    ['a console that has lost its result', false, false],
    ['a colleague who resumes', false, true],
  ])(
    'is offered the retry without a key by %s, and its outage counts from the first restart',
    async (_, isNoticed, isResumed) => {
      const { site, console, change: first, pass } = await beforeRestart('password', 180_000, isNoticed);
      await confirm(first, 'restart');
      await pass(30_000);
      if (isResumed) await console.close();
      await pass(150_000);
      const change = isResumed ? await resume(openConsole('ben')) : first;
      await asked(change, 'restart');
      expect(screen(change)).toMatch(
        /^your decision\n▲ h3 missed the restart at TIME, and its containers are cut off\.\n\nRetry the restart on h3\?/,
      );
      expect(screen(change)).not.toMatch(/by hand/i);
      expect(await drive(change, anyWarning)).toMatchObject({ how: 'finished', retried: [] });
      expect(restarts(site).sort()).toEqual(site.configured.slice(0, 3));
      const [seconds, ...more] = outageSeconds(change, 'h3');
      expect([seconds, more]).toEqual([expect.toSatisfy((value) => value > 180 && value < 240), []]);
      expect(screen(change)).not.toContain('cut off');
    },
  );
});

it('a host that misses a restart without new settings is not called cut off once the others see it again', async () => {
  const { change, pass } = await beforeRestart('restart-together', 120_000);
  await confirm(change, 'restart');
  await pass(100_000);
  expect(screen(change)).not.toContain('are cut off');
  await asked(change, 'restart');
  await drive(change, anyWarning);
  expect(outageSeconds(change, 'h3').map((seconds) => seconds < 20)).toEqual([true, true]);
});

it('a restart that is not sent names the host that was silent, and does not deny the files that were written', async () => {
  const { site, change } = await beforeRestart('password', 0);
  await confirm(change, 'restart', { sabotage: () => void site.demo.faults.run('mute h3') });
  await eventually(() => expect(screen(change)).toMatch(/^failed/));
  expect(screen(change)).toMatchInlineSnapshot(`
    "failed: this command changed nothing
    ✖ Restart weave on 3 peers together

    It was not sent: the lock did not answer on h3.
    Before it: Write the new password on 3 peers. That is not undone."
  `);
  expect(restarts(site)).toEqual([]);
});
